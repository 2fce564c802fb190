// Sends a closed-loop load to etcd or anchor through etcd's Go client (gRPC). The flags and the
// JSON output are those of `anchorctl bench`, so that one script can use both programs. The output
// also has the CPU time of this program and of the servers.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand"
	"os"
	"sort"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
)

type plan struct {
	mode       string
	clients    int
	keys       int
	valueBytes int
	warmup     time.Duration
	duration   time.Duration
	timeout    time.Duration
	watchers   int
	writers    int
	serverPids []string
	leases     []clientv3.LeaseID // to keep alive
}

// The results of one caller. Callers share nothing while they run.
type tally struct {
	latencies []time.Duration // of requests that ended after the warm-up
	ops       int             // the number of these that ended before the end of the measurement
	errors    int
	lastError error
}

// CPU time, in the kernel and outside.
type usage struct{ generator, servers time.Duration }

// The number of keys in a list.
const listed = 1000

func keyName(i int) string { return fmt.Sprintf("bench-%012d", i) }

func randomValue(size int) string {
	letters := make([]byte, size)
	for i := range letters {
		letters[i] = byte('a' + rand.Intn(26))
	}
	return string(letters)
}

func cpuTime(pid string) time.Duration {
	stat, err := os.ReadFile("/proc/" + pid + "/stat")
	if err != nil {
		fail(err)
	}
	// utime and stime are the 12th and 13th field after the name, in hundredths of a second.
	fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	user, _ := strconv.Atoi(fields[11])
	system, _ := strconv.Atoi(fields[12])
	return time.Duration(user+system) * 10 * time.Millisecond
}

// Waits until `end`, and returns the CPU time that was used since `begin`.
func measureCPU(p plan, begin, end time.Time) usage {
	sample := func(at time.Time) usage {
		time.Sleep(time.Until(at))
		used := usage{generator: cpuTime("self")}
		for _, pid := range p.serverPids {
			used.servers += cpuTime(pid)
		}
		return used
	}
	before, after := sample(begin), sample(end)
	return usage{after.generator - before.generator, after.servers - before.servers}
}

func connect(endpoints string, count int) []*clientv3.Client {
	connections := make([]*clientv3.Client, count)
	for i := range connections {
		client, err := clientv3.New(clientv3.Config{
			Endpoints: strings.Split(endpoints, ","), DialTimeout: 5 * time.Second})
		if err != nil {
			fail(err)
		}
		connections[i] = client
	}
	return connections
}

// Calls `do` once for each number below `count`, from 128 goroutines.
func forEach(connections []*clientv3.Client, count int, do func(*clientv3.Client, int) error) {
	var next int64 = -1
	var callers sync.WaitGroup
	for i := 0; i < 128; i++ {
		callers.Add(1)
		go func(client *clientv3.Client) {
			defer callers.Done()
			for at := atomic.AddInt64(&next, 1); at < int64(count); at = atomic.AddInt64(&next, 1) {
				if err := do(client, int(at)); err != nil {
					fail(err)
				}
			}
		}(connections[i%len(connections)])
	}
	callers.Wait()
}

// Writes all keys, so that each read finds its key. Reads of missing keys would be cheaper.
func fill(connections []*clientv3.Client, p plan, value string) {
	forEach(connections, p.keys, func(client *clientv3.Client, at int) error {
		_, err := client.Put(context.Background(), keyName(at), value)
		return err
	})
}

func grantAll(connections []*clientv3.Client, p plan) []clientv3.LeaseID {
	leases := make([]clientv3.LeaseID, p.keys)
	forEach(connections, p.keys, func(client *clientv3.Client, at int) error {
		granted, err := client.Grant(context.Background(), 600)
		if err == nil {
			leases[at] = granted.ID
		}
		return err
	})
	return leases
}

