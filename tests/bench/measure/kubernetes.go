package main

import (
	"crypto/sha256"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"runtime/debug"
	"syscall"
	"time"
)

const kubernetesHelp = `./dev bench kubernetes [OPTION...] [RECORDING]

Replays the writes of a Kubernetes control plane on anchor and on etcd.

--copies N            copies of the recording to write (default: as many as make 1.6 GB of values,
                      but at most 1000)
--encrypted           encrypt each value, as an API server with encryption at rest does
--rate N              writes a second (default: as many as possible)
--systems NAME,...    anchor, etcd (default: both)
--also DIRECTORY,...  further columns, for the anchor and anchorctl in these directories
--deployments N       size of the control plane that is recorded without RECORDING (default: 160)

RECORDING is a file, plain or compressed with xz. Each write in it is a line
"create|update|leased|delete SIZE KEY", a value of SIZE bytes, and a newline. Relative paths begin
at the root of the repository.

Without RECORDING, tests/bench/kubernetes/recorder first records Kubernetes' API server, controller
manager and scheduler, in a network namespace without a route out. They start Deployments from
18 manifests, with about five pods each and a node for every two Deployments, and roll them out
once. The kubelets are simulated. Recording takes minutes, and needs root or a user namespace.
KUBE_BIN may name the directory with Kubernetes' programs. The recording stays in
build/recordings, and is used again until the recorder changes.

Each system runs three servers with its default options, except for a quota that holds the data.
The load comes from etcd's Go client: 64 clients share 4 connections to all servers. A key belongs
to one client, which sends its writes in the recorded order, copy after copy. A copy has its number
in each key, and other digits in each UID and digest; names and times repeat. Keys that are not of
the form /registry/TYPE/NAME move to /other/.

Each write is a transaction that compares mod_revision, and the "leased" writes of a copy share a
lease. A connection to the leader watches each type, with previous values. After every 40,000
writes, the history is compacted to the revision of 40,000 writes before. The rows are:
- Rate and CPU time: from the first write until the watches have delivered the last.
- Memory and disk space: the leader's peaks during the writes and the list. The kernel knows the
  peak of resident memory. Anonymous memory and allocated blocks are sampled every 50 ms.
- Bytes that reach the device: the block device's own counter, from a sync before the writes to a
  sync after them, divided by the bytes of the values and by three. The counter includes all other
  programs, so the machine should be idle.
- The busiest thread: of the leader. Its time bounds the rate on a machine with many cores. That for
  a write includes the write's event. That for an event is from 8 watches that repeat the last
  10,000 revisions.
- Listing: all keys, in pages of 10,000. Each value and revision is verified.
- Restart: the mean of four moments, after 70, 80, 90 and 100 % of the copies. The writes pause, and
  a follower is killed. When the other servers are idle, it is started: first with its files still in
  the page cache, and then again without. The time runs until it has applied all writes and has
  answered a linearizable read.`

var kubernetesTable = []line{
	{"writes a second", "{rate}"},
	{"CPU time of the three servers for a write", "{cpu us}"},
	{"peak resident memory", "{resident MiB}"},
	{"peak anonymous memory", "{anonymous MiB}"},
	{"peak disk space", "{disk MiB}"},
	{"bytes that reach the device, for each byte and server", "{amplification}"},
	{"restart after `kill -9`, warm", "{warm s}"},
	{"restart after `kill -9`, cold", "{cold s}"},
	{"listing everything", "{list s}"},
	{"the main thread's time for a write", "{write.main us}"},
	{"the busiest thread's time for a write", "{write.busiest us}"},
	{"the busiest thread's time for a listed key", "{listed.busiest us}"},
	{"the busiest thread's time for an event", "{event.busiest us}"},
}

// Maximum time for a restart, and for the watches to catch up.
const waitLimit = 5 * time.Minute

func kubernetes() measurement {
	return measurement{
		help: kubernetesHelp,
		options: options{"copies": {"", positive}, "systems": {"anchor,etcd", systemList},
			"also": {"", "[^,]+(,[^,]+)*"}, "deployments": {"160", positive},
			"encrypted": {}, "rate": {"", positive}},
		operands: "[^-].*", run: compareReplays, part: replayOnCluster,
	}
}

func compareReplays(r *run) {
	if len(r.Operands) > 1 {
		fail("expected at most one recording")
	}
	var titles []string
	var setups []setup
	if r.has("systems", "anchor") {
		titles, setups = append(titles, "anchor"), append(setups, r.on("anchor"))
	}
	for _, directory := range choose(r.has("also", ""), nil, r.list("also")) {
		other := r.on(must(filepath.Abs(directory)))
		other.requirePrograms()
		titles, setups = append(titles, directory), append(setups, other)
	}
	if r.has("systems", "etcd") {
		titles, setups = append(titles, etcdTitle()), append(setups, r.on("etcd"))
	}
	planReplay(r)
	debug.FreeOSMemory()
	var columns []figures
	for i, s := range setups {
		r.Options["title"] = titles[i]
		measured := find(r.measure(s), titles[i])
		columns = append(columns, figures{"title": titles[i]}.add("", measured))
	}
	for i, other := range columns[1:] {
		columns = append(columns, ratios(columns[0], other).add("", figures{
			"title": choose(len(titles) == 2, "ratio", "ratio to "+titles[i+1]), "unitless": true}))
	}
	printRows("", kubernetesTable, columns...)
}

