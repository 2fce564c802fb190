package etcd

import (
	"fmt"
	"math"
	"reflect"
	"strings"

	"github.com/golang/protobuf/proto"
	"go.etcd.io/etcd/auth/authpb"
	"go.etcd.io/etcd/etcdserver/api/v3election/v3electionpb"
	"go.etcd.io/etcd/etcdserver/api/v3lock/v3lockpb"
	"go.etcd.io/etcd/etcdserver/api/v3rpc/rpctypes"
	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
)

var extremes = []int64{
	0, -1, -2, math.MinInt64, math.MaxInt32 + 1, 1<<32 + 1, math.MaxInt64 - 1, math.MaxInt64}

// Returns the message's numeric fields of this kind, also those of nested messages.
func numbersIn(value reflect.Value, kind reflect.Kind) []reflect.Value {
	var found []reflect.Value
	switch value.Kind() {
	case kind:
		found = append(found, value)
	case reflect.Pointer, reflect.Interface:
		found = numbersIn(value.Elem(), kind)
	case reflect.Slice:
		for i := 0; i < value.Len(); i++ {
			found = append(found, numbersIn(value.Index(i), kind)...)
		}
	case reflect.Struct:
		for i := 0; i < value.NumField(); i++ {
			if !strings.HasPrefix(value.Type().Field(i).Name, "XXX_") {
				found = append(found, numbersIn(value.Field(i), kind)...)
			}
		}
	}
	return found
}

// Returns copies of the request in which one field of this kind has one of the values.
func variations[T proto.Message](request T, kind reflect.Kind, values ...int64) []T {
	var all []T
	encoded, _ := proto.Marshal(request)
	for i := range numbersIn(reflect.ValueOf(request), kind) {
		for _, value := range values {
			changed := reflect.New(reflect.TypeOf(request).Elem())
			_ = proto.Unmarshal(encoded, changed.Interface().(T))
			field := numbersIn(changed, kind)[i]
			field.Set(reflect.ValueOf(value).Convert(field.Type()))
			all = append(all, changed.Interface().(T))
		}
	}
	return all
}

func comparisons() []*pb.Compare {
	var all []*pb.Compare
	for _, result := range []pb.Compare_CompareResult{pb.Compare_EQUAL, pb.Compare_GREATER} {
		key := []byte("a")
		all = append(all,
			&pb.Compare{Key: key, Result: result, Target: pb.Compare_VERSION,
				TargetUnion: &pb.Compare_Version{Version: 1}},
			&pb.Compare{Key: key, Result: result, Target: pb.Compare_CREATE,
				TargetUnion: &pb.Compare_CreateRevision{CreateRevision: 1}},
			&pb.Compare{Key: key, Result: result, Target: pb.Compare_MOD,
				TargetUnion: &pb.Compare_ModRevision{ModRevision: 1}},
			&pb.Compare{Key: key, Result: result, Target: pb.Compare_LEASE,
				TargetUnion: &pb.Compare_Lease{Lease: 1}})
	}
	return all
}

// Gives each numeric field of each request zero, negative and huge values.
func (d *differential) compareExtremes() {
	all := &pb.RangeRequest{Key: []byte{0}, RangeEnd: []byte{0}}
	requests := []proto.Message{
		put("a", "1"), put("b", "2"), all, txn(all), txn(put("c", "3"), all),
		txn(txn(put("c", "4"), all)),
		&pb.LeaseKeepAliveRequest{}, &pb.LeaseTimeToLiveRequest{Keys: true}, &pb.LeaseRevokeRequest{},
		&pb.LeaseGrantRequest{TTL: 3600}, &pb.LeaseKeepAliveRequest{},
		&pb.LeaseTimeToLiveRequest{Keys: true}, put("a", "leased"),
	}
	for _, compare := range comparisons() {
		requests = append(requests, txnIf(compare, get("a")), txnIf(compare, put("d", "")))
	}
	requests = append(requests, &pb.LeaseRevokeRequest{}, &pb.CompactionRequest{})
	for _, request := range requests {
		for _, changed := range variations(request, reflect.Int64, extremes...) {
			// anchor shortens longer leases, as its manual says.
			if r, ok := changed.(*pb.LeaseGrantRequest); ok && r.TTL > 366*86400 && r.TTL < 9e9 {
				continue
			}
			// It also reads the present here, as both do outside a transaction.
			if r, ok := changed.(*pb.TxnRequest); ok && strings.Contains(r.String(), " revision:-") {
				continue
			}
			d.compareAnswers(changed)
		}
		// etcd 3.4 crashes at some unknown values of enumerations, so only anchor gets them. The
		// transactions fail or only read, so the revisions stay equal.
		if r, ok := request.(*pb.TxnRequest); !ok || !strings.Contains(r.String(), "request_put") {
			for _, changed := range variations(request, reflect.Int32, -1, 99, math.MaxInt32) {
				_, _ = d.anchor[1].call(changed)
				equal(d.t, describe(changed), d.anchor[1].revision(), d.revision)
			}
		}
	}
}

