package etcd

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"go.etcd.io/etcd/etcdserver/api/v3rpc/rpctypes"
	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const mebibyte = 1 << 20

func (c client) expectCode(request any, want codes.Code) {
	c.t.Helper()
	if _, err := c.call(request); status.Code(err) != want {
		c.t.Errorf("%s: got %v, want %v", describe(request), err, want)
	}
}

// Returns a transaction that puts `count` numbered keys.
func putMany(prefix string, count int, value string, lease int64) *pb.TxnRequest {
	request := txn()
	for i := 0; i < count; i++ {
		request.Success = append(request.Success, ops(&pb.PutRequest{
			Key: []byte(fmt.Sprintf("%s%03d", prefix, i)), Value: []byte(value), Lease: lease})...)
	}
	return request
}

// Returns `request` inside `depth` transactions.
func nest(depth int, request any) *pb.TxnRequest {
	if depth == 1 {
		return txn(request)
	}
	return txn(nest(depth-1, request))
}

func TestRangeSortsAndFiltersBeforeLimitAndCountsAll(t *testing.T) {
	c, p := follower(t), t.Name()+"/"
	c.put(p+"a", "4")
	second := c.put(p+"b", "3")
	c.put(p+"c", "2")
	c.put(p+"d", "1")
	request := getPrefix(p)
	request.Limit, request.SortTarget = 1, pb.RangeRequest_VALUE
	answer := c.get(request)
	equal(t, "by value", fmt.Sprint(pairs(p, answer.Kvs), answer.More, answer.Count),
		"[d=1] true 4")

	request.SortTarget, request.SortOrder = pb.RangeRequest_CREATE, pb.RangeRequest_DESCEND
	request.Limit, request.MaxCreateRevision = 2, second
	answer = c.get(request)
	equal(t, "filtered", fmt.Sprint(pairs(p, answer.Kvs), answer.More, answer.Count),
		"[b=3 a=4] false 4")
}

func TestRangeOfThePastHasCurrentRevisionInHeader(t *testing.T) {
	c := follower(t)
	first := c.put(t.Name(), "old")
	second := c.put(t.Name(), "new")
	answer := c.get(getAt(t.Name(), first))
	equal(t, "pairs", pairs(t.Name(), answer.Kvs), "[=old]")
	equal(t, "revision", answer.Header.Revision, second)
	equal(t, "at a negative revision", pairs(t.Name(), c.get(getAt(t.Name(), -5)).Kvs), "[=new]")
}

func TestRangeRefusesUnknownSortOptions(t *testing.T) {
	c := follower(t)
	c.expectCode(&pb.RangeRequest{Key: []byte("a"), SortOrder: 3}, codes.InvalidArgument)
	c.expectCode(txn(&pb.RangeRequest{Key: []byte("a"), SortTarget: 5}), codes.InvalidArgument)
}

func TestRangeSeesEachWriteOnEveryServer(t *testing.T) {
	all := dialAll(t)
	for i := 0; i < 60; i++ {
		revision := all[i%3].put(t.Name(), fmt.Sprint(i))
		reader := all[i/3%3]
		if i%2 == 0 {
			equal(t, "revision", reader.get(get(t.Name())).Kvs[0].ModRevision, revision)
		} else {
			answer := reader.txn(txnIf(modifiedAt(t.Name(), revision), get(t.Name())))
			equal(t, "succeeded", answer.Succeeded, true)
		}
	}
}

// The STM of etcd's library reads like this, from another endpoint each time.
func TestRangeThatIsSerializableFindsRevisionOfAnotherServer(t *testing.T) {
	all := dialAll(t)
	for i := 0; i < 20; i++ {
		request := getAt(t.Name(), all[0].put(t.Name(), ""))
		request.Serializable = true
		all[1].must([]any{request, txn(request)}[i%2])
	}
}

func TestTxnComparesBeforeWritesAndGetsAfterThem(t *testing.T) {
	c, key := follower(t), t.Name()
	answer := c.txn(txn(get(key), put(key, "1"), txnIf(modifiedAt(key, 0), get(key))))
	equal(t, "get before the put", answer.Responses[0].GetResponseRange().Count, 0)
	inner := answer.Responses[2].GetResponseTxn()
	equal(t, "nested comparison", inner.Succeeded, true)
	equal(t, "get after the put", pairs(key, inner.Responses[0].GetResponseRange().Kvs), "[=1]")
}

