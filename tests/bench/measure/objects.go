package main

import (
	"encoding/json"
	"fmt"
	"math"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"
)

const objectsHelp = `./dev bench objects [OPTION...]

Compares anchor with etcd under the load of a large Kubernetes cluster.

--only PART,...       updates, restart, join, fill (default: all)
--systems NAME,...    anchor, etcd (default: both)
--also DIRECTORY      also measure the anchor and anchorctl in this directory, and print the ratios
--megabytes N,...     sizes of the data (default: 200,2000)
--fill-megabytes N    size of the data in the part "fill" (default: 10000)
--seconds N           measure updates for exactly this time (default: for 30 seconds, and until
                      each anchor server has saved two snapshots)
--limit N             maximum seconds to wait for snapshots, a restart or a join; filling may take
                      three times as long (default: 300)

Each system runs three servers with its default options, except that etcd has a larger quota. The
load comes from etcd's Go client: 64 clients share 4 connections to all servers. An object has
10 KiB of random bytes, and a megabyte stands for 100 objects. Each write is a transaction that
puts if mod_revision is the expected one, and gets otherwise. Every 5 seconds, the history is
compacted to the revision of 5 seconds before.

The parts are:
- updates: the clients update random objects as fast as they can. A latency includes the attempts
  that failed. Memory, disk space and bytes written are those of the server with the most. For
  anchor, the bytes written are counted from the end of one snapshot to the end of the last.
- restart: a server is killed during updates. For anchor, this happens when the server has nearly
  saved a snapshot, so that its log is the longest; for etcd, at an arbitrary moment. When the
  other servers are idle, the server is started: first with its files still in the page cache, and
  then again without. The time runs until it has applied all writes and has answered a linearizable
  read.
- join: a fourth server joins anchor while updates are due at half of the measured rate. A latency
  begins when the update was due.
- fill: the clients create objects on a single anchor server.

A cluster is filled once for each size. Restart and join use the cluster of the last size. Each pair
is anchor / etcd.`

var objectsTable = []line{
	{"updates a second", pair("rate")},
	{"p99", pair("p99 ms")},
	{"CPU time of the three servers for an update", pair("cpu us")},
	{"bytes written by a server for each byte of an update", pair("amplification")},
	{"peak of anchor's data and history", "{state MiB}"},
	{"peak resident memory", pair("resident MiB")},
	{"peak anonymous memory", pair("anonymous MiB")},
	{"peak disk space", pair("disk MiB")},
	{"restart after `kill -9`, warm", pair("restart.seconds s")},
	{"restart after `kill -9`, cold", pair("cold.seconds s")},
	{"peak anonymous memory in the restart", pair("restart.anonymous MiB")},
}

// What the manual says below that table.
var objectsDetails = []line{
	{"refused updates", pair("refused")},
	{"other errors", pair("failed")},
	{"anchor's longest save of a snapshot", "{snapshot s}"},
	{"its log at the kill", "{crash.log MiB}"},
	{"its restart from a fresh snapshot", "{reload.seconds s}"},
	{"updates a second while a fourth member joins", "{join.rate}"},
	{"time until it votes", "{join.seconds s}"},
	{"p99 before and during the join", "{join.before.p99 ms}, {join.during.p99 ms}"},
	{"refusals and other errors in the join", "{join.refused}, {join.failed}"},
	{"filling one server: time and peak memory", "{fill.seconds s}, {fill.anonymous MiB}"},
	{"the last tenth's rate, relative to the first", "{fill.slowdown}"},
}

func objects() measurement {
	const part = "(updates|restart|join|fill)"
	return measurement{
		help: objectsHelp,
		options: options{"only": {"updates,restart,join,fill", part + "(," + part + ")*"},
			"systems": {"anchor,etcd", systemList}, "fill-megabytes": {"10000", positive},
			"megabytes": {"200,2000", positive + "(," + positive + ")*"},
			"seconds":   {"", positive}, "limit": {"300", positive}, "also": {"", ".+"}},
		run: compareObjects, part: measureObjects,
	}
}

// Each part gets the option "size", and the option "only" with the steps that apply to it.
func compareObjects(r *run) {
	selected, sizes := r.list("only"), r.list("megabytes")
	measure := func(system, size string, steps ...string) figures {
		r.Options["size"], r.Options["only"] = size, ""
		for _, step := range steps {
			r.Options["only"] += choose(contains(selected, step), step+",", "")
		}
		if r.Options["only"] == "" || !r.has("systems", system) && !r.has("also", system) {
			return nil
		}
		return find(r.measure(r.on(system)), size)
	}
	titled := func(f figures, size string) figures {
		n := must(strconv.Atoi(size))
		f["title"] = choose(n%1000 == 0, fmt.Sprint(n/1000, " GB"), size+" MB")
		return f
	}
	var columns []figures
	for i, size := range sizes {
		of, last := map[string]figures{}, i == len(sizes)-1
		for _, system := range r.list("systems") {
			of[system] = measure(system, size, "updates", choose(last, "restart", ""),
				choose(last && system == "anchor", "join", ""))
		}
		columns = append(columns, titled(compared(of["anchor"], of["etcd"]), size))
		if other := r.Options["also"]; other != "" {
			f := measure(other, size, "updates", choose(last, "restart", ""), choose(last, "join", ""))
			columns = append(columns, figures{}.add("", f).add("", figures{"title": other}),
				ratios(of["anchor"], f).add("", figures{"title": "ratio", "unitless": true}))
		}
	}
	size := r.Options["fill-megabytes"]
	filled := titled(figures{}.add("", measure("anchor", size, "fill")), size)
	printRows("", objectsTable, columns...)
	printRows("", objectsDetails, append(columns, filled)...)
}

