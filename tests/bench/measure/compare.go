package main

import (
	"fmt"
	"path/filepath"
	"time"
)

const comparisonHelp = `./dev bench [etcd] [--rounds 3] [--seconds N] [--before DIRECTORY]
                   [--only put|get|txn|list|grant|keepalive|watch]

Compares anchor with etcd. Each runs with three nodes and its default options, so every write is
synced. The nodes and the load share one machine and one disk. Each client sends its next request
to the leader when it has its answer. Clients choose from 10,000 keys or leases at random. Values
have 256 bytes, and gets are linearizable.

--before names a directory with anchor and anchorctl of another version, which then runs in each
round too, and gets a table of its own.

With "etcd", both systems get the same load from etcd's Go client (gRPC), for 3 seconds each and
without lists. An event's latency runs from the put to the watcher. The client's share is its part
of the CPU time that it and the servers use together.

Otherwise a load takes 8 seconds, and each system is measured through the interface that its users
have: anchor by anchorctl bench (C++, HTTP/1.1), and etcd by its Go client.

- The clients run on the cores that the nodes need, so their cost affects the figures. etcd's
  client library costs more than anchorctl.
- etcd's clients share at most 16 HTTP/2 connections, as in etcd's own benchmark. anchor's clients
  share 16 connections too, with pipelining. A row with more connections is compared with the same
  runs of etcd.
- watch_load.cc counts anchor's events, with a connection for each watcher. etcd's watchers share 16
  connections. The rate is that of the events of all watchers together.

A round runs every load on a new cluster of each system, one at a time; with "etcd" they take turns
to be first. The table has the medians of the rounds, and the ratios of these medians.
A run with errors does not count, and makes the command fail.`

// A load is a row of the table.
type load struct {
	title, mode          string
	clients, connections int
}

const (
	txnTitle         = "txn: compare a key, put two"
	etcdsConnections = 16
)

var sameClientLoads = []load{
	{"put", "put", 1, 1}, {"put", "put", 64, 16}, {"put", "put", 256, 16},
	{"get", "get", 64, 16},
	{txnTitle, "txn", 64, 16},
	{"events to 100 watches", "watch", 16, 16},
	{"grant a lease", "grant", 64, 16},
	{"renew a lease", "keepalive", 64, 16},
}

var sameClientTable = []line{
	{"load", "{title}"},
	{"clients", "{clients}"},
	{"per second", pair("rate")},
	{"ratio", "{ratio.rate}"},
	{"p99 in ms", pair("p99/ms")},
	{"the client's share of CPU time", pair("client_share %")},
	{"the servers' CPU time per operation, in us", pair("cpu/us")},
	{"ratio", "{ratio.cpu}"},
}

var ownClientLoads = []load{
	{"put", "put", 1, 1}, {"put", "put", 64, 16}, {"put", "put", 256, 16}, {"put", "put", 256, 256},
	{"get", "get", 1, 1}, {"get", "get", 64, 16}, {"get", "get", 256, 16}, {"get", "get", 256, 256},
	{txnTitle, "txn", 64, 16},
	{"list of 1,000 keys", "list", 16, 16},
	{"grant a lease", "grant", 64, 16},
	{"renew a lease", "keepalive", 64, 16},
	{"events to 100 watches, from 16 writers", "watch", 16, 16},
}

var ownClientTable = []line{
	{"load", "{title}"},
	{"clients", "{clients}"},
	{"anchor's connections", "{connections}"},
	{"per second", pair("rate")},
	{"ratio", "{ratio.rate}"},
	{"p99 in ms", pair("p99/ms")},
}

// Returns the load that etcd gets in place of this one.
func (l load) forEtcd() load {
	l.connections = choose(l.connections > etcdsConnections, etcdsConnections, l.connections)
	return l
}

func (l load) id() string {
	return fmt.Sprintf("%s with %d clients over %d connections", l.mode, l.clients, l.connections)
}

func comparison(sameClient bool) measurement {
	loads := choose(sameClient, sameClientLoads, ownClientLoads)
	return measurement{
		help: comparisonHelp,
		options: options{
			"rounds": {"3", positive}, "seconds": {choose(sameClient, "3", "8"), positive},
			"only":   {"", "put|get|txn|grant|keepalive|watch" + choose(sameClient, "", "|list")},
			"before": {"", ".+"}},
		run:  func(r *run) { compareInRounds(r, loads, sameClient) },
		part: func(c *cluster) { runLoads(c, loads, sameClient) },
	}
}

func compareInRounds(r *run, loads []load, sameClient bool) {
	order, versions := []string{"anchor", "etcd"}, []string{"anchor"}
	if before := r.Options["before"]; before != "" {
		before = must(filepath.Abs(before))
		r.on(before).requirePrograms()
		order, versions = append(order, before), []string{before, "anchor"}
	}
	rounds := make([]map[string][]figures, r.number("rounds"))
	for i := range rounds {
		rounds[i] = map[string][]figures{}
		for _, system := range order {
			progress("round %d: %s", i+1, system)
			rounds[i][system] = r.measure(r.on(system))
		}
		if sameClient {
			order[0], order[1] = order[1], order[0]
		}
	}
	for _, version := range versions {
		var rows []figures
		for _, l := range loads {
			var anchors, etcds []figures
			for _, round := range rounds {
				ours, theirs := find(round[version], l.id()), find(round["etcd"], l.forEtcd().id())
				if ours != nil && theirs != nil {
					anchors, etcds = append(anchors, ours), append(etcds, theirs)
				}
			}
			if l.mode == "watch" && !sameClient {
				l.clients, l.connections = watcherCount, watcherCount
			}
			if anchors != nil {
				rows = append(rows, compared(medians(anchors), medians(etcds)).add("",
					figures{"title": l.title, "clients": l.clients, "connections": l.connections}))
			}
		}
		fmt.Print(choose(len(versions) > 1, version+":\n\n", ""))
		printColumns(choose(sameClient, sameClientTable, ownClientTable), rows)
	}
}

func runLoads(c *cluster, loads []load, sameClient bool) {
	c.start(3)
	runLoad := choose(sameClient || c.System == "etcd", runClosedLoop, runAnchorctl)
	for _, l := range loads {
		if !c.has("only", "") && !c.has("only", l.mode) || c.System == "etcd" && l != l.forEtcd() {
			continue
		}
		if f, err := runLoad(c, l, choose(sameClient, time.Second, 2*time.Second)); err != nil {
			wrong("%s: a run of %v does not count: %v.", c.System, l.id(), err)
		} else {
			progress("%v: %s a second", l.id(), f.fill("{rate}"))
			report(l.id(), f)
		}
	}
}

func runAnchorctl(c *cluster, l load, warmup time.Duration) (figures, error) {
	leader, duration := c.leader().address, c.seconds("seconds")
	if l.mode != "watch" {
		return runBench(c.bench(l, leader, warmup, duration)...)
	}
	l.mode = "put"
	_, stopWriters := c.spawn("writers", c.bench(l, leader, 0, duration+time.Minute)...)
	defer stopWriters()
	return runBench(filepath.Join(c.Build, "bench_watch_load"), "--endpoint", leader,
		"--warmup", fmt.Sprint(warmup.Seconds()), "--seconds", c.Options["seconds"])
}
