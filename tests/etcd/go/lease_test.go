package etcd

import (
	"fmt"
	"io"
	"math"
	"strconv"
	"strings"
	"testing"

	"go.etcd.io/etcd/etcdserver/api/v3rpc/rpctypes"
	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
)

// Returns the etcd id of the lease with this number in anchor's own API.
func etcdLeaseID(number int64) int64 { return number>>31<<32 | 1<<31 | number&(1<<31-1) }

func TestLeaseThatIsUnknownFailsOnlyRevoke(t *testing.T) {
	for _, c := range dialAll(t) {
		renewed := c.must(&pb.LeaseKeepAliveRequest{ID: 404}).(*pb.LeaseKeepAliveResponse)
		equal(t, "keep-alive", fmt.Sprint(renewed.ID, renewed.TTL), "404 0")
		left := c.timeToLive(404)
		equal(t, "time to live", fmt.Sprint(left.ID, left.TTL, left.GrantedTTL), "404 -1 0")
		c.expect(&pb.LeaseRevokeRequest{ID: 404}, rpctypes.ErrGRPCLeaseNotFound)
	}
}

func TestLeaseTTLIsClamped(t *testing.T) {
	c := follower(t)
	const year = 366 * 24 * 3600
	ttls := map[int64]int64{-1: 2, 0: 2, 1: 2, 3: 3, year: year, 9000000000: year}
	for asked, want := range ttls {
		granted := c.must(&pb.LeaseGrantRequest{TTL: asked}).(*pb.LeaseGrantResponse)
		equal(t, fmt.Sprint("TTL for ", asked), granted.TTL, want)
	}
	c.expect(&pb.LeaseGrantRequest{TTL: 9000000001}, rpctypes.ErrGRPCLeaseTTLTooLarge)
	if left := c.timeToLive(c.grant(600)); left.TTL > 600 || left.TTL < 300 {
		t.Errorf("a new lease of 600 s has %d s left", left.TTL)
	}
}

func TestLeaseExpiryDeletesKeysInOneRevision(t *testing.T) {
	c, p := follower(t), t.Name()+"/"
	s := c.watch(watchPrefix(p, 0))
	var id int64
	eventually(t, "keys are written before their lease expires", func() bool {
		id = c.grant(2)
		_, err := c.call(putMany(p, 2, "v", id))
		return err == nil
	})
	equal(t, "puts", len(s.next().Events), 2)
	equal(t, "deletes", changes(p, s.next().Events), "[DELETE 000= DELETE 001=]")
	equal(t, "time to live", c.timeToLive(id).TTL, -1)
}

func TestLeaseIDChosenByClientIsReusable(t *testing.T) {
	c, key := follower(t), t.Name()
	for _, id := range []int64{4711, -4711, math.MinInt64, math.MaxInt64 - 1} {
		for _, ttl := range []int64{600, 700} {
			c.must(&pb.LeaseGrantRequest{ID: id, TTL: ttl})
			c.expect(&pb.LeaseGrantRequest{ID: id, TTL: ttl}, rpctypes.ErrGRPCLeaseExist)
			left := c.timeToLive(id)
			equal(t, "TTL and keys", fmt.Sprint(left.GrantedTTL, left.Keys), fmt.Sprint(ttl, " []"))
			c.must(putWithLease(key, id))
			equal(t, "lease of the key", c.get(get(key)).Kvs[0].Lease, id)
			c.must(&pb.LeaseRevokeRequest{ID: id})
			equal(t, "keys after the revoke", c.get(get(key)).Count, 0)
		}
	}
}

func TestLeaseIDChosenByServerAvoidsThoseOfClients(t *testing.T) {
	c := follower(t)
	last := c.grant(600)
	c.expect(&pb.LeaseGrantRequest{ID: last, TTL: 600}, rpctypes.ErrGRPCLeaseExist)
	// This grant takes one number itself, so its id is the one that the server would choose next.
	chosen := last + 2
	c.must(&pb.LeaseGrantRequest{ID: chosen, TTL: 700})
	for i := 0; i < 3; i++ {
		id := c.grant(800)
		equal(t, "TTL of the new lease", c.timeToLive(id).GrantedTTL, 800)
	}
	equal(t, "TTL of the client's lease", c.timeToLive(chosen).GrantedTTL, 700)
}

func TestLeaseOfAnchorctlHasEtcdID(t *testing.T) {
	c, key := follower(t), t.Name()
	number := anchorctl(t, "lease", "grant", "10m")
	parsed, err := strconv.ParseInt(number, 10, 64)
	check(t, err)
	c.must(putWithLease(key, etcdLeaseID(parsed)))
	equal(t, "anchorctl lists the key",
		strings.Contains(anchorctl(t, "lease", "show", number), key), true)
	anchorctl(t, "lease", "revoke", number)
	equal(t, "keys after the revoke", c.get(get(key)).Count, 0)
}

func TestLeaseKeepAlivesAreAllAnsweredBeforeStreamEnds(t *testing.T) {
	c := follower(t)
	ids, ttls := []int64{c.grant(600), 404, c.grant(700)}, []int64{600, 0, 700}
	stream := c.keepAliveStream()
	for i := 0; i < 900; i++ {
		check(t, stream.Send(&pb.LeaseKeepAliveRequest{ID: ids[i%3]}))
	}
	check(t, stream.CloseSend())
	for i := 0; i < 900; i++ {
		answer, err := stream.Recv()
		check(t, err)
		equal(t, "answer", fmt.Sprint(answer.ID, answer.TTL), fmt.Sprint(ids[i%3], ttls[i%3]))
	}
	_, err := stream.Recv()
	equal(t, "end of the stream", err, io.EOF)
}

// Together, the streams send more renewals than may wait in a server.
func TestLeaseKeepAlivesOfManyStreamsAreNotRefused(t *testing.T) {
	const streamCount, renewals = 80, 200
	c := follower(t)
	// Renewals of one lease would share a query.
	var requests []*pb.LeaseKeepAliveRequest
	for len(requests) < renewals {
		requests = append(requests, &pb.LeaseKeepAliveRequest{ID: c.grant(600)})
	}
	var streams []pb.Lease_LeaseKeepAliveClient
	for len(streams) < streamCount {
		streams = append(streams, c.keepAliveStream())
	}
	for _, stream := range streams {
		for _, request := range requests {
			check(t, stream.Send(request))
		}
	}
	for _, stream := range streams {
		for i := 0; i < renewals; i++ {
			answer, err := stream.Recv()
			check(t, err)
			equal(t, "TTL", answer.TTL, int64(600))
		}
	}
}
