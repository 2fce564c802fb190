package main

import (
	"bytes"
	"context"
	"os"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
)

const (
	toolKeys = 100_000
	// etcd serves a watch that begins in the past only at a timer of 100 ms. A lock is held for
	// longer, or the row would measure that timer.
	lockHoldTime = 150 * time.Millisecond
)

// The rows of the second table of `./dev bench etcd`. Each function returns seconds.
var singleCosts = []struct {
	mode, title string
	measure     func(*cluster) float64
	addsData    bool // so it runs after the loads
}{
	{"idle", "an idle server's CPU time in a second", idleShare, false},
	{"event", "from a put to its event at a follower", timeEvent, false},
	{"lock", "a lock changes hands through followers", timeHandover, false},
	{"tool", "the tool's CPU time for a key of `get --prefix`", timeTool, true},
}

var costTable = []line{{"cost", "{title}"}, {"in us", pair("time/us")}, {"ratio", "{ratio.time}"}}

// Repeats a measurement for --seconds, and returns its median.
func medianTime(c *cluster, once func() time.Duration) float64 {
	var seconds []float64
	for end := time.Now().Add(c.seconds("seconds")); time.Now().Before(end); {
		seconds = append(seconds, once().Seconds())
	}
	return quantiles(seconds).number("p50")
}

func timeEvent(c *cluster) float64 {
	follower := connect(1, []string{c.others(c.leader())[0].address})[0]
	defer follower.Close()
	ctx, cancel := context.WithTimeout(context.Background(), c.seconds("seconds")+time.Minute)
	defer cancel()
	events, value := follower.Watch(ctx, "event", clientv3.WithCreatedNotify()), smallText()
	<-events
	return medianTime(c, func() time.Duration {
		began := time.Now()
		revision := must(follower.Put(ctx, "event", value)).Header.Revision
		if got := (<-events).Events; len(got) != 1 || got[0].Kv.ModRevision != revision {
			fail("the put of revision %d has no event", revision)
		}
		return time.Since(began)
	})
}

func timeHandover(c *cluster) float64 {
	ctx, cancel := context.WithTimeout(context.Background(), c.seconds("seconds")+time.Minute)
	defer cancel()
	var locks []*concurrency.Mutex
	for _, s := range c.others(c.leader()) {
		client := connect(1, []string{s.address})[0]
		defer client.Close()
		session := must(concurrency.NewSession(client))
		defer session.Close()
		locks = append(locks, concurrency.NewMutex(session, "lock"))
	}
	holder, waiter := locks[0], locks[1]
	check(holder.Lock(ctx))
	return medianTime(c, func() time.Duration {
		var acquired time.Time
		wait := inBackground(func() {
			check(waiter.Lock(ctx))
			acquired = time.Now()
		})
		time.Sleep(lockHoldTime)
		released := time.Now()
		check(holder.Unlock(ctx))
		wait()
		holder, waiter = waiter, holder
		return acquired.Sub(released)
	})
}

func timeTool(c *cluster) float64 {
	const prefix, keysPerTxn = "tool/", 100
	leader := c.leader().address
	client := connect(1, []string{leader})[0]
	defer client.Close()
	forEach(toolKeys/keysPerTxn, 8, func(_, txn int) {
		var puts []clientv3.Op
		for key := txn * keysPerTxn; len(puts) < keysPerTxn; key++ {
			puts = append(puts, clientv3.OpPut(prefix+keyName(key), smallText()))
		}
		must(client.Txn(context.Background()).Then(puts...).Commit())
	})
	arguments := []string{"get", prefix, "--prefix", "--endpoints", leader}
	words := choose(c.System == "anchor", c.anchorctl(arguments...),
		append([]string{"etcdctl"}, arguments...))
	seconds := medianTime(c, func() time.Duration {
		output := must(os.Create(c.path("list")))
		defer output.Close()
		tool := command(words...)
		tool.Stdout = output
		check(tool.Run())
		listed := bytes.Count(must(os.ReadFile(output.Name())), []byte(prefix))
		if listed != toolKeys {
			fail("%s has listed %d keys", words[0], listed)
		}
		return tool.ProcessState.UserTime() + tool.ProcessState.SystemTime()
	})
	check(os.Remove(c.path("list")))
	return seconds / toolKeys
}
