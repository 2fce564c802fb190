package main

import (
	"context"
	"fmt"
	"math"
	"math/rand"
	"runtime"
	"runtime/debug"
	"sort"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
)

const (
	objectBytes        = 10 << 10
	objectsPerMegabyte = 100
	objectTimeout      = 10 * time.Second
	compactionInterval = 5 * time.Second
	retryPause         = 50 * time.Millisecond
	// Time from the start of the updates to the start of a measurement.
	updateWarmup = 2 * time.Second
)

// A store is a cluster with objects of random bytes.
type store struct {
	*cluster
	noise     []byte  // each value is a slice of this
	revisions []int64 // the expected mod_revision of each object
}

func newStore(c *cluster, megabytes int) *store {
	// The clients share the cores with the servers. Threads that look for work, and frequent
	// garbage collections, would take CPU time from them.
	runtime.GOMAXPROCS((runtime.NumCPU() + 3) / 4)
	debug.SetGCPercent(400)
	s := &store{c, make([]byte, 16<<20), make([]int64, objectsPerMegabyte*megabytes)}
	rand.New(rand.NewSource(time.Now().UnixNano())).Read(s.noise)
	return s
}

// Writers write objects as kube-apiserver does, and compact their history. Each client has its
// own objects, so a comparison fails only after a write whose outcome was unknown.
type writers struct {
	*store
	*tally
	connections []*clientv3.Client
	revision    atomic.Int64              // of a recent write
	end         atomic.Pointer[time.Time] // writes that are due after this time are not sent
	stop        func()                    // waits for the writes that are due by now
}

// Starts the compactions and the clients. Each client writes the objects that `next` returns, with
// the times at which they were due, until it returns a negative number.
func (s *store) startWriters(next func(client int, random *rand.Rand) (int, time.Time)) *writers {
	w := &writers{store: s, tally: newTally("writer")}
	w.connections = connect(connectionCount, s.addresses())
	var target int64
	for _, revision := range s.revisions {
		target = larger(target, revision)
	}
	stopCompacting := every(compactionInterval, func() {
		due := target
		target = w.revision.Load()
		err := within(objectTimeout,
			func(ctx context.Context) error { return compact(ctx, w.connections[0], due) })
		if err != nil && w.end.Load() == nil {
			w.count("compaction", fmt.Errorf("%v", err))
		}
	})
	wait := inBackground(func() {
		inParallel(clientCount, func(client int) {
			random := rand.New(rand.NewSource(time.Now().UnixNano() + int64(client)))
			for {
				object, due := next(client, random)
				if object < 0 || w.endedBefore(due) || !w.write(client, random, object, due) {
					return
				}
			}
		})
	})
	w.stop = func() {
		now := time.Now()
		w.end.Store(&now)
		wait()
		disconnect(w.connections)
		stopCompacting()
	}
	return w
}

// Starts to update random objects, at a rate as for `pace`.
func (s *store) startUpdates(rate float64) *writers {
	nextDue := pace(rate)
	return s.startWriters(func(client int, random *rand.Rand) (int, time.Time) {
		first, end := client*len(s.revisions)/clientCount, (client+1)*len(s.revisions)/clientCount
		return first + random.Intn(end-first), nextDue()
	})
}

func (w *writers) endedBefore(moment time.Time) bool {
	end := w.end.Load()
	return end != nil && end.Before(moment)
}

func (w *writers) written() int { return int(w.completed.Load()) }

// Gives the object a new value. Returns false if an attempt fails after the end of the load.
func (w *writers) write(client int, random *rand.Rand, object int, due time.Time) bool {
	key := fmt.Sprintf("/registry/pods/namespace-%02d/pod-%07d", object%97, object)
	put := clientv3.OpPut(key, "")
	put.WithValueBytes(w.noise[random.Intn(len(w.noise)-objectBytes):][:objectBytes])
	c, expected := w.connections[client%connectionCount], &w.revisions[object]
	for {
		ctx, cancel := context.WithTimeout(context.Background(), objectTimeout)
		reply, err := writeIfUnchanged(ctx, c, key, *expected, put)
		cancel()
		switch {
		case err != nil:
			w.count("write", err)
			if w.endedBefore(time.Now()) {
				return false
			}
			time.Sleep(retryPause)
		case reply.Succeeded:
			*expected = reply.Header.Revision
			w.revision.Store(*expected)
			w.record("write", due, time.Now(), nil)
			return true
		default:
			current := reply.Responses[0].GetResponseRange().Kvs
			if len(current) == 0 || current[0].ModRevision < *expected {
				fail("the write of %s at revision %d is lost", key, *expected)
			}
			*expected = current[0].ModRevision
		}
	}
}