// Checks the recording, and sets the options "recording", "copies" and "quota".
func planReplay(r *run) {
	if r.Operands == nil {
		r.Operands = []string{ownRecording(r.setup)}
	}
	writes, copies := readRecording(r.Operands[0]), r.number("copies")
	if copies == 0 {
		copies = int(math.Max(1, math.Min(1000, math.Round(1.6e9/float64(writes.valueBytes()+1)))))
	}
	// The quota is twice the most data, with an allowance for each key.
	largest, quota := map[string]int{}, 0
	for _, w := range writes {
		key := w.keyInCopy(0)
		if size := len(key) + len(w.value) + 256; size > largest[key] {
			quota += 2 * copies * (size - largest[key])
			largest[key] = size
		}
	}
	r.Options["recording"] = r.Operands[0]
	r.Options["copies"], r.Options["quota"] = fmt.Sprint(copies), fmt.Sprint(quota)
	r.note("The load is %d times %s: %d writes with %d MB of values.", copies,
		filepath.Base(r.Operands[0]), copies*len(writes), copies*writes.valueBytes()/1e6)
}

// Returns the path of the project's own recording, and makes it if it does not exist.
func ownRecording(s setup) string {
	recorder, version := s.Build+"/../tests/bench/kubernetes/recorder/", sha256.New()
	for _, pattern := range []string{"*.go", "*.sh", "*.yaml", "manifests/*"} {
		for _, file := range must(filepath.Glob(recorder + pattern)) {
			version.Write(must(os.ReadFile(file)))
		}
	}
	size := s.Options["deployments"]
	path := fmt.Sprintf("%s/recordings/kubernetes-%s-%.4x.xz", s.Build, size, version.Sum(nil))
	if _, err := os.Stat(path); err != nil {
		check(os.MkdirAll(filepath.Dir(path), 0o777))
		if os.Getenv("KUBE_BIN") == "" {
			os.Setenv("KUBE_BIN", s.Build+"/kubernetes-server/bin")
		}
		script := command(recorder+"record.sh", s.Build, size, path)
		script.SysProcAttr.Pdeathsig = syscall.SIGTERM
		if err := script.Run(); err != nil {
			fmt.Fprintln(os.Stderr, "bench: cannot record a control plane:", err)
			// 77 stands for a missing requirement.
			os.Exit(choose(script.ProcessState.ExitCode() == 77, 77, 1))
		}
	}
	return path
}

func replayOnCluster(c *cluster) {
	title, copies := c.Options["title"], c.number("copies")
	writes := readRecording(c.Options["recording"])
	// etcd's quota also counts the history and free pages.
	c.start(3, "--quota-backend-bytes", fmt.Sprint(8<<30+2*c.number("quota")))
	c.requireQuota(c.number("quota"))
	leader := c.leader()
	progress("%s: replay; the leader is process %d", title, leader.pid)
	peaks := samplePeaks([]*server{leader}, 50*time.Millisecond, (*server).resources)
	load := newReplay(writes, copies, leader.address)
	load.encrypts = c.has("encrypted", "yes")

	before := leader.bytesWrittenToDevice()
	threadMeter := startThreadMeter(leader)
	report(title, replayWithRestarts(c, load, len(writes), c.others(leader)[0]))
	report(title, figures{}.add("write.", threadMeter(copies*len(writes))))
	written := (leader.bytesWrittenToDevice() - before) / float64(len(c.servers))
	report(title, figures{"amplification": written / float64(copies*writes.valueBytes())})
	if math.IsNaN(written) {
		note("The block device with the data is unknown, so its bytes were not counted.")
	}
	if repeated := load.repeated.Load(); repeated > 0 {
		note("**%s has failed %d requests**, which were sent again.", title, repeated)
	}

	expected := load.expected()
	began, keys, threadMeter := time.Now(), len(expected), startThreadMeter(leader)
	dataBytes := load.listAndVerify(expected)
	report(title, figures{"list": time.Since(began).Seconds()}.add("", peaks()))
	report(title, figures{}.add("listed.", threadMeter(keys)))
	threadMeter = startThreadMeter(leader)
	report(title, figures{}.add("event.", threadMeter(load.repeatEvents())))
	note("The writes leave %d MB of keys and values.", dataBytes/1e6)
	load.reader.Close()
	if c.leader() != leader {
		note("**The leader of %s has changed.** The figures are those of the first leader.", title)
	}
}

// Returns the rate and CPU time of the writes, and the mean times of the victim's restarts.
func replayWithRestarts(c *cluster, load *replay, writesPerCopy int, victim *server) figures {
	percents, copies := []int{70, 80, 90, 100}, c.number("copies")
	var seconds, used, warm, cold float64
	done := 0
	for _, percent := range percents {
		end, meter := (copies*percent+50)/100, startMeter(c.servers...)
		load.run(c.addresses(), done, end, float64(c.number("rate")))
		f := meter(1)
		done, seconds, used = end, seconds+f.number("seconds"), used+f.number("cpu")
		warm += c.timeRestart(victim, waitLimit).number("seconds")
		cold += c.timeColdRestart(victim, waitLimit).number("seconds")
	}
	count, moments := float64(copies*writesPerCopy), float64(len(percents))
	return figures{"rate": count / seconds, "cpu": used / count,
		"warm": warm / moments, "cold": cold / moments}
}
