package etcd

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
	"go.etcd.io/etcd/mvcc/mvccpb"
)

func TestWatchAnswersCreatesInOrder(t *testing.T) {
	c, key := follower(t), []byte(t.Name())
	revision := c.revision()
	s := c.watchStream()
	steps := []struct {
		request *pb.WatchCreateRequest
		id      int64
	}{
		{&pb.WatchCreateRequest{Key: key}, 0},
		{&pb.WatchCreateRequest{Key: key, WatchId: 2}, 2},
		{&pb.WatchCreateRequest{Key: key, StartRevision: revision + 100}, 1},
		{&pb.WatchCreateRequest{Key: key, WatchId: 2}, -1},
		{&pb.WatchCreateRequest{Key: key, RangeEnd: key}, -1},
		{&pb.WatchCreateRequest{Key: key, RangeEnd: []byte("A")}, -1},
		{&pb.WatchCreateRequest{Key: key}, 3},
	}
	for _, step := range steps {
		s.sendCreate(step.request)
	}
	for _, step := range steps {
		a, refused := s.next(), step.id == -1
		equal(t, describe(step.request),
			fmt.Sprint(a.Created, a.WatchId, a.Canceled, a.CancelReason != "", a.Header.Revision),
			fmt.Sprint(true, step.id, refused, refused, revision))
	}
	equal(t, "first id of another stream", c.watchStream().create(watchKey("a")).WatchId, 0)
}

func TestWatchOfEmptyKeyMeansZeroByte(t *testing.T) {
	c := follower(t)
	c.revision()
	one := c.watch(watchKey(""))
	all := c.watch(&pb.WatchCreateRequest{RangeEnd: []byte{0}})
	c.put("\xff", "last")
	c.put("\x00", "first")
	equal(t, "one key", changes("", one.events(1)), "[PUT \x00=first]")
	equal(t, "all keys", changes("", all.events(2)), "[PUT \xff=last PUT \x00=first]")
}

func TestWatchStartsAtItsRevision(t *testing.T) {
	c, key := follower(t), t.Name()
	c.put(key, "1")
	now := c.put(key, "2")
	c.revision()
	past, current := c.watch(watchPrefix(key, now-1)), c.watch(watchPrefix(key, now))
	next, future := c.watch(watchPrefix(key, 0)), c.watch(watchPrefix(key, now+2))
	c.put(key, "3")
	c.put(key, "4")
	equal(t, "past", changes(key, past.events(4)), "[PUT =1 PUT =2 PUT =3 PUT =4]")
	equal(t, "current", changes(key, current.events(3)), "[PUT =2 PUT =3 PUT =4]")
	equal(t, "next", changes(key, next.events(2)), "[PUT =3 PUT =4]")
	equal(t, "future", changes(key, future.events(1)), "[PUT =4]")
}

func TestWatchDeleteHasOnlyKeyAndRevision(t *testing.T) {
	c, key := follower(t), t.Name()
	c.must(putWithLease(key, c.grant(600)))
	before := c.get(get(key)).Kvs[0]
	s := c.watch(&pb.WatchCreateRequest{Key: []byte(key), PrevKv: true})
	revision := c.must(del(key)).GetHeader().Revision
	equal(t, "event", s.events(1)[0], &mvccpb.Event{Type: mvccpb.DELETE, PrevKv: before,
		Kv: &mvccpb.KeyValue{Key: []byte(key), ModRevision: revision}})
}

func TestWatchCancelIsAnsweredOnlyForKnownID(t *testing.T) {
	c, p := follower(t), t.Name()+"/"
	s := c.watch(watchKey(p + "a"))
	s.create(watchKey(p + "b"))
	s.sendCancel(77)
	s.sendCancel(0)
	s.sendCancel(0)
	answer := s.next()
	equal(t, "answer", fmt.Sprint(answer.WatchId, answer.Canceled, answer.Created), "0 true false")
	c.put(p+"a", "")
	c.put(p+"b", "")
	equal(t, "events", changes(p, s.events(1)), "[PUT b=]")
	equal(t, "next id", s.create(watchKey(p)).WatchId, 2)
}

func TestWatchContinuesAfterHalfCloseAndEmptyRequest(t *testing.T) {
	c, key := follower(t), t.Name()
	s := c.watchStream()
	check(t, s.Send(&pb.WatchRequest{}))
	s.sendCreate(watchKey(key))
	check(t, s.CloseSend())
	equal(t, "created", s.next().Created, true)
	for _, value := range []string{"1", "2"} {
		c.put(key, value)
		equal(t, "events", changes(key, s.events(1)), "[PUT ="+value+"]")
	}
}

