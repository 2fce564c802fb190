package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand"
	"strconv"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
)

const (
	keyCount     = 10000
	valueBytes   = 256
	listedKeys   = 1000
	watcherCount = 100

	largeKeyCount   = 50
	largeValueBytes = 1_000_000
)

// A closedLoop sends the requests of `anchorctl bench` through etcd's Go client.
type closedLoop struct {
	mode        string
	connections []*clientv3.Client
	keys        int
	value       string
	leases      []clientv3.LeaseID // to keep alive
	tally       *tally
	begin, end  time.Time    // of the measurement
	operations  atomic.Int64 // requests or events in that time
}

func keyName(i int) string { return fmt.Sprintf("bench-%012d", i) }

func smallText() string {
	letters := make([]byte, valueBytes)
	for i := range letters {
		letters[i] = byte('a' + rand.Intn(26))
	}
	return string(letters)
}

// Text would make anchor begin to compress in the middle of a measurement.
func largeRandomValue() string {
	value := make([]byte, largeValueBytes)
	must(rand.New(rand.NewSource(1)).Read(value))
	return string(value)
}

// Returns the figures of a load on one server. The CPU time is that of all servers.
func runClosedLoop(c *cluster, l load, warmup time.Duration) (figures, error) {
	leader := c.leader()
	endpoint := []string{choose(l.atFollower, c.others(leader)[0], leader).address}
	p := &closedLoop{mode: l.mode, keys: keyCount, value: smallText(), tally: newTally(l.mode)}
	if l.large {
		p.keys, p.value = largeKeyCount, largeRandomValue()
	}
	p.connections = connect(l.connections, endpoint)
	defer disconnect(p.connections)
	p.prepare()
	p.begin = time.Now().Add(warmup)
	p.end = p.begin.Add(c.seconds("seconds"))
	watching, stopWatching := context.WithCancel(context.Background())
	watchers, senders := choose(l.mode == "watch", watcherCount, 0), p.connections
	if watchers > 0 && c.Name != "etcd" {
		// anchor's writers have connections of their own too.
		senders = connect(l.connections, endpoint)
		defer disconnect(senders)
	}
	for _, follower := range choose(l.watched, c.others(leader), nil) {
		watcher := connect(1, []string{follower.address})[0]
		defer watcher.Close()
		go func() {
			for range watcher.Watch(watching, "bench-", clientv3.WithPrefix()) {
			}
		}()
	}
	wait := inBackground(func() {
		inParallel(watchers+l.clients, func(i int) {
			if i < watchers {
				p.receive(watching, p.connections[i%l.connections])
			} else {
				p.send(senders[i%l.connections], rand.New(rand.NewSource(int64(i))))
			}
		})
	})
	time.Sleep(time.Until(p.begin))
	meter := startMeter(c.servers...)
	time.Sleep(time.Until(p.end))
	f := meter(int(p.operations.Load()))
	stopWatching()
	wait()
	if p.tally.failed.Load() > 0 || p.operations.Load() == 0 {
		return nil, errors.New("requests have failed, or none has ended")
	}
	return f.add("", p.tally.latencies("request")), nil
}

// Grants the leases, or writes all keys. Reads of missing keys would be cheaper.
func (p *closedLoop) prepare() {
	if p.mode == "put" || p.mode == "grant" || p.mode == "watch" {
		return
	}
	p.leases = make([]clientv3.LeaseID, p.keys)
	forEach(p.keys, 128, func(worker, item int) {
		if c := p.connections[worker%len(p.connections)]; p.mode == "keepalive" {
			p.leases[item] = must(c.Grant(context.Background(), 600)).ID
		} else {
			must(c.Put(context.Background(), keyName(item), p.value))
		}
	})
}

// Sends one request after another until the end.
func (p *closedLoop) send(c *clientv3.Client, random *rand.Rand) {
	for sent := time.Now(); sent.Before(p.end); sent = time.Now() {
		item := random.Intn(p.keys - choose(p.mode == "list", listedKeys, 0))
		err := within(requestTimeout,
			func(ctx context.Context) error { return p.call(ctx, c, item) })
		if now := time.Now(); p.mode == "watch" {
			p.tally.count("put", err)
		} else if now.After(p.begin) {
			p.tally.record("request", sent, now, err)
			p.operations.Add(choose[int64](now.Before(p.end), 1, 0))
		}
	}
}

func (p *closedLoop) call(ctx context.Context, c *clientv3.Client, item int) (err error) {
	key, found := keyName(item), true
	var reply *clientv3.GetResponse
	switch p.mode {
	case "put":
		_, err = c.Put(ctx, key, p.value)
	case "watch":
		stamp := fmt.Sprintf("%d ", time.Since(p.begin))
		_, err = c.Put(ctx, key, stamp+p.value[len(stamp):])
	case "txn":
		var txn *clientv3.TxnResponse
		txn, err = c.Txn(ctx).If(clientv3.Compare(clientv3.CreateRevision(key), ">", 0)).
			Then(clientv3.OpPut(key, p.value), clientv3.OpPut("other-"+key, p.value)).Commit()
		found = err != nil || txn.Succeeded
	case "grant":
		_, err = c.Grant(ctx, 600)
	case "keepalive":
		_, err = c.KeepAliveOnce(ctx, p.leases[item])
	case "list":
		reply, err = c.Get(ctx, key, clientv3.WithRange("bench."), clientv3.WithLimit(listedKeys))
		found = err != nil || len(reply.Kvs) == listedKeys
	case "get":
		reply, err = c.Get(ctx, key)
		found = err != nil || len(reply.Kvs) == 1
	}
	if !found {
		return fmt.Errorf("keys are missing at %s", key)
	}
	return err
}

// Counts the events, and checks their order. The latency of a message is the time since the put of
// its oldest event was sent.
func (p *closedLoop) receive(ctx context.Context, c *clientv3.Client) {
	var seen int64
	for reply := range c.Watch(ctx, "bench-", clientv3.WithPrefix()) {
		now := time.Now()
		if reply.Err() != nil && now.Before(p.end) {
			p.tally.count("watch", reply.Err())
		}
		for _, event := range reply.Events {
			if event.Kv.ModRevision < seen {
				p.tally.count("watch", fmt.Errorf("an older event follows revision %d", seen))
			}
			seen = event.Kv.ModRevision
		}
		if now.After(p.begin) && now.Before(p.end) && len(reply.Events) > 0 {
			p.operations.Add(int64(len(reply.Events)))
			stamp, _, _ := bytes.Cut(reply.Events[0].Kv.Value, []byte(" "))
			sent, _ := strconv.Atoi(string(stamp))
			p.tally.record("request", p.begin.Add(time.Duration(sent)), now, nil)
		}
	}
}
