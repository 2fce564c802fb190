package etcd

import (
	"math"
	"math/rand"

	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
)

// At most 12 keys: etcd's sort keeps ties in the order of their keys only up to this number.
var randomKeys = []string{
	"\x00", "a", "a\x00", "a/1", "a/2", "a0", "b", "b/1", "c", "d\xff", "\xff", "\xff\xff"}

var randomValues = []string{"", "1", "10", "2", "x", "\x00", "\xff\xfe"}

// Makes random requests, valid and invalid ones, for a store in the given state.
type generator struct {
	*rand.Rand
	revision  int64
	compacted int64
	leases    []int64 // the most recently granted ones, which may have been revoked
}

func pick[T any](g *generator, choices ...T) T { return choices[g.Intn(len(choices))] }

func (g *generator) oneIn(n int) bool { return g.Intn(n) == 0 }

func (g *generator) key() []byte {
	if g.oneIn(150) {
		return nil
	}
	return []byte(pick(g, randomKeys...))
}

func (g *generator) value() []byte { return []byte(pick(g, randomValues...)) }

// Returns no end, "\0", or a key that may lie before the start of the range.
func (g *generator) rangeEnd() []byte {
	return []byte(pick(g, "", "\x00", pick(g, randomKeys...), pick(g, randomKeys[6:]...)))
}

// Returns a revision that is usually recent, and sometimes compacted or in the future.
func (g *generator) someRevision() int64 {
	if g.oneIn(6) {
		return pick(g, 1, g.compacted+1, g.compacted, g.revision+1, 1+g.Int63n(g.revision))
	}
	if recent := g.revision - g.Int63n(15); recent > 0 {
		return recent
	}
	return g.revision
}

func (g *generator) sometimesRevision(n int) int64 {
	if g.oneIn(n) {
		return g.someRevision()
	}
	return 0
}

func (g *generator) lease() int64 {
	if len(g.leases) == 0 || g.oneIn(15) {
		return pick[int64](g, 0, 1, 12345, -1)
	}
	return pick(g, g.leases...)
}

func (g *generator) rangeRequest() *pb.RangeRequest {
	r := &pb.RangeRequest{
		Key: g.key(), RangeEnd: g.rangeEnd(), Revision: g.sometimesRevision(4),
		Limit:        pick[int64](g, 0, 0, 0, 1, 2, 5, -1, math.MaxInt32),
		Serializable: g.oneIn(6), KeysOnly: g.oneIn(5), CountOnly: g.oneIn(8),
		MinModRevision: g.sometimesRevision(8), MaxModRevision: g.sometimesRevision(8),
		MinCreateRevision: g.sometimesRevision(8), MaxCreateRevision: g.sometimesRevision(8),
	}
	if g.oneIn(2) {
		r.SortOrder = pb.RangeRequest_SortOrder(g.Intn(3))
		r.SortTarget = pb.RangeRequest_SortTarget(g.Intn(5))
	}
	return r
}

func (g *generator) putRequest() *pb.PutRequest {
	r := &pb.PutRequest{Key: g.key(), PrevKv: g.oneIn(2),
		IgnoreValue: g.oneIn(10), IgnoreLease: g.oneIn(10)}
	if !r.IgnoreValue || g.oneIn(10) {
		r.Value = g.value()
	}
	if g.oneIn(4) && (!r.IgnoreLease || g.oneIn(3)) {
		r.Lease = g.lease()
	}
	return r
}

func (g *generator) deleteRequest() *pb.DeleteRangeRequest {
	r := &pb.DeleteRangeRequest{Key: g.key(), PrevKv: g.oneIn(2)}
	if g.oneIn(3) {
		r.RangeEnd = g.rangeEnd()
	}
	return r
}

