package etcd

import (
	"fmt"
	"testing"

	"go.etcd.io/etcd/etcdserver/api/v3rpc/rpctypes"
	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
)

// Returns the transaction with which Kubernetes changes an object that it has read at `revision`.
func guarded(key string, revision int64, change any) *pb.TxnRequest {
	request := txnIf(modifiedAt(key, revision), change)
	request.Failure = ops(get(key))
	return request
}

func TestKubernetesCreatesUpdatesAndDeletes(t *testing.T) {
	c, p := follower(t).with("hasleader", "true"), t.Name()+"/"
	key := p + "pod"
	request := watchPrefix(p, c.revision()+1)
	request.PrevKv, request.ProgressNotify = true, true
	s := c.watch(request)

	created := c.txn(guarded(key, 0, put(key, "1"))).Responses[0].GetResponsePut().Header.Revision
	conflict := c.txn(guarded(key, 0, put(key, "2")))
	equal(t, "second creation", conflict.Succeeded, false)
	equal(t, "revision", conflict.Responses[0].GetResponseRange().Kvs[0].ModRevision, created)
	updated := c.txn(guarded(key, created, put(key, "3"))).Header.Revision
	equal(t, "outdated delete", c.txn(guarded(key, created, del(key))).Succeeded, false)
	deleted := c.txn(guarded(key, updated, del(key))).Responses[0].GetResponseDeleteRange()
	equal(t, "revision of the delete", deleted.Header.Revision, updated+1)

	events := s.events(3)
	equal(t, "events", changes(p, events), "[PUT pod=1 PUT pod=3 DELETE pod=]")
	equal(t, "previous pair of the creation", events[0].PrevKv == nil, true)
	equal(t, "previous values",
		fmt.Sprintf("%s %s", events[1].PrevKv.Value, events[2].PrevKv.Value), "1 3")
}

func TestKubernetesListsPagesAtOneRevision(t *testing.T) {
	all, p := dialAll(t), t.Name()+"/"
	revision := all[0].txn(putMany(p, 25, "listed", 0)).Header.Revision
	request := getPrefix(p)
	request.Limit, request.Revision = 10, revision
	for i, want := range []string{"10 25 true", "10 15 true", "5 5 false"} {
		all[0].must(del(fmt.Sprintf("%s%03d", p, 24-i)))
		page := all[i].get(request)
		equal(t, "page", fmt.Sprint(len(page.Kvs), page.Count, page.More), want)
		request.Key = append(page.Kvs[len(page.Kvs)-1].Key, 0)
	}
	count := getPrefix(p)
	count.CountOnly = true
	answer := all[1].get(count)
	equal(t, "count", fmt.Sprint(len(answer.Kvs), answer.Count), "0 22")
	all[1].compact(revision + 1)
	all[2].expect(request, rpctypes.ErrGRPCCompacted)
}

// The API server reads the revision from any server, and asks for progress until its cache has it.
func TestKubernetesCacheCatchesUpByProgressRequests(t *testing.T) {
	all, p := dialAll(t), t.Name()+"/"
	s := all[1].watch(watchPrefix(p+"pods/", all[1].revision()+1))
	for i := 0; i < 20; i++ {
		all[0].put(p+"pods/a", fmt.Sprint(i))
		revision := all[2].put(p+"nodes/a", "")
		equal(t, "events", changes(p, s.events(1)), fmt.Sprintf("[PUT pods/a=%d]", i))
		eventually(t, "the cache is current", func() bool {
			s.sendProgressRequest()
			answer := s.next()
			return isProgress(answer) && answer.Header.Revision == revision
		})
	}
}

func TestPatroniTakesOverWhenLeaderLeaseEnds(t *testing.T) {
	all, p := dialAll(t), t.Name()+"/"
	key, first, second := p+"leader", all[0].grant(30), all[1].grant(30)
	absent := &pb.Compare{Key: []byte(key), Target: pb.Compare_CREATE}
	equal(t, "first attempt", all[0].txn(txnIf(absent, putWithLease(key, first))).Succeeded, true)
	equal(t, "competitor", all[1].txn(txnIf(absent, putWithLease(key, second))).Succeeded, false)

	// Patroni watches from the revision of its serializable read, not from the next one.
	all[1].revision()
	read := getPrefix(p)
	read.Serializable = true
	s := all[1].watch(watchPrefix(p, all[1].get(read).Header.Revision))
	equal(t, "events", changes(p, s.events(1)), "[PUT leader=leased]")

	// A leader with a new lease replaces its own key, or else creates the key.
	renewed := all[0].grant(30)
	update := txnIf(&pb.Compare{Key: []byte(key), Target: pb.Compare_VALUE,
		TargetUnion: &pb.Compare_Value{Value: []byte("leased")}}, putWithLease(key, renewed))
	update.Failure = ops(txnIf(absent, putWithLease(key, renewed)))
	equal(t, "update", all[0].txn(update).Succeeded, true)
	all[0].must(&pb.LeaseRevokeRequest{ID: first})
	equal(t, "lease", all[1].get(get(key)).Kvs[0].Lease, renewed)
	all[0].must(del(key))
	equal(t, "nested creation", all[2].txn(update).Responses[0].GetResponseTxn().Succeeded, true)

	all[0].must(&pb.LeaseRevokeRequest{ID: renewed})
	equal(t, "events", changes(p, s.events(4)),
		"[PUT leader=leased DELETE leader= PUT leader=leased DELETE leader=]")
	equal(t, "takeover", all[1].txn(txnIf(absent, putWithLease(key, second))).Succeeded, true)
}
