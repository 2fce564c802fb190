package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

const startLimit = 30 * time.Second

// A cluster of anchor or etcd, which the launcher runs. See docs/internals/testing.md.
type cluster struct {
	setup
	servers  []*server
	launcher *exec.Cmd
	commands io.WriteCloser
	answers  *bufio.Reader
}

// Sends a command to the launcher, and returns its result.
func (c *cluster) tell(words ...string) string {
	must(fmt.Fprintln(c.commands, strings.Join(words, "\t")))
	answer, err := c.answers.ReadString('\n')
	if !strings.HasPrefix(answer, "ok") {
		fail("cluster %s: %s", words[0], choose(err == nil, answer, "the launcher has ended"))
	}
	return strings.TrimSpace(answer[len("ok"):])
}

// Starts the launcher, but no server. `words` are the program, and further options of the launcher.
func (c *cluster) launch(size int, words []string) {
	c.launcher = command(append([]string{filepath.Join(c.Build, "launcher"), c.Directory,
		"--size", fmt.Sprint(size), "--prefix", "n", "--program"}, words...)...)
	c.commands = must(c.launcher.StdinPipe())
	c.answers = bufio.NewReader(must(c.launcher.StdoutPipe()))
	check(c.launcher.Start())
}

// Starts a new cluster, and waits until it serves. anchor ignores the options.
func (c *cluster) start(size int, etcdOptions ...string) {
	var words []string
	if c.System == "anchor" {
		c.requirePrograms()
		words = append(append(words, c.anchor(), "--"), c.anchorOptions()...)
	} else {
		words = append(words, must(exec.LookPath("etcd")), "--etcd-flags", "http", "--",
			"--logger", "zap", "--log-level", "warn")
		words = append(words, etcdOptions...)
	}
	c.launch(size, words)
	for len(c.servers) < size {
		c.startServer(c.addServer(fmt.Sprint(len(c.servers) + 1)))
	}
	if c.System == "anchor" {
		c.tell("ready")
		note("%s runs at feature level %d.", c.anchor(), c.setting("feature_level"))
		return
	}
	for _, s := range c.servers {
		await("etcd's start", 100*time.Millisecond, startLimit, func() bool { return s.has(0) })
	}
	note("The comparison is with %s.", etcdTitle())
}

func etcdTitle() string {
	return "etcd " + strings.Fields(string(must(command("etcd", "--version").Output())))[2]
}

func (s setup) anchor() string { return filepath.Join(s.Programs, "anchor") }

func (s setup) anchorOptions() []string {
	if level := os.Getenv("BENCH_LEVEL"); level != "" {
		return append([]string{"--feature-level", level}, s.ServerOptions...)
	}
	return s.ServerOptions
}

func (c *cluster) setting(name string) int {
	return int(field(must(c.servers[0].ask("GET", "/settings", "")), name))
}

func (c *cluster) set(name string, value int) error {
	return errorOf(c.servers[0].ask("PUT", "/settings", fmt.Sprintf(`{%q:%d}`, name, value)))
}

// Raises anchor's quota if it is smaller.
func (c *cluster) requireQuota(bytes int) {
	if c.System == "anchor" && c.setting("quota_bytes") < bytes {
		note("anchor's default quota is too small, and was raised to %d MiB.", bytes>>20)
		check(c.set("quota_bytes", bytes))
	}
}

func (c *cluster) addServer(number string) *server {
	s := &server{number: number, address: c.tell("http", number), directory: c.path("n" + number)}
	c.servers = append(c.servers, s)
	return s
}

// Starts the server with its earlier data, and does not wait.
func (c *cluster) startServer(s *server, options ...string) {
	c.tell(append([]string{"start", s.number}, options...)...)
	s.pid = must(strconv.Atoi(c.tell("pid", s.number)))
}

// Kills the servers, and returns when they have ended.
func (c *cluster) close() {
	if c.launcher != nil {
		c.commands.Close()
		check(c.launcher.Wait())
		c.launcher = nil
	}
}

func (c *cluster) addresses() (all []string) {
	for _, s := range c.servers {
		all = append(all, s.address)
	}
	return all
}

func (c *cluster) endpoints() string { return strings.Join(c.addresses(), ",") }

func (c *cluster) leader() *server {
	if c.System == "anchor" {
		return c.servers[must(strconv.Atoi(c.tell("leader")))-1]
	}
	connections := connectAs("", c.addresses())
	defer disconnect(connections)
	return c.servers[leaderAmong(connections)]
}

