package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/etcdserver/api/v3lock/v3lockpb"
	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
)

const (
	lockSeconds   = 5
	renewInterval = time.Second
	listInterval  = 500 * time.Millisecond
	probeInterval = 250 * time.Millisecond
	writeInterval = 50 * time.Millisecond
)

// A quietClient sends requests at fixed rates, to each of its servers in turn. It does not wait for
// earlier answers, so a stall counts for all requests that it delays.
type quietClient struct {
	servers []*clientv3.Client
	tally   *tally
	probes  *tally
	timeout atomic.Int64 // of a request, in nanoseconds
	running sync.WaitGroup

	lease        clientv3.LeaseID
	lockKey      string
	leaseExpired atomic.Bool
	stopRenewing context.CancelFunc

	writes  atomic.Int64
	awaited sync.Map // for each written value, a channel for the time of its event
}

// Takes the lock, starts to renew it, and opens a watch on each server.
func newQuietClient(servers []*clientv3.Client) *quietClient {
	q := &quietClient{servers: servers, tally: newTally("quiet"), probes: newTally("monitor")}
	q.timeout.Store(int64(requestTimeout))
	check(within(requestTimeout, q.lock))
	var renewing context.Context
	renewing, q.stopRenewing = context.WithCancel(context.Background())
	q.repeat(renewing, renewInterval, q.renew)
	for _, c := range servers {
		// The client was there before its neighbour, so gRPC has adapted its window to the lists.
		for i := 0; i < 3; i++ {
			check(within(requestTimeout, func(ctx context.Context) error { return list(ctx, c) }))
		}
		created := make(chan struct{})
		go q.watch(c, created)
		select {
		case <-created:
		case <-time.After(requestTimeout):
			fail("the quiet client cannot watch")
		}
	}
	return q
}

// Writes, lists and probes in the background. A request within the bound does not time out.
func (q *quietClient) start(duration, bound time.Duration) {
	q.timeout.Store(int64(larger(bound, requestTimeout)))
	active, stop := context.WithCancel(context.Background())
	time.AfterFunc(duration, stop)
	q.repeat(active, writeInterval, q.write)
	q.repeat(active, probeInterval, q.probe)
	q.repeat(active, listInterval, func(ctx context.Context, c *clientv3.Client) {
		q.tally.time("list", func() error { return list(ctx, c) })
	})
}

// Waits for the open requests, and leaves the lock to expire.
func (q *quietClient) finish() *tally {
	q.stopRenewing()
	q.running.Wait()
	return q.tally
}

func (q *quietClient) repeat(active context.Context, interval time.Duration,
	request func(context.Context, *clientv3.Client)) {
	send := func(c *clientv3.Client) {
		defer q.running.Done()
		ctx, cancel := context.WithTimeout(context.Background(), time.Duration(q.timeout.Load()))
		defer cancel()
		request(ctx, c)
	}
	q.running.Add(1)
	go func() {
		defer q.running.Done()
		due := time.Now()
		for turn := 0; active.Err() == nil; turn++ {
			q.running.Add(1)
			go send(q.servers[turn%len(q.servers)])
			due = due.Add(interval)
			time.Sleep(time.Until(due))
		}
	}()
}

func (q *quietClient) lock(ctx context.Context) error {
	lease, err := q.servers[0].Grant(ctx, lockSeconds)
	if err != nil {
		return err
	}
	name := fmt.Append(nil, "quiet/lock/", lease.ID)
	held, err := v3lockpb.NewLockClient(q.servers[0].ActiveConnection()).Lock(ctx,
		&v3lockpb.LockRequest{Name: name, Lease: int64(lease.ID)})
	q.lease, q.lockKey = lease.ID, string(held.GetKey())
	return err
}

