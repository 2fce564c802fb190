package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"strings"
	"time"

	"go.etcd.io/etcd/clientv3"
	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
	"google.golang.org/grpc"
)

const (
	perConnection = 500 // watches, or pipelined requests
	// anchor keeps a tree for every 256 batches. Reading midway between two trees costs the most.
	pastBatch = 5*256 + 128
)

// A call is what a command needs to run once.
type call struct {
	connection    *grpc.ClientConn
	firstRevision int64 // of the items
	count         int   // of watches, or of pipelined requests
	endpoint      string
	user          token
	completed     func() // counts a request, or as many events as one watch needs
}

type action func(context.Context, call) error

// A neighbour is a row of the table. Each of its connections sends one command after another.
type neighbour struct {
	name        string
	connections int
	description string
	command     action
}

// The last two displace the history that others read.
func allNeighbours() []neighbour {
	return []neighbour{
		{"none", 0, "", nil},
		{"sorted-page", 32, "sort all keys by value, and return 100", send("Range", sorted(100))},
		{"sorted-all", 8, "sort all keys by value, and return all", send("Range", sorted(0))},
		{"sorted-txn", 8, "128 such sorts in a transaction; each returns one key",
			send("Txn", manySorts())},
		{"pages-64", 64, "read ten keys at a past revision", readPastPage},
		{"pages-256", 256, "read ten keys at a past revision", readPastPage},
		{"watches", 8, "500 watches that read the history; 205,000 events are one command",
			watchHistory},
		{"pipelines", 512, "500 pipelined reads of one key through the JSON gateway",
			pipelineReads},
		{"comparisons", 16, "a put that depends on 16 comparisons of all keys",
			send("Txn", manyComparisons())},
		{"fan-out", 8, "12,500 watches and 16 writers of one key; 128 events are one command",
			watchOwnWrites},
		{"large-txn", 16, "a transaction that puts 1.3 MB", send("Txn", largePuts())},
	}
}

func itemsEnd() []byte { return []byte(clientv3.GetPrefixRangeEnd(itemPrefix)) }

func sorted(limit int64) *pb.RangeRequest {
	return &pb.RangeRequest{Key: []byte(itemPrefix), RangeEnd: itemsEnd(), Limit: limit,
		SortTarget: pb.RangeRequest_VALUE, SortOrder: pb.RangeRequest_ASCEND}
}

func put(key string, size int) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestPut{
		RequestPut: &pb.PutRequest{Key: []byte(key), Value: randomBytes(size)}}}
}

func manySorts() *pb.TxnRequest {
	txn := &pb.TxnRequest{}
	for len(txn.Success) < batchSize {
		txn.Success = append(txn.Success,
			&pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: sorted(1)}})
	}
	return txn
}

func manyComparisons() *pb.TxnRequest {
	txn := &pb.TxnRequest{Success: []*pb.RequestOp{put("greedy/summary", 1)}}
	for len(txn.Compare) < 16 {
		txn.Compare = append(txn.Compare, &pb.Compare{Key: []byte(itemPrefix), RangeEnd: itemsEnd(),
			Target: pb.Compare_MOD, Result: pb.Compare_LESS,
			TargetUnion: &pb.Compare_ModRevision{ModRevision: math.MaxInt64}})
	}
	return txn
}

func largePuts() *pb.TxnRequest {
	txn := &pb.TxnRequest{}
	for i := 0; i < batchSize; i++ {
		txn.Success = append(txn.Success, put(fmt.Sprint("greedy/large/", i), 10<<10))
	}
	return txn
}

// An ignoredAnswer is received but not decoded. Decoding all keys would take the servers' cores.
type ignoredAnswer struct{}

func (*ignoredAnswer) ProtoMessage()          {}
func (*ignoredAnswer) Reset()                 {}
func (*ignoredAnswer) String() string         { return "" }
func (*ignoredAnswer) Unmarshal([]byte) error { return nil }

func send(method string, request any) action {
	return func(ctx context.Context, c call) error {
		err := c.connection.Invoke(ctx, "/etcdserverpb.KV/"+method, request, &ignoredAnswer{})
		if err == nil {
			c.completed()
		}
		return err
	}
}

func readPastPage(ctx context.Context, c call) error {
	return send("Range", &pb.RangeRequest{Key: []byte(itemPrefix), RangeEnd: itemsEnd(), Limit: 10,
		Revision: c.firstRevision + pastBatch})(ctx, c)
}

// A watchAnswer is a WatchResponse whose events are not decoded, for the same reason.
type watchAnswer struct {
	Canceled  bool     `protobuf:"varint,4,opt,name=canceled,proto3"`
	Compacted int64    `protobuf:"varint,5,opt,name=compact_revision,proto3"`
	Reason    string   `protobuf:"bytes,6,opt,name=cancel_reason,proto3"`
	Events    [][]byte `protobuf:"bytes,11,rep,name=events,proto3"`
}

func (*watchAnswer) ProtoMessage()  {}
func (w *watchAnswer) Reset()       { *w = watchAnswer{} }
func (*watchAnswer) String() string { return "" }

