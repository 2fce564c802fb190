// What happens in each row of `bench conditions`, on real servers and in the simulator.

package main

import (
	"fmt"
	"math"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

type scenario struct {
	measure func(condition, *sites) figures
	predict func(c condition, measured figures, try simulator) figures
	holds   func(condition, figures) bool // the demand, for measured and predicted figures
	details string                        // a cell with the scenario's own figures
}

// Starts all servers, and returns the leader as awaitLeader does.
func (c *sites) startAll(etcdOptions ...string) *site {
	for _, s := range c.all {
		c.start(s, etcdOptions...)
	}
	leader := c.awaitLeader()
	if leader != nil {
		c.clientSeconds = leader.timeClient()
	}
	return leader
}

func noLeader() figures { return figures{"problem": "no steady leader within a minute"} }

// --- Links that are slow from the start ---

func isUndisturbed(_ condition, f figures) bool {
	return f.number("elections") == 0 && f.number("failed") <= 0 && f.number("writes") > 0
}

func refusesWithoutElection(_ condition, f figures) bool {
	return f.number("elections") == 0 && f.number("refused") > 0
}

func electsRarely(c condition, f figures) bool {
	return f.number("elections") <= math.Ceil(c.duration.Minutes()/10) && f.number("writes") > 0
}

func steady(demand func(condition, figures) bool) scenario {
	return scenario{measure: measureSteady, holds: demand,
		details: "plain TCP carries a value in {plain ms}; {excused %} of the writes may fail",
		predict: func(c condition, _ figures, try simulator) figures { return try(c.duration) }}
}

func measureSteady(c condition, servers *sites) figures {
	const requestSeconds = 4 // after which anchor gives up a request
	plain := servers.timePlainTCP(c.valueBytes)
	leader := servers.startAll()
	if leader == nil {
		return noLeader()
	}
	began := time.Now()
	finish := servers.startWrites(c.writeLoad, func(s *site) bool {
		// A connection is as slow as a new one at first, and after each second without data.
		slowStart := time.Since(began).Seconds() < requestSeconds || c.rate < 1
		// A value that is written at a follower crosses two links, one after the other.
		return slowStart && plain*choose(s == leader, 1.0, 2.0) > requestSeconds
	})
	time.Sleep(c.duration)
	return finish().add("", figures{"plain": plain})
}

// --- A follower that needs a snapshot ---

const (
	snapshotData = 64 * mebibyte
	pauseCount   = 2
	pauseLength  = time.Second
	pausePeriod  = 3 * time.Second
)

// Returns the time after which a transfer counts as failed.
func catchUpLimit(l link) time.Duration {
	return time.Duration(30+2*snapshotData/l.bytesPerSecond()) * time.Second
}

func catchUp() scenario {
	return scenario{measure: measureCatchUp, predict: predictCatchUp,
		details: "{sent_percent} % of {snapshot MiB} sent; caught up in {catch_up s}, " +
			"at {of_plain %} of plain TCP's {plain_rate MB}/s",
		holds: func(_ condition, f figures) bool {
			return f.number("sent_percent") <= 120 && f.number("of_plain") >= 0.7 &&
				f.number("failed") <= 0
		}}
}

// Writes the data, and makes the running servers cut their logs. Returns a snapshot's bytes.
func (c *sites) outgrowLog(leader *site) (bytes float64) {
	const valueBytes = 256 << 10
	// anchor keeps the log for a follower that has answered recently.
	time.Sleep(5 * time.Second)
	for i := 0; i < snapshotData/valueBytes; i++ {
		check(c.put(leader, fmt.Sprint("data/", i), valueBytes))
	}
	if c.System == "etcd" {
		// etcd keeps 5,000 entries before its last snapshot, and sends its whole database.
		forEach(7000, 32, func(int, int) { check(c.put(leader, "key", 1)) })
		return float64(leader.state().DbSize)
	}
	for _, s := range c.all {
		if s.process != nil {
			await("a snapshot", 100*time.Millisecond, startLimit, func() bool {
				answer, err := s.request(startLimit, "POST", "/snapshot", "")
				bytes = field(answer, "bytes")
				return err == nil
			})
		}
	}
	return bytes
}

func measureCatchUp(c condition, servers *sites) figures {
	etcdOptions := []string{"--snapshot-count", "1000"}
	servers.setLinks(lan, servers.all...)
	leader := servers.startAll(etcdOptions...)
	if leader == nil {
		return noLeader()
	}
	receiver := servers.all[choose(leader == servers.all[2], 1, 2)]
	receiver.kill()
	size := servers.outgrowLog(leader)
	servers.setLinks(c.link, servers.all...)
	// A sudden change of the links may cause an election, which is not this row's subject.
	time.Sleep(5 * time.Second)
	if leader = servers.awaitLeader(); leader == nil {
		return noLeader()
	}
	goal := leader.state().Header.Revision
	before, began := receiver.bytesReceived(), time.Now()
	servers.start(receiver, etcdOptions...)
	finish := servers.startWrites(c.writeLoad, func(s *site) bool { return s == receiver })
	waitForPauses := inBackground(func() {
		for i := 1; i <= pauseCount; i++ {
			time.Sleep(time.Until(began.Add(time.Duration(i) * pausePeriod)))
			receiver.pause(pauseLength)
		}
	})
	// The transfer has begun when more has arrived than handshakes and heartbeats explain.
	poll(10*time.Millisecond, startLimit,
		func() bool { return receiver.bytesReceived()-before > 32<<10 })
	f := figures{"snapshot": size, "until_transfer": time.Since(began).Seconds()}
	if poll(50*time.Millisecond, catchUpLimit(c.link),
		func() bool { return receiver.state().Header.Revision >= goal }) {
		f["catch_up"] = time.Since(began).Seconds()
	}
	f["sent_percent"] = 100 * (receiver.bytesReceived() - before) / size
	waitForPauses()
	f.add("", finish())
	servers.killAll()
	// The kernel still sends what the killed servers have left in their sockets.
	poll(0, startLimit, func() bool {
		before := receiver.bytesReceived()
		time.Sleep(time.Second)
		return receiver.bytesReceived() == before
	})
	f["plain_rate"] = size / timePlainTCP(leader.host, receiver.host, int(size))
	return withShareOfPlainTCP(f)
}

// Adds the rate of the transfer outside the pauses, as a share of plain TCP's rate.
func withShareOfPlainTCP(f figures) figures {
	seconds := f.number("catch_up") - f.number("until_transfer") - pauseCount*pauseLength.Seconds()
	f.raise("of_plain", f.number("snapshot")/seconds/f.number("plain_rate"))
	return f
}

func predictCatchUp(c condition, measured figures, try simulator) figures {
	const restart = 15 * time.Second // the data is written by then
	options := []string{"--data", fmt.Sprint(snapshotData/mebibyte, "MiB"),
		"--kill", "n3@0s+" + simulated(restart)}
	for i := 1; i <= pauseCount; i++ {
		options = append(options, "--pause",
			"n3@"+simulated(restart+time.Duration(i)*pausePeriod)+"+"+simulated(pauseLength))
	}
	// `try` reports neither plain TCP's rate nor the beginning of the transfer.
	return withShareOfPlainTCP(try(restart+catchUpLimit(c.link), options...).add("", figures{
		"snapshot": snapshotData, "plain_rate": measured["plain_rate"],
		"until_transfer": measured["until_transfer"]}))
}

func (s *site) pause(length time.Duration) {
	check(s.process.Process.Signal(syscall.SIGSTOP))
	time.Sleep(length)
	check(s.process.Process.Signal(syscall.SIGCONT))
}

// --- Disks that become slow ---

func slowSyncs(delay time.Duration) scenario {
	return scenario{
		measure: func(c condition, servers *sites) figures {
			return measureSlowSyncs(c, servers, delay)
		},
		predict: func(c condition, _ figures, try simulator) figures {
			slow, end := simulated(faultTime)+" syncs all "+simulated(delay), faultTime+c.duration
			killed := try(end+time.Minute, "--line", slow, "--kill", "leader@"+simulated(end))
			return try(end, "--line", slow).add("", figures{"failover": killed["failover"]})
		},
		details: "failover after the kill: {failover s}",
		holds: func(_ condition, f figures) bool {
			return f.number("elections") == 0 && f.number("failover") <= 60
		}}
}

func measureSlowSyncs(c condition, servers *sites, delay time.Duration) figures {
	var currentDelay atomic.Int64
	for _, s := range servers.all {
		s.delaySyncs(&currentDelay)
	}
	if servers.startAll() == nil {
		return noLeader()
	}
	finish := servers.startWrites(c.writeLoad, nil)
	currentDelay.Store(int64(delay))
	time.Sleep(c.duration)
	f := finish()
	_, leader := servers.leadership()
	if leader == nil {
		return f.add("", figures{"problem": "no leader is left to kill"})
	}
	leader.kill()
	killed, acknowledged, turn := time.Now(), make(chan bool, 1000), 0
	defer every(100*time.Millisecond, func() {
		turn++
		go func(s *site) {
			if servers.put(s, "key", c.valueBytes) == nil {
				acknowledged <- true
			}
		}(servers.all[turn%len(servers.all)])
	})()
	select {
	case <-acknowledged:
		f["failover"] = time.Since(killed).Seconds()
	case <-time.After(time.Minute):
		f["problem"] = "no write within a minute after the kill"
	}
	return f
}

// --- A leader that is worse than the other servers ---

func starvedLeader() scenario {
	return unfitLeader(func(_ *sites, leader *site) (stop func()) {
		return every(100*time.Millisecond, func() { leader.pause(90 * time.Millisecond) })
	}, "--starve", "leader@"+simulated(faultTime))
}

func farLeader(roundTrip time.Duration) scenario {
	return unfitLeader(func(servers *sites, leader *site) (stop func()) {
		servers.setLinks(link{roundTrip: roundTrip}, leader)
		return func() {}
	}, "--line", simulated(faultTime)+" link leader to others rtt "+simulated(roundTrip))
}

// The leader has a minute to yield. The condition's duration follows that minute, and gives the
// median latency.
func unfitLeader(impair func(*sites, *site) (stop func()), tryOptions ...string) scenario {
	measure := func(c condition, servers *sites) figures {
		first := servers.startAll()
		if first == nil {
			return noLeader()
		}
		finish := servers.startWrites(c.writeLoad, nil)
		defer impair(servers, first)()
		time.Sleep(time.Minute)
		f := finish()
		_, leader := servers.leadership()
		f["leader"] = choose(leader == nil, "no", choose(leader == first, "the same", "another"))
		finish = servers.startWrites(c.writeLoad, nil)
		time.Sleep(c.duration)
		later := finish()
		for _, name := range []string{"elections", "writes", "refused", "unknown"} {
			f[name] = f.number(name) + later.number(name)
		}
		return f.add("", figures{"later": later["elections"], "p50": later["p50"]})
	}
	predict := func(c condition, _ figures, try simulator) figures {
		early := try(faultTime+time.Minute, tryOptions...).number("elections")
		f := try(faultTime+time.Minute+c.duration, tryOptions...)
		// `try` has only the median of a whole run. In a long run, the first minute hardly counts.
		f["p50"] = try(6*time.Minute, tryOptions...)["p50"]
		// `try` does not name the winner of an election.
		return f.add("", figures{"later": f.number("elections") - early,
			"leader": choose(early > 0, "another", "the same")})
	}
	return scenario{measure: measure, predict: predict,
		details: "{leader} server leads after a minute; {later} elections follow",
		holds: func(_ condition, f figures) bool {
			return f["leader"] == "another" && f.number("later") == 0
		}}
}

// --- A path that drops large packets ---

func wrongMTU(toLeader bool) scenario {
	const mtu = 1400
	measure := func(c condition, servers *sites) figures {
		leader := servers.startAll()
		if leader == nil {
			return noLeader()
		}
		finish := servers.startWrites(c.writeLoad, nil)
		time.Sleep(faultTime)
		narrow := lan
		narrow.mtu, narrow.queue = mtu, servers.queue()
		var others []*site
		for _, s := range servers.all {
			if s != leader {
				others = append(others, s)
				from, to := choose(toLeader, s, leader), choose(toLeader, leader, s)
				from.setLinkTo(to.host, narrow)
			}
		}
		pause := servers.longestPause(others, c)
		return finish().add("", figures{"failover": pause.Seconds()})
	}
	// The failover of `try` ends with any write, so the prediction is whether an election is in time.
	predict := func(c condition, _ figures, try simulator) figures {
		sides := choose(toLeader, "n1,n2,n3 from leader", "leader from others")
		const at, limit = 6 * time.Second, 15 * time.Second
		f := try(at+limit,
			"--line", fmt.Sprint(simulated(at), " cut ", sides, " one-way above-bytes ", mtu))
		delete(f, "failover")
		return f.add("", figures{"replaced": f["elections"]})
	}
	return scenario{measure: measure, predict: predict,
		details: "writes at the other servers pause for {failover s}",
		holds: func(_ condition, f figures) bool {
			return f.number("failover") <= 15 || f.number("replaced") > 0
		}}
}

// Writes at these servers in turn, and returns the longest time in which no write has succeeded.
func (c *sites) longestPause(at []*site, during condition) (longest time.Duration) {
	var mutex sync.Mutex
	last, turn := time.Now(), 0
	endPause := func() {
		mutex.Lock()
		defer mutex.Unlock()
		longest, last = larger(longest, time.Since(last)), time.Now()
	}
	var running sync.WaitGroup
	stop := every(100*time.Millisecond, func() {
		turn++
		running.Add(1)
		go func(s *site) {
			defer running.Done()
			if c.put(s, "key", during.valueBytes) == nil {
				endPause()
			}
		}(at[turn%len(at)])
	})
	time.Sleep(during.duration)
	stop()
	endPause()
	running.Wait()
	return longest
}