// Creates all objects. "slowdown" is the rate in the last tenth, relative to the first.
func (s *store) fill(limit time.Duration) figures {
	var taken atomic.Int64
	count := len(s.revisions)
	peaks := samplePeaks(s.servers, 100*time.Millisecond, (*server).resources)
	w := s.startWriters(func(int, *rand.Rand) (int, time.Time) {
		object := int(taken.Add(1)) - 1
		return choose(object < count, object, -1), time.Now()
	})
	for written := 0; written < count; written = w.written() {
		advanced := poll(50*time.Millisecond, 30*time.Second,
			func() bool { return w.written() > written })
		if took := time.Since(w.tally.start); !advanced || took > limit {
			fail("only %d of %d objects were created in %.0f s", written, count, took.Seconds())
		}
		time.Sleep(50 * time.Millisecond)
	}
	w.stop()
	writes := w.samples["write"]
	sort.Slice(writes, func(a, b int) bool { return writes[a].ended < writes[b].ended })
	end := func(tenth int) float64 { return writes[count*tenth/10-1].ended.Seconds() }
	if w.failed.Load() > 0 {
		note("%s failed %d writes while it was filled.", s.System, w.failed.Load())
	}
	return figures{"seconds": end(10), "slowdown": end(1) / (end(10) - end(9))}.add("", peaks())
}

// Returns the sizes of an anchor server's log, and of its data and history.
func sizes(metrics figures) figures {
	// The first releases do not report the history.
	state := metrics.number("db_bytes") + larger(metrics.number("history_bytes"), 0)
	return figures{"log": metrics.number("log_bytes"), "state": state}
}

// An observer follows the snapshots of one server during updates.
type observer struct {
	first     mark
	snapshots []mark // at the end of each
	metrics   figures
}

// Counters from which the bytes written for each byte of an update follow.
type mark struct{ updates, written float64 }

// Updates as fast as possible, for the duration and until each anchor server has saved this many
// snapshots, but not beyond the limit.
func (s *store) update(duration time.Duration, snapshots int, limit time.Duration) figures {
	w := s.startUpdates(0)
	time.Sleep(updateWarmup)
	markOf := func(n *server) mark { return mark{float64(w.written()), n.bytesWritten()} }
	anchors := choose(s.System == "anchor", s.servers, nil)
	var mutex sync.Mutex // for the observers
	observers := map[*server]*observer{}
	for _, n := range s.servers {
		observers[n] = &observer{first: markOf(n), metrics: n.metrics()}
	}
	peaks := samplePeaks(s.servers, 100*time.Millisecond, (*server).resources)
	anchorPeaks := samplePeaks(anchors, 250*time.Millisecond, func(n *server) figures {
		o, now := observers[n], n.metrics()
		growth := func(name string) float64 { return now.number(name) - o.metrics.number(name) }
		f := sizes(now)
		mutex.Lock()
		defer mutex.Unlock()
		if saved := growth("snapshot_duration_seconds_count"); saved > 0 {
			f["snapshot"] = growth("snapshot_duration_seconds_sum") / saved
			o.snapshots = append(o.snapshots, markOf(n))
		}
		o.metrics = choose(len(now) > 0, now, o.metrics)
		return f
	})
	fewestSnapshots := func() int {
		mutex.Lock()
		defer mutex.Unlock()
		fewest := math.MaxInt
		for _, o := range observers {
			fewest = choose(len(o.snapshots) < fewest, len(o.snapshots), fewest)
		}
		return fewest
	}

	begin, before, meter := time.Now(), w.written(), startMeter(s.servers...)
	time.Sleep(duration)
	poll(250*time.Millisecond, limit-duration,
		func() bool { return anchors == nil || fewestSnapshots() >= snapshots })
	end, f := time.Now(), meter(w.written()-before)
	f.add("", peaks()).add("", anchorPeaks())
	for n, o := range observers {
		from, to := o.first, markOf(n)
		// Whole cycles make the figure independent of where the snapshots fall in the measurement.
		if len(o.snapshots) >= 2 {
			from, to = o.snapshots[0], o.snapshots[len(o.snapshots)-1]
		}
		f.raise("amplification", (to.written-from.written)/(to.updates-from.updates)/objectBytes)
	}
	f["snapshots"] = fewestSnapshots()
	w.stop()
	return f.add("", w.latenciesBetween("write", begin, end)).add("", w.errors())
}
