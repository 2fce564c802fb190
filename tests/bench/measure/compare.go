package main

import (
	"fmt"
	"path/filepath"
	"time"
)

const comparisonHelp = `./dev bench [etcd] [--rounds 3] [--seconds N] [--before DIRECTORY]
                   [--only MODE,...] [--clients N,...]

Compares anchor with etcd. Each runs with three nodes and its default options, so every write is
synced. The nodes and the load share one machine and one disk. Each client sends its next request
when it has its answer, to the leader unless the table names a follower. Clients choose from 10,000
keys or leases at random. Values have 256 bytes, and gets are linearizable. Values of 1 MB are
random bytes, under 50 keys.

--only chooses among put, get, txn, list, grant, keepalive, watch, idle, event, lock and tool.
--clients leaves out the loads with other numbers of clients.
--before names a directory with anchor and anchorctl of another version, which then runs in each
round too, and gets a table of its own.

With "etcd", both systems get the same load from etcd's Go client (gRPC), for 3 seconds each and
without lists. An event's latency runs from the put to the watcher. The client's share is its part
of the CPU time that it and the servers use together. A second table has single costs:

- idle: the CPU time that a server uses in a second without clients.
- event: from a put at a follower until its event there. The next put waits for the event.
- lock: from the release of a lock at one follower until a client at the other one has it.
- tool: the CPU time of anchorctl or etcdctl for each of 100,000 keys of "get --prefix".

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
	mode                 string
	clients, connections int
	atFollower           bool
	large                bool // values of 1 MB
	watched              bool // each follower has a watch of all keys
}

func loadOf(mode string, clients, connections int) load {
	return load{mode: mode, clients: clients, connections: connections}
}

func (l load) onFollower() load {
	l.atFollower = true
	return l
}

func (l load) withLargeValues() load {
	l.large = true
	return l
}

func (l load) watchedAtFollowers() load {
	l.watched = true
	return l
}

var loadTitles = map[string]string{
	"put": "put", "get": "get", "txn": "txn: compare a key, put two", "list": "list of 1,000 keys",
	"grant": "grant a lease", "keepalive": "renew a lease", "watch": "events to 100 watches",
}

func (l load) title() string {
	return loadTitles[l.mode] + choose(l.large, " of 1 MB", "") +
		choose(l.atFollower, " at a follower", "") + choose(l.watched, ", watched at both followers", "")
}

const etcdsConnections = 16

// Large values come last, because the snapshots that they cause would slow down other loads.
var sameClientLoads = []load{
	loadOf("put", 1, 1), loadOf("put", 64, 16), loadOf("put", 256, 16),
	loadOf("put", 1, 1).onFollower(), loadOf("put", 64, 16).onFollower(),
	loadOf("put", 1, 1).watchedAtFollowers(), loadOf("put", 64, 16).watchedAtFollowers(),
	loadOf("get", 1, 1), loadOf("get", 64, 16),
	loadOf("get", 1, 1).onFollower(), loadOf("get", 64, 16).onFollower(),
	loadOf("txn", 64, 16),
	loadOf("watch", 16, 16),
	loadOf("grant", 64, 16),
	loadOf("keepalive", 1, 1), loadOf("keepalive", 64, 16),
	loadOf("keepalive", 1, 1).onFollower(), loadOf("keepalive", 64, 16).onFollower(),
	loadOf("get", 1, 1).withLargeValues(), loadOf("put", 1, 1).withLargeValues(),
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
	loadOf("put", 1, 1), loadOf("put", 64, 16), loadOf("put", 256, 16), loadOf("put", 256, 256),
	loadOf("get", 1, 1), loadOf("get", 64, 16), loadOf("get", 256, 16), loadOf("get", 256, 256),
	loadOf("txn", 64, 16),
	loadOf("list", 16, 16),
	loadOf("grant", 64, 16),
	loadOf("keepalive", 64, 16),
	loadOf("watch", 16, 16),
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
	return fmt.Sprintf("%s, %d clients, %d connections", l.title(), l.clients, l.connections)
}

func comparison(sameClient bool) measurement {
	loads := choose(sameClient, sameClientLoads, ownClientLoads)
	modes := "put|get|txn|grant|keepalive|watch|" + choose(sameClient, "idle|event|lock|tool", "list")
	return measurement{
		help: comparisonHelp,
		options: options{
			"rounds": {"3", positive}, "seconds": {choose(sameClient, "3", "8"), positive},
			"only": {"", "(" + modes + ")(,(" + modes + "))*"}, "before": {"", ".+"},
			"clients": {"", positive + "(," + positive + ")*"}},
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
		fmt.Print(choose(len(versions) > 1, version+":\n\n", ""))
		printComparison(rounds, version, loads, sameClient)
	}
}

// Returns the medians of the rounds that have both subjects; nil if there is none.
func comparedInRounds(rounds []map[string][]figures, version, ours, etcds string) figures {
	var own, other []figures
	for _, round := range rounds {
		if a, b := find(round[version], ours), find(round["etcd"], etcds); a != nil && b != nil {
			own, other = append(own, a), append(other, b)
		}
	}
	if own == nil {
		return nil
	}
	return compared(medians(own), medians(other))
}

func printComparison(rounds []map[string][]figures, version string, loads []load, sameClient bool) {
	var loadRows, costRows []figures
	for _, l := range loads {
		row, title := comparedInRounds(rounds, version, l.id(), l.forEtcd().id()), l.title()
		if l.mode == "watch" && !sameClient {
			title += fmt.Sprintf(", from %d writers", l.clients)
			l.clients, l.connections = watcherCount, watcherCount
		}
		if row != nil {
			loadRows = append(loadRows, row.add("",
				figures{"title": title, "clients": l.clients, "connections": l.connections}))
		}
	}
	for _, cost := range singleCosts {
		if row := comparedInRounds(rounds, version, cost.title, cost.title); row != nil {
			costRows = append(costRows, row.add("", figures{"title": cost.title}))
		}
	}
	if loadRows != nil {
		printColumns(choose(sameClient, sameClientTable, ownClientTable), loadRows)
	}
	if costRows != nil {
		printColumns(costTable, costRows)
	}
}

func runLoads(c *cluster, loads []load, sameClient bool) {
	c.start(3)
	selects := func(mode string) bool { return c.has("only", "") || c.has("only", mode) }
	measureCosts := func(addsData bool) {
		for _, cost := range singleCosts {
			if sameClient && selects(cost.mode) && cost.addsData == addsData {
				report(cost.title, figures{"time": cost.measure(c)})
			}
		}
	}
	measureCosts(false)
	defer measureCosts(true)
	runLoad := choose(sameClient || c.System == "etcd", runClosedLoop, runAnchorctl)
	for _, l := range loads {
		hasClients := c.has("clients", "") || c.has("clients", fmt.Sprint(l.clients))
		if !selects(l.mode) || !hasClients || c.System == "etcd" && l != l.forEtcd() {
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