func (g *generator) compare() *pb.Compare {
	c := &pb.Compare{Key: g.key(), Result: pb.Compare_CompareResult(g.Intn(4)),
		Target: pb.Compare_CompareTarget(g.Intn(5))}
	if g.oneIn(3) {
		c.RangeEnd = g.rangeEnd()
	}
	operand := c.Target
	if g.oneIn(15) {
		operand = pb.Compare_CompareTarget(g.Intn(6)) // of another target, or none
	}
	revision := pick(g, 0, g.someRevision(), g.someRevision(), g.someRevision(), -1)
	switch operand {
	case pb.Compare_VERSION:
		c.TargetUnion = &pb.Compare_Version{Version: g.Int63n(5) - 1}
	case pb.Compare_CREATE:
		c.TargetUnion = &pb.Compare_CreateRevision{CreateRevision: revision}
	case pb.Compare_MOD:
		c.TargetUnion = &pb.Compare_ModRevision{ModRevision: revision}
	case pb.Compare_VALUE:
		c.TargetUnion = &pb.Compare_Value{Value: g.value()}
	case pb.Compare_LEASE:
		c.TargetUnion = &pb.Compare_Lease{Lease: pick(g, 0, g.lease())}
	}
	return c
}

func (g *generator) operation(depth int) any {
	switch {
	case g.oneIn(200):
		return nil
	case depth < 3 && g.oneIn(6):
		return g.txnRequest(depth + 1)
	case g.oneIn(2):
		return g.rangeRequest()
	case g.oneIn(3):
		r := g.deleteRequest()
		// etcd takes an empty range to contain its first key when it looks for duplicates.
		if string(r.RangeEnd) != "\x00" && string(r.RangeEnd) <= string(r.Key) {
			r.RangeEnd = nil
		}
		return r
	}
	return g.putRequest()
}

func (g *generator) txnRequest(depth int) *pb.TxnRequest {
	r := &pb.TxnRequest{}
	for n := pick(g, 0, 1, 1, 1, 2); n > 0; n-- {
		r.Compare = append(r.Compare, g.compare())
	}
	for n := g.Intn(5 - depth); n > 0; n-- {
		r.Success = append(r.Success, ops(g.operation(depth))...)
	}
	for n := g.Intn(4 - depth); n > 0; n-- {
		r.Failure = append(r.Failure, ops(g.operation(depth))...)
	}
	return r
}

func (g *generator) leaseRequest() any {
	switch g.Intn(8) {
	case 0, 1, 2:
		r := &pb.LeaseGrantRequest{TTL: pick[int64](g, 3600, 7200, 86400, 86400, 9000000001)}
		if g.oneIn(2) {
			r.ID = pick(g, g.lease(), 1+g.Int63n(9), g.Int63(), -g.Int63(), math.MaxInt64)
		}
		return r
	case 3:
		return &pb.LeaseRevokeRequest{ID: g.lease()}
	case 4:
		return &pb.LeaseKeepAliveRequest{ID: g.lease()}
	case 5:
		return &pb.LeaseLeasesRequest{}
	}
	return &pb.LeaseTimeToLiveRequest{ID: g.lease(), Keys: !g.oneIn(3)}
}

// Returns any unary request or keep-alive, except for a compaction that would succeed.
func (g *generator) request() any {
	switch n := g.Intn(100); {
	case n < 25:
		return g.putRequest()
	case n < 45:
		return g.rangeRequest()
	case n < 50:
		return g.deleteRequest()
	case n < 62:
		return g.leaseRequest()
	case n < 64 && g.compacted > 0:
		return &pb.CompactionRequest{Revision: pick(g, 0, g.compacted-1, g.compacted, g.revision+1)}
	}
	return g.txnRequest(0)
}

func (g *generator) watchRequest() *pb.WatchCreateRequest {
	r := &pb.WatchCreateRequest{Key: g.key(), RangeEnd: g.rangeEnd(), PrevKv: g.oneIn(2),
		Fragment: g.oneIn(4), StartRevision: g.sometimesRevision(2)}
	switch {
	case g.oneIn(8):
		r.StartRevision = g.revision + g.Int63n(20)
	case g.oneIn(10) && g.compacted > 1:
		r.StartRevision = g.compacted - 1
	}
	// etcd 3.4 loses the deletes of the revision at which it has compacted.
	if r.StartRevision == g.compacted && g.compacted > 0 {
		r.StartRevision++
	}
	for n := pick(g, 0, 0, 0, 1, 1, 2); n > 0; n-- {
		r.Filters = append(r.Filters, pb.WatchCreateRequest_FilterType(g.Intn(2)))
	}
	return r
}
