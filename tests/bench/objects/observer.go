package main

import (
	"math"
	"sync"
	"time"

	"../measure"
)

// Counters at one moment, from which the bytes written for each byte of an update follow.
type progress struct{ updates, bytesWritten float64 }

func progressOf(s measure.Server, l *load) progress {
	return progress{float64(l.written.Load()), s.BytesWritten()}
}

func amplification(from, to progress) float64 {
	return (to.bytesWritten - from.bytesWritten) / ((to.updates - from.updates) * valueBytes)
}

// An observer samples the servers in the background.
type observer struct {
	mutex     sync.Mutex
	peaks     map[string]float64 // the maximum of each figure over all samples of all servers
	snapshots map[measure.Server][]progress
}

func newObserver() *observer {
	return &observer{peaks: map[string]float64{}, snapshots: map[measure.Server][]progress{}}
}

func (o *observer) record(name string, value float64) {
	o.mutex.Lock()
	defer o.mutex.Unlock()
	o.peaks[name] = math.Max(o.peaks[name], value)
}

// Samples memory and disk space until the program ends.
func (o *observer) watchResources(s measure.Server) {
	for ; ; time.Sleep(100 * time.Millisecond) {
		o.record("memory_bytes", s.AnonymousMemory())
		o.record("disk_bytes", s.DiskSpace())
	}
}

// Samples the metrics of an anchor server until the program ends.
func (o *observer) watchMetrics(s measure.Server, l *load) {
	last, err := s.Metrics()
	measure.Check(err)
	for range time.Tick(250 * time.Millisecond) {
		now, err := s.Metrics()
		if err != nil {
			continue
		}
		o.record("state_bytes", now.StateBytes)
		o.record("log_bytes", now.LogBytes)
		if saved := now.Snapshots - last.Snapshots; saved > 0 {
			o.record("snapshot_seconds", (now.SnapshotSeconds-last.SnapshotSeconds)/saved)
			o.mutex.Lock()
			o.snapshots[s] = append(o.snapshots[s], progressOf(s, l))
			o.mutex.Unlock()
		}
		last = now
	}
}

// Returns the server's progress at the end of each snapshot.
func (o *observer) snapshotsOf(s measure.Server) []progress {
	o.mutex.Lock()
	defer o.mutex.Unlock()
	return o.snapshots[s]
}

func (o *observer) fewestSnapshots(servers []measure.Server) int {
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
		measure.Report(name, value)
	}
}
