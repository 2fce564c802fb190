package main

import (
	"bytes"
	"fmt"
	"strings"
	"time"
)

const listingHelp = `./dev bench listing [--keys 1000000] [--rate 200] [--seconds 15]

Measures three servers with a million keys of 32 bytes in 100 folders, and values of 256 bytes:

1. the memory of the server with the most, the slowest of three starts of a follower after
   kill -9, and the time of a request for the folders;
2. the latency of puts at a fixed rate: alone, and while another client lists all keys on the
   leader repeatedly, page by page at one revision;
3. the latency of the same puts while one request deletes all keys.

Fails if a put is refused.`

var listingTable = []line{
	{"memory of a server, without overwritten keys",
		"{overhead} times the size of keys and values"},
	{"start to `/readyz` after `kill -9`", "{start s}"},
	{"list of the 100 folders with their counts: median, p99", "{folders.p50 ms}, {folders.p99 ms}"},
	{"p99 of puts, alone and while a client lists all keys", "{alone.p99 ms}, {listed.p99 ms}"},
	{"puts while one request deletes all keys", "at most {deleted.max s}"},
}

func listing() measurement {
	return measurement{
		help: listingHelp,
		options: options{
			"keys": {"1000000", positive}, "rate": {"200", positive}, "seconds": {"15", positive}},
		part: measureListing,
		run:  func(r *run) { printRows("measurement", listingTable, r.measure(r.setup)...) },
	}
}

// Writes the keys in transactions of 125. `put` returns the JSON fields of a key's operation.
func writeKeys(leader *server, count, clients int, put func(i int) string) {
	const batch = 125
	progress("writing %d keys", count)
	forEach((count+batch-1)/batch, clients, func(_, number int) {
		var puts []string
		for i := number * batch; len(puts) < batch && i < count; i++ {
			puts = append(puts, `{"op":"put",`+put(i)+"}")
		}
		must(leader.ask("POST", "/txn", `{"success":[`+strings.Join(puts, ",")+"]}"))
	})
}

func measureListing(c *cluster) {
	c.start(3)
	leader, f, filler := c.leader(), figures{}, strings.Repeat("v", 252)
	writeKeys(leader, c.number("keys"), 1, func(i int) string {
		return fmt.Sprintf(`"key":"key/%02d/%025d","value":"%04d%s"`,
			i*100/c.number("keys"), i, i%10000, filler)
	})
	// The log stays in memory until a snapshot replaces it.
	saves := func() bool { return savesSnapshot(c.servers) }
	await("four seconds without a snapshot", 0, waitLimit,
		func() bool { return !poll(200*time.Millisecond, 4*time.Second, saves) })
	for _, s := range c.servers {
		f.raise("overhead", s.memory(resident)/float64(c.number("keys")*(32+256)))
	}
	for follower, i := c.others(leader)[0], 0; i < 3; i++ {
		c.tell("kill", follower.number)
		began := time.Now()
		c.startServer(follower)
		await("the follower", 20*time.Millisecond, waitLimit,
			func() bool { return follower.answers("/readyz") })
		f.raise("start", time.Since(began).Seconds())
	}
	lists := newTally("folders")
	for i := 0; i < 1000; i++ {
		began := time.Now()
		must(leader.ask("GET", "/kv/?prefix=key%2F&folders=true", ""))
		lists.record("list", began, time.Now(), nil)
	}
	report("result", f.add("folders.", lists.latencies("list")))

	puts := func(phase string) {
		progress("puts: %s", phase)
		words := c.bench(loadOf("put", 64, 4), c.endpoints(), time.Second, c.seconds("seconds"))
		result, err := runBench(append(words, "--rate", c.Options["rate"])...)
		report("result", figures{}.add(phase+".", result))
		check(err)
	}
	puts("alone")
	stopListing := startListing(leader)
	puts("listed")
	stopListing()
	wait := inBackground(func() {
		time.Sleep(3 * time.Second) // until the puts have begun
		began, answer := time.Now(), must(leader.ask("DELETE", "/kv/?prefix=key%2F", ""))
		note("Deleting %.0f keys took %.2f s.",
			field(answer, "deleted"), time.Since(began).Seconds())
	})
	puts("deleted")
	wait()
}

// Starts to list all keys again and again, one page at a time.
func startListing(leader *server) (stop func()) {
	next, revision, lists, pages := "key/", "", 0, 0
	stopReading := every(time.Millisecond, func() {
		page := must(leader.ask("GET", "/kv/?start="+next+"&end=key0"+revision, ""))
		if pages++; revision == "" {
			revision = fmt.Sprintf("&revision=%.0f", field(page, "revision"))
		}
		if _, rest, more := bytes.Cut(page[larger(len(page)-200, 0):], []byte(`"next":"`)); more {
			next, _, _ = strings.Cut(string(rest), `"`)
		} else {
			next, revision, lists = "key/", "", lists+1
		}
	})
	return func() {
		stopReading()
		note("The client read %d pages, and completed %d lists.", pages, lists)
	}
}
