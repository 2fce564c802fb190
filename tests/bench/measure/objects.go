// The load generator of objects.sh. Each run is one step of the benchmark, on servers that the
// script has started, and prints its figures as lines of a name and a number.
//
//	objects_load [FLAGS] STEP PID,ADDRESS,DIRECTORY...
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"runtime/debug"
	"syscall"
	"time"

	"../measure"
)

// Time from the start of the updates to the start of a measurement.
const warmup = 2 * time.Second

// The same before a join. At a fixed rate, a slow start leaves a backlog.
const joinWarmup = 5 * time.Second

type options struct {
	servers       []measure.Server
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

func reportCPU(servers, generator measure.CPUTime, writes float64) {
	measure.Report("servers_us", 1e6*servers.Total()/writes)
	measure.Report("kernel_us", 1e6*servers.Kernel/writes)
	measure.Report("generator_us", 1e6*generator.Total()/writes)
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
		advanced := measure.Poll(50*time.Millisecond, 30*time.Second,
			func() bool { return l.written.Load() > written })
		written = l.written.Load()
		if !advanced || l.now() > o.limit {
			l.reportErrors()
			measure.Check(fmt.Errorf("only %d of %d objects were created in %.0f s",
				written, o.objects, l.now().Seconds()))
		}
		time.Sleep(50 * time.Millisecond)
	}
	l.stop()
	ends := l.sorted(0, l.now(), func(w write) time.Duration { return w.due + w.latency })
	var previous time.Duration
	for tenth := 1; tenth <= 10; tenth++ {
		end := ends[len(ends)*tenth/10-1]
		measure.Report(fmt.Sprint("rate_", tenth), float64(len(ends))/10/(end-previous).Seconds())
		previous = end
	}
	measure.Report("seconds", previous.Seconds())
	reportCPU(measure.CPUTimeOf(o.servers...), measure.CPUTimeOf(measure.Self()), float64(o.objects))
	measure.Report("amplification", amplification(progress{}, progressOf(o.servers[0], l)))
	l.reportErrors()
	seen.reportPeaks()
}

// Updates as fast as possible, for the duration and until each server has saved enough snapshots.
func update(o options) {
	l, seen := newLoad(o), newObserver()
	l.startUpdating(0)
	time.Sleep(warmup)
	first := map[measure.Server]progress{}
	for _, s := range o.servers {
		first[s] = progressOf(s, l)
		go seen.watchResources(s)
		if o.anchor {
			go seen.watchMetrics(s, l)
		}
	}
	begin, writtenBefore := l.now(), l.written.Load()
	serversBefore, selfBefore := measure.CPUTimeOf(o.servers...), measure.CPUTimeOf(measure.Self())
	time.Sleep(o.duration)
	measure.Poll(250*time.Millisecond, o.limit-o.duration,
		func() bool { return !o.anchor || seen.fewestSnapshots(o.servers) >= o.snapshots })
	end, updates := l.now(), float64(l.written.Load()-writtenBefore)
	reportCPU(measure.CPUTimeOf(o.servers...).Minus(serversBefore),
		measure.CPUTimeOf(measure.Self()).Minus(selfBefore), updates)
	for _, s := range o.servers {
		from, to := first[s], progressOf(s, l)
		// Whole cycles make the figure independent of where the snapshots fall in the measurement.
		if saved := seen.snapshotsOf(s); len(saved) >= 2 {
			from, to = saved[0], saved[len(saved)-1]
		}
		seen.record("amplification", amplification(from, to))
	}
	measure.Report("snapshots", float64(seen.fewestSnapshots(o.servers)))
	seen.reportPeaks()
	l.stop()

	measure.Report("seconds", (end - begin).Seconds())
	measure.Report("rate", updates/(end-begin).Seconds())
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
				if s.UnfinishedSnapshotBytes() >= 0.9*float64(o.objects)*valueBytes {
					victim = i
					return true
				}
			}
			return false
		}
		if measure.Poll(10*time.Millisecond, o.limit, nearlySaved) {
			measure.Report("during_snapshot", 1)
		}
		last, err := o.servers[victim].Metrics()
		measure.Check(err)
		measure.Report("log_bytes", last.LogBytes)
		measure.Report("state_bytes", last.StateBytes)
	}
	l.expectErrors.Store(true)
	measure.Check(syscall.Kill(o.servers[victim].PID, syscall.SIGKILL))
	l.stop()
	measure.Report("victim", float64(victim+1))
}

func settle(o options) { measure.Settle(o.servers, o.limit) }

// Waits until a server that has just been started has applied the revision, and has answered a
// linearizable read.
func recovery(o options) {
	s, seen := o.servers[0], newObserver()
	go seen.watchResources(s)
	s.AwaitRecovery(o.revision, o.started, o.limit)
	seen.record("memory_bytes", s.AnonymousMemory())
	if now, err := s.Metrics(); o.anchor && err == nil {
		measure.Report("log_bytes", now.LogBytes)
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
	joined := measure.Poll(100*time.Millisecond, o.limit,
		func() bool { return o.servers[0].Voters() > len(o.servers) })
	end := l.now()
	l.stop()
	if joined {
		measure.Report("seconds", (end - begin).Seconds())
	}
	measure.Report("rate", o.rate)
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
		measure.Check(
			errors.New("expected a step, servers, and an object for each client; see objects.sh"))
	}
	o.servers = measure.ParseServers(flag.Args()[1:])
	// The generator shares the cores with the servers. Threads that look for work, and frequent
	// garbage collections, would take CPU time from them.
	runtime.GOMAXPROCS((runtime.NumCPU() + 3) / 4)
	debug.SetGCPercent(400)
	step(o)
}
