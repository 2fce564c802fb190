// The load generator of neighbours.sh, which explains the measurement. It also runs by hand, on a
// disposable cluster without TLS:
//
//	GO111MODULE=off GOPATH=/usr/share/gocode go build -o build/neighbours ./tests/bench/neighbours
//	build/neighbours --endpoints HOST:PORT,... prepare
//	export ANCHOR_ENDPOINTS=HOST:PORT,... ANCHOR_USER=root ANCHOR_PASSWORD=neighbours
//	anchorctl auth enable --insecure-peers
//	build/neighbours --endpoints HOST:PORT,... --duration 1m NEIGHBOUR
//
// "prepare" writes the keys, and adds the users root, quiet and greedy.
// Repeat it when the history has been compacted. A neighbour's name prints one row of the table,
// and "header" prints the table's head. Errors go to standard error.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"

	"go.etcd.io/etcd/clientv3"
)

const (
	allowedLatency = 500 * time.Millisecond // without a neighbour
	recoveryTime   = 2 * time.Second
	requestTimeout = 5 * time.Second

	exitMissed    = 3
	exitNotNormal = 4 // a miss after which the cluster has not recovered
)

type options struct {
	endpoints []string
	password  string
	store     string
	duration  time.Duration
	limit     time.Duration
}

// A result is a row of the table. Its strings are "?" if no server has answered.
type result struct {
	elections    string
	lockLost     string
	quiet        *tally
	probes       *tally
	greedy       *tally
	single       time.Duration
	singleFailed bool // if so, `single` is only the time until the error
	normal       bool
}

func (r result) bound() time.Duration { return allowedLatency + 2*r.single }

func (r result) holds() bool {
	_, p99 := r.quiet.worstP99()
	_, probe := r.probes.worstP99()
	return r.elections == "0" && r.lockLost == "no" && r.quiet.failed == 0 && p99 <= r.bound() &&
		r.probes.failed == 0 && probe <= allowedLatency && r.normal
}

func printRow(cells ...string) { fmt.Println("|", strings.Join(cells, " | "), "|") }

func printHeader() {
	titles := []string{"store", "neighbour", "elections", "lock lost", "quiet: failed",
		"quiet: worst p99", "single command", "bound", "slowest probe", "neighbour: completed",
		"normal after 2 s", "verdict"}
	printRow(titles...)
	fmt.Println(strings.Repeat("|---", len(titles)) + "|")
}

func (r result) print(store, name string) {
	kind, p99 := r.quiet.worstP99()
	_, probe := r.probes.worstP99()
	above := choose(r.singleFailed, "> ", "")
	printRow(store, name, r.elections, r.lockLost,
		fmt.Sprintf("%d of %d", r.quiet.failed, r.quiet.failed+r.quiet.completed),
		fmt.Sprintf("%s (%s)", format(p99), kind),
		choose(r.single == 0, "-", above+format(r.single)), above+format(r.bound()),
		format(probe)+failures(r.probes), fmt.Sprint(r.greedy.completed)+failures(r.greedy),
		choose(r.normal, "yes", "no"), choose(r.holds(), "holds", "**misses**"))
}

func failures(t *tally) string {
	return choose(t.failed > 0, fmt.Sprintf(" (%d failed)", t.failed), "")
}

func format(d time.Duration) string { return fmt.Sprintf("%.0f ms", 1000*d.Seconds()) }

func choose(condition bool, yes, no string) string {
	if condition {
		return yes
	}
	return no
}

// Prints the error, if there is one.
func succeeded(what string, err error) bool {
	if err != nil {
		fmt.Fprintf(os.Stderr, "%s: %v\n", what, err)
	}
	return err == nil
}

func check(what string, err error) {
	if !succeeded(what, err) {
		os.Exit(1)
	}
}

func within(timeout time.Duration, request func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return request(ctx)
}

// Plays the neighbour. Prints a line for measure() before its stay, and one after it.
func beGreedy(o options, n neighbour) {
	user := logIn(o, "greedy")
	greedy := newGreedyClient(n, connect(o.endpoints, user), user)
	single, err := greedy.timeSingleCommand(o.limit)
	fmt.Println(int64(single), !succeeded("single command", err))
	done := greedy.run(o.duration)
	fmt.Println(done.completed, done.failed)
}

// The neighbour has its own process, or its garbage and its goroutines would delay the quiet client.
func greedyProcess(o options, name string, servers []*clientv3.Client) *exec.Cmd {
	var endpoints []string
	for _, c := range servers {
		endpoints = append(endpoints, c.Endpoints()...)
	}
	process := exec.Command(os.Args[0], "--only-neighbour", "--endpoints", strings.Join(endpoints, ","),
		"--password", o.password, "--duration", o.duration.String(), "--limit", o.limit.String(), name)
	process.Stderr = os.Stderr
	return process
}

func measure(o options, name string) (r result) {
	servers := leaderFirst(connect(o.endpoints, logIn(o, "quiet")))
	used := servers
	if len(used) > 2 {
		used = used[:2]
	}
	firstTerm := highestTerm(servers)
	// A single command may already break the cluster, so the lock and the watches come first.
	quiet := newQuietClient(used)
	greedy := greedyProcess(o, name, used)
	report, err := greedy.StdoutPipe()
	check("cannot make a pipe", err)
	check("cannot start the neighbour", greedy.Start())
	_, err = fmt.Fscanln(report, &r.single, &r.singleFailed)
	check("the neighbour has ended", err)

	quiet.start(o.duration, r.bound())
	r.greedy = newTally("neighbour")
	_, err = fmt.Fscanln(report, &r.greedy.completed, &r.greedy.failed)
	check("the neighbour has ended", err)
	check("the neighbour has failed", greedy.Wait())
	time.Sleep(recoveryTime)
	r.normal = isNormal(servers)
	r.lockLost = quiet.lockLost(servers)
	r.quiet, r.probes = quiet.finish(), quiet.probes
	lastTerm := highestTerm(servers)
	r.elections = choose(firstTerm == 0 || lastTerm == 0, "?", fmt.Sprint(lastTerm-firstTerm))
	return r
}

func main() {
	var o options
	endpoints := flag.String("endpoints", "", "HOST:PORT of all servers, with commas (required)")
	flag.StringVar(&o.password, "password", "neighbours", "password of root, quiet and greedy")
	flag.StringVar(&o.store, "store", "-", "text of the first column")
	flag.DurationVar(&o.duration, "duration", 7*time.Second, "time for which the neighbour stays")
	flag.DurationVar(&o.limit, "limit", 20*time.Second, "maximum time for the single command")
	alone := flag.Bool("only-neighbour", false, "run the neighbour without the quiet client")
	flag.Parse()
	o.endpoints = strings.Split(*endpoints, ",")
	step := strings.Join(flag.Args(), " ")
	n, known := neighbours()[step]
	switch {
	case step == "header":
		printHeader()
	case *endpoints != "" && step == "prepare":
		prepare(o)
	case *endpoints != "" && known && *alone:
		beGreedy(o, n)
	case *endpoints != "" && known:
		r := measure(o, step)
		r.print(o.store, step)
		if !r.normal {
			os.Exit(exitNotNormal)
		} else if !r.holds() {
			os.Exit(exitMissed)
		}
	default:
		fmt.Fprintln(os.Stderr, "usage: neighbours [FLAG...] header|prepare|NEIGHBOUR\n"+
			"./dev bench neighbours --help lists the neighbours.")
		flag.PrintDefaults()
		os.Exit(2)
	}
}
