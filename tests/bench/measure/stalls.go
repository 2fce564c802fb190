package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"time"
)

const stallsHelp = `./dev bench stalls [--keys 1000000] [--io-threads 0] [CASE]...

Measures how long commands on a million keys stall the loops of three servers.

The cases are scans, delete, session, revoke, expiry, watched, reader and backup; the default is
all of them.

Each server is asked for /livez 200 times a second. Its main loop answers, so the slowest answer
is an upper bound for the loop's delay, give or take 5 ms. Meanwhile a client writes 20 times a
second.`

var stallsTable = []line{
	{"command", "{title}"},
	{"its time", "{request ms}"},
	{"slowest `/livez`", "{loop ms}"},
	{"slowest write", "{write ms}"},
	{"elections", "{elections}"},
}

// The range of the keys, "key/" to "key0", as etcd's gateway takes it.
const keyRange = `"key":"a2V5Lw==","range_end":"a2V5MA=="`

func stalls() measurement {
	const cases = "scans|delete|session|revoke|expiry|watched|reader|backup"
	return measurement{
		help: stallsHelp, operands: cases,
		options: options{"keys": {"1000000", positive}, "io-threads": {"0", "[0-9]+"}},
		run: func(r *run) {
			var rows []figures
			r.ServerOptions = append(r.ServerOptions, "--io-threads", r.Options["io-threads"])
			for _, name := range choose(r.Operands == nil, strings.Split(cases, "|"), r.Operands) {
				r.Options["case"] = name
				rows = append(rows, r.measure(r.setup)...)
			}
			printColumns(stallsTable, rows)
			r.note("Keys: %d. I/O threads: %d.", r.number("keys"), r.number("io-threads"))
		},
		part: func(c *cluster) {
			c.start(3)
			check(os.Mkdir(c.path("scratch"), 0o777))
			(&staller{c, c.leader()}).runCase()
		},
	}
}

// A staller sends large commands to the leader. It uses curl for them, so that their answers do not
// delay the probes in this process.
type staller struct {
	*cluster
	leader *server
}

func (s *staller) runCase() {
	deleteAll := s.curl("/v3/kv/deleterange", "--data", "{"+keyRange+`,"prev_kv":true}`)
	switch s.Options["case"] {
	case "scans":
		s.writeKeys("")
		sixteen := func(item string) string { return item + strings.Repeat(","+item, 15) }
		txn := func(body string) func() { return s.curl("/v3/kv/txn", "--data", "{"+body+"}") }
		const put = `{"request_put":{"key":"eA=="}}`
		scans := `"compare":[` +
			sixteen("{"+keyRange+`,"target":"VERSION","result":"GREATER","version":0}`) + "]"
		past := sixteen(fmt.Sprintf(`{"request_range":{%s,"count_only":true,"revision":%.0f}}`,
			keyRange, s.leader.status("revision")-130))
		s.measure("nothing", func() {})
		s.measure("16 scans, read-only", txn(scans))
		s.measure("16 scans and a put", txn(scans+`,"success":[`+put+"]"))
		s.measure("16 reads of the past and a put", txn(`"success":[`+past+","+put+"]"))
		s.measure("setting a quota", s.curl("/quotas/prefix",
			"--header", "Content-Type: application/json", "--data", `{"prefix":"key/","keys":1}`))
	case "delete":
		s.writeKeys("")
		must(s.leader.ask("POST", "/lock/held?ttl=10m", ""))
		_, stop := s.spawn("scratch/waiter", s.curlWords("/lock/held?ttl=1m&wait=1m", "-XPOST")...)
		s.measure("range delete, while a client waits for a lock",
			s.curl("/kv/?prefix=key%2F", "-XDELETE"))
		stop()
		s.measureCompaction()
	case "session":
		s.writeKeys("")
		s.measure("transaction with a range delete, in a session", s.curl("/txn",
			"--header", "Anchor-Session: "+s.create("/session"), "--header", "Anchor-Sequence: 1",
			"--data", `{"success":[{"op":"delete","prefix":"key/"},`+
				`{"op":"put","key":"x","value":"x"}]}`))
	case "revoke":
		lease := s.create("/lease?ttl=1h")
		s.writeKeys(`,"lease":` + lease)
		s.measure("lease revocation", s.curl("/lease/"+lease, "-XDELETE"))
	case "expiry":
		lease := s.create("/lease?ttl=3s")
		stop := every(500*time.Millisecond,
			func() { s.leader.ask("POST", "/lease/"+lease+"/keepalive", "") })
		s.writeKeys(`,"lease":` + lease)
		stop()
		s.measure("lease expiry (the time includes a TTL of 3 s)", func() {
			await("the expiry", 100*time.Millisecond, waitLimit, func() bool {
				answer, _ := s.leader.ask("GET", "/kv/?prefix=key%2F&count=true", "")
				return field(answer, "count") == 0
			})
		})
	case "watched":
		s.writeKeys("")
		s.measureWatchers(deleteAll)
		s.measureCompaction()
	case "reader":
		// The next write compacts the delete, so only the answer holds the keys until it ends.
		s.writeKeys("")
		check(s.set("history_revisions", 1))
		s.measure("range delete with prev_kv, history of one revision", deleteAll)
	case "backup":
		s.writeKeys("")
		file := s.path("scratch/snapshot")
		s.measure("etcd's Snapshot", s.curl("/etcdserverpb.Maintenance/Snapshot",
			append(s.grpcOptions("empty", ""), "--output", file)...))
		note("etcd's Snapshot has %d MiB.", must(os.Stat(file)).Size()>>20)
		s.measure("etcd's HashKV", s.curl("/v3/maintenance/hashkv", "--data", "{}"))
	}
}