// Does the same for locks and elections.
func (d *differential) compareExtremeQueues() {
	for i, lease := range extremes {
		name := []byte(fmt.Sprint("queue", i))
		// Without a lease, each server chooses one, and the key has its id.
		if lease == 0 {
			continue
		}
		lock := &v3lockpb.LockRequest{Name: append([]byte("locks/"), name...), Lease: lease}
		d.compareAnswers(lock)
		d.compareAnswers(&pb.LeaseGrantRequest{TTL: 3600, ID: lease})
		d.compareAnswers(lock)
		d.compareAnswers(&v3electionpb.CampaignRequest{Name: name, Lease: lease})
		leader := &v3electionpb.LeaderKey{Name: name, Key: []byte(fmt.Sprintf("%s/%x", name, lease)),
			Rev: d.revision, Lease: lease}
		// The first lease is enough for the numbers that name a leader.
		if i == 1 {
			for _, changed := range variations(leader, reflect.Int64, extremes...) {
				// Without a lease, etcd would attach the key to a new one.
				if changed.Lease != 0 {
					d.compareAnswers(&v3electionpb.ProclaimRequest{Leader: changed})
				}
			}
			for _, changed := range variations(leader, reflect.Int64, extremes...) {
				d.compareAnswers(&v3electionpb.ResignRequest{Leader: changed})
			}
		}
		d.compareAnswers(&pb.LeaseRevokeRequest{ID: lease})
	}
}

// Does the same for members and maintenance. Answers describe their server, so only errors count.
func (d *differential) compareExtremeAdministration() {
	for _, request := range []proto.Message{
		&pb.HashKVRequest{}, &pb.MemberRemoveRequest{}, &pb.MemberPromoteRequest{},
		&pb.MemberUpdateRequest{PeerURLs: []string{"http://127.0.0.1:1"}}, &pb.MoveLeaderRequest{},
		&pb.AlarmRequest{}, &pb.AlarmRequest{Action: pb.AlarmRequest_DEACTIVATE},
	} {
		for _, kind := range []reflect.Kind{reflect.Int64, reflect.Uint64} {
			for _, changed := range variations(request, kind, extremes...) {
				_, want := d.etcd.call(changed)
				server := d.anchor[1]
				if _, needsLeader := changed.(*pb.MoveLeaderRequest); needsLeader {
					server = dialAll(d.t)[0]
				}
				server.expect(changed, want)
			}
		}
	}
	// Only anchor gets unknown values of enumerations, as above.
	for _, changed := range variations(&pb.AlarmRequest{}, reflect.Int32, -1, 99, math.MaxInt32) {
		d.anchor[1].expect(changed, nil)
	}
	grant := &pb.AuthRoleGrantPermissionRequest{Name: "root",
		Perm: &authpb.Permission{Key: []byte("a")}}
	for _, changed := range variations(grant, reflect.Int32, -1, 99, math.MaxInt32) {
		d.anchor[1].expect(changed, rpctypes.ErrGRPCInvalidAuthMgmt)
	}
}

// Does the same for watches, on a follower.
func (d *differential) compareExtremeWatches() {
	ours, theirs := record(d.anchor[1].watchStream()), record(d.etcd.watchStream())
	watch := &pb.WatchCreateRequest{Key: []byte(randomKeys[1]),
		Filters: []pb.WatchCreateRequest_FilterType{pb.WatchCreateRequest_NODELETE}}
	// The client library cannot encode a negative filter.
	requests := append(variations(watch, reflect.Int64, extremes...),
		variations(watch, reflect.Int32, 99, math.MaxInt32)...)
	for _, request := range requests {
		ours.revision()
		if request.StartRevision < 0 {
			// This is the answer of etcd 3.6. In older ones, such a watch makes others lose events.
			refusal := &pb.WatchResponse{Header: &pb.ResponseHeader{Revision: d.revision}, WatchId: -1,
				Created: true, Canceled: true, CancelReason: rpctypes.ErrCompacted.Error()}
			equal(d.t, describe(request), ours.create(request), refusal)
		} else if request.WatchId != -1 { // This id marks answers about the whole stream.
			equal(d.t, describe(request), ours.create(request), theirs.create(request))
		}
	}
	cancelled := []int64{-7, math.MinInt64 + 7, math.MaxInt64}
	// No progress is reported while a watch has not begun.
	for id, request := range theirs.requests {
		if request.StartRevision > d.revision {
			cancelled = append(cancelled, id)
		}
	}
	for _, id := range cancelled {
		ours.sendCancel(id)
		theirs.sendCancel(id)
		delete(theirs.requests, id)
	}
	d.compareEvents(ours, theirs)
}

// With etcd, no later answer of a server is older than a write that it has acknowledged.
func (d *differential) compareAfterOwnWrites() {
	for _, server := range d.anchor {
		ours := record(server.watchStream())
		ours.create(watchKey("quiet"))
		for i := 0; i < 30; i++ {
			write := put("own", fmt.Sprint(i))
			d.revision = d.etcd.must(write).GetHeader().Revision
			equal(d.t, "revision", server.must(write).GetHeader().Revision, d.revision)
			if i%2 == 0 {
				ours.sendProgressRequest()
				equal(d.t, "progress", ours.until(isProgress).Header.Revision, d.revision)
				continue
			}
			read := &pb.RangeRequest{Key: write.Key, Serializable: true}
			equal(d.t, "own write", outcome(server.call(read)), outcome(d.etcd.call(read)))
		}
	}
}
