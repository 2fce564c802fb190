// The load generator of objects.sh. Each run is one step of the benchmark, on servers that the
// script has started, and prints its figures as lines of a name and a number.
//
//	objects_load [FLAGS] STEP PID,ADDRESS,DIRECTORY...
package main

import (
	"errors"
	"flag"
	"fmt"
	"math"
	"os"
	"os/signal"
	"runtime"
	"runtime/debug"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// Time from the start of the updates to the start of a measurement.
const warmup = 2 * time.Second

// The same before a join. At a fixed rate, a slow start leaves a backlog.
const joinWarmup = 5 * time.Second

type options struct {
	servers       []server
	anchor        bool
	objects       int
	revisionsFile string
	duration      time.Duration
	limit         time.Duration
	snapshots     int
	rate          float64
	revision      int64
	started       int64
}

func (o options) endpoints() (addresses []string) {
	for _, s := range o.servers {
		addresses = append(addresses, s.address)
	}
	return addresses
}

func report(name string, value float64) {
	if !math.IsNaN(value) && !math.IsInf(value, 0) {
		fmt.Printf("%s\t%s\n", name, strconv.FormatFloat(value, 'f', -1, 64))
	}
}

func reportCPU(servers, generator cpuTime, writes float64) {
	report("servers_us", 1e6*servers.total()/writes)
	report("kernel_us", 1e6*servers.kernel/writes)
	report("generator_us", 1e6*generator.total()/writes)
}

func self() server { return server{pid: os.Getpid()} }

func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "objects_load:", err)
		os.Exit(1)
	}
}

// Creates all objects, and reports the rate for each tenth of them.
func fill(o options) {
	l, seen := newLoad(o), newObserver()
	for _, s := range o.servers {
		go seen.watchResources(s)
	}
	l.startFilling()
	var written int64
	for written < int64(o.objects) {
		advanced := poll(50*time.Millisecond, 30*time.Second,
			func() bool { return l.written.Load() > written })
		written = l.written.Load()
		if !advanced || l.now() > o.limit {
			l.reportErrors()
			check(fmt.Errorf("only %d of %d objects were created in %.0f s",
				written, o.objects, l.now().Seconds()))
		}
		time.Sleep(50 * time.Millisecond)
	}
	l.stop()
	ends := l.sorted(0, l.now(), func(w write) time.Duration { return w.due + w.latency })
	var previous time.Duration
	for tenth := 1; tenth <= 10; tenth++ {
		end := ends[len(ends)*tenth/10-1]
		report(fmt.Sprint("rate_", tenth), float64(len(ends))/10/(end-previous).Seconds())
		previous = end
	}
	report("seconds", previous.Seconds())
	reportCPU(cpuTimeOf(o.servers...), cpuTimeOf(self()), float64(o.objects))
	report("amplification", amplification(progress{}, progressOf(o.servers[0], l)))
	l.reportErrors()
	seen.reportPeaks()
}

// Updates as fast as possible, for the duration and until each server has saved enough snapshots.
func update(o options) {
	l, seen := newLoad(o), newObserver()
	l.startUpdating(0)
	time.Sleep(warmup)
	first := map[server]progress{}
	for _, s := range o.servers {
		first[s] = progressOf(s, l)
		go seen.watchResources(s)
		if o.anchor {
			go seen.watchMetrics(s, l)
		}
	}
	begin, writtenBefore := l.now(), l.written.Load()
	serversBefore, selfBefore := cpuTimeOf(o.servers...), cpuTimeOf(self())
	time.Sleep(o.duration)
	poll(250*time.Millisecond, o.limit-o.duration,
		func() bool { return !o.anchor || seen.fewestSnapshots(o.servers) >= o.snapshots })
	end, updates := l.now(), float64(l.written.Load()-writtenBefore)
	reportCPU(cpuTimeOf(o.servers...).minus(serversBefore), cpuTimeOf(self()).minus(selfBefore),
		updates)
	for _, s := range o.servers {
		from, to := first[s], progressOf(s, l)
		// Whole cycles make the figure independent of where the snapshots fall in the measurement.
		if saved := seen.snapshotsOf(s); len(saved) >= 2 {
			from, to = saved[0], saved[len(saved)-1]
		}
		seen.record("amplification", amplification(from, to))
	}
	report("snapshots", float64(seen.fewestSnapshots(o.servers)))
	seen.reportPeaks()
	l.stop()

	report("seconds", (end - begin).Seconds())
	report("rate", updates/(end-begin).Seconds())
	l.reportLatencies("", begin, end)
	l.reportErrors()
}

