package etcd

import (
	"math/rand"
	"os"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/etcdserver/api/v3rpc/rpctypes"
	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Sends a signal to the client's server.
func (c client) signal(signal syscall.Signal) error {
	for i, field := range strings.Fields(os.Getenv("ANCHOR_PIDS")) {
		if pid, _ := strconv.Atoi(field); endpoints[i] == c.address && pid > 1 {
			return syscall.Kill(pid, signal)
		}
	}
	panic("ANCHOR_PIDS lacks the server " + c.address)
}

func signalEach(signal syscall.Signal, clients ...client) {
	for _, c := range clients {
		check(c.t, c.signal(signal))
	}
}

// Reads a stream until it fails, and returns the error.
func (s watchStream) end() error {
	for {
		if _, err := s.Recv(); err != nil {
			return err
		}
	}
}

func TestFailureOfQuorumEndsOnlyRequestsThatNeedLeader(t *testing.T) {
	all, key := dialAll(t), t.Name()
	c, strict := all[1], all[1].with("hasleader", "true")
	c.put(key, "1")
	c.revision()
	lease := c.grant(600)
	patient, watch, keepAlive := c.watch(watchKey(key)), strict.watch(watchKey(key)),
		strict.keepAliveStream()
	_, err := renew(keepAlive, lease)
	check(t, err)
	signalEach(syscall.SIGSTOP, all[0], all[2])
	defer signalEach(syscall.SIGCONT, all[0], all[2])

	equal(t, "end of the watch", watch.end(), rpctypes.ErrGRPCNoLeader)
	_, err = keepAlive.Recv()
	equal(t, "end of the keep-alives", err, rpctypes.ErrGRPCNoLeader)
	equal(t, "end of a new watch", strict.watchStream().end(), rpctypes.ErrGRPCNoLeader)
	stale := &pb.RangeRequest{Key: []byte(key), Serializable: true}
	for _, request := range []any{put(key, "2"), get(key), stale, &pb.LeaseGrantRequest{TTL: 9}} {
		strict.expect(request, rpctypes.ErrGRPCNoLeader)
	}
	equal(t, "serializable read", pairs(key, c.get(stale).Kvs), "[=1]")
	equal(t, "leader in the status", c.status().Leader, 0)
	c.must(&pb.MemberListRequest{})
	c.expect(&pb.AuthenticateRequest{Name: "a", Password: "b"}, rpctypes.ErrGRPCAuthNotEnabled)
	if *long {
		c.expectCode(get(key), codes.Unavailable)
		c.expectCode(put(key+"/other", ""), codes.Unavailable)
	}

	signalEach(syscall.SIGCONT, all[0], all[2])
	eventually(t, "a write succeeds", func() bool {
		_, err := strict.call(put(key, "3"))
		return err == nil
	})
	equal(t, "next event", changes(key, patient.next().Events[:1]), "[PUT =3]")
}

// Stops the server of `lagging`, and writes so much through `c` that the server will need a while to
// catch up. Returns the last revision.
func (c client) outrun(lagging client) (written int64) {
	// The follower would catch up too soon with values that compress.
	random := make([]byte, 300_000)
	rand.Read(random)
	check(c.t, lagging.signal(syscall.SIGSTOP))
	for i := 0; i < 50; i++ {
		written = c.put(c.t.Name(), string(random))
	}
	return written
}

func TestFailureOfFollowerGivesNoOldRevision(t *testing.T) {
	all := dialAll(t)
	c, lagging := all[0], all[1]
	lease := c.grant(600)
	defer func() { check(t, lagging.signal(syscall.SIGCONT)) }()
	for _, request := range []any{&pb.LeaseGrantRequest{TTL: 600}, &pb.LeaseTimeToLiveRequest{ID: lease}} {
		written := c.outrun(lagging)
		check(t, lagging.signal(syscall.SIGCONT))
		eventually(t, "the follower answers", func() bool {
			answer, err := lagging.call(request)
			if err == nil && answer.GetHeader().Revision < written {
				t.Errorf("%T has revision %d after %d", answer, answer.GetHeader().Revision, written)
			}
			return err == nil
		})
		lagging.revision()
	}
	c.must(del(t.Name()))
}

func TestFailureByKillLosesNoEventOrLease(t *testing.T) { loseLeader(t, syscall.SIGKILL) }

func TestFailureByGracefulStopLosesNoEventOrLease(t *testing.T) { loseLeader(t, syscall.SIGTERM) }

// Ends the leader while a client writes, and while each server has watches and keep-alives.
func loseLeader(t *testing.T, signal syscall.Signal) {
	all, key := dialAll(t), t.Name()
	leader, survivor := all[0], all[1]
	start := leader.revision() + 1
	raw := []watchStream{leader.watch(watchPrefix(key, start)),
		survivor.watch(watchPrefix(key, start))}
	// The library opens its streams on the leader, and has to resume them on another server.
	library := libraryClient(t, clientv3.Config{Endpoints: []string{leader.address}})
	resumed := library.Watch(leader.ctx, key, clientv3.WithCreatedNotify())
	<-resumed
	lease := leader.grant(15)
	renewals, err := library.KeepAlive(leader.ctx, clientv3.LeaseID(lease))
	check(t, err)
	<-renewals
	library.SetEndpoints(endpoints...)

	for acknowledged := 0; acknowledged < 40; {
		if acknowledged == 20 {
			check(t, leader.signal(signal))
			acknowledged++
		}
		acknowledged += writeAndRenew(survivor, key, lease)
	}
	equal(t, "end of the leader's stream", status.Code(raw[0].end()), codes.Unavailable)
	eventually(t, "the leader has exited", func() bool { return leader.signal(0) != nil })
	survivor.must(putWithLease(key, lease))

	// Each write raises the key's version by one, including those with an unknown outcome.
	version := survivor.get(get(key)).Kvs[0].Version
	for i, event := range raw[1].events(int(version)) {
		equal(t, "version on the follower's stream", event.Kv.Version, i+1)
	}
	for seen := int64(0); seen < version; {
		answer, open := <-resumed
		equal(t, "the library's watch is open", open && answer.Err() == nil, true)
		for _, event := range answer.Events {
			seen++
			equal(t, "version on the resumed stream", event.Kv.Version, seen)
		}
	}
	for len(renewals) > 0 {
		<-renewals
	}
	if *long {
		equal(t, "the library still renews the lease", <-renewals != nil, true)
	}
	_, err = library.KeepAliveOnce(leader.ctx, clientv3.LeaseID(lease))
	check(t, err)
}

// Returns 1 if the write was acknowledged. Requests may fail only with codes that clients retry.
func writeAndRenew(c client, key string, lease int64) int {
	answer, err := c.call(&pb.LeaseKeepAliveRequest{ID: lease})
	if err == nil {
		equal(c.t, "TTL", answer.(*pb.LeaseKeepAliveResponse).TTL, 15)
		_, err = c.call(putWithLease(key, lease))
	}
	if err == nil {
		return 1
	}
	if status.Code(err) != codes.Unavailable {
		c.t.Fatalf("got %v, want Unavailable", err)
	}
	time.Sleep(20 * time.Millisecond)
	return 0
}
