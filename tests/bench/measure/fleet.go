package main

import (
	"context"
	"fmt"
	"math/rand"
	"net"
	"runtime/debug"
	"sync/atomic"
	"syscall"
	"time"

	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
	"google.golang.org/grpc"
)

const (
	fleetSize    = 3000
	fleetTTL     = 20 * time.Second
	fleetSilence = 3 * time.Second
	fleetKey     = "configuration"
)

func fleetCrowd() crowd {
	return crowd{name: "fleet", measure: measureFleet,
		description: `
  3,000 clients with TLS, each from its own address, watch a key and renew a lease of 20 s every
  third of that time. A client changes servers after an error or 3 s of silence; half of the
  clients try the servers in one order, and half in the other. The three servers are restarted
  in turn; then the leader is killed; then the leader is frozen for 25 s.
  Before the kill and the freeze, every server has a third of the clients.
  The p99 is that of renewals, from when they are due. The goal is that no watch misses an
  event, and no lease is lost: none expires, and none goes without a confirmed renewal for 20 s.`,
		details: []line{
			{"leases lost", "{lost}"},
			{"watches that missed an event", "{missed}"},
			{"slowest renewal, rolling restart", "{restart.max s}"},
			{"slowest renewal, killed leader", "{kill.max s}"},
			{"slowest renewal, frozen leader", "{freeze.max s}"},
			{"changes of server", "{changes}"},
			{"peak memory of a server", "{memory MiB}"},
		}}
}

// One client of the fleet.
type fleetClient struct {
	cluster  tlsCluster
	address  net.IP
	renewals *tally

	home    int           // the index of its first server
	step    int           // from one server to the next in its list
	at      atomic.Int32  // the index of its present server
	returns chan struct{} // asks it to return home

	lease     int64
	confirmed time.Time // when the last confirmed renewal was sent
	lost      bool
	changes   int

	revision int64        // of the last event
	version  atomic.Int64 // of the watched key; it stops at a missed or repeated event
	broken   bool
}

// Grants a lease with a key, and returns the connection.
func (f *fleetClient) register(ctx context.Context, s *server) *grpc.ClientConn {
	connection := f.cluster.dial(s, f.address)
	f.confirmed = time.Now()
	f.lease = must(pb.NewLeaseClient(connection).
		LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: int64(fleetTTL.Seconds())})).ID
	must(pb.NewKVClient(connection).
		Put(ctx, &pb.PutRequest{Key: []byte(fmt.Sprint("fleet/", f.address)), Lease: f.lease}))
	return connection
}

// Uses one server after another until the context ends. The connection is to its first server.
func (f *fleetClient) run(ctx context.Context, connection *grpc.ClientConn) {
	servers := f.cluster.servers
	for at := f.home; ctx.Err() == nil; {
		f.at.Store(int32(at))
		if connection == nil {
			connection = f.cluster.dial(servers[at], f.address)
		}
		if f.use(ctx, connection) {
			at = f.home
		} else if ctx.Err() == nil {
			time.Sleep(time.Duration(rand.Intn(200)) * time.Millisecond)
			at = (at + f.step) % len(servers)
			f.changes++
		}
		connection = nil
	}
	f.lost = f.lost || time.Since(f.confirmed) > fleetTTL
}

// A fault drives the clients of a server to the others, where they stay. This brings them back,
// so that the next fault has clients to harm.
func spreadFleet(clients []*fleetClient) {
	for _, client := range clients {
		if int(client.at.Load()) != client.home {
			select {
			case client.returns <- struct{}{}:
			default:
			}
		}
		time.Sleep(fleetTTL / 2 / fleetSize)
	}
	time.Sleep(fleetTTL / 3)
	away := 0
	for _, client := range clients {
		away += choose(int(client.at.Load()) != client.home, 1, 0)
	}
	if away > fleetSize/12 {
		fail("%d clients of the fleet have not returned to their servers", away)
	}
}

// Renews and watches until an error or silence, and closes the connection. Returns whether the
// client was asked to return home instead.
func (f *fleetClient) use(parent context.Context, connection *grpc.ClientConn) bool {
	defer connection.Close()
	ctx, leave := context.WithCancel(parent)
	defer inBackground(func() { f.watch(ctx, connection); leave() })()
	defer leave()
	silence := time.AfterFunc(fleetSilence, leave)
	stream, err := pb.NewLeaseClient(connection).LeaseKeepAlive(ctx)
	for silence.Stop() && err == nil {
		due := f.confirmed.Add(fleetTTL / 3)
		select {
		case <-ctx.Done():
			return false
		case <-f.returns:
			return true
		case <-time.After(time.Until(due)):
		}
		silence.Reset(fleetSilence)
		err = f.renew(stream, due)
	}
	return false
}

