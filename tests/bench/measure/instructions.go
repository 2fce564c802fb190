package main

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"
)

const instructionsHelp = `./dev bench instructions [OPTION...] [DIRECTORY...]

Counts the instructions of all servers for one put, with valgrind. 256 clients write through the
leader on 16 connections. The figure varies by some percent. The options and their defaults are
--size 3, --seconds 20 and --value-bytes 256. With --quotas N, this version has quotas on N
prefixes, one of which has the keys, and is also compared with itself without them.

Each DIRECTORY has the anchor of another version, with which this one is compared. What the idle
servers need in the same time is subtracted, since valgrind slows only the puts down. Versions up to
1ac75ca do not start under valgrind. The profiles stay in build/bench/instructions.`

var instructionsTable = []line{
	{"version", "{title}"},
	{"instructions for each put", "{instructions}"},
	{"this version needs more", "{more %}"},
}

func instructions() measurement {
	return measurement{
		help: instructionsHelp, operands: "[^-].*", part: countInstructions,
		options: options{"size": {"3", positive}, "seconds": {"20", positive},
			"value-bytes": {"256", positive}, "quotas": {"0", "[0-9]+"}},
		run: func(r *run) {
			own := figures{}.add("", find(r.measure(r.setup), "put"))
			rows := []figures{own.add("", figures{"title": "this version"})}
			compare := func(title string, on setup) {
				other := figures{}.add("", find(r.measure(on), "put"))
				more := own.number("instructions")/other.number("instructions") - 1
				rows = append(rows, other.add("", figures{"title": title, "more": more}))
			}
			if r.number("quotas") > 0 {
				r.Options["quotas"] = "0"
				compare("this version without quotas", r.setup)
			}
			for _, directory := range r.Operands {
				compare(directory, r.on(directory))
			}
			printColumns(instructionsTable, rows)
		},
	}
}

func countInstructions(c *cluster) {
	script := fmt.Sprintf("#!/bin/sh\nexec valgrind -q --tool=callgrind %q %q \"$@\"\n",
		"--callgrind-out-file="+c.path("profile.%p"), c.anchor())
	check(os.WriteFile(c.path("anchor"), []byte(script), 0o777))
	check(os.Symlink(c.Build+"/anchorctl", c.path("anchorctl")))
	// Under valgrind, the leader would count as starved and hand over. Releases have no such moves.
	const stay = "--no-moves-for-speed"
	help := must(exec.Command(c.anchor(), "--help").Output())
	if bytes.Contains(help, []byte(stay)) {
		c.ServerOptions = append(c.ServerOptions, stay)
	}
	c.Programs = c.Directory
	c.ServerOptions = append(c.ServerOptions,
		"--io-threads", "0", "--slow-request", "0s", "--election-timeout", "3s")
	c.start(c.number("size"))
	for i := 0; i < c.number("quotas"); i++ {
		prefix := choose(i == 0, "bench-", fmt.Sprintf("%c%d/", 'a'+i%3, i))
		must(c.leader().ask("POST", "/quotas/prefix",
			fmt.Sprintf(`{"prefix":%q,"bytes":1000000000,"keys":1000000}`, prefix)))
	}
	put := func(seconds string) figures {
		return must(runBench(c.anchorctl(strings.Fields("bench put -q -o json --clients 256 " +
			"--connections 16 --keys 1000 --warmup 0s --endpoints " + c.leader().address +
			" --value-bytes " + c.Options["value-bytes"] + " --duration " + seconds + "s")...)...))
	}
	// Returns the servers' instructions since the last call, and leaves them in profile.PID.N.
	dumps := 0
	dump := func() (sum float64) {
		dumps++
		for _, s := range c.servers {
			vgdb := command("vgdb", fmt.Sprint("--pid=", s.pid), "dump")
			vgdb.Stderr = nil
			check(vgdb.Run())
			profile := must(os.ReadFile(c.path(fmt.Sprintf("profile.%d.%d", s.pid, dumps))))
			sum += numberAfter(profile, "\ntotals:")
		}
		return sum
	}
	// The idle time comes first, because puts leave work for later, such as a checkpoint.
	dump()
	time.Sleep(c.seconds("seconds"))
	idle := dump()
	put("3")
	dump()
	puts := put(c.Options["seconds"]).number("ops")
	report("put", figures{"instructions": (dump() - idle) / puts})
}
