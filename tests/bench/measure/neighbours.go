package main

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"time"

	"go.etcd.io/etcd/clientv3"
)

const neighboursHelp = `./dev bench neighbours [OPTION...] [NEIGHBOUR...]

Runs a quiet client beside each greedy neighbour, on anchor and on etcd. Exits with 1 if anchor
misses a goal, or if a measurement is missing.

--systems NAME,...    anchor, etcd (default: both)
--seconds N           time for which each neighbour stays (default: 7)
--limit N             maximum seconds to wait for a neighbour's single command (default: 20)
--memory N            a server or neighbour is killed above N MiB of resident memory (default: 3072)
--endpoints LIST      HOST:PORT,... of a disposable cluster without TLS, to load instead of new ones
--password TEXT       of the users root, quiet and greedy (default: neighbours)

Each system runs three servers with default options, 205,000 keys and access control. The quiet
client and the neighbour are two users, and both use the leader and the same follower. Each
second, the quiet client renews a lock of 5 s, lists 3 MB twice, and writes 20 times to a key that
it watches. It repeats no request, and gives up after 5 s or the bound, whichever is longer.

The goals are:
- No election (counted in terms), no lost lock, and no failed request of the quiet client.
- The p99 of each kind of its requests is within the bound: 500 ms plus twice the neighbour's
  single command. That is the longest of up to three commands, watches or reads, on the idle
  leader. Below 100 requests, the p99 is the maximum. An event's latency begins with its write.
- Each request for the health or the status succeeds within 500 ms.
- All is normal 2 s after the neighbour has left: each server answers a write and a list within
  500 ms each.

A cluster that is not normal and idle afterwards is replaced. With --endpoints, first give "prepare"
as the neighbour, which writes the keys and adds the users; repeat that when the history has been
compacted. Then run "anchorctl auth enable --insecure-peers" as the user root.

Each connection of a neighbour sends one command after another. By default, all of these run:

  NEIGHBOUR     connections   command`

func neighboursTable(etcd string) []line {
	return []line{
		{"neighbour", "{title}"},
		{"connections", "{connections}"},
		{"the command of each", "{description}"},
		{"anchor", "{p99 ms}"},
		{etcd, "{etcd.p99 ms}"},
		{"failures with etcd", "{etcd.failures}"},
	}
}

var neighboursDetails = []line{
	{"store", "{store}"},
	{"neighbour", "{title}"},
	{"elections", "{elections}"},
	{"lock lost", "{lock_lost}"},
	{"quiet: failed", "{failed} of {requests}"},
	{"quiet: worst p99", "{p99 ms} ({kind})"},
	{"single command", "{above}{single ms}"},
	{"bound", "{above}{bound ms}"},
	{"slowest probe, failed probes", "{probe ms}, {probes_failed}"},
	{"neighbour: completed, failed", "{completed}, {greedy_failed}"},
	{"normal after 2 s", "{normal}"},
	{"verdict", "{verdict}"},
}

const (
	allowedLatency = 500 * time.Millisecond // without a neighbour
	recoveryTime   = 2 * time.Second
)

func neighbours() measurement {
	help, names := neighboursHelp, "prepare"
	for _, n := range allNeighbours() {
		help += strings.TrimRight(
			fmt.Sprintf("\n  %-20s%5d   %s", n.name, n.connections, n.description), " ")
		names += "|" + n.name
	}
	help += "\n\nWithout --endpoints, so do these crowds, each on a new cluster without users:"
	for _, crowd := range allCrowds() {
		help += "\n\n" + crowd.name + crowd.description
		names += "|" + crowd.name
	}
	return measurement{
		help: help,
		options: options{"systems": {"anchor,etcd", systemList}, "seconds": {"7", positive},
			"limit": {"20", positive}, "memory": {"3072", positive},
			"endpoints": {"", ".+"}, "password": {"neighbours", ".+"}},
		operands: names, run: compareNeighbours, part: hostNeighbours,
	}
}

func compareNeighbours(r *run) {
	if contains(r.Operands, "prepare") {
		if r.has("endpoints", "") {
			fail(`"prepare" needs --endpoints`)
		}
		prepareUsers(r.setup)
	}
	var selected []string
	for _, n := range allNeighbours() {
		if r.selects(n.name) {
			selected = append(selected, n.name)
		}
	}
	if !r.has("endpoints", "") {
		r.Options["systems"] = "anchor"
	}
	var rows, details []figures
	results := map[string][]figures{}
	for _, system := range r.list("systems") {
		// A part ends when its cluster must be replaced.
		for s := r.on(system); len(results[system]) < len(selected); {
			s.Operands = selected[len(results[system]):]
			begun := r.measure(s)
			if begun == nil {
				break
			}
			results[system], details = append(results[system], begun...), append(details, begun...)
		}
	}
	for _, n := range allNeighbours() {
		if r.selects(n.name) {
			row := compared(find(results["anchor"], n.name), find(results["etcd"], n.name))
			rows = append(rows, row.add("",
				figures{"title": n.name, "connections": n.connections, "description": n.description}))
		}
	}
	etcd := "etcd"
	if r.has("systems", "etcd") {
		etcd = etcdTitle()
	}
	printColumns(neighboursTable(etcd), append(rows, compareCrowds(r, etcd)...))
	printColumns(neighboursDetails, details)
	if selected != nil {
		r.note("Each neighbour stayed for %d s.", r.number("seconds"))
	}
}