func (f *fleetClient) renew(stream pb.Lease_LeaseKeepAliveClient, due time.Time) error {
	sent := time.Now()
	stream.Send(&pb.LeaseKeepAliveRequest{ID: f.lease}) // Recv reports the error
	answer, err := stream.Recv()
	if err == nil {
		f.renewals.record("renewal", due, time.Now(), nil)
		f.lost = f.lost || answer.TTL <= 0 || time.Since(f.confirmed) > fleetTTL
		f.confirmed = sent
	}
	return err
}

func (f *fleetClient) watch(ctx context.Context, connection *grpc.ClientConn) {
	stream, err := pb.NewWatchClient(connection).Watch(ctx)
	if err != nil || stream.Send(createWatch(fleetKey, "", f.revision+1)) != nil {
		return
	}
	for answer, err := stream.Recv(); err == nil && !answer.Canceled; answer, err = stream.Recv() {
		for _, event := range answer.Events {
			f.revision = event.Kv.ModRevision
			f.broken = f.broken || !f.version.CompareAndSwap(event.Kv.Version-1, event.Kv.Version)
		}
	}
}

// Returns the names of the faults, and the times before, between and after them.
func disturbFleet(c tlsCluster, clients []*fleetClient) (names []string, times []time.Time) {
	begin := func(name string) {
		progress("%s: fleet, %s", c.System, name)
		names, times = append(names, name), append(times, time.Now())
	}
	begin("restart")
	for _, s := range c.servers {
		check(syscall.Kill(s.pid, syscall.SIGTERM))
		c.tell("wait", s.number)
		c.startServers(s)
		time.Sleep(fleetSilence)
	}
	time.Sleep(fleetTTL / 3)

	begin("spread")
	spreadFleet(clients)
	leader := c.leader()
	begin("kill")
	c.tell("kill", leader.number)
	time.Sleep(fleetTTL / 3)
	c.startServers(leader)
	time.Sleep(fleetTTL / 3)

	begin("spread")
	spreadFleet(clients)
	// When this leader wakes up, all leases have expired by its clock.
	leader = c.leader()
	begin("freeze")
	check(syscall.Kill(leader.pid, syscall.SIGSTOP))
	time.Sleep(fleetTTL + 5*time.Second)
	check(syscall.Kill(leader.pid, syscall.SIGCONT))
	time.Sleep(fleetTTL / 2)
	return names, append(times, time.Now())
}

func measureFleet(plain *cluster) figures {
	// Real clients have their own machines. Here, their garbage collection takes the servers' cores.
	defer debug.SetGCPercent(debug.SetGCPercent(800))
	c, renewals := startWithTLS(plain), newTally("fleet")
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
	defer cancel()
	clients, ends := make([]*fleetClient, fleetSize), make([]func(), fleetSize)
	forEach(fleetSize, 64, func(_, i int) {
		clients[i] = &fleetClient{cluster: c, renewals: renewals, revision: 1,
			home: i % len(c.servers), step: 1 + i/len(c.servers)%2, returns: make(chan struct{}, 1),
			address: net.IPv4(127, 1, byte(i/250), byte(1+i%250))}
		connection := clients[i].register(ctx, c.servers[clients[i].home])
		ends[i] = inBackground(func() { clients[i].run(ctx, connection) })
	})
	stopWrites := every(5*time.Second,
		func() { c.callAny("KV/Put", &pb.PutRequest{Key: []byte(fleetKey)}, &ignoredAnswer{}) })
	faults, times := disturbFleet(c, clients)
	stopWrites()

	var watched, registered pb.RangeResponse
	c.callAny("KV/Range", &pb.RangeRequest{Key: []byte(fleetKey)}, &watched)
	var lost, missed, changes int
	poll(100*time.Millisecond, fleetTTL/2, func() bool {
		missed = 0
		for _, client := range clients {
			missed += choose(client.version.Load() < watched.Kvs[0].Version, 1, 0)
		}
		return missed == 0
	})
	c.callAny("KV/Range",
		&pb.RangeRequest{Key: []byte("fleet/"), RangeEnd: []byte("fleet0")}, &registered)
	cancel()
	alive := map[int64]bool{}
	for _, key := range registered.Kvs {
		alive[key.Lease] = true
	}
	for i, client := range clients {
		ends[i]()
		lost += choose(client.lost || !alive[client.lease], 1, 0)
		changes += client.changes
	}

	f := renewals.latencies("renewal")
	for i, name := range faults {
		f.add(name+".", renewals.latenciesBetween("renewal", times[i], times[i+1]))
	}
	for _, s := range c.servers {
		f.raise("memory", s.memory(peakResident))
	}
	f.addFailures(int64(lost), "leases are lost")
	f.addFailures(int64(missed), "watches miss events")
	return f.add("", figures{"lost": lost, "missed": missed, "changes": changes})
}
