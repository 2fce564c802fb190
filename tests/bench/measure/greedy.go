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
	retryPause    = 50 * time.Millisecond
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

type command func(context.Context, call) error

type neighbour struct {
	connections int
	command     command
}

func neighbours() map[string]neighbour {
	return map[string]neighbour{
		"none":        {},
		"sorted-page": {32, send("Range", sorted(100))},
		"sorted-all":  {8, send("Range", sorted(0))},
		"sorted-txn":  {8, send("Txn", manySorts())},
		"pages-64":    {64, readPastPage},
		"pages-256":   {256, readPastPage},
		"watches":     {8, watchHistory},
		"fan-out":     {8, watchOwnWrites},
		"pipelines":   {512, pipelineReads},
		"comparisons": {16, send("Txn", manyComparisons())},
		"large-txn":   {16, send("Txn", largePuts())},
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

func send(method string, request any) command {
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
			if _, err := pb.NewKVClient(c.connection).Put(ctx, put(key, 1).GetRequestPut()); err != nil {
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
			return errors.New("watch cancelled: " + choose(answer.Compacted > 0, "compacted", answer.Reason))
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
	body := fmt.Sprintf(`{"key":%q,"serializable":true}`, base64.StdEncoding.EncodeToString([]byte(markerKey)))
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

type greedyClient struct {
	user          token
	command       command
	connections   []*clientv3.Client
	firstRevision int64
}

// Spreads the neighbour's connections evenly over the servers.
func newGreedyClient(n neighbour, servers []*clientv3.Client, user token) *greedyClient {
	g := &greedyClient{user: user, command: n.command}
	for i := 0; i < n.connections; i++ {
		g.connections = append(g.connections, connect(servers[i%len(servers)].Endpoints(), user)...)
	}
	if n.connections > 0 {
		check("cannot find the keys", within(requestTimeout, g.findFirstRevision))
	}
	return g
}

func (g *greedyClient) findFirstRevision(ctx context.Context) error {
	marker, err := g.connections[0].Get(ctx, markerKey)
	if err != nil {
		return err
	}
	if len(marker.Kvs) == 0 {
		return errors.New(`run "prepare" first`)
	}
	g.firstRevision = marker.Kvs[0].ModRevision + 1
	return nil
}

func (g *greedyClient) callOn(connection, count int, completed func()) call {
	c := g.connections[connection]
	return call{c.ActiveConnection(), g.firstRevision, count, c.Endpoints()[0], g.user, completed}
}

// Returns the longest time of three commands. One that takes over a second is not repeated.
func (g *greedyClient) timeSingleCommand(limit time.Duration) (longest time.Duration, err error) {
	for i := 0; g.command != nil && i < 3 && err == nil && longest < time.Second; i++ {
		began := time.Now()
		err = within(limit, func(ctx context.Context) error {
			return g.command(ctx, g.callOn(0, 1, func() {}))
		})
		if took := time.Since(began); took > longest {
			longest = took
		}
	}
	return longest, err
}

// Sends commands for this time, then abandons the open ones and disconnects.
func (g *greedyClient) run(duration time.Duration) *tally {
	t := newTally("neighbour")
	// A deadline would tell the servers in advance when the neighbour leaves.
	ctx, leave := context.WithCancel(context.Background())
	time.AfterFunc(duration, leave)
	inParallel(len(g.connections), func(i int) {
		defer g.connections[i].Close()
		c := g.callOn(i, perConnection, func() { t.count("command", nil) })
		for ctx.Err() == nil {
			if err := g.command(ctx, c); err != nil && ctx.Err() == nil {
				t.count("command", err)
				time.Sleep(retryPause)
			}
		}
	})
	<-ctx.Done()
	return t
}
