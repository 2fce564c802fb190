package etcd

import (
	"fmt"
	"math"
	"reflect"
	"strings"

	"github.com/golang/protobuf/proto"
	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
)

var extremes = []int64{0, -1, -2, math.MinInt64, math.MaxInt32 + 1, 1<<32 + 1, math.MaxInt64 - 1}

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
			numbersIn(changed, kind)[i].SetInt(value)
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

// Does the same for watches, on a follower.
func (d *differential) compareExtremeWatches() {
	ours, theirs := record(d.anchor[1].watchStream()), record(d.etcd.watchStream())
	watch := &pb.WatchCreateRequest{Key: []byte(randomKeys[1]),
		Filters: []pb.WatchCreateRequest_FilterType{pb.WatchCreateRequest_NODELETE}}
	// The client library cannot encode a negative filter.
	requests := append(variations(watch, reflect.Int64, extremes...),
		variations(watch, reflect.Int32, 99, math.MaxInt32)...)
	for _, request := range requests {
		// The id -1 marks answers about the whole stream.
		if request.WatchId != -1 {
			ours.revision()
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