// Kills one server during updates. With anchor, that is the first one that has nearly saved a
// snapshot, because its log is then the longest.
func crash(o options) {
	l, victim := newLoad(o), 0
	l.startUpdating(0)
	time.Sleep(warmup)
	if o.anchor {
		nearlySaved := func() bool {
			for i, s := range o.servers {
				if s.unfinishedSnapshotBytes() >= 0.9*float64(o.objects)*valueBytes {
					victim = i
					return true
				}
			}
			return false
		}
		if poll(10*time.Millisecond, o.limit, nearlySaved) {
			report("during_snapshot", 1)
		}
		last, err := o.servers[victim].metrics()
		check(err)
		report("log_bytes", last.logBytes)
		report("state_bytes", last.stateBytes)
	}
	l.expectErrors.Store(true)
	check(syscall.Kill(o.servers[victim].pid, syscall.SIGKILL))
	l.stop()
	report("victim", float64(victim+1))
}

// Waits until the servers serve reads, save no snapshot and use little CPU time, so that they do not
// slow down the next step. Reports their revision.
func settle(o options) {
	used := cpuTimeOf(o.servers...)
	time.Sleep(time.Second)
	poll(time.Second, time.Minute, func() bool {
		before := used
		used = cpuTimeOf(o.servers...)
		for _, s := range o.servers {
			if s.unfinishedSnapshotBytes() > 0 {
				return false
			}
		}
		return used.minus(before).total() < 0.1
	})
	var revision int64
	var err error
	poll(100*time.Millisecond, o.limit, func() bool {
		revision, err = o.servers[0].read(false)
		return err == nil
	})
	check(err)
	report("revision", float64(revision))
}

// Waits until a server that has just been started has applied the revision, and has answered a
// linearizable read.
func recovery(o options) {
	s, seen := o.servers[0], newObserver()
	go seen.watchResources(s)
	serves := func() bool {
		applied, err := s.read(true)
		if err != nil || applied < o.revision {
			return false
		}
		_, err = s.read(false)
		return err == nil
	}
	if !poll(10*time.Millisecond, o.limit, serves) {
		check(errors.New("the restarted server did not serve a read within the time limit"))
	}
	report("seconds", time.Since(time.UnixMicro(o.started)).Seconds())
	seen.record("memory_bytes", s.anonymousMemory())
	if now, err := s.metrics(); o.anchor && err == nil {
		report("log_bytes", now.logBytes)
	}
	seen.reportPeaks()
}

// Updates at a fixed rate, until one more server votes. SIGUSR1 says that it has been started.
func join(o options) {
	started := make(chan os.Signal, 1)
	signal.Notify(started, syscall.SIGUSR1)
	l := newLoad(o)
	l.startUpdating(o.rate)
	<-started
	begin := l.now()
	joined := poll(100*time.Millisecond, o.limit,
		func() bool { return o.servers[0].voters() > len(o.servers) })
	end := l.now()
	l.stop()
	if joined {
		report("seconds", (end - begin).Seconds())
	}
	report("rate", o.rate)
	l.reportLatencies("before_", joinWarmup, begin)
	l.reportLatencies("during_", begin, end)
	l.reportErrors()
}

func main() {
	var o options
	flag.BoolVar(&o.anchor, "anchor", false, "the servers are anchor's")
	flag.IntVar(&o.objects, "objects", 20000, "number of objects")
	flag.StringVar(&o.revisionsFile, "revisions", "revisions",
		"file that passes the revisions of the objects from one step to the next")
	flag.DurationVar(&o.limit, "limit", 5*time.Minute, "maximum time for the step")
	flag.DurationVar(&o.duration, "duration", 30*time.Second, "update: minimum time")
	flag.IntVar(&o.snapshots, "snapshots", 2, "update: minimum snapshots of each anchor server")
	flag.Float64Var(&o.rate, "rate", 0, "join: updates a second")
	flag.Int64Var(&o.revision, "revision", 0, "recovery: the revision to wait for")
	flag.Int64Var(&o.started, "started", 0, "recovery: the server's start, in µs since 1970")
	flag.Parse()
	step := map[string]func(options){"fill": fill, "update": update, "crash": crash,
		"settle": settle, "recovery": recovery, "join": join}[flag.Arg(0)]
	if step == nil || flag.NArg() < 2 || o.objects < clientCount {
		check(errors.New("expected a step, servers, and an object for each client; see objects.sh"))
	}
	for _, argument := range flag.Args()[1:] {
		parts := strings.SplitN(argument, ",", 3)
		pid, err := strconv.Atoi(parts[0])
		if err != nil || pid <= 0 || len(parts) < 3 {
			check(fmt.Errorf("expected PID,ADDRESS,DIRECTORY instead of %q", argument))
		}
		o.servers = append(o.servers, server{pid, parts[1], parts[2]})
	}
	// The generator shares the cores with the servers. Threads that look for work, and frequent
	// garbage collections, would take CPU time from them.
	runtime.GOMAXPROCS((runtime.NumCPU() + 3) / 4)
	debug.SetGCPercent(400)
	step(o)
}
