package main

import (
	"context"
	"errors"
	"math"
	"net"
	"sort"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/etcdserver/api/v3rpc/rpctypes"
	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
	"go.uber.org/zap"
	"google.golang.org/grpc"
)

const requestTimeout = 5 * time.Second

// Returns this many clients. Each sends its requests to the endpoints in turn.
func connect(count int, endpoints []string, dial ...grpc.DialOption) (all []*clientv3.Client) {
	silent := zap.NewProductionConfig()
	silent.Level.SetLevel(zap.FatalLevel)
	for len(all) < count {
		c, err := clientv3.New(clientv3.Config{Endpoints: endpoints, LogConfig: &silent,
			DialTimeout: requestTimeout, DialOptions: dial})
		if err != nil {
			fail("cannot connect to %v: %v", endpoints, err)
		}
		all = append(all, c)
	}
	return all
}

// Returns one connection for each endpoint. They repeat no reads, since that would hide refusals.
func connectAs(user token, endpoints []string) (all []*clientv3.Client) {
	for _, endpoint := range endpoints {
		c := connect(1, []string{endpoint}, grpc.WithBlock(), grpc.WithPerRPCCredentials(user),
			grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(math.MaxInt32)))[0]
		c.KV = clientv3.NewKVFromKVClient(pb.NewKVClient(c.ActiveConnection()), nil)
		all = append(all, c)
	}
	return all
}

func dialFrom(local net.IP) grpc.DialOption {
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: local}}
	return grpc.WithContextDialer(func(ctx context.Context, address string) (net.Conn, error) {
		return dialer.DialContext(ctx, "tcp", address)
	})
}

func disconnect(connections []*clientv3.Client) {
	for _, c := range connections {
		c.Close()
	}
}

// Returns nil for each server that does not answer within two seconds.
func statusOf(servers []*clientv3.Client) []*pb.StatusResponse {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	all := make([]*pb.StatusResponse, len(servers))
	inParallel(len(servers), func(i int) {
		all[i], _ = pb.NewMaintenanceClient(servers[i].ActiveConnection()).
			Status(ctx, &pb.StatusRequest{})
	})
	return all
}

func leaderAmong(servers []*clientv3.Client) int {
	for i, status := range statusOf(servers) {
		if status != nil && status.Leader == status.Header.MemberId {
			return i
		}
	}
	fail("none of the endpoints is the leader")
	return 0
}

// Makes a change as kube-apiserver does: if the key has another mod_revision, gets the key instead.
func writeIfUnchanged(ctx context.Context, c *clientv3.Client, key string, modRevision int64,
	change clientv3.Op) (*clientv3.TxnResponse, error) {
	return c.Txn(ctx).If(clientv3.Compare(clientv3.ModRevision(key), "=", modRevision)).
		Then(change).Else(clientv3.OpGet(key)).Commit()
}

// Does nothing for revision 0. anchor compacts by itself when the history reaches its limit.
func compact(ctx context.Context, c *clientv3.Client, revision int64) error {
	if revision == 0 {
		return nil
	}
	return ignore(errorOf(c.Compact(ctx, revision)), rpctypes.ErrCompacted)
}

func ignore(err, harmless error) error { return choose(rpctypes.Error(err) == harmless, nil, err) }

// Returns a function for all clients of a load, which waits until the next request is due and
// returns that time. `rate` requests are due each second, however slow the answers are. If it is 0,
// each request is due immediately.
func pace(rate float64) func() time.Time {
	var scheduled atomic.Int64
	start := time.Now()
	return func() time.Time {
		if rate == 0 {
			return time.Now()
		}
		due := start.Add(time.Duration(float64(scheduled.Add(1)) / rate * float64(time.Second)))
		time.Sleep(time.Until(due))
		return due
	}
}

// A tally counts requests, keeps their latencies, and prints the first three different errors.
type tally struct {
	client    string
	start     time.Time
	completed atomic.Int64
	failed    atomic.Int64
	refused   atomic.Int64 // the failures for overload or lack of space
	silent    atomic.Bool

	mutex   sync.Mutex
	samples map[string][]sample // by kind of request
	printed []string
}

// The times of a request, since the tally's start.
type sample struct{ began, ended time.Duration }

func newTally(client string) *tally {
	return &tally{client: client, start: time.Now(), samples: map[string][]sample{}}
}

func (t *tally) count(kind string, err error) {
	if err == nil {
		t.completed.Add(1)
		return
	}
	t.failed.Add(1)
	if errors.Is(err, rpctypes.ErrTooManyRequests) || errors.Is(err, rpctypes.ErrNoSpace) {
		t.refused.Add(1)
	}
	t.mutex.Lock()
	defer t.mutex.Unlock()
	text := t.client + ", " + kind + ": " + err.Error()
	if len(t.printed) < 3 && !contains(t.printed, text) && !t.silent.Load() {
		t.printed = append(t.printed, text)
		progress("%s", text)
	}
}

// Counts a request, and keeps its latency even if it has failed.
func (t *tally) record(kind string, began, ended time.Time, err error) {
	t.count(kind, err)
	t.mutex.Lock()
	defer t.mutex.Unlock()
	t.samples[kind] = append(t.samples[kind], sample{began.Sub(t.start), ended.Sub(t.start)})
}

// Sends and records a request.
func (t *tally) time(kind string, request func() error) {
	began, err := time.Now(), request()
	t.record(kind, began, time.Now(), err)
}

// Returns the latencies of the requests that began in the interval. Requires that all have ended.
func (t *tally) latenciesBetween(kind string, from, to time.Time) figures {
	var seconds []float64
	for _, s := range t.samples[kind] {
		if from.Sub(t.start) <= s.began && s.began < to.Sub(t.start) {
			seconds = append(seconds, (s.ended - s.began).Seconds())
		}
	}
	return quantiles(seconds)
}

func (t *tally) latencies(kind string) figures {
	return t.latenciesBetween(kind, t.start, time.Now())
}

// Returns the kind of request with the highest p99, and that p99 in seconds.
func (t *tally) worstP99() (worstKind string, worst float64) {
	for kind := range t.samples {
		if p99 := t.latencies(kind).number("p99"); p99 > worst {
			worstKind, worst = kind, p99
		}
	}
	return worstKind, worst
}

func (t *tally) errors() figures {
	refused := int(t.refused.Load())
	return figures{"refused": refused, "failed": int(t.failed.Load()) - refused}
}

// Sorts the values. Up to 100 values, the p99 is the maximum.
func quantiles(values []float64) figures {
	count := len(values)
	if count == 0 {
		return figures{}
	}
	sort.Float64s(values)
	return figures{"p50": values[(count-1)/2], "p99": values[count*99/100], "max": values[count-1]}
}