func watchHistory(ctx context.Context, c call) error {
	return watchAll(ctx, c, itemCount, &pb.WatchCreateRequest{Key: []byte(itemPrefix),
		RangeEnd: itemsEnd(), StartRevision: c.firstRevision})
}

func watchOwnWrites(ctx context.Context, c call) error {
	const key, writers = "greedy/watched", 16
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go inParallel(writers, func(int) {
		for ctx.Err() == nil {
			_, err := pb.NewKVClient(c.connection).Put(ctx, put(key, 1).GetRequestPut())
			if err != nil {
				time.Sleep(retryPause)
			}
		}
	})
	c.count *= 25
	return watchAll(ctx, c, batchSize, &pb.WatchCreateRequest{Key: []byte(key)})
}

// Returns when the watches have received this many events on average. clientv3's watches would
// buffer without limit.
func watchAll(ctx context.Context, c call, events int, wanted *pb.WatchCreateRequest) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := pb.NewWatchClient(c.connection).Watch(ctx)
	if err != nil {
		return err
	}
	create := &pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: wanted}}
	go func() {
		for i := 0; i < c.count; i++ {
			// If this fails, RecvMsg returns the cause.
			_ = stream.Send(create)
		}
	}()
	received := 0
	for behind := c.count; behind > 0; {
		var answer watchAnswer
		if err := stream.RecvMsg(&answer); err != nil {
			return err
		}
		if answer.Canceled {
			return errors.New("watch cancelled: " +
				choose(answer.Compacted > 0, "compacted", answer.Reason))
		}
		for received += len(answer.Events); received >= events; received -= events {
			c.completed()
			behind--
		}
	}
	return nil
}

// Sends reads to the JSON gateway on a new connection of HTTP/1.1, without waiting for answers.
func pipelineReads(ctx context.Context, c call) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	socket, err := (&net.Dialer{}).DialContext(ctx, "tcp", c.endpoint)
	if err != nil {
		return err
	}
	go func() {
		<-ctx.Done()
		socket.Close()
	}()
	body := fmt.Sprintf(`{"key":%q,"serializable":true}`,
		base64.StdEncoding.EncodeToString([]byte(markerKey)))
	request := fmt.Sprintf("POST /v3/kv/range HTTP/1.1\r\nHost: %s\r\nAuthorization: %s\r\n"+
		"Content-Length: %d\r\n\r\n%s", c.endpoint, c.user, len(body), body)
	// If this fails, reading fails too.
	go func() { _, _ = io.WriteString(socket, strings.Repeat(request, c.count)) }()
	answers := bufio.NewReaderSize(socket, 16<<10)
	for left := c.count; left > 0; {
		line, err := answers.ReadSlice('\n')
		if err != nil {
			return err
		}
		if _, status, found := bytes.Cut(line, []byte("HTTP/1.1 ")); found {
			if !bytes.HasPrefix(status, []byte("200")) {
				return fmt.Errorf("status %s", bytes.TrimSpace(status))
			}
			c.completed()
			left--
		}
	}
	return nil
}

// Plays the neighbour, with its connections spread evenly over the endpoints. Prints a line for
// measureNeighbour before its stay, and one after it.
func beGreedy(s setup, n neighbour) {
	user, endpoints, t := logIn(s, "greedy"), s.list("endpoints"), newTally("neighbour")
	var calls []call
	var firstRevision int64
	for i := 0; i < n.connections; i++ {
		endpoint := endpoints[i%len(endpoints)]
		c := connectAs(user, []string{endpoint})[0]
		if i == 0 {
			firstRevision = markerRevision(c) + 1
		}
		calls = append(calls, call{c.ActiveConnection(), firstRevision, perConnection, endpoint,
			user, func() { t.count("command", nil) }})
	}
	// Takes the longest time of three commands. One that takes over a second is not repeated.
	var longest time.Duration
	var err error
	for i := 0; calls != nil && i < 3 && err == nil && longest < time.Second; i++ {
		single, began := calls[0], time.Now()
		single.count, single.completed = 1, func() {}
		if err = within(s.seconds("limit"),
			func(ctx context.Context) error { return n.command(ctx, single) }); err != nil {
			progress("neighbour, single command: %v", err)
		}
		longest = larger(longest, time.Since(began))
	}
	fmt.Println(int64(longest), err != nil)

	// A deadline would tell the servers in advance when the neighbour leaves.
	ctx, leave := context.WithCancel(context.Background())
	time.AfterFunc(s.seconds("seconds"), leave)
	inParallel(len(calls), func(i int) {
		defer calls[i].connection.Close()
		for ctx.Err() == nil {
			if err := n.command(ctx, calls[i]); err != nil && ctx.Err() == nil {
				t.count("command", err)
				time.Sleep(retryPause)
			}
		}
	})
	<-ctx.Done()
	fmt.Println(t.completed.Load(), t.failed.Load())
}

func markerRevision(c *clientv3.Client) int64 {
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	marker := must(c.Get(ctx, markerKey))
	if len(marker.Kvs) == 0 {
		fail(`the keys are missing; run "prepare" first`)
	}
	return marker.Kvs[0].ModRevision
}
