package measure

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
)

// A server of anchor or etcd on this machine.
type Server struct {
	PID       int
	Address   string // for clients
	Directory string
}

// CPU time in seconds.
type CPUTime struct{ User, Kernel float64 }

func (t CPUTime) Total() float64 { return t.User + t.Kernel }

func (t CPUTime) Minus(earlier CPUTime) CPUTime {
	return CPUTime{t.User - earlier.User, t.Kernel - earlier.Kernel}
}

// Uses no proxy.
var web = http.Client{Transport: &http.Transport{}, Timeout: RequestTimeout}

// Returns the number after `name` at the start of a line, or 0 if there is no such line.
func numberAfter(text []byte, name string) float64 {
	_, rest, found := bytes.Cut(text, []byte("\n"+name))
	if !found {
		return 0
	}
	line, _, _ := bytes.Cut(rest, []byte("\n"))
	number, err := strconv.ParseFloat(string(bytes.Fields(line)[0]), 64)
	Check(err)
	return number
}

// Returns a file of /proc/PID. Ends this program if the server has ended.
func (s Server) proc(name string) []byte {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/%s", s.PID, name))
	if err != nil || bytes.Contains(text, []byte("(zombie)")) {
		Check(fmt.Errorf("the server at %s has ended", s.Address))
	}
	return text
}

func (s Server) AnonymousMemory() float64 {
	return 1024 * numberAfter(s.proc("status"), "RssAnon:")
}

// Returns the most resident memory that the server has had since its start.
func (s Server) PeakResidentMemory() float64 {
	return 1024 * numberAfter(s.proc("status"), "VmHWM:")
}

func (s Server) BytesWritten() float64 { return numberAfter(s.proc("io"), "write_bytes:") }

func CPUTimeOf(servers ...Server) (sum CPUTime) {
	for _, s := range servers {
		stat := s.proc("stat")
		// utime and stime are the 12th and 13th field after the name, in hundredths of a second.
		fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
		user, _ := strconv.ParseFloat(fields[11], 64)
		kernel, _ := strconv.ParseFloat(fields[12], 64)
		sum = CPUTime{sum.User + user/100, sum.Kernel + kernel/100}
	}
	return sum
}

// Returns the bytes that are allocated to a file, or to the files in a directory.
func AllocatedBytes(path string) (sum float64) {
	// Files may disappear during the walk, so errors are ignored.
	filepath.Walk(path, func(_ string, info fs.FileInfo, err error) error {
		if err == nil {
			sum += 512 * float64(info.Sys().(*syscall.Stat_t).Blocks)
		}
		return nil
	})
	return sum
}

func (s Server) DiskSpace() float64 { return AllocatedBytes(s.Directory) }

// Returns the size of the snapshot that an anchor server is writing, or 0 if it writes none.
func (s Server) UnfinishedSnapshotBytes() float64 {
	entries, _ := os.ReadDir(filepath.Join(s.Directory, "snapshots"))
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
func (s Server) ask(method, path, body string) ([]byte, error) {
	request, err := http.NewRequest(method, "http://"+s.Address+path, strings.NewReader(body))
	Check(err)
	answer, err := web.Do(request)
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err == nil && answer.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s%s: %s", s.Address, path, answer.Status)
	}
	return text, err
}

// Reads a key, and returns the revision of the answer. A serializable read shows what this server
// has applied. Uses JSON, because a gRPC client would back off while the server starts.
func (s Server) Read(serializable bool) (int64, error) {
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
func (s Server) Voters() (count int) {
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
type Metrics struct {
	StateBytes      float64 // data and history
	LogBytes        float64
	Snapshots       float64 // saved since the server started
	SnapshotSeconds float64 // the time that these took
}

func (s Server) Metrics() (Metrics, error) {
	text, err := s.ask("GET", "/metrics", "")
	return Metrics{
		StateBytes: numberAfter(text, "anchor_db_bytes ") +
			numberAfter(text, "anchor_history_bytes "),
		LogBytes:        numberAfter(text, "anchor_log_bytes "),
		Snapshots:       numberAfter(text, "anchor_snapshot_duration_seconds_count "),
		SnapshotSeconds: numberAfter(text, "anchor_snapshot_duration_seconds_sum "),
	}, err
}
