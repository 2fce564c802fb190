package main

import (
	"context"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

// Ends the part or the run.
func fail(format string, values ...any) {
	fmt.Fprintln(os.Stderr, "bench:", fmt.Sprintf(format, values...))
	os.Exit(1)
}

func check(err error) {
	if err != nil {
		fail("%v", err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func errorOf[T any](_ T, err error) error { return err }

func choose[T any](condition bool, yes, no T) T {
	if condition {
		return yes
	}
	return no
}

// Returns b if a is NaN.
func larger[T int | ~int64 | uint64 | float64](a, b T) T { return choose(a > b, a, b) }

func contains(list []string, wanted string) bool {
	for _, item := range list {
		if item == wanted {
			return true
		}
	}
	return false
}

func within(timeout time.Duration, request func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return request(ctx)
}

// Calls `done` at each interval until it returns true. Returns false if the limit is reached first.
func poll(interval, limit time.Duration, done func() bool) bool {
	for deadline := time.Now().Add(limit); !done(); time.Sleep(interval) {
		if time.Now().After(deadline) {
			return false
		}
	}
	return true
}

// Like poll, but fails at the limit.
func await(what string, interval, limit time.Duration, done func() bool) {
	if !poll(interval, limit, done) {
		fail("waited in vain for %s, for %v", what, limit)
	}
}

// Starts the work, and returns a function that waits for it.
func inBackground(work func()) (wait func()) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		work()
	}()
	return func() { <-done }
}

// Starts to do the work after each interval. The result stops that, and waits for the work.
func every(interval time.Duration, work func()) (stop func()) {
	ticker, stopped := time.NewTicker(interval), make(chan struct{})
	go func() {
		defer ticker.Stop()
		for {
			select {
			case <-stopped:
				return
			case <-ticker.C:
				work()
			}
		}
	}()
	return func() { stopped <- struct{}{} }
}

func inParallel(count int, work func(number int)) {
	var running sync.WaitGroup
	running.Add(count)
	for number := 0; number < count; number++ {
		go func(number int) {
			defer running.Done()
			work(number)
		}(number)
	}
	running.Wait()
}

// Does the work once for each item below `count`, in this many goroutines.
func forEach(count, workers int, work func(worker, item int)) {
	var taken atomic.Int64
	inParallel(workers, func(worker int) {
		for next := int(taken.Add(1)); next <= count; next = int(taken.Add(1)) {
			work(worker, next-1)
		}
	})
}
