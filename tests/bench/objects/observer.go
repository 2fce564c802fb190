package main

import (
	"math"
	"sync"
	"time"
)

// Counters at one moment, from which the bytes written for each byte of an update follow.
type progress struct{ updates, bytesWritten float64 }

func progressOf(s server, l *load) progress {
	return progress{float64(l.written.Load()), s.bytesWritten()}
}

func amplification(from, to progress) float64 {
	return (to.bytesWritten - from.bytesWritten) / ((to.updates - from.updates) * valueBytes)
}

// An observer samples the servers in the background.
type observer struct {
	mutex     sync.Mutex
	peaks     map[string]float64 // the maximum of each figure over all samples of all servers
	snapshots map[server][]progress
}

func newObserver() *observer {
	return &observer{peaks: map[string]float64{}, snapshots: map[server][]progress{}}
}

func (o *observer) record(name string, value float64) {
	o.mutex.Lock()
	defer o.mutex.Unlock()
	o.peaks[name] = math.Max(o.peaks[name], value)
}

// Samples memory and disk space until the program ends.
func (o *observer) watchResources(s server) {
	for ; ; time.Sleep(100 * time.Millisecond) {
		o.record("memory_bytes", s.anonymousMemory())
		o.record("disk_bytes", s.diskSpace())
	}
}

// Samples the metrics of an anchor server until the program ends.
func (o *observer) watchMetrics(s server, l *load) {
	last, err := s.metrics()
	check(err)
	for range time.Tick(250 * time.Millisecond) {
		now, err := s.metrics()
		if err != nil {
			continue
		}
		o.record("state_bytes", now.stateBytes)
		o.record("log_bytes", now.logBytes)
		if saved := now.snapshots - last.snapshots; saved > 0 {
			o.record("snapshot_seconds", (now.snapshotSeconds-last.snapshotSeconds)/saved)
			o.mutex.Lock()
			o.snapshots[s] = append(o.snapshots[s], progressOf(s, l))
			o.mutex.Unlock()
		}
		last = now
	}
}

// Returns the server's progress at the end of each snapshot.
func (o *observer) snapshotsOf(s server) []progress {
	o.mutex.Lock()
	defer o.mutex.Unlock()
	return o.snapshots[s]
}

func (o *observer) fewestSnapshots(servers []server) int {
	fewest := math.MaxInt
	for _, s := range servers {
		if count := len(o.snapshotsOf(s)); count < fewest {
			fewest = count
		}
	}
	return fewest
}

func (o *observer) reportPeaks() {
	o.mutex.Lock()
	defer o.mutex.Unlock()
	for name, value := range o.peaks {
		report(name, value)
	}
}
