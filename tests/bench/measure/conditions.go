package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

const conditionsHelp = `./dev bench conditions [OPTIONS] [ROW...]

Runs three servers of anchor and of etcd, with their default options, on slow links, disks and
processors, and compares anchor with the prediction of "anchor-sim try". Fails if anchor misses a
row's demand, or if the prediction disagrees. All rows take about an hour.

--systems NAME,...    anchor, etcd (default: both)
--percent N           scales how long the conditions last, but no time limit (default: 100)
--queue-ms N          each link queues the packets of this time, and drops more (default: 100)

ROW is the name of a row, or its beginning, such as "large". The names give each link's rate in
Mbit/s and its round trip in milliseconds.

  row                          condition                      demand
  lan                          20 small writes a second       no election, and no failed write
  small-10-1, small-10-300,    the same                       the same
    small-20-40,
    small-100-150,
    small-100-300
  large-10-1, and so on        values of 1 MiB, at a quarter  no election; no write fails that plain
                               of the link's rate             TCP carries within 4 s
  overload-10-40               such values at three times     refusals, and no election
                               the link's rate
  loss-100-150                 1 % of the packets are lost    at most one election in ten minutes
  snapshot-20-40,              a follower needs 64 MiB, and   at most 120 % of the snapshot's bytes,
    snapshot-100-300           pauses twice for a second      at 70 % of plain TCP's rate; no write
                                                              fails at the other servers
  syncs-250ms-busy,            all syncs become this slow;    no election before the kill; writes
    syncs-250ms-sparse,        later the leader is killed.    resume within a minute
    syncs-1s-busy,             Sparse: one write in the time
    syncs-1s-sparse            of two syncs
  leader-starved               runs 10 ms of each 100 ms      another server leads within a minute,
  leader-far                   is 200 ms from the others      and stays; the median is of that time
  mtu-to-leader,               packets above 1,400 bytes are  writes at the other servers pause for
    mtu-from-leader            lost in this direction         at most 15 s

Each server has a network namespace with a tun device. build/relay carries the packets, and TCP
uses CUBIC. That needs root or "unshare --map-root-user", /dev/net/tun, and Linux 5.19.

Clients reach each server directly. They write to each server in turn, do not wait for earlier
answers, repeat nothing, and give up after 5 s. They use anchor's HTTP API and etcd's JSON gateway.
A refused write (anchor's 503) was certainly not applied; any other failure has an unknown outcome.
Elections are new terms.

Plain TCP is a new connection on the same link. A write at a follower needs its time twice. If that
exceeds 4 s, the write may fail while TCP is in slow start: in the first 4 s, or if writes are over
a second apart. In the rows "snapshot", anchor is told to save one, and etcd has --snapshot-count
1000. A snapshot's rate counts from its first bytes until it is applied, without the pauses.

The prediction is the median of five seeds, for the round trip and the time of a sync that were
measured before the row. Its latency includes the measured time of a client's empty request, which
"try" does not simulate. It agrees if it holds or misses the demand as anchor does. For small values
without loss, the median latencies must also be within a factor of two. That needs an idle machine,
because the simulation counts no processor time.`

var conditionsTable = []line{
	{"row", "{row}"},
	{"system", "{system}"},
	{"elections", "{elections}"},
	{"writes", "{writes}"},
	{"refused", "{refused}"},
	{"unknown outcomes", "{unknown}"},
	{"median", "{p50 ms}"},
	{"details", "{details}"},
	{"demand", "{demand}"},
	{"prediction", "{prediction}"},
}

// A condition is a row of the table.
type condition struct {
	name string
	link link
	writeLoad
	duration time.Duration
	scenario scenario
}

type writeLoad struct {
	rate       float64 // writes a second
	valueBytes int
}

const (
	smallValue   = 100
	threePackets = 3 << 10
)

var lan = link{roundTrip: 400 * time.Microsecond}

func (s setup) queue() time.Duration {
	return time.Duration(s.number("queue-ms")) * time.Millisecond
}

