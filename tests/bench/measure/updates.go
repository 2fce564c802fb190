package main

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand"
	"os"
	"sort"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/etcdserver/api/v3rpc/rpctypes"

	"../measure"
)

const (
	valueBytes         = 10 << 10
	clientCount        = 64
	connectionCount    = 4
	compactionInterval = 5 * time.Second
	retryPause         = 50 * time.Millisecond
)

// A write that has succeeded.
type write struct {
	due     time.Duration // since the start of the load
	latency time.Duration // since it was due, including failed attempts
}

// A load writes objects as kube-apiserver does, and compacts their history. Each client has its
// own objects, so a comparison fails only after a write whose outcome was unknown.
type load struct {
	connections   []*clientv3.Client
	noise         []byte  // each value is a slice of this
	revisions     []int64 // the expected mod_revision of each object
	revisionsFile string

	start   time.Time
	end     atomic.Int64 // writes that are due after this time since the start are not sent
	clients sync.WaitGroup
	writes  [clientCount][]write

	written  atomic.Int64
	refused  atomic.Int64 // attempts that a server has refused for overload or lack of space
	failed   atomic.Int64 // attempts and compactions with any other error
	revision atomic.Int64 // of a recent write

	reported     sync.Map    // the error messages that have been printed
	expectErrors atomic.Bool // none are printed
}

func newLoad(o options) *load {
	l := &load{noise: make([]byte, 16<<20), revisions: make([]int64, o.objects),
		revisionsFile: o.revisionsFile}
	rand.New(rand.NewSource(time.Now().UnixNano())).Read(l.noise)
	if file, err := os.Open(l.revisionsFile); err == nil {
		measure.Check(binary.Read(file, binary.LittleEndian, l.revisions))
		measure.Check(file.Close())
	}
	for len(l.connections) < connectionCount {
		l.connections = append(l.connections, measure.Connect(o.servers))
	}
	l.end.Store(int64(1<<63 - 1))
	return l
}

func (l *load) now() time.Duration { return time.Since(l.start) }

func (l *load) endedBefore(moment time.Duration) bool { return l.end.Load() < int64(moment) }

// Starts the clients, which call `client` with their number, and the compactions.
func (l *load) run(client func(number int, random *rand.Rand)) {
	l.start = time.Now()
	l.clients.Add(clientCount)
	for number := 0; number < clientCount; number++ {
		go func(number int) {
			defer l.clients.Done()
			client(number, rand.New(rand.NewSource(l.start.UnixNano()+int64(number))))
		}(number)
	}
	go l.compact()
}

// Starts to create every object.
func (l *load) startFilling() {
	var taken atomic.Int64
	l.run(func(number int, random *rand.Rand) {
		for !l.endedBefore(l.now()) {
			object := int(taken.Add(1)) - 1
			if object >= len(l.revisions) {
				return
			}
			l.write(number, random, object, l.now())
		}
	})
}

// Starts to update random objects. If `rate` is 0, each client sends its next update when the last
// one is answered. Otherwise `rate` updates are due each second, however slow the answers are.
func (l *load) startUpdating(rate float64) {
	var scheduled atomic.Int64
	l.run(func(number int, random *rand.Rand) {
		first := number * len(l.revisions) / clientCount
		count := (number+1)*len(l.revisions)/clientCount - first
		for {
			due := l.now()
			if rate > 0 {
				due = time.Duration(float64(scheduled.Add(1)) / rate * float64(time.Second))
				time.Sleep(due - l.now())
			}
			if l.endedBefore(due) || !l.write(number, random, first+random.Intn(count), due) {
				return
			}
		}
	})
}

// Waits for the writes that are due by now, and saves the revisions for the next run.
func (l *load) stop() {
	l.end.Store(int64(l.now()))
	l.clients.Wait()
	file, err := os.Create(l.revisionsFile)
	measure.Check(err)
	measure.Check(binary.Write(file, binary.LittleEndian, l.revisions))
	measure.Check(file.Close())
}