func (c *cluster) others(excluded *server) (others []*server) {
	for _, s := range c.servers {
		if s != excluded {
			others = append(others, s)
		}
	}
	return others
}

func savesSnapshot(servers []*server) bool {
	for _, s := range servers {
		if s.unfinishedSnapshot() != nil {
			return true
		}
	}
	return false
}

// Returns whether the servers together use less than this share of a core in the next interval.
func areIdle(servers []*server, interval time.Duration, share float64) bool {
	before := cpuTime(servers...)
	time.Sleep(interval)
	return cpuTime(servers...)-before < share*interval.Seconds()
}

// Waits up to a minute until the servers save no snapshot and use little CPU time, so that they do
// not slow down the next step.
func awaitQuiet(servers []*server) {
	poll(0, time.Minute,
		func() bool { return areIdle(servers, time.Second, 0.1) && !savesSnapshot(servers) })
}

// Waits until the servers are quiet and serve reads. Returns their revision.
func settle(servers []*server, limit time.Duration) (revision int64) {
	awaitQuiet(servers)
	await("a read", 100*time.Millisecond, limit,
		func() bool { revision, _ = servers[0].read(false); return revision > 0 })
	return revision
}

// Kills the server, and starts it when the others are idle. Returns the time until it has applied
// all writes and has answered a linearizable read, and its peaks in that time.
func (c *cluster) timeRestart(s *server, limit time.Duration) figures {
	c.tell("kill", s.number)
	return c.timeStart(s, limit)
}

// Does the same, but the page cache has none of the server's files.
func (c *cluster) timeColdRestart(s *server, limit time.Duration) figures {
	c.tell("kill", s.number)
	s.dropCachedFiles()
	return c.timeStart(s, limit)
}

func (c *cluster) timeStart(s *server, limit time.Duration) figures {
	revision := settle(c.others(s), limit)
	began := time.Now()
	c.startServer(s)
	peaks := samplePeaks([]*server{s}, 100*time.Millisecond, (*server).resources)
	await("the restart", 10*time.Millisecond, limit, func() bool { return s.has(revision) })
	return figures{"seconds": time.Since(began).Seconds()}.add("", peaks())
}

// Returns the words of a command of anchorctl.
func (c *cluster) anchorctl(arguments ...string) []string {
	return append([]string{filepath.Join(c.Programs, "anchorctl")}, arguments...)
}

// Returns the words of `anchorctl bench`.
func (c *cluster) bench(l load, endpoints string, warmup, duration time.Duration) []string {
	return c.anchorctl(strings.Fields(fmt.Sprintf("bench %s -q -o json --endpoints %s "+
		"--clients %d --connections %d --keys %d --value-bytes %d --warmup %.0fs --duration %.0fs",
		l.mode, endpoints, l.clients, l.connections, keyCount, valueBytes,
		warmup.Seconds(), duration.Seconds()))...)
}

// Runs a program with the output of `anchorctl bench`. Returns its figures even after errors.
func runBench(words ...string) (figures, error) {
	output, err := command(words...).Output()
	var f figures
	if json.Unmarshal(output, &f) != nil {
		return figures{}, fmt.Errorf("%s has printed no figures: %v", words[0], err)
	}
	delete(f, "histogram")
	for _, name := range []string{"p50", "p99", "p999", "max"} {
		if f.number(name+"_us") > 0 {
			f[name] = f.number(name+"_us") / 1e6
		}
	}
	f["rate"] = f["ops_per_second"]
	return f, err
}

// Returns words that run a command under GNU time, and a function that reads its figures.
func (c *cluster) timed(words []string) ([]string, func() figures) {
	timer := []string{"/usr/bin/time", "--format", "%e %U %S %M", "--output", c.path("time")}
	return append(timer, words...), func() figures {
		var seconds, user, kernel, kib float64
		must(fmt.Sscan(string(must(os.ReadFile(c.path("time")))), &seconds, &user, &kernel, &kib))
		return figures{"seconds": seconds, "cpu": user + kernel, "memory": 1024 * kib}
	}
}

// Starts a process with its messages in NAME.log. `stop` ends it, and waits for it.
func (c *cluster) spawn(name string, words ...string) (pid int, stop func()) {
	log := must(os.Create(c.path(name + ".log")))
	defer log.Close()
	child := command(words...)
	child.Stdout, child.Stderr = log, log
	check(child.Start())
	return child.Process.Pid, func() {
		child.Process.Signal(syscall.SIGTERM)
		child.Wait()
	}
}
