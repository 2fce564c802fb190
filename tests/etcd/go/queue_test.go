package etcd

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
	"go.etcd.io/etcd/etcdserver/api/v3election/v3electionpb"
	"go.etcd.io/etcd/etcdserver/api/v3lock/v3lockpb"
	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
	"google.golang.org/grpc/status"
)

func (c client) lock(ctx context.Context, name string, lease int64) (*v3lockpb.LockResponse, error) {
	return v3lockpb.NewLockClient(c.conn).Lock(ctx, &v3lockpb.LockRequest{Name: []byte(name), Lease: lease})
}

func (c client) awaitQueue(name string, length int64) {
	c.t.Helper()
	eventually(c.t, fmt.Sprint("the queue has ", length, " keys"), func() bool {
		return c.get(getPrefix(name+"/")).Count == length
	})
}

func TestQueueLockExcludesServiceAndLibrary(t *testing.T) {
	var holders, turns atomic.Int64
	var group sync.WaitGroup
	contend := func(lock, unlock func() error) {
		defer group.Done()
		for i := 0; i < 10; i++ {
			if err := lock(); err != nil || holders.Add(1) != 1 {
				t.Errorf("the lock has two holders, or failed: %v", err)
			}
			turns.Add(1)
			holders.Add(-1)
			if err := unlock(); err != nil {
				t.Error(err)
			}
		}
	}
	all := dialAll(t)
	group.Add(len(all) + 1)
	for _, c := range all {
		c, lease := c, c.grant(600)
		key := []byte(fmt.Sprintf("%s/%x", t.Name(), lease))
		go contend(func() error { _, err := c.lock(c.ctx, t.Name(), lease); return err }, func() error {
			_, err := v3lockpb.NewLockClient(c.conn).Unlock(c.ctx, &v3lockpb.UnlockRequest{Key: key})
			return err
		})
	}
	session, err := concurrency.NewSession(libraryClient(t, clientv3.Config{Endpoints: endpoints}))
	check(t, err)
	mutex, ctx := concurrency.NewMutex(session, t.Name()), all[0].ctx
	go contend(func() error { return mutex.Lock(ctx) }, func() error { return mutex.Unlock(ctx) })
	group.Wait()
	equal(t, "turns", turns.Load(), 40)
}

func TestQueueDropsWaiterThatLeavesOrLosesItsLease(t *testing.T) {
	c, name := follower(t), t.Name()
	holder, expiring := c.grant(600), c.grant(600)
	held, err := c.lock(c.ctx, name, holder)
	check(t, err)
	equal(t, "key", string(held.Key), fmt.Sprintf("%s/%x", name, holder))
	ctx, cancel := context.WithCancel(c.ctx)
	defer cancel()
	var results []chan error
	for i, lease := range []int64{c.grant(600), expiring, 0} {
		own, lease, result := c.ctx, lease, make(chan error, 1)
		if i == 0 {
			own = ctx
		}
		results = append(results, result)
		go func() { _, err := c.lock(own, name, lease); result <- err }()
		c.awaitQueue(name, int64(i+2))
	}
	cancel()
	c.awaitQueue(name, 3)
	c.must(&pb.LeaseRevokeRequest{ID: expiring})
	c.awaitQueue(name, 2)
	equal(t, "answers while the lock is held", len(results[2]), 0)
	c.must(&pb.LeaseRevokeRequest{ID: holder})
	equal(t, "without a lease", status.Convert(<-results[1]).Message(), "mutex: session is expired")
	check(t, <-results[2])
}

func TestQueueKeepsHolderWhoseSecondCallIsCancelled(t *testing.T) {
	c, name := follower(t), t.Name()
	holder := c.grant(600)
	_, err := c.lock(c.ctx, name, holder)
	check(t, err)
	first := c.get(getPrefix(name + "/")).Kvs[0].CreateRevision
	for limit := 50 * time.Microsecond; limit < 20*time.Millisecond; limit += limit / 10 {
		ctx, cancel := context.WithTimeout(c.ctx, limit)
		_, _ = c.lock(ctx, name, holder)
		cancel()
	}
	_, err = c.lock(c.ctx, name, holder)
	check(t, err)
	equal(t, "the key's revision", c.get(getPrefix(name + "/")).Kvs[0].CreateRevision, first)
}

func TestQueueElectionShowsEachLeaderAndValue(t *testing.T) {
	all, name := dialAll(t), []byte(t.Name())
	ctx, service := all[0].ctx, v3electionpb.NewElectionClient(all[1].conn)
	_, err := service.Leader(ctx, &v3electionpb.LeaderRequest{Name: name})
	equal(t, "no leader", status.Convert(err).Message(), "election: no leader")
	stream, err := v3electionpb.NewElectionClient(all[2].conn).Observe(ctx, &v3electionpb.LeaderRequest{Name: name})
	check(t, err)
	observe := func(want string) {
		seen, err := stream.Recv()
		check(t, err)
		equal(t, "observed", string(seen.Kv.Value), want)
	}
	campaign := func(value string, lease int64) (*v3electionpb.CampaignResponse, error) {
		return service.Campaign(ctx, &v3electionpb.CampaignRequest{Name: name, Lease: lease, Value: []byte(value)})
	}
	first, err := campaign("anna", all[0].grant(600))
	check(t, err)
	observe("anna")
	second, lease := make(chan error, 1), all[0].grant(600)
	go func() { _, err := campaign("bert", lease); second <- err }()
	all[0].awaitQueue(t.Name(), 2)
	for _, value := range []string{"one", "two"} {
		_, err = service.Proclaim(ctx, &v3electionpb.ProclaimRequest{Leader: first.Leader, Value: []byte(value)})
		check(t, err)
	}
	_, err = service.Resign(ctx, &v3electionpb.ResignRequest{Leader: first.Leader})
	check(t, err)
	check(t, <-second)
	for _, value := range []string{"one", "two", "bert"} {
		observe(value)
	}
	_, err = service.Proclaim(ctx, &v3electionpb.ProclaimRequest{Leader: first.Leader})
	equal(t, "former leader", status.Convert(err).Message(), "election: not leader")
	leader, err := service.Leader(ctx, &v3electionpb.LeaderRequest{Name: name})
	check(t, err)
	equal(t, "leader", leader.Kv.Lease, lease)
}
