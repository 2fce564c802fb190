package etcd

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
	"go.etcd.io/etcd/etcdserver/api/v3rpc/rpctypes"
	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

func (c client) expectNeedsLevel4(request any) {
	c.t.Helper()
	_, err := c.call(request)
	if status.Code(err) != codes.FailedPrecondition ||
		!strings.Contains(err.Error(), "feature level 4") {
		c.t.Errorf("%s: got %v, want an error that names feature level 4", describe(request), err)
	}
}

// The level rises only when the leader is connected to all members.
func raiseLevel(t *testing.T, level string) {
	eventually(t, "the level is "+level, func() bool {
		return exec.Command("anchorctl", "settings", "feature_level="+level).Run() == nil
	})
}

func TestOldLevelServesLocks(t *testing.T) {
	c := follower(t)
	mutex := func() *concurrency.Mutex {
		s, err := concurrency.NewSession(libraryClient(t, clientv3.Config{Endpoints: endpoints}))
		check(t, err)
		return concurrency.NewMutex(s, t.Name())
	}
	first, second := mutex(), mutex()
	check(t, first.Lock(c.ctx))
	locked := make(chan error, 1)
	go func() { locked <- second.Lock(c.ctx) }()
	eventually(t, "the second client waits", func() bool {
		return c.get(getPrefix(t.Name())).Count == 2
	})
	equal(t, "clients that got the held lock", len(locked), 0)
	check(t, first.Unlock(c.ctx))
	check(t, <-locked)
}

func TestOldLevelRefusesWriteWithLargeAnswer(t *testing.T) {
	c, p := follower(t), t.Name()+"/"
	for _, name := range []string{"a", "b", "c"} {
		c.put(p+name, strings.Repeat("x", mebibyte))
	}
	request := delPrefix(p)
	request.PrevKv = true
	c.expectNeedsLevel4(request)
	equal(t, "keys", len(c.get(getPrefix(p)).Kvs), 3)
}

func TestOldLevelRefusesChangesOfOperators(t *testing.T) {
	for _, request := range []any{
		&pb.MemberAddRequest{PeerURLs: []string{"http://127.0.0.1:1"}},
		&pb.AuthUserAddRequest{Name: "a", Password: "b"}, &pb.AuthRoleAddRequest{Name: "a"},
	} {
		_, err := follower(t).call(request)
		equal(t, describe(request), strings.Contains(fmt.Sprint(err), "feature level 5"), true)
	}
}

// Raises the level, so it is the last test of its cluster.
func TestOldLevelRefusesNewRequestsUntilItIsRaised(t *testing.T) {
	all, key := dialAll(t), t.Name()
	c := all[1]
	c.put(key, strings.Repeat("x", mebibyte))
	lease := c.grant(600)
	revision := c.must(putWithLease(key, lease)).GetHeader().Revision
	rangeCompare := modifiedAt(key, revision)
	rangeCompare.RangeEnd = endOf(key)
	requests := []any{
		txnIf(rangeCompare, put(key+"/compared", "")),
		txn(txn(put(key+"/nested", ""))),
		txn(getAt(key, revision-1), del(key+"/none")),
		txn(del(key+"/none"), delPrefix(key+"/none")),
		txnIf(&pb.Compare{Key: []byte(key), Target: pb.Compare_LEASE, Result: pb.Compare_LESS},
			del(key)),
		&pb.PutRequest{Key: []byte(key), IgnoreLease: true},
		&pb.PutRequest{Key: []byte(key), IgnoreValue: true, Lease: lease},
		put(key+"/large", strings.Repeat("x", mebibyte+1)),
		&pb.LeaseGrantRequest{ID: 4711, TTL: 600},
		&pb.CompactionRequest{Revision: revision},
	}
	for _, request := range requests {
		all[0].expectNeedsLevel4(request)
		c.expectNeedsLevel4(request)
	}
	equal(t, "revision", c.revision(), revision)
	c.expect(txnIf(rangeCompare, txn(getAt(key, revision-1))), nil)
	login := &pb.AuthenticateRequest{Name: "root", Password: password}
	c.expect(login, rpctypes.ErrGRPCAuthNotEnabled)

	raiseLevel(t, "3")
	t.Setenv("ANCHOR_TOKEN", anchorctl(t, "user", "add", "root", "--role", "root"))
	anchorctl(t, "user", "set", "root", "--password-file", passwordFile(t, password))
	anchorctl(t, "auth", "enable", "--insecure-peers")
	root := c.with("token", os.Getenv("ANCHOR_TOKEN"))
	root.revision()
	c.expectNeedsLevel4(login)
	root.expectNeedsLevel4(requests[0])
	s := root.watch(watchPrefix(key, revision+1))

	raiseLevel(t, "4")
	root.revision()
	c.expect(login, nil)
	for _, request := range requests {
		root.expect(request, nil)
	}
	s.events(5)
	equal(t, "lease from before the upgrade", root.get(get(key)).Kvs[0].Lease, lease)
}
