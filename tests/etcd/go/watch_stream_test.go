package etcd

import (
	"fmt"

	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
	"go.etcd.io/etcd/mvcc/mvccpb"
)

// A stream of the Watch RPC.
type watchStream struct {
	client
	pb.Watch_WatchClient
	// As in etcd, a new watch gets its first periodic notice at any time.
	expectsNotices bool
}

func (c client) watchStream() watchStream {
	c.t.Helper()
	stream, err := pb.NewWatchClient(c.conn).Watch(c.ctx)
	check(c.t, err)
	return watchStream{client: c, Watch_WatchClient: stream}
}

// Opens a stream with one watch, and reads the answer to its creation.
func (c client) watch(request *pb.WatchCreateRequest) watchStream {
	c.t.Helper()
	s := c.watchStream()
	s.expectsNotices = request.ProgressNotify
	s.create(request)
	return s
}

func watchKey(key string) *pb.WatchCreateRequest {
	return &pb.WatchCreateRequest{Key: []byte(key)}
}

func watchPrefix(prefix string, start int64) *pb.WatchCreateRequest {
	return &pb.WatchCreateRequest{
		Key: []byte(prefix), RangeEnd: endOf(prefix), StartRevision: start}
}

// The three send functions ignore errors: the next Recv returns the reason.
func (s watchStream) sendCreate(request *pb.WatchCreateRequest) {
	_ = s.Send(&pb.WatchRequest{
		RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: request}})
}

func (s watchStream) sendCancel(id int64) {
	_ = s.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CancelRequest{
		CancelRequest: &pb.WatchCancelRequest{WatchId: id}}})
}

func (s watchStream) sendProgressRequest() {
	_ = s.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_ProgressRequest{
		ProgressRequest: &pb.WatchProgressRequest{}}})
}

func (s watchStream) next() *pb.WatchResponse {
	s.t.Helper()
	answer, err := s.Recv()
	check(s.t, err)
	return answer
}

// Creates a watch. The next message must confirm that.
func (s watchStream) create(request *pb.WatchCreateRequest) *pb.WatchResponse {
	s.t.Helper()
	s.sendCreate(request)
	answer := s.next()
	if !answer.Created || answer.Canceled || len(answer.Events) > 0 {
		s.t.Fatalf("%s: got %s", describe(request), describe(answer))
	}
	return answer
}

// Reads messages until they had `count` events. Each message must have events, or be a notice
// that the watch has asked for and that overtakes no event.
func (s watchStream) events(count int) []*mvccpb.Event {
	s.t.Helper()
	var events []*mvccpb.Event
	var noticed int64
	for len(events) < count {
		answer := s.next()
		isEmpty := len(answer.Events) == 0
		if isEmpty && s.expectsNotices && !answer.Created && !answer.Canceled {
			noticed = answer.Header.Revision
		} else if isEmpty || answer.Events[0].Kv.ModRevision <= noticed {
			s.t.Fatalf("after %d of %d events: %s", len(events), count, describe(answer))
		}
		events = append(events, answer.Events...)
	}
	equal(s.t, "number of events", len(events), count)
	return events
}

func isProgress(answer *pb.WatchResponse) bool {
	return answer.WatchId == -1 && !answer.Created && !answer.Canceled && len(answer.Events) == 0
}

// Returns the events as "TYPE KEY=VALUE", without the prefix.
func changes(prefix string, events []*mvccpb.Event) []string {
	var list []string
	for _, e := range events {
		list = append(list, fmt.Sprintf("%s %s=%s", e.Type, e.Kv.Key[len(prefix):], e.Kv.Value))
	}
	return list
}
