package main

import (
	"time"

	"golang.org/x/sys/unix"
)

const idleHelp = `./dev bench idle [OPTION...] [DIRECTORY...]

Measures the share of a core that a server uses without clients, as the mean of a cluster's servers.
Each DIRECTORY has the anchor of another version. The versions take turns, and the table has the
medians. The options and their defaults are --size 3, --seconds 20 and --rounds 3.`

var idleTable = []line{
	{"version", "{title}"},
	{"share of a core for each server", "{share %}"},
	{"this version needs more, of a core", "{more %}"},
}

func idleCost() measurement {
	return measurement{
		help: idleHelp, operands: "[^-].*", part: measureIdle, run: compareIdle,
		options: options{"size": {"3", positive}, "seconds": {"20", positive},
			"rounds": {"3", positive}},
	}
}

func compareIdle(r *run) {
	rounds := map[string][]figures{}
	for round := 0; round < r.number("rounds"); round++ {
		for _, version := range append([]string{"anchor"}, r.Operands...) {
			rounds[version] = append(rounds[version], find(r.measure(r.on(version)), "idle"))
		}
	}
	own := medians(rounds["anchor"])
	rows := []figures{own.add("", figures{"title": "this version"})}
	for _, directory := range r.Operands {
		other := medians(rounds[directory])
		more := own.number("share") - other.number("share")
		rows = append(rows, other.add("", figures{"title": directory, "more": more}))
	}
	printColumns(idleTable, rows)
}

func measureIdle(c *cluster) {
	c.start(c.number("size"))
	report("idle", figures{"share": idleShare(c)})
}

// Returns the mean share of a core that the servers use.
func idleShare(c *cluster) float64 {
	settle(c.servers, time.Minute)
	began, before := time.Now(), scheduledTime(c.servers)
	time.Sleep(c.seconds("seconds"))
	share := (scheduledTime(c.servers) - before).Seconds() / time.Since(began).Seconds()
	return share / float64(len(c.servers))
}

// Like cpuTime, but exact to the nanosecond.
func scheduledTime(servers []*server) (sum time.Duration) {
	for _, s := range servers {
		var used unix.Timespec
		// The id that clock_getcpuclockid(3) returns for the process.
		check(unix.ClockGettime(int32(^s.pid<<3|2), &used))
		sum += time.Duration(used.Nano())
	}
	return sum
}
