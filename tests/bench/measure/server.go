package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"io/fs"
	"math"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// A server of anchor or etcd on this machine, or another process.
type server struct {
	number    string // for the launcher
	pid       int
	address   string // for clients
	directory string
}

// Returns the first number after the name, or NaN.
func numberAfter(text []byte, name string) float64 {
	_, rest, _ := bytes.Cut(text, []byte(name))
	number := math.NaN()
	fmt.Fscanf(bytes.NewReader(bytes.TrimLeft(rest, "\t \"")), "%f", &number)
	return number
}

// Returns the first number with this name in JSON, or NaN.
func field(text []byte, name string) float64 { return numberAfter(text, `"`+name+`":`) }

// --- What the kernel knows ---

// Returns a file of /proc/PID. Fails if the process has ended.
func (s *server) proc(name string) []byte {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/%s", s.pid, name))
	if err != nil || bytes.Contains(text, []byte("(zombie)")) {
		fail("the process at %s has ended", s.address)
	}
	return text
}

// The kinds of memory.
const anonymous, resident, peakResident = "RssAnon:", "VmRSS:", "VmHWM:"

func (s *server) memory(kind string) float64 { return 1024 * numberAfter(s.proc("status"), kind) }

func (s *server) bytesWritten() float64 { return numberAfter(s.proc("io"), "\nwrite_bytes:") }

// Returns the seconds of CPU time that the processes have used.
func cpuTime(servers ...*server) (seconds float64) {
	for _, s := range servers {
		stat := s.proc("stat")
		// utime and stime are the 12th and 13th field after the name, in hundredths of a second.
		fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
		seconds += float64(must(strconv.Atoi(fields[11]))+must(strconv.Atoi(fields[12]))) / 100
	}
	return seconds
}

// Starts to measure. The result returns the rate of the operations, and the CPU time of each.
func startMeter(servers ...*server) func(operations int) figures {
	self := &server{pid: os.Getpid()}
	began, usedBefore, ownBefore := time.Now(), cpuTime(servers...), cpuTime(self)
	return func(operations int) figures {
		seconds, count := time.Since(began).Seconds(), float64(operations)
		used, own := cpuTime(servers...)-usedBefore, cpuTime(self)-ownBefore
		return figures{"seconds": seconds, "rate": count / seconds, "cpu": used / count,
			"client_share": own / (own + used)}
	}
}

// Starts to measure. The result returns the CPU time for each operation of the main thread and of
// the busiest one. Threads that have ended meanwhile count together as one.
func startThreadMeter(s *server) func(operations int) figures {
	alone := &cluster{servers: []*server{s}}
	before, usedBefore := threads(alone, s), cpuTime(s)
	return func(operations int) figures {
		f, count, ofEnded := figures{}, float64(operations), cpuTime(s)-usedBefore
		for id, t := range threads(alone, s) {
			used := t.seconds - before[id].seconds
			ofEnded -= used
			f.raise("busiest", used/count)
			if t.name == "loop" {
				f["main"] = used / count
			}
		}
		f.raise("busiest", ofEnded/count)
		return f
	}
}

// Removes the files of a stopped server from the page cache.
func (s *server) dropCachedFiles() {
	check(filepath.Walk(s.directory, func(path string, info fs.FileInfo, err error) error {
		if err != nil || !info.Mode().IsRegular() {
			return err
		}
		file := must(os.Open(path))
		defer file.Close()
		check(file.Sync())
		return unix.Fadvise(int(file.Fd()), 0, 0, unix.FADV_DONTNEED)
	}))
}

// Returns the size of a file or of the files in a directory, and the bytes allocated to them.
func sizeOnDisk(path string) (size, allocated float64) {
	// Files may disappear during the walk, so errors are ignored.
	filepath.Walk(path, func(_ string, info fs.FileInfo, err error) error {
		if err == nil {
			size += float64(info.Size())
			allocated += 512 * float64(info.Sys().(*syscall.Stat_t).Blocks)
		}
		return nil
	})
	return size, allocated
}

func fileBytes(path string) float64 {
	size, _ := sizeOnDisk(path)
	return size
}

func (s *server) resources() figures {
	_, disk := sizeOnDisk(s.directory)
	return figures{
		"anonymous": s.memory(anonymous), "resident": s.memory(peakResident), "disk": disk}
}