// Unlike clientv3's KeepAliveOnce, makes only one attempt.
func (q *quietClient) renew(ctx context.Context, c *clientv3.Client) {
	began := time.Now()
	var answer *pb.LeaseKeepAliveResponse
	stream, err := pb.NewLeaseClient(c.ActiveConnection()).LeaseKeepAlive(ctx)
	if err == nil {
		// If this fails, Recv returns the cause.
		_ = stream.Send(&pb.LeaseKeepAliveRequest{ID: int64(q.lease)})
		answer, err = stream.Recv()
	}
	if err == nil && answer.TTL <= 0 {
		q.leaseExpired.Store(true)
		err = errors.New("the lease has expired")
	}
	q.tally.record("renewal", began, time.Now(), err)
}

// Returns "yes", "no", or "?" if none of these servers answers.
func (q *quietClient) lockLost(servers []*clientv3.Client) string {
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	var held, gone atomic.Bool
	inParallel(len(servers), func(i int) {
		if answer, err := servers[i].Get(ctx, q.lockKey); err == nil {
			held.CompareAndSwap(false, answer.Count > 0)
			gone.CompareAndSwap(false, answer.Count == 0)
			cancel()
		}
	})
	return choose(gone.Load() || q.leaseExpired.Load(), "yes", choose(held.Load(), "no", "?"))
}

func watchedKey(c *clientv3.Client) string { return "quiet/watched/" + c.Endpoints()[0] }

// If the watch ends, all later writes through this server lack their events, and count as failed.
func (q *quietClient) watch(c *clientv3.Client, created chan struct{}) {
	for answer := range c.Watch(context.Background(), watchedKey(c), clientv3.WithCreatedNotify()) {
		if err := answer.Err(); err != nil && c.Ctx().Err() == nil {
			progress("quiet, watch: %v", err)
		} else if err == nil && created != nil {
			close(created)
			created = nil
		}
		for _, event := range answer.Events {
			if seen, found := q.awaited.LoadAndDelete(string(event.Kv.Value)); found {
				seen.(chan time.Time) <- time.Now()
			}
		}
	}
}

// Writes the watched key, and waits for the event.
func (q *quietClient) write(ctx context.Context, c *clientv3.Client) {
	value, seen := fmt.Sprint(q.writes.Add(1)), make(chan time.Time, 1)
	q.awaited.Store(value, seen)
	defer q.awaited.Delete(value)
	began := time.Now()
	_, err := c.Put(ctx, watchedKey(c), value)
	q.tally.record("write", began, time.Now(), err)
	if err != nil {
		return
	}
	select {
	case arrived := <-seen:
		q.tally.record("event", began, arrived, nil)
	case <-ctx.Done():
		q.tally.record("event", began, time.Now(), ctx.Err())
	}
}

// Asks for the health on a new connection, as a supervisor does, and then for the status.
func (q *quietClient) probe(ctx context.Context, c *clientv3.Client) {
	s := &server{address: c.Endpoints()[0]}
	maintenance := pb.NewMaintenanceClient(c.ActiveConnection())
	q.probes.time("health",
		func() error { return errorOf(s.send(ctx, newcomer, "GET", "/health", "")) })
	q.probes.time("status",
		func() error { return errorOf(maintenance.Status(ctx, &pb.StatusRequest{})) })
}

func list(ctx context.Context, c *clientv3.Client) error {
	answer, err := c.Get(ctx, listPrefix, clientv3.WithPrefix())
	if err == nil && len(answer.Kvs) != listCount {
		return fmt.Errorf("got %d of %d keys", len(answer.Kvs), listCount)
	}
	return err
}

// Returns whether each server answers a write and a list in time. Prints the failures.
func isNormal(servers []*clientv3.Client) bool {
	t := newTally("after the neighbour has left")
	inParallel(len(servers), func(i int) {
		t.count("write", within(allowedLatency, func(ctx context.Context) error {
			return errorOf(servers[i].Put(ctx, "quiet/probe", ""))
		}))
		t.count("list", within(allowedLatency,
			func(ctx context.Context) error { return list(ctx, servers[i]) }))
	})
	return t.failed.Load() == 0
}