func measureObjects(c *cluster) {
	size, limit := c.number("size"), c.seconds("limit")
	s := newStore(c, size)
	step := func(name string, measure func() figures) figures {
		progress("%s, %d MB: %s", c.System, size, name)
		f := measure()
		report(c.Options["size"], figures{}.add(choose(name == "updates", "", name+"."), f))
		return f
	}
	if c.has("only", "fill") {
		step("fill", func() figures { return fillOneServer(s, 3*limit) })
		return
	}
	c.start(3, "--quota-backend-bytes", fmt.Sprint((8192+4*size)<<20))
	step("create", func() figures { return s.fill(3 * limit) })
	var updates figures
	if c.has("only", "updates") || c.has("only", "join") {
		duration, snapshots := c.seconds("seconds"), 0
		if duration == 0 {
			// The join needs only the rate.
			duration = choose(c.has("only", "updates"), 30*time.Second, 10*time.Second)
			snapshots = choose(c.has("only", "updates"), 2, 0)
		}
		updates = step("updates", func() figures { return s.update(duration, snapshots, limit) })
	}
	if c.has("only", "restart") {
		victim := c.servers[0]
		step("crash", func() (f figures) { victim, f = crash(s, limit); return f })
		step("restart", func() figures { return c.timeRestart(victim, limit) })
		step("cold", func() figures { return c.timeColdRestart(victim, limit) })
		if c.System == "anchor" {
			step("reload", func() figures { return reload(c, victim, limit) })
		}
	}
	if c.has("only", "join") {
		step("join", func() figures { return join(s, updates.number("rate")/2, limit) })
	}
}

// Kills one server during updates. With anchor, that is the first one that has nearly saved a
// snapshot, because its log is then the longest.
func crash(s *store, limit time.Duration) (victim *server, f figures) {
	w := s.startUpdates(0)
	defer w.stop()
	time.Sleep(updateWarmup)
	victim = s.servers[0]
	worst := s.System == "anchor" && poll(10*time.Millisecond, limit, func() bool {
		for _, n := range s.servers {
			file := n.unfinishedSnapshot()
			if file != nil && int(file.Size()) >= len(s.revisions)*objectBytes*9/10 {
				victim = n
				return true
			}
		}
		return false
	})
	if s.System == "anchor" && !worst {
		note("No server was seen saving a snapshot in time, so the restart is not the worst one.")
	}
	f = sizes(victim.metrics())
	w.silent.Store(true)
	check(syscall.Kill(victim.pid, syscall.SIGKILL))
	return victim, f
}

// Times a restart from a fresh snapshot.
func reload(c *cluster, s *server, limit time.Duration) figures {
	// The server answers 409 while it saves a snapshot of its own accord.
	await("a snapshot", time.Second, limit,
		func() bool { return errorOf(s.ask("POST", "/snapshot", "")) == nil })
	settle([]*server{s}, limit)
	return c.timeRestart(s, limit)
}

// Updates at a fixed rate, until a fourth server votes.
func join(s *store, rate float64, limit time.Duration) figures {
	// At a fixed rate, a slow start leaves a backlog.
	const warmup, message = 5 * time.Second, "sends the snapshot"
	snapshotsSent := func() (count int) {
		for _, n := range s.servers[:3] {
			count += strings.Count(string(must(os.ReadFile(n.directory+".log"))), message)
		}
		return count
	}
	settle(s.servers, limit)
	w := s.startUpdates(rate)
	// Like the join, the time before it is long enough to include snapshots.
	time.Sleep(warmup + choose(s.has("seconds", ""), 2*time.Minute, s.seconds("seconds")))
	sentBefore := snapshotsSent()
	s.startServer(s.addServer(s.tell("add")))
	begin := time.Now()
	joined := poll(100*time.Millisecond, limit, func() bool { return voters(s.servers[0]) > 3 })
	end := time.Now()
	w.stop()
	return figures{"rate": rate, "snapshots": snapshotsSent() - sentBefore,
		"seconds": choose(joined, end.Sub(begin).Seconds(), math.NaN())}.add("", w.errors()).
		add("before.", w.latenciesBetween("write", w.tally.start.Add(warmup), begin)).
		add("during.", w.latenciesBetween("write", begin, end))
}

// Returns the number of voters that an anchor server knows, or 0 during a membership change.
func voters(s *server) (count int) {
	var list struct {
		Members []struct{ Learner bool }
		Change  any
	}
	text, err := s.askAsNewcomer("GET", "/members", "")
	if err != nil || json.Unmarshal(text, &list) != nil || list.Change != nil {
		return 0
	}
	for _, member := range list.Members {
		count += choose(member.Learner, 0, 1)
	}
	return count
}

func fillOneServer(s *store, limit time.Duration) figures {
	// The quota counts an object with its key and some overhead.
	quota := len(s.revisions) * 10500
	needed := 1.3*float64(quota) + 256*mebibyte
	available := 1024 * numberAfter(must(os.ReadFile("/proc/meminfo")), "MemAvailable:")
	for _, name := range []string{"memory.max", "memory/memory.limit_in_bytes"} {
		text, _ := os.ReadFile("/sys/fs/cgroup/" + name)
		available = choose(numberAfter(text, "") < available, numberAfter(text, ""), available)
	}
	if available < needed {
		note("**Too little memory to fill a server**: that may need %.0f MiB, and %.0f MiB are "+
			"available. See --fill-megabytes.", needed/mebibyte, available/mebibyte)
		return nil
	}
	s.start(1)
	s.requireQuota(quota)
	return s.fill(limit)
}