func TestWatchResetLeavesOtherStreamsOpen(t *testing.T) {
	c, key := follower(t), t.Name()
	s := c.watch(watchKey(key))
	for i := 0; i < 300; i++ {
		short := c
		var cancel context.CancelFunc
		short.ctx, cancel = context.WithCancel(c.ctx)
		short.watch(watchKey(key))
		cancel()
	}
	c.put(key, "1")
	equal(t, "events", changes(key, s.events(1)), "[PUT =1]")
}

func TestWatchStreamsBeyondLimitOfConnectionBlockNoCall(t *testing.T) {
	c, key := follower(t), t.Name()
	streams := make([]watchStream, 4500)
	for i := range streams {
		streams[i] = c.watch(watchKey(key))
	}
	c.put(key, "")
	streams[0].events(1)
	streams[len(streams)-1].events(1)
	if events := anchorctl(t, "events"); !strings.Contains(events, "limit of watch") {
		t.Errorf("the limit is not in the log: %.2000s", events)
	}
}

func TestWatchOverJSONEndsAtItsTimeout(t *testing.T) {
	post := func(path, timeout, body string) string {
		request, err := http.NewRequest("POST", "http://"+endpoints[0]+path, strings.NewReader(body))
		check(t, err)
		request.Header.Set("Grpc-Timeout", timeout)
		answer, err := (&http.Client{Timeout: patience}).Do(request)
		check(t, err)
		defer answer.Body.Close()
		text, err := io.ReadAll(answer.Body)
		check(t, err)
		return string(text)
	}
	for _, row := range [][4]string{
		{"/v3/watch", "200m", `{"create_request":{"key":"YQ=="}}`, "deadline exceeded"},
		{"/v3/kv/range", "0S", `{"key":"YQ=="}`, "deadline exceeded"},
		{"/v3/kv/range", "99999999H", `{"key":"Y\r\nQ==\n"}`, `"header"`},
	} {
		if text := post(row[0], row[1], row[2]); !strings.Contains(text, row[3]) {
			t.Errorf("%v: got %s", row, text)
		}
	}
}

func TestWatchSplitsRevisionOnlyWithFragment(t *testing.T) {
	c, p := follower(t), t.Name()+"/"
	for i := 0; i < 10; i++ {
		c.put(fmt.Sprint(p, i), strings.Repeat("x", mebibyte/2))
	}
	request := watchPrefix(p, c.revision()+1)
	request.PrevKv = true
	whole := c.watch(request)
	request.Fragment = true
	parts := c.watch(request)
	c.must(delPrefix(p))

	answer := whole.next()
	equal(t, "without fragment", fmt.Sprint(len(answer.Events), answer.Fragment), "10 false")
	for count := 0; count < 10; {
		part := parts.next()
		if part.Size() > 2*mebibyte {
			t.Fatalf("a fragment has %d bytes", part.Size())
		}
		for _, event := range part.Events {
			equal(t, "key", string(event.Kv.Key), fmt.Sprint(p, count))
			count++
		}
		equal(t, "fragment", part.Fragment, count < 10)
	}
}

func TestWatchProgressReportsCurrentRevision(t *testing.T) {
	c, key := follower(t), t.Name()
	s := c.watch(watchKey(key))
	c.put(key+"/other", "")
	revision := c.revision()
	s.sendProgressRequest()
	answer := s.next()
	equal(t, "progress", fmt.Sprint(isProgress(answer), answer.Header.Revision),
		fmt.Sprint(true, revision))
}

func TestWatchProgressNeverOvertakesEvents(t *testing.T) {
	c, key := follower(t), t.Name()
	start := c.revision() + 1
	for i := 0; i < 50; i++ {
		c.put(key, strings.Repeat("x", 32<<10))
	}
	s := c.watch(watchKey(key + "/idle"))
	s.sendCreate(watchPrefix(key, start))
	s.sendProgressRequest()
	// The server may ignore a request while a watch is behind, so each message gets a new one.
	for seen := start - 1; ; s.sendProgressRequest() {
		answer := s.next()
		for _, event := range answer.Events {
			seen++
			equal(t, "revision of the event", event.Kv.ModRevision, seen)
		}
		if isProgress(answer) && answer.Header.Revision > seen {
			t.Fatalf("progress %d follows the event of revision %d", answer.Header.Revision, seen)
		}
		if isProgress(answer) && answer.Header.Revision == start+49 {
			return
		}
	}
}

func TestQuietWatchGetsProgressOnlyIfItAsks(t *testing.T) {
	c := follower(t)
	s := c.watch(watchKey(t.Name()))
	created := s.create(&pb.WatchCreateRequest{Key: []byte(t.Name()), ProgressNotify: true})
	answer := s.next()
	equal(t, "notification", fmt.Sprint(answer.WatchId, answer.Created, answer.Canceled,
		len(answer.Events)), "1 false false 0")
	if r := answer.Header.Revision; r < created.Header.Revision || r > c.revision() {
		t.Errorf("the notification has the revision %d", r)
	}
}
