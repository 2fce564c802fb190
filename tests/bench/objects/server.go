package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// A server of anchor or etcd on this machine.
type server struct {
	pid       int
	address   string // for clients
	directory string
}

// CPU time in seconds.
type cpuTime struct{ user, kernel float64 }

func (t cpuTime) total() float64 { return t.user + t.kernel }

func (t cpuTime) minus(earlier cpuTime) cpuTime {
	return cpuTime{t.user - earlier.user, t.kernel - earlier.kernel}
}

// Uses no proxy.
var web = http.Client{Transport: &http.Transport{}, Timeout: requestTimeout}

// Returns the number after `name` at the start of a line, or 0 if there is no such line.
func numberAfter(text []byte, name string) float64 {
	_, rest, found := bytes.Cut(text, []byte("\n"+name))
	if !found {
		return 0
	}
	line, _, _ := bytes.Cut(rest, []byte("\n"))
	number, err := strconv.ParseFloat(string(bytes.Fields(line)[0]), 64)
	check(err)
	return number
}

// Returns a file of /proc/PID. Ends this program if the server has ended.
func (s server) proc(name string) []byte {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/%s", s.pid, name))
	if err != nil || bytes.Contains(text, []byte("(zombie)")) {
		check(fmt.Errorf("the server at %s has ended", s.address))
	}
	return text
}

func (s server) anonymousMemory() float64 {
	return 1024 * numberAfter(s.proc("status"), "RssAnon:")
}

func (s server) bytesWritten() float64 { return numberAfter(s.proc("io"), "write_bytes:") }

func cpuTimeOf(servers ...server) (sum cpuTime) {
	for _, s := range servers {
		stat := s.proc("stat")
		// utime and stime are the 12th and 13th field after the name, in hundredths of a second.
		fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
		user, _ := strconv.ParseFloat(fields[11], 64)
		kernel, _ := strconv.ParseFloat(fields[12], 64)
		sum = cpuTime{sum.user + user/100, sum.kernel + kernel/100}
	}
	return sum
}

// Returns the bytes that are allocated to the files in the data directory.
func (s server) diskSpace() (sum float64) {
	// Files may disappear during the walk, so errors are ignored.
	filepath.Walk(s.directory, func(_ string, info fs.FileInfo, err error) error {
		if err == nil {
			sum += 512 * float64(info.Sys().(*syscall.Stat_t).Blocks)
		}
		return nil
	})
	return sum
}

// Returns the size of the snapshot that an anchor server is writing, or 0 if it writes none.
func (s server) unfinishedSnapshotBytes() float64 {
	entries, _ := os.ReadDir(filepath.Join(s.directory, "snapshots"))
	for _, entry := range entries {
		if !strings.HasSuffix(entry.Name(), ".snap.new") {
			continue
		}
		if info, err := entry.Info(); err == nil {
			return float64(info.Size())
		}
	}
	return 0
}

// Returns the body of a successful answer.
func (s server) ask(method, path, body string) ([]byte, error) {
	request, err := http.NewRequest(method, "http://"+s.address+path, strings.NewReader(body))
	check(err)
	answer, err := web.Do(request)
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err == nil && answer.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s%s: %s", s.address, path, answer.Status)
	}
	return text, err
}

// Reads a key, and returns the revision of the answer. A serializable read shows what this server
// has applied. Uses JSON, because a gRPC client would back off while the server starts.
func (s server) read(serializable bool) (int64, error) {
	text, err := s.ask("POST", "/v3/kv/range",
		fmt.Sprintf(`{"key": "AA==", "range_end": "Lw==", "serializable": %t}`, serializable))
	if err != nil {
		return 0, err
	}
	var reply struct {
		Header struct {
			Revision int64 `json:",string"`
		}
	}
	err = json.Unmarshal(text, &reply)
	return reply.Header.Revision, err
}

// Returns the number of voters that an anchor server knows, or 0 during a membership change.
func (s server) voters() (count int) {
	var list struct {
		Members []struct{ Learner bool }
		Change  interface{}
	}
	text, err := s.ask("GET", "/members", "")
	if err != nil || json.Unmarshal(text, &list) != nil || list.Change != nil {
		return 0
	}
	for _, member := range list.Members {
		if !member.Learner {
			count++
		}
	}
	return count
}

// The metrics of an anchor server that the benchmark needs.
type metrics struct {
	stateBytes      float64 // data and history
	logBytes        float64
	snapshots       float64 // saved since the server started
	snapshotSeconds float64 // the time that these took
}

func (s server) metrics() (metrics, error) {
	text, err := s.ask("GET", "/metrics", "")
	return metrics{
		stateBytes: numberAfter(text, "anchor_db_bytes ") +
			numberAfter(text, "anchor_history_bytes "),
		logBytes:        numberAfter(text, "anchor_log_bytes "),
		snapshots:       numberAfter(text, "anchor_snapshot_duration_seconds_count "),
		snapshotSeconds: numberAfter(text, "anchor_snapshot_duration_seconds_sum "),
	}, err
}

// Calls `done` at each interval until it returns true. Returns false if the limit is reached first.
func poll(interval, limit time.Duration, done func() bool) bool {
	for deadline := time.Now().Add(limit); !done(); time.Sleep(interval) {
		if time.Now().After(deadline) {
			return false
		}
	}
	return true
}
