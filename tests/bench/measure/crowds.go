package main

import (
	"context"
	"fmt"
	"net"
	"time"

	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
)

// A crowd is a neighbour that consists of thousands of ordinary clients.
type crowd struct {
	name, description string
	// Starts the cluster. Returns "p99" and "failures" for the neighbours' table, and the details.
	measure func(*cluster) figures
	details []line
	// A figure that must be no higher than with etcd.
	cost string
}

func allCrowds() []crowd { return []crowd{resumingCrowd(), renewingCrowd(), fleetCrowd()} }

// Prints the details of each selected crowd, and returns their rows of the neighbours' table.
func compareCrowds(r *run, etcd string) (rows []figures) {
	for _, crowd := range allCrowds() {
		if !r.selects(crowd.name) || !r.has("endpoints", "") {
			continue
		}
		results := map[string]figures{"anchor": {}, "etcd": {}}
		for _, system := range r.list("systems") {
			s := r.on(system)
			s.Operands = []string{crowd.name}
			results[system].add("", find(r.measure(s), crowd.name))
		}
		ours, theirs := results["anchor"], results["etcd"]
		ours["title"], theirs["title"] = "anchor", etcd
		printRows(crowd.name, crowd.details, ours, theirs)
		rows = append(rows, compared(ours, theirs).add("", figures{"title": crowd.name}))
		if ours.fill("{failures}") != "" || ours.number(crowd.cost) > theirs.number(crowd.cost) {
			r.failed = true
			r.note("**anchor misses a goal with the crowd %s.**", crowd.name)
		}
	}
	return rows
}

// Does the work while another client writes. Returns the work's cost, and that client's latencies.
func besidePuts(c *cluster, work func()) figures {
	// Without users, the address tells one client from another.
	quiet := connect(1, []string{c.leader().address}, dialFrom(net.IPv4(127, 1, 0, 1)))[0]
	defer quiet.Close()
	settle(c.servers, startLimit)
	puts := newTally("quiet")
	stop := every(10*time.Millisecond, func() {
		puts.time("put", func() error {
			return within(requestTimeout,
				func(ctx context.Context) error { return errorOf(quiet.Put(ctx, "quiet", "")) })
		})
	})
	meter := startMeter(c.servers...)
	work()
	f := meter(1)
	stop()
	f.addFailures(puts.failed.Load(), "puts fail")
	return f.add("", puts.latencies("put"))
}

// Adds to the text "failures", unless the count is zero.
func (f figures) addFailures(count int64, what string) {
	if before := f.fill("{failures}; "); count > 0 {
		f["failures"] = before + formatNumber(float64(count)) + " " + what
	}
}

var besidePutsDetails = []line{
	{"time until all are served", "{seconds s}"},
	{"CPU time of the servers", "{cpu s}"},
	{"slowest put of another client", "{max ms}"},
	{"failures", "{failures}"},
}

func resumingCrowd() crowd {
	return crowd{name: "resuming", measure: measureResuming, details: besidePutsDetails,
		cost: "cpu", description: `
  2,000 watches on 200 connections to one server resume 50,000 changes behind. Each has a prefix
  with two of these changes. The p99 is that of another client's puts. The goal is to use no
  more CPU time than etcd.`}
}

func measureResuming(c *cluster) figures {
	const watches, connections, changes, eventsEach = 2000, 200, 50_000, 2
	const folders = changes / eventsEach
	// Neighbours in the history are far apart in the order of keys.
	folder := func(i int) string { return fmt.Sprintf("/registry/pods/%05d", i*7919%folders) }
	c.start(1)
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Minute)
	defer cancel()
	clients, value := connect(connections, c.addresses()), string(randomBytes(valueBytes))
	defer disconnect(clients)
	forEach(changes, 256, func(_, i int) { must(clients[0].Put(ctx, folder(i)+"/pod", value)) })
	return besidePuts(c, func() {
		inParallel(watches, func(i int) {
			stream := must(pb.NewWatchClient(clients[i%connections].ActiveConnection()).Watch(ctx))
			own := folder(changes - 1 - i)
			check(stream.Send(createWatch(own+"/", own+"0", 2)))
			for seen := 0; seen < eventsEach; {
				answer := must(stream.Recv())
				if seen += len(answer.Events); answer.Canceled {
					fail("a watch was cancelled: %v", answer)
				}
			}
		})
	})
}

func createWatch(key, end string, from int64) *pb.WatchRequest {
	return &pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{
		CreateRequest: &pb.WatchCreateRequest{
			Key: []byte(key), RangeEnd: []byte(end), StartRevision: from}}}
}

func renewingCrowd() crowd {
	return crowd{name: "renewing", measure: measureRenewing, details: besidePutsDetails,
		description: `
  200 streams to a follower renew 40,000 leases at the same moment. The p99 is that of another
  client's puts. The goal is that no stream ends.`}
}

func measureRenewing(c *cluster) figures {
	const streams, leasesEach = 200, 200
	c.start(3)
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Minute)
	defer cancel()
	clients := connect(streams, []string{c.others(c.leader())[0].address})
	defer disconnect(clients)
	leases := make([]int64, streams*leasesEach)
	forEach(len(leases), 256,
		func(_, i int) { leases[i] = int64(must(clients[0].Grant(ctx, 600)).ID) })
	ends := newTally("crowd")
	f := besidePuts(c, func() {
		inParallel(streams, func(i int) {
			stream := must(pb.NewLeaseClient(clients[i].ActiveConnection()).LeaseKeepAlive(ctx))
			for _, id := range leases[i*leasesEach:][:leasesEach] {
				stream.Send(&pb.LeaseKeepAliveRequest{ID: id}) // Recv reports the error
			}
			var err error
			for answers := 0; answers < leasesEach && err == nil; answers++ {
				var answer *pb.LeaseKeepAliveResponse
				if answer, err = stream.Recv(); err == nil && answer.TTL <= 0 {
					fail("lease %d was not renewed", answer.ID)
				}
			}
			ends.count("stream", err)
		})
	})
	f.addFailures(ends.failed.Load(), "streams end")
	return f
}