// Returns all rows, for the options of this run.
func allConditions(s setup) (all []condition) {
	add := func(name string, l link, w writeLoad, seconds int, what scenario) {
		if l.queue = s.queue(); l.megabits > 0 {
			name = fmt.Sprintf("%s-%d-%d", name, l.megabits, l.roundTrip.Milliseconds())
		}
		duration := time.Duration(seconds*s.number("percent")) * time.Second / 100
		all = append(all, condition{name, l, w, duration, what})
	}
	wan := func(megabits int, milliseconds time.Duration) link {
		return link{megabits: megabits, roundTrip: milliseconds * time.Millisecond}
	}
	small := writeLoad{20, smallValue}
	large := func(l link, share float64) writeLoad {
		return writeLoad{share * l.bytesPerSecond() / mebibyte, mebibyte}
	}
	add("lan", lan, small, 30, steady(isUndisturbed))
	for _, l := range []link{wan(10, 1), wan(10, 300), wan(20, 40), wan(100, 150), wan(100, 300)} {
		add("small", l, small, 30, steady(isUndisturbed))
		add("large", l, large(l, 0.25), 60, steady(isUndisturbed))
	}
	thin, lossy := wan(10, 40), wan(100, 150)
	lossy.lossPercent = 1
	add("overload", thin, large(thin, 3), 60, steady(refusesWithoutElection))
	add("loss", lossy, small, 600, steady(electsRarely))
	add("snapshot", wan(20, 40), small, 0, catchUp())
	add("snapshot", wan(100, 300), small, 0, catchUp())
	for _, delay := range []time.Duration{250 * time.Millisecond, time.Second} {
		add(fmt.Sprint("syncs-", delay, "-busy"), lan, small, 30, slowSyncs(delay))
		// Between sparse writes, an idle follower may look faster than its leader.
		sparse := writeLoad{0.5 / delay.Seconds(), smallValue}
		add(fmt.Sprint("syncs-", delay, "-sparse"), lan, sparse, 60, slowSyncs(delay))
	}
	add("leader-starved", lan, small, 60, starvedLeader())
	add("leader-far", lan, small, 60, farLeader(200*time.Millisecond))
	add("mtu-to-leader", lan, writeLoad{20, threePackets}, 45, wrongMTU(true))
	add("mtu-from-leader", lan, writeLoad{20, threePackets}, 45, wrongMTU(false))
	return all
}

func conditions() measurement {
	return measurement{help: conditionsHelp, operands: "[a-z][a-z0-9-]*",
		options: options{"systems": {"anchor,etcd", systemList}, "percent": {"100", positive},
			"queue-ms": {"100", positive}},
		run: compareConditions, part: measureCondition}
}

// Returns the rows that the operands name, or all rows if there are no operands.
func selectedConditions(s setup) (selected []condition) {
	for _, operand := range s.Operands {
		before := len(selected)
		for _, c := range allConditions(s) {
			if strings.HasPrefix(c.name+"-", operand+"-") {
				selected = append(selected, c)
			}
		}
		if len(selected) == before {
			fail("unknown row '%s'; see ./dev bench conditions --help", operand)
		}
	}
	return choose(s.Operands == nil, allConditions(s), selected)
}

func compareConditions(r *run) {
	selected := selectedConditions(r.setup)
	// Debian has ip in a directory that only root's PATH includes.
	os.Setenv("PATH", os.Getenv("PATH")+":/usr/sbin")
	// Names what this machine lacks once, and not for each row.
	newHost(startRelay(r.setup, 1), 0).relay.input.Close()
	if r.has("systems", "anchor") {
		must(exec.LookPath(r.anchor()))
		must(exec.LookPath(filepath.Join(r.Programs, "anchor-sim")))
	}
	if r.has("systems", "etcd") {
		r.note("The comparison is with %s.", etcdTitle())
	}
	var rows []figures
	add := func(c condition, system string, f figures) {
		rows = append(rows, f.add("", figures{"row": c.name, "system": system}))
		progress("%s", f.fill("{row}, {system}: {demand}; {elections} elections, {writes} writes, "+
			"{refused} refused, {unknown} unknown, median {p50 ms}; {details}"))
	}
	for _, c := range selected {
		for _, system := range r.list("systems") {
			part := r.on(system)
			part.Operands = []string{c.name}
			measured := figures{}.add("", find(r.measure(part), c.name))
			add(c, system, c.judge(measured))
			if system == "anchor" {
				predicted := c.judge(predict(r.setup, c, measured))
				predicted["prediction"] = c.agreement(measured, predicted)
				add(c, "try", predicted)
				r.failed = r.failed || measured["demand"] != "holds" ||
					predicted["prediction"] != "agrees"
			}
		}
	}
	printColumns(conditionsTable, rows)
	r.note("TCP uses CUBIC. Each direction of a link has a drop-tail queue of %v at its rate.",
		r.queue())
}

func measureCondition(part *cluster) {
	c := selectedConditions(part.setup)[0]
	servers := newSites(part.setup, c.link)
	report(c.name,
		figures{"sync": timeSync(part.path("sync")), "round_trip": servers.timePlainTCP(1)})
	f := c.scenario.measure(c, servers)
	servers.killAll()
	report(c.name, f.add("", figures{"client": servers.clientSeconds}))
}

// Adds "demand" and "details" to the figures. The figure "problem" says why others are missing.
func (c condition) judge(f figures) figures {
	f["demand"] = choose(f["problem"] == nil && c.scenario.holds(c, f), "holds", "**missed**")
	f["details"] = f.fill(choose(f["problem"] == nil, c.scenario.details, "{problem}"))
	if f["unpredicted"] != nil {
		delete(f, "demand")
	}
	return f
}

func (c condition) agreement(measured, predicted figures) string {
	ratio := predicted.number("p50") / measured.number("p50")
	switch {
	case predicted["demand"] == nil:
		return "**missing**"
	case predicted["demand"] != measured["demand"]:
		return "**another outcome**"
	case c.valueBytes == smallValue && c.link.lossPercent == 0 && (ratio < 0.5 || ratio > 2):
		return "**" + formatNumber(ratio) + " times the latency**"
	}
	return "agrees"
}
