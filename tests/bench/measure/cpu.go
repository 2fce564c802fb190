package main

import (
	"fmt"
	"os"
	"path/filepath"
	"sort"
	"strings"
	"time"
)

const cpuHelp = `./dev bench cpu [--mode put] [--loads "1/1 64/16 256/16 256/256"] [--seconds 8]

Measures the CPU time and the system calls of one operation, for each thread of three servers and
for the client. On a busy machine these figures vary less than throughput does.

A load is CLIENTS/CONNECTIONS. Threads with the same name share a row. System calls are counted
by perf, which needs root for that; without it the column is empty.`

var cpuTable = []line{
	{"clients/connections", "{load}"},
	{"process and thread", "{name}"},
	{"CPU time", "{cpu us}"},
	{"system calls", "{calls}"},
}

func cpu() measurement {
	return measurement{
		help: cpuHelp,
		options: options{"mode": {"put", "[a-z]+"}, "seconds": {"8", positive},
			"loads": {"1/1 64/16 256/16 256/256", "(" + positive + "/" + positive + " *)+"}},
		run: func(r *run) { printColumns(cpuTable, r.measure(r.setup)) },
		part: func(c *cluster) {
			c.start(3)
			for _, load := range strings.Fields(c.Options["loads"]) {
				measureThreads(c, load)
			}
		},
	}
}

type thread struct {
	process, name string
	seconds       float64 // of CPU time
}

// Returns the threads of all servers by their ids.
func threads(c *cluster, leader *server) map[string]thread {
	all := map[string]thread{}
	for _, s := range c.servers {
		for _, task := range must(filepath.Glob(fmt.Sprintf("/proc/%d/task/*", s.pid))) {
			comm, _ := os.ReadFile(task + "/comm")
			times, err := os.ReadFile(task + "/schedstat")
			id, name := filepath.Base(task), strings.TrimSpace(string(comm))
			name = choose(name == "anchor" || strings.HasPrefix(name, "jemalloc"), "workers", name)
			if err == nil {
				all[id] = thread{choose(s == leader, "leader", "follower n"+s.number),
					choose(id == fmt.Sprint(s.pid), "loop", name), numberAfter(times, "") / 1e9}
			}
		}
	}
	return all
}

func measureThreads(c *cluster, name string) {
	leader, l := c.leader(), load{mode: c.Options["mode"]}
	must(fmt.Sscanf(name, "%d/%d", &l.clients, &l.connections))
	perf := func(file string, more ...string) []string {
		return append([]string{"perf", "stat", "--field-separator", " ",
			"--event", "raw_syscalls:sys_enter", "--output", c.path(file)}, more...)
	}
	words, client := c.timed(c.bench(l, leader.address, 0, c.seconds("seconds")))
	trial := command(perf("client-calls", "true")...)
	trial.Stderr = nil
	countsCalls := trial.Run() == nil
	if countsCalls {
		pids := strings.ReplaceAll(c.tell("pids"), " ", ",")
		words = append(append(perf("server-calls", "--per-thread", "--pid", pids, "--"),
			perf("client-calls", "--")...), words...)
	}
	must(runBench(c.bench(l, leader.address, 0, 2*time.Second)...))
	before := threads(c, leader)
	result := must(runBench(words...))
	after := threads(c, leader)
	if result.number("refused")+result.number("errors")+result.number("unknown") != 0 {
		fail("the load had errors: %v", result)
	}
	note("%s: %s.", l.id(), result.fill("{rate} a second, p50 {p50 ms}, p99 {p99 ms}"))

	seconds, calls := map[string]float64{}, map[string]float64{}
	add := func(used, called float64, rows ...string) {
		for _, row := range rows {
			seconds[row] += used / result.number("ops")
			calls[row] += choose(called > 0, called, 0) / result.number("ops")
		}
	}
	serverCalls, _ := os.ReadFile(c.path("server-calls"))
	clientCalls, _ := os.ReadFile(c.path("client-calls"))
	for id, t := range after {
		add(t.seconds-before[id].seconds, numberAfter(serverCalls, "-"+id+" "),
			t.process, t.process+": "+t.name, "servers", "sum")
	}
	add(client().number("cpu"), numberAfter(clientCalls, "\n\n"), "client", "sum")
	var rows []string
	for row := range seconds {
		rows = append(rows, row)
	}
	sort.Strings(rows)
	for _, row := range rows {
		report(name+row, figures{"load": name, "name": row, "cpu": seconds[row],
			"calls": choose[any](countsCalls, calls[row], nil)})
	}
}

const metricsHelp = `./dev bench metrics [--rounds 5] [--seconds 4] [--scrapes 2000]

Measures the CPU time that three servers need if Prometheus scrapes them every second, as a fraction
of what they need while 64 clients write.

Two rounds of puts differ by more than a scrape costs. So this does not compare puts with and
without scrapes. It measures many scrapes in sequence, and separately one second of puts.`

var metricsTable = []line{
	{"round", "{title}"},
	{"puts a second", "{rate}"},
	{"CPU time for a second of puts", "{puts us}"},
	{"CPU time for a scrape of each server", "{scrape us}"},
	{"ratio", "{share %}"},
}

func metrics() measurement {
	return measurement{
		help: metricsHelp,
		options: options{
			"rounds": {"5", positive}, "seconds": {"4", positive}, "scrapes": {"2000", positive}},
		part: measureScrapes,
		run: func(r *run) {
			rounds := r.measure(r.setup)
			printColumns(metricsTable,
				append(rounds, figures{"title": "median"}.add("", medians(rounds))))
		},
	}
}

func measureScrapes(c *cluster) {
	c.start(3)
	puts := c.anchorctl("bench", "put", "-q", "-o", "json", "--endpoints", c.endpoints(),
		"--clients", "64", "--warmup", "0s", "--duration", c.Options["seconds"]+"s")
	must(runBench(puts...))
	for round := 1; round <= c.number("rounds"); round++ {
		meter := startMeter(c.servers...)
		f := must(runBench(puts...))
		f["puts"] = meter(c.number("seconds"))["cpu"]
		meter = startMeter(c.servers...)
		for _, s := range c.servers {
			for i := 0; i < c.number("scrapes"); i++ {
				must(s.ask("GET", "/metrics", ""))
			}
		}
		f["scrape"] = meter(c.number("scrapes"))["cpu"]
		f["share"] = f.number("scrape") / f.number("puts")
		report(fmt.Sprint(round), f)
	}
}
