package main

import (
	"bytes"
	"fmt"
	"time"
)

const overloadHelp = `./dev bench overload [--seconds 8]

Measures three servers on the loopback interface under a tenth up to ten times of the load that
they can handle: throughput, latency and refusals. Clients put values of 256 bytes on all servers.

First, 4,096 clients in a closed loop measure the peak. Then requests are sent at multiples of
that rate, whether or not earlier ones have been answered. At most 100,000 are in flight, over 256
connections. Latency counts from when a request was due, so it includes the wait at the client.
The load shares the servers' cores, but at a lower priority.

Meanwhile a newcomer puts a key 20 times, each time over a new connection. The last columns show how
many of these requests were refused, and the median and longest time until an answer of any kind.

Fails if the leader is deposed, if throughput falls below half of the peak at twice the load or
more, if a server uses more than 1 GiB of memory, or if a server is not ready at the end.`

var overloadTable = []line{
	{"load", "{title}"},
	{"due a second", "{due}"},
	{"served", "{rate}"},
	{"refused", "{refusals}"},
	{"unknown outcomes", "{unknown}"},
	{"p50", "{p50 ms}"},
	{"p99", "{p99 ms}"},
	{"p99.9", "{p999 ms}"},
	{"peak memory", "{memory MiB}"},
	{"newcomer: refused of 20", "{newcomer.failed}"},
	{"median", "{newcomer.p50 ms}"},
	{"longest", "{newcomer.max ms}"},
}

func overload() measurement {
	return measurement{help: overloadHelp, part: measureOverload,
		options: options{"seconds": {"8", positive}},
		run:     func(r *run) { printColumns(overloadTable, r.measure(r.setup)) }}
}

func leaderAndTerm(c *cluster) (text string) {
	for _, s := range c.servers {
		status, _ := s.askAsNewcomer("GET", "/status", "")
		own, _, _ := bytes.Cut(status, []byte(`"peers"`))
		if bytes.Contains(own, []byte(`"role":"Leader"`)) {
			text += fmt.Sprintf("n%s in term %.0f", s.number, field(own, "term"))
		}
	}
	return text
}

func measureOverload(c *cluster) {
	c.start(3)
	first := leaderAndTerm(c)
	if first == "" {
		fail("the cluster has no leader")
	}
	put := func(clients int, flags ...string) figures {
		l := loadOf("put", clients, 256)
		words := append(c.bench(l, c.endpoints(), 2*time.Second, c.seconds("seconds")), flags...)
		// Refusals are expected.
		f, err := runBench(append([]string{"nice", "-n", "10"}, words...)...)
		check(choose(f["rate"] == nil, err, nil))
		return f
	}
	peak := put(4096).number("rate")
	note("The peak is %s puts a second, with 4,096 clients in a closed loop.", formatNumber(peak))
	for _, factor := range []float64{0.1, 0.25, 0.5, 1, 2, 5, 10} {
		progress("%v times the peak", factor)
		t := newTally("newcomer")
		t.silent.Store(true)
		wait := inBackground(func() {
			time.Sleep(2 * time.Second)
			for i := 0; i < 20; i++ {
				t.time("put", func() error {
					return errorOf(c.servers[0].askAsNewcomer("PUT", "/kv/newcomer", "x"))
				})
				time.Sleep(200 * time.Millisecond)
			}
		})
		due := int(factor * peak)
		f := put(100000, "--rate", fmt.Sprint(due))
		wait()
		f["due"], f["refusals"] = due, f.number("refused")/float64(c.number("seconds"))
		for _, s := range c.servers {
			f.raise("memory", s.memory(peakResident))
		}
		report(fmt.Sprint(factor, "x"), f.add("newcomer.", t.latencies("put").add("", t.errors())))
		if factor >= 2 && f.number("rate") < peak/2 {
			wrong("Throughput is less than half of the peak at %vx.", factor)
		}
		if f.number("memory") >= 1<<30 {
			wrong("A server uses %s of memory.", f.fill("{memory MiB}"))
		}
	}
	for _, s := range c.servers {
		await("a ready server", 200*time.Millisecond, startLimit,
			func() bool { return s.answers("/readyz") })
	}
	if last := leaderAndTerm(c); last != first {
		wrong("The leader was deposed: it was %s, and is '%s'.", first, last)
	}
}