// Starts to sample the servers. The result stops that, and returns the maximum of each figure.
func samplePeaks(servers []*server, interval time.Duration,
	sample func(*server) figures) func() figures {
	var mutex sync.Mutex
	var stops []func()
	peaks := figures{}
	for _, s := range servers {
		s := s
		take := func() {
			f := sample(s)
			mutex.Lock()
			defer mutex.Unlock()
			for name := range f {
				peaks.raise(name, f.number(name))
			}
		}
		stops = append(stops, every(interval, take), take)
	}
	return func() figures {
		for _, stop := range stops {
			stop()
		}
		return peaks
	}
}

// Returns the snapshot that an anchor server is writing, or nil.
func (s *server) unfinishedSnapshot() fs.FileInfo {
	entries, _ := os.ReadDir(s.directory + "/snapshots")
	for _, entry := range entries {
		if strings.HasSuffix(entry.Name(), ".snap.new") {
			info, _ := entry.Info()
			return info
		}
	}
	return nil
}

// Flushes the page cache, and returns the bytes that have been written since the boot to the block
// device with the server's data. Returns NaN if the file system names no device, as tmpfs,
// overlayfs and Btrfs do.
func (s *server) bytesWrittenToDevice() float64 {
	const sectorsWritten, sectorBytes = 6, 512 // see Documentation/block/stat.rst in Linux
	var info syscall.Stat_t
	check(syscall.Stat(s.directory, &info))
	syscall.Sync()
	text, _ := os.ReadFile(
		fmt.Sprintf("/sys/dev/block/%d:%d/stat", unix.Major(info.Dev), unix.Minor(info.Dev)))
	if fields := strings.Fields(string(text)); len(fields) > sectorsWritten {
		return sectorBytes * must(strconv.ParseFloat(fields[sectorsWritten], 64))
	}
	return math.NaN()
}

// --- What the server says ---

type httpStatus int

func (s httpStatus) Error() string { return fmt.Sprint("status ", int(s)) }

// These use no proxy. The second one opens a connection for each request.
var (
	web = &http.Client{Timeout: 10 * time.Minute,
		Transport: &http.Transport{DisableCompression: true, MaxIdleConnsPerHost: 8}}
	newcomer = &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
)

// Returns the body of the answer, and an error unless the request has succeeded.
func (s *server) ask(method, path, body string) ([]byte, error) {
	return s.send(context.Background(), web, method, path, body)
}

// Like ask, but opens a new connection, and waits for at most ten seconds.
func (s *server) askAsNewcomer(method, path, body string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	return s.send(ctx, newcomer, method, path, body)
}

func (s *server) send(ctx context.Context, client *http.Client,
	method, path, body string) ([]byte, error) {
	request := must(http.NewRequestWithContext(ctx,
		method, "http://"+s.address+path, strings.NewReader(body)))
	answer, err := client.Do(request)
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err == nil && answer.StatusCode >= 300 {
		err = fmt.Errorf("%s%s: %w: %.200q", s.address, path, httpStatus(answer.StatusCode), text)
	}
	return text, err
}

func (s *server) answers(path string) bool {
	return errorOf(s.askAsNewcomer("GET", path, "")) == nil
}

// Returns a number from the status of an anchor server.
func (s *server) status(name string) float64 {
	return field(must(s.ask("GET", "/status", "")), name)
}

// Reads a key, and returns the revision of the answer. A serializable read shows what this server
// has applied. Uses JSON, because a gRPC client would back off while the server starts.
func (s *server) read(serializable bool) (int64, error) {
	text, err := s.askAsNewcomer("POST", "/v3/kv/range",
		fmt.Sprintf(`{"key": "AA==", "range_end": "Lw==", "serializable": %t}`, serializable))
	if revision := field(text, "revision"); revision > 0 {
		return int64(revision), err
	}
	return 0, err
}

// Returns whether the server has applied the revision, and answers a linearizable read.
func (s *server) has(revision int64) bool {
	applied, err := s.read(true)
	return err == nil && applied >= revision && errorOf(s.read(false)) == nil
}

// Returns the metrics without labels, by their names without "anchor_". Returns none after errors.
func (s *server) metrics() figures {
	all := figures{}
	text, _ := s.ask("GET", "/metrics", "")
	for _, line := range strings.Split(string(text), "\n") {
		name, value, _ := strings.Cut(line, " ")
		if strings.HasPrefix(name, "anchor_") && !strings.Contains(name, "{") {
			all[name[len("anchor_"):]], _ = strconv.ParseFloat(value, 64)
		}
	}
	return all
}