func (s *staller) curlWords(path string, options ...string) []string {
	return append([]string{"curl", "--silent", "--show-error", "--fail", "--no-buffer",
		"http://" + s.leader.address + path}, options...)
}

// Returns a function that sends the request, and discards the answer.
func (s *staller) curl(path string, options ...string) func() {
	return func() {
		if command(s.curlWords(path, options...)...).Run() != nil {
			note("**A request for %s has failed** in the case %s.", path, s.Options["case"])
		}
	}
}

// Returns curl's options for a gRPC request with this message.
func (s *staller) grpcOptions(name, message string) []string {
	file := s.path("scratch/" + name)
	check(os.WriteFile(file, append([]byte{0, 0, 0, 0, byte(len(message))}, message...), 0o666))
	return []string{"--http2-prior-knowledge", "--header", "Content-Type: application/grpc",
		"--header", "TE: trailers", "--data-binary", "@" + file}
}

// Creates a lease or a session, and returns its id.
func (s *staller) create(path string) string {
	var created struct{ ID json.Number }
	check(json.Unmarshal(must(s.leader.ask("POST", path, "")), &created))
	return created.ID.String()
}

// Neighbouring keys are written far apart in time, so that their memory is scattered as in a store
// that has been in use.
func (s *staller) writeKeys(moreFields string) {
	count := s.number("keys")
	writeKeys(s.leader, count, 8, func(i int) string {
		return fmt.Sprintf(`"key":"key/%028d","value":"%032d"%s`, i%1000*count+i, i, moreFields)
	})
	s.settle()
}

// Waits until all servers have applied the leader's log, and none writes a snapshot.
func (s *staller) settle() {
	index := s.leader.status("commit_index")
	for _, n := range s.servers {
		await("a follower", 100*time.Millisecond, waitLimit,
			func() bool { return n.status("applied_index") >= index })
	}
	await("a snapshot", 100*time.Millisecond, waitLimit,
		func() bool { return !savesSnapshot(s.servers) })
}

// Also covers the two seconds after the command, in which memory is freed.
func (s *staller) measure(title string, send func()) {
	progress("%s", title)
	term, probes := s.leader.status("term"), newTally("probe")
	repeat := func(interval time.Duration, n *server, method, path, body string) (stop func()) {
		return every(interval, func() {
			probes.time(method, func() error { return errorOf(n.ask(method, path, body)) })
		})
	}
	stops := []func(){repeat(50*time.Millisecond, s.leader, "POST", "/kv/other", "value")}
	for _, n := range s.servers {
		stops = append(stops, repeat(5*time.Millisecond, n, "GET", "/livez", ""))
	}
	time.Sleep(300 * time.Millisecond)
	began := time.Now()
	send()
	took := time.Since(began)
	s.settle()
	time.Sleep(2 * time.Second)
	for _, stop := range stops {
		stop()
	}
	report(title, figures{"request": took.Seconds(), "loop": probes.latencies("GET")["max"],
		"write": probes.latencies("POST")["max"], "elections": s.leader.status("term") - term})
	s.leader = s.cluster.leader()
}

func (s *staller) measureCompaction() {
	s.measure("compaction of that revision", func() {
		s.curl(fmt.Sprintf("/compact?revision=%.0f", s.leader.status("revision")), "-XPOST")()
	})
}

func (s *staller) measureWatchers(deleteAll func()) {
	// WatchRequests for the range; the second allows fragments.
	const grpc, keys = "/etcdserverpb.Watch/Watch", "\x0a\x04key/\x12\x04key0"
	watchers := map[string][]string{
		"native":    s.curlWords("/watch?prefix=key%2F"),
		"grpc":      s.curlWords(grpc, s.grpcOptions("whole", "\x0a\x0c"+keys)...),
		"fragments": s.curlWords(grpc, s.grpcOptions("fragments", "\x0a\x0e"+keys+"\x40\x01")...),
		"json":      s.curlWords("/v3/watch", "--data", `{"create_request":{`+keyRange+"}}"),
	}
	for name, words := range watchers {
		_, stop := s.spawn("scratch/"+name, words...)
		defer func(name string) {
			stop()
			// In JSON, the keys are in base64.
			text := must(os.ReadFile(s.path("scratch/" + name + ".log")))
			note("The %s watcher got %d events.", name,
				bytes.Count(text, []byte("key/0"))+bytes.Count(text, []byte("a2V5Lz")))
		}(name)
	}
	s.measure("etcd's range delete with prev_kv, and four watchers", func() {
		deleteAll()
		// Waits until no watcher has got anything for a second.
		for before, now := -1.0, fileBytes(s.path("scratch")); now != before; {
			time.Sleep(time.Second)
			before, now = now, fileBytes(s.path("scratch"))
		}
	})
}