// Gives the object a new value. Returns false if an attempt fails after the end of the load.
func (l *load) write(client int, random *rand.Rand, object int, due time.Duration) bool {
	key := fmt.Sprintf("/registry/pods/namespace-%02d/pod-%07d", object%97, object)
	put := clientv3.OpPut(key, "")
	put.WithValueBytes(l.noise[random.Intn(len(l.noise)-valueBytes):][:valueBytes])
	expected := &l.revisions[object]
	for {
		ctx, cancel := context.WithTimeout(context.Background(), measure.RequestTimeout)
		reply, err := l.connections[client%connectionCount].Txn(ctx).
			If(clientv3.Compare(clientv3.ModRevision(key), "=", *expected)).
			Then(put).
			Else(clientv3.OpGet(key)).
			Commit()
		cancel()
		switch {
		case err != nil:
			l.count(err)
			if l.endedBefore(l.now()) {
				return false
			}
			time.Sleep(retryPause)
		case reply.Succeeded:
			*expected = reply.Header.Revision
			l.revision.Store(*expected)
			l.written.Add(1)
			l.writes[client] = append(l.writes[client], write{due, l.now() - due})
			return true
		default:
			current := reply.Responses[0].GetResponseRange().Kvs
			if len(current) == 0 || current[0].ModRevision < *expected {
				measure.Check(fmt.Errorf("the write of %s at revision %d is lost", key, *expected))
			}
			*expected = current[0].ModRevision
		}
	}
}

// Counts an error, and prints each message once.
func (l *load) count(err error) {
	if errors.Is(err, rpctypes.ErrTooManyRequests) || errors.Is(err, rpctypes.ErrNoSpace) {
		l.refused.Add(1)
	} else {
		l.failed.Add(1)
	}
	if _, known := l.reported.LoadOrStore(err.Error(), true); !known && !l.expectErrors.Load() {
		fmt.Fprintf(os.Stderr, "objects_load: after %.1f s: %v\n", l.now().Seconds(), err)
	}
}

// Compacts at each interval, to the revision of one interval before.
func (l *load) compact() {
	var target int64
	for _, revision := range l.revisions {
		if revision > target {
			target = revision
		}
	}
	ticker := time.NewTicker(compactionInterval)
	defer ticker.Stop()
	for range ticker.C {
		if l.endedBefore(l.now()) {
			return
		}
		next := l.revision.Load()
		if target > 0 {
			ctx, cancel := context.WithTimeout(context.Background(), measure.RequestTimeout)
			_, err := l.connections[0].Compact(ctx, target)
			cancel()
			// anchor compacts by itself when the history reaches its limit.
			if err != nil && !errors.Is(err, rpctypes.ErrCompacted) {
				l.count(fmt.Errorf("compaction: %v", err))
			}
		}
		target = next
	}
}

// Returns the sorted values of `figure` for the writes that were due in the interval. Requires that
// the load has stopped.
func (l *load) sorted(from, to time.Duration, figure func(write) time.Duration) []time.Duration {
	var values []time.Duration
	for _, writes := range l.writes {
		for _, w := range writes {
			if from <= w.due && w.due < to {
				values = append(values, figure(w))
			}
		}
	}
	sort.Slice(values, func(a, b int) bool { return values[a] < values[b] })
	return values
}

func (l *load) reportLatencies(prefix string, from, to time.Duration) {
	latencies := l.sorted(from, to, func(w write) time.Duration { return w.latency })
	if len(latencies) == 0 {
		return
	}
	last := len(latencies) - 1
	measure.Report(prefix+"p50_ms", 1000*latencies[last/2].Seconds())
	measure.Report(prefix+"p99_ms", 1000*latencies[last*99/100].Seconds())
	measure.Report(prefix+"max_ms", 1000*latencies[last].Seconds())
}

func (l *load) reportErrors() {
	measure.Report("refused", float64(l.refused.Load()))
	measure.Report("failed", float64(l.failed.Load()))
}