func TestTxnRefusesConflictingWrites(t *testing.T) {
	c, p := follower(t), t.Name()+"/"
	key := p + "a"
	toTheEnd := &pb.DeleteRangeRequest{Key: []byte(p), RangeEnd: []byte{0}}
	for _, request := range []*pb.TxnRequest{
		txn(put(key, "1"), put(key, "2")),
		txn(put(key, "1"), del(key)),
		txn(delPrefix(p), put(key, "1")),
		txn(put(key, "1"), toTheEnd),
		txn(txn(put(key, "1")), put(key, "2")),
		txn(txn(put(key, "1")), txn(del(key))),
		{Failure: ops(put(key, "1"), put(key, "2"))},
	} {
		c.expect(request, rpctypes.ErrGRPCDuplicateKey)
	}
	c.txn(txn(&pb.TxnRequest{Success: ops(put(key, "1")), Failure: ops(put(key, "2"))}))
	answer := c.txn(txn(del(key), delPrefix(p)))
	equal(t, "first delete", answer.Responses[0].GetResponseDeleteRange().Deleted, 1)
	equal(t, "overlapping delete", answer.Responses[1].GetResponseDeleteRange().Deleted, 0)
}

func TestTxnLimitsOperationsAndDepth(t *testing.T) {
	c, p := follower(t), t.Name()+"/"
	full := putMany(p, 128, "", 0)
	for len(full.Compare) < 128 {
		full.Compare = append(full.Compare, modifiedAt(p, 0))
	}
	full.Failure = full.Success
	c.expect(full, nil)
	full.Compare = append(full.Compare, modifiedAt(p, 0))
	c.expect(full, rpctypes.ErrGRPCTooManyOps)
	c.expect(putMany(p, 129, "", 0), rpctypes.ErrGRPCTooManyOps)
	c.expect(txn(get(p), putMany(p, 126, "", 0)), nil)
	c.expect(txn(get(p), putMany(p, 127, "", 0)), rpctypes.ErrGRPCTooManyOps)
	c.expect(nest(16, put(p, "deep")), nil)
	c.expectCode(nest(18, put(p, "too deep")), codes.InvalidArgument)
	c.expectCode(nest(1000, put(p, "too deep")), codes.InvalidArgument)
}

func TestTxnLimitsComparisonsOfRangesAndReadsOfThePast(t *testing.T) {
	c, p := follower(t), t.Name()+"/"
	past := getPrefix(p)
	past.Revision = c.put(p+"a", "")
	compare := modifiedAt(p, past.Revision)
	compare.RangeEnd = endOf(p)
	request := txn(put(t.Name(), ""))
	for i := 0; i < 8; i++ {
		request.Compare = append(request.Compare, compare)
		request.Success = append(request.Success, ops(past)...)
	}
	c.expect(request, nil)
	request.Success = append(request.Success, ops(past)...)
	c.expectCode(request, codes.InvalidArgument)

	reads := txn()
	for i := 0; i < 64; i++ {
		reads.Success = append(reads.Success, ops(getAt(p+"a", past.Revision))...)
	}
	c.expect(txn(put(t.Name(), ""), reads, reads, reads, reads), nil)
	c.expectCode(txn(put(t.Name(), ""), reads, reads, reads, reads, getAt(p+"a", past.Revision)),
		codes.InvalidArgument)
}

func TestTxnAppliesNothingIfOneOperationFails(t *testing.T) {
	c, key := follower(t), t.Name()
	c.put(key, "1")
	revision := c.put(key, "2")
	c.compact(revision)
	missing := []byte(key + "/missing")
	for failing, want := range map[any]error{
		putWithLease(key+"/leased", 404):                rpctypes.ErrGRPCLeaseNotFound,
		&pb.PutRequest{Key: missing, IgnoreValue: true}: rpctypes.ErrGRPCKeyNotFound,
		&pb.PutRequest{Key: missing, IgnoreLease: true}: rpctypes.ErrGRPCKeyNotFound,
		getAt(key, revision-1):                          rpctypes.ErrGRPCCompacted,
		getAt(key, revision+1):                          rpctypes.ErrGRPCFutureRev,
	} {
		c.expect(txn(put(key, "3"), txn(failing)), want)
		c.expect(&pb.TxnRequest{Failure: ops(failing)}, nil)
	}
	equal(t, "revision", c.revision(), revision)
}