func hostNeighbours(c *cluster) {
	for _, crowd := range allCrowds() {
		if contains(c.Operands, crowd.name) {
			progress("%s: %s", c.System, crowd.name)
			report(crowd.name, crowd.measure(c))
			return
		}
	}
	isOwn := c.has("endpoints", "")
	if isOwn {
		c.start(3)
		c.Options["endpoints"] = c.endpoints()
		prepareUsers(c.setup)
		enable := command("etcdctl", "--endpoints", c.endpoints(), "auth", "enable")
		if c.System == "anchor" {
			enable = command(c.anchorctl("auth", "enable", "--insecure-peers", "--user", "root",
				"--endpoints", c.endpoints())...)
			enable.Env = append(os.Environ(), "ANCHOR_PASSWORD="+c.Options["password"])
		}
		check(enable.Run())
		becomesIdle(c)
	}
	for _, n := range allNeighbours() {
		if c.Options["greedy"] == n.name {
			beGreedy(c.setup, n)
		} else if c.Options["greedy"] == "" && c.selects(n.name) {
			progress("%s: %s", c.System, n.name)
			report(n.name, figures{"store": c.System, "verdict": "**not measured**"})
			if normal := measureNeighbour(c, n.name); isOwn && !(normal && becomesIdle(c)) {
				return
			}
		}
	}
}

// Returns whether all servers run, and within three seconds use less than a fifth of a core.
func becomesIdle(c *cluster) bool {
	return c.tell("ended") == "" &&
		poll(0, 3*time.Second, func() bool { return areIdle(c.servers, 500*time.Millisecond, 0.2) })
}

// Starts to kill each of these processes that exceeds the option "memory".
func limitMemory(c *cluster, neighbour string, processes []*server) (stop func()) {
	return every(500*time.Millisecond, func() {
		for _, s := range processes {
			status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", s.pid))
			if numberAfter(status, resident) > float64(c.number("memory")<<10) {
				syscall.Kill(s.pid, syscall.SIGKILL)
				note("%s, %s: **%s was killed** for using more than %d MiB.", c.System, neighbour,
					choose(s.number == "", "the neighbour", "server "+s.number), c.number("memory"))
			}
		}
	})
}

// Returns 0 if no server answers.
func highestTerm(servers []*clientv3.Client) (term uint64) {
	for _, status := range statusOf(servers) {
		term = larger(term, status.GetRaftTerm())
	}
	return term
}

// Returns whether the cluster is normal afterwards.
func measureNeighbour(c *cluster, name string) (normal bool) {
	servers := leaderFirst(c.setup, "quiet")
	defer disconnect(servers)
	used := servers[:choose(len(servers) > 1, 2, 1)]
	firstTerm := highestTerm(servers)
	// A single command may already break the cluster, so the lock and the watches come first.
	quiet := newQuietClient(used)

	// In this process, the neighbour's garbage and goroutines would delay the quiet client.
	s := setup{Name: c.Name, Options: map[string]string{"greedy": name,
		"endpoints": used[0].Endpoints()[0] + "," + used[len(used)-1].Endpoints()[0],
		"password":  c.Options["password"],
		"seconds":   c.Options["seconds"], "limit": c.Options["limit"]}}
	greedy := s.child()
	lines := must(greedy.StdoutPipe())
	check(greedy.Start())
	defer limitMemory(c, name, append([]*server{{pid: greedy.Process.Pid}}, c.servers...))()
	var single time.Duration
	var singleFailed bool // if so, `single` is only the time until the error
	var completed, failed int
	if _, err := fmt.Fscanln(lines, &single, &singleFailed); err != nil {
		fail("the neighbour has ended: %v", greedy.Wait())
	}
	bound := allowedLatency + 2*single
	quiet.start(c.seconds("seconds"), bound)
	if _, err := fmt.Fscanln(lines, &completed, &failed); greedy.Wait() != nil || err != nil {
		fail("the neighbour has failed: %v", greedy.ProcessState)
	}

	time.Sleep(recoveryTime)
	normal = isNormal(servers)
	f := figures{"normal": choose(normal, "yes", "no"), "lock_lost": quiet.lockLost(servers),
		"single": single.Seconds(), "bound": bound.Seconds(), "elections": "?",
		"above": choose(singleFailed, "> ", ""), "completed": completed, "greedy_failed": failed}
	t := quiet.finish()
	if lastTerm := highestTerm(servers); firstTerm > 0 && lastTerm > 0 {
		f["elections"] = int(lastTerm) - int(firstTerm)
	}
	f["failed"], f["requests"] = int(t.failed.Load()), int(t.failed.Load()+t.completed.Load())
	f["kind"], f["p99"] = t.worstP99()
	_, f["probe"] = quiet.probes.worstP99()
	f["probes_failed"] = int(quiet.probes.failed.Load())
	holds := f["elections"] == 0 && f["lock_lost"] == "no" && f["failed"] == 0 && normal &&
		f.number("p99") <= bound.Seconds() &&
		f["probes_failed"] == 0 && f.number("probe") <= allowedLatency.Seconds()
	f["verdict"], f["failures"] = choose(holds, "holds", "**misses**"), describeFailures(name, f)
	report(name, f)
	if !holds && c.System == "anchor" {
		wrong("anchor misses a goal beside the neighbour %s.", name)
	}
	return normal
}

func describeFailures(neighbour string, f figures) string {
	var texts []string
	add := func(happened bool, text string) {
		if happened {
			texts = append(texts, text)
		}
	}
	add(f["failed"] != 0, f.fill("{failed} of {requests} requests"))
	add(f.number("elections") > 0,
		choose(f["elections"] == 1, "an election", f.fill("{elections} elections")))
	add(f["lock_lost"] == "yes", "the lock is lost")
	add(neighbour != "none" && f["completed"] == 0, "the neighbour completes nothing")
	return strings.Join(texts, "; ")
}