// Puts keys until `end`. Each value starts with the time since `begin`.
func writeStamped(client *clientv3.Client, p plan, value string, begin, end time.Time, t *tally) {
	for time.Now().Before(end) {
		stamped := fmt.Sprintf("%d ", time.Since(begin))
		if len(value) > len(stamped) {
			stamped += value[len(stamped):]
		}
		if err := call(client, p, keyName(rand.Intn(p.keys)), stamped); err != nil {
			t.errors++
			t.lastError = err
		}
	}
}

// Counts the events between `begin` and `end`, and checks their order. If this program writes, the
// latency of a message is the time since the put of its oldest event was sent.
func receive(replies clientv3.WatchChan, begin, end time.Time, t *tally) {
	var seen int64
	for reply := range replies {
		now := time.Now()
		if reply.Err() != nil && now.Before(end) {
			t.errors++
			t.lastError = reply.Err()
		}
		for _, event := range reply.Events {
			if event.Kv.ModRevision < seen {
				t.errors++
				t.lastError = fmt.Errorf("revision %d follows %d", event.Kv.ModRevision, seen)
			}
			seen = event.Kv.ModRevision
		}
		if now.Before(begin) || now.After(end) || len(reply.Events) == 0 {
			continue
		}
		t.ops += len(reply.Events)
		if stamp, _, found := bytes.Cut(reply.Events[0].Kv.Value, []byte(" ")); found {
			sent, _ := strconv.ParseInt(string(stamp), 10, 64)
			t.latencies = append(t.latencies, now.Sub(begin)-time.Duration(sent))
		}
	}
}

// Watches all keys of the load with each watcher.
func watch(connections []*clientv3.Client, p plan, value string) int {
	ctx, cancel := context.WithCancel(context.Background())
	begin := time.Now().Add(p.warmup)
	end := begin.Add(p.duration)
	tallies := make([]tally, p.watchers+p.writers)
	var callers sync.WaitGroup
	for i := range tallies {
		callers.Add(1)
		go func(i int, client *clientv3.Client) {
			defer callers.Done()
			if i < p.watchers {
				replies := client.Watch(ctx, "bench-", clientv3.WithPrefix())
				receive(replies, begin, end, &tallies[i])
			} else {
				writeStamped(client, p, value, begin, end, &tallies[i])
			}
		}(i, connections[i%len(connections)])
	}
	used := measureCPU(p, begin, end)
	cancel()
	callers.Wait()
	return report(tallies, p, used)
}

func call(client *clientv3.Client, p plan, key, value string) error {
	ctx, cancel := context.WithTimeout(context.Background(), p.timeout)
	defer cancel()
	switch p.mode {
	case "put", "watch":
		_, err := client.Put(ctx, key, value)
		return err
	case "txn":
		reply, err := client.Txn(ctx).
			If(clientv3.Compare(clientv3.CreateRevision(key), ">", 0)).
			Then(clientv3.OpPut(key, value), clientv3.OpPut("other-"+key, value)).Commit()
		if err == nil && !reply.Succeeded {
			return fmt.Errorf("%s is missing", key)
		}
		return err
	case "grant":
		_, err := client.Grant(ctx, 600)
		return err
	case "keepalive":
		_, err := client.KeepAliveOnce(ctx, p.leases[rand.Intn(len(p.leases))])
		return err
	case "list":
		reply, err := client.Get(ctx, key, clientv3.WithRange("bench."), clientv3.WithLimit(listed))
		if err == nil && len(reply.Kvs) != listed {
			return fmt.Errorf("%d keys from %s on", len(reply.Kvs), key)
		}
		return err
	}
	// The mode is "get". Reads are linearizable, which is etcd's default.
	reply, err := client.Get(ctx, key)
	if err == nil && len(reply.Kvs) != 1 {
		return fmt.Errorf("%s is missing", key)
	}
	return err
}