func TestCompactKeepsItsOwnRevision(t *testing.T) {
	all, key := dialAll(t), t.Name()
	c := all[1]
	c.put(key, "1")
	deleted := c.must(del(key)).GetHeader().Revision
	c.put(key, "2")
	c.compact(deleted)
	for _, c := range all {
		equal(t, "keys at the compacted revision", c.get(getAt(key, deleted)).Count, 0)
		c.expect(getAt(key, deleted-1), rpctypes.ErrGRPCCompacted)
		c.expect(&pb.CompactionRequest{Revision: deleted}, rpctypes.ErrGRPCCompacted)
		c.expect(&pb.CompactionRequest{Revision: deleted + 2}, rpctypes.ErrGRPCFutureRev)
		equal(t, "events", changes(key, c.watch(watchPrefix(key, deleted)).events(2)),
			"[DELETE = PUT =2]")
		end := c.watch(watchPrefix(key, deleted-1)).next()
		equal(t, "end of the watch", fmt.Sprint(end.Canceled, end.CompactRevision, end.WatchId),
			fmt.Sprint(true, deleted, 0))
	}
}

func TestLargeRequestsHaveLimits(t *testing.T) {
	all, key := dialAll(t), t.Name()
	value := strings.Repeat("0123456789abcdef", (3*mebibyte/2-1024)/16)
	all[1].put(key, value)
	equal(t, "value is intact", string(all[2].get(get(key)).Kvs[0].Value) == value, true)
	c := all[1]
	c.expect(put(key, value+value[:2048]), rpctypes.ErrGRPCRequestTooLarge)
	c.expect(putMany(key, 2, value[:800<<10], 0), rpctypes.ErrGRPCRequestTooLarge)
	if _, err := c.call(put(key, strings.Repeat(value, 4))); err == nil {
		t.Error("a request of 6 MiB was accepted")
	}
	c.expect(put(strings.Repeat("k", 4096), ""), nil)
	c.expectCode(put(strings.Repeat("k", 4097), ""), codes.InvalidArgument)
	c.must(del(key))
}

func TestLargeAnswersArriveWholeThroughFollower(t *testing.T) {
	c, p := follower(t), t.Name()+"/"
	value := func(i int) []byte { return bytes.Repeat([]byte{byte('a' + i)}, mebibyte) }
	for i := 0; i < 10; i++ {
		c.put(fmt.Sprint(p, i), string(value(i)))
	}
	read := c.get(getPrefix(p))
	equal(t, "more", read.More, false)
	written := c.txn(txn(put(t.Name(), ""), getPrefix(p))).Responses[1].GetResponseRange()
	request := delPrefix(p)
	request.PrevKv = true
	deleted := c.must(request).(*pb.DeleteRangeResponse)
	equal(t, "numbers of keys", []int{len(read.Kvs), len(written.Kvs), len(deleted.PrevKvs)},
		"[10 10 10]")
	for i, kv := range append(append(read.Kvs, written.Kvs...), deleted.PrevKvs...) {
		equal(t, "value is intact", bytes.Equal(kv.Value, value(i%10)), true)
	}
}

func TestLargeNumberOfKeysIsNotPaged(t *testing.T) {
	c, p := follower(t), t.Name()+"/"
	lease := c.grant(600)
	for i := 0; i < 30; i++ {
		c.txn(putMany(fmt.Sprint(p, i, "/"), 100, "v", lease))
	}
	equal(t, "keys of the range", len(c.get(getPrefix(p)).Kvs), 3000)
	equal(t, "keys of the lease", len(c.timeToLive(lease).Keys), 3000)
	s := c.watch(watchPrefix(p, 0))
	c.must(&pb.LeaseRevokeRequest{ID: lease})
	equal(t, "events in one message", len(s.next().Events), 3000)
}
