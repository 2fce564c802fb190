package main

import (
	"fmt"
	"os"
	"sort"
	"sync"
	"time"
)

// A tally counts the requests of one client, and prints the first three different errors.
type tally struct {
	client    string
	mutex     sync.Mutex
	completed int
	failed    int
	latencies map[string][]time.Duration // by kind of request, including failed ones
	printed   map[string]bool
}

func newTally(client string) *tally {
	return &tally{client: client, latencies: map[string][]time.Duration{}, printed: map[string]bool{}}
}

func (t *tally) count(kind string, err error) {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	if err == nil {
		t.completed++
		return
	}
	t.failed++
	text := fmt.Sprintf("%s's %s: %v", t.client, kind, err)
	if len(t.printed) < 3 && !t.printed[text] {
		t.printed[text] = true
		fmt.Fprintln(os.Stderr, text)
	}
}

// Counts a request, and keeps its latency.
func (t *tally) record(kind string, latency time.Duration, err error) {
	t.count(kind, err)
	t.mutex.Lock()
	defer t.mutex.Unlock()
	t.latencies[kind] = append(t.latencies[kind], latency)
}

// Returns the kind of request with the highest p99. Requires that all requests have ended.
func (t *tally) worstP99() (worstKind string, worst time.Duration) {
	for kind, all := range t.latencies {
		sort.Slice(all, func(i, j int) bool { return all[i] < all[j] })
		if p99 := all[len(all)*99/100]; p99 > worst {
			worstKind, worst = kind, p99
		}
	}
	return worstKind, worst
}