func loop(client *clientv3.Client, p plan, seed int64, value string, begin, end time.Time,
	t *tally) {
	random := rand.New(rand.NewSource(seed))
	for {
		sent := time.Now()
		if !sent.Before(end) {
			return
		}
		keys := p.keys
		if p.mode == "list" {
			keys -= listed
		}
		err := call(client, p, keyName(random.Intn(keys)), value)
		now := time.Now()
		if now.Before(begin) {
			continue
		}
		if err != nil {
			t.errors++
			t.lastError = err
			continue
		}
		t.latencies = append(t.latencies, now.Sub(sent))
		if now.Before(end) {
			t.ops++
		}
	}
}

func report(tallies []tally, p plan, used usage) int {
	var all []time.Duration
	ops, errors := 0, 0
	for _, t := range tallies {
		all = append(all, t.latencies...)
		ops += t.ops
		errors += t.errors
		if t.lastError != nil {
			fmt.Fprintln(os.Stderr, "etcd_load:", t.lastError)
		}
	}
	sort.Slice(all, func(a, b int) bool { return all[a] < all[b] })
	quantile := func(q float64) int64 {
		if len(all) == 0 {
			return 0
		}
		return all[int(q*float64(len(all)-1))].Microseconds()
	}
	json.NewEncoder(os.Stdout).Encode(map[string]interface{}{
		"ops": ops, "ops_per_second": float64(ops) / p.duration.Seconds(),
		"p50_us": quantile(.5), "p90_us": quantile(.9), "p99_us": quantile(.99),
		"p999_us": quantile(.999), "max_us": quantile(1),
		"generator_cpu_us": used.generator.Microseconds(),
		"servers_cpu_us":   used.servers.Microseconds(),
		"errors":           errors, "unknown": 0, "seconds": p.duration.Seconds()})
	if errors > 0 || ops == 0 {
		return 1
	}
	return 0
}

func fail(err error) {
	fmt.Fprintln(os.Stderr, "etcd_load:", err)
	os.Exit(1)
}

func main() {
	var p plan
	endpoints := flag.String("endpoints", "127.0.0.1:2379", "host:port,...")
	connectionCount := flag.Int("connections", 16, "HTTP/2 connections that the callers share")
	flag.StringVar(&p.mode, "mode", "put", "put, get, txn, list, grant, keepalive or watch")
	flag.IntVar(&p.watchers, "watchers", 100, "watchers in the mode watch")
	flag.IntVar(&p.writers, "writers", 0, "callers that put keys in the mode watch")
	serverPids := flag.String("server-pids", "", "processes whose CPU time is reported: 'PID ...'")
	flag.IntVar(&p.clients, "clients", 64, "callers, each with one request in flight")
	flag.IntVar(&p.keys, "keys", 10000, "number of keys")
	flag.IntVar(&p.valueBytes, "value-bytes", 256, "size of a value")
	flag.DurationVar(&p.warmup, "warmup", 2*time.Second, "time before the measurement")
	flag.DurationVar(&p.duration, "duration", 10*time.Second, "length of the measurement")
	flag.DurationVar(&p.timeout, "timeout", 5*time.Second, "maximum time for a request")
	flag.Parse()
	p.serverPids = strings.Fields(*serverPids)

	value := randomValue(p.valueBytes)
	connections := connect(*endpoints, *connectionCount)
	switch p.mode {
	case "watch":
		os.Exit(watch(connections, p, value))
	case "keepalive":
		p.leases = grantAll(connections, p)
	case "put", "grant":
	default:
		fill(connections, p, value)
	}
	begin := time.Now().Add(p.warmup)
	end := begin.Add(p.duration)
	tallies := make([]tally, p.clients)
	var callers sync.WaitGroup
	for i := range tallies {
		callers.Add(1)
		go func(i int) {
			defer callers.Done()
			loop(connections[i%len(connections)], p, int64(i), value, begin, end, &tallies[i])
		}(i)
	}
	used := measureCPU(p, begin, end)
	callers.Wait()
	os.Exit(report(tallies, p, used))
}
