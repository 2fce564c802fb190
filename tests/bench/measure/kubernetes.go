// The generator of kubernetes.sh. Each run is one step of the benchmark, and prints its figures as
// lines of a name and a number.
//
//	generator [FLAGS] STEP [PID,ADDRESS,DIRECTORY...]
package main

import (
	"errors"
	"flag"
	"time"

	"../measure"
)

// Maximum time for a restart, and for the watches to catch up.
const waitLimit = 5 * time.Minute

// Reports the sizes from which the script chooses the number of copies and the quotas.
func describe(r recording) {
	largest := map[string]int{}
	for _, w := range r {
		key := w.keyInCopy(0)
		if size := len(key) + len(w.value); size > largest[key] {
			largest[key] = size
		}
	}
	dataBytes := 0
	for _, size := range largest {
		dataBytes += size
	}
	measure.Report("writes", float64(len(r)))
	measure.Report("value_bytes", float64(r.valueBytes()))
	measure.Report("keys", float64(len(largest)))
	measure.Report("most_data_bytes", float64(dataBytes))
}

// Replays the recording and lists the result. The first server must be the leader.
func replayAndList(r recording, copies int, servers []measure.Server) {
	leader := startSampling(servers[0])
	load := newReplay(r, copies, servers)
	writes, valueBytes := float64(copies*len(r)), float64(copies*r.valueBytes())

	deviceBefore := bytesWrittenToDevice(servers[0].Directory)
	serversBefore, selfBefore := measure.CPUTimeOf(servers...), measure.CPUTimeOf(measure.Self())
	began := time.Now()
	load.run()
	measure.Report("rate", writes/time.Since(began).Seconds())
	measure.Report("servers_us",
		1e6*measure.CPUTimeOf(servers...).Minus(serversBefore).Total()/writes)
	measure.Report("generator_us",
		1e6*measure.CPUTimeOf(measure.Self()).Minus(selfBefore).Total()/writes)
	measure.Report("amplification",
		(bytesWrittenToDevice(servers[0].Directory)-deviceBefore)/valueBytes/float64(len(servers)))
	measure.Report("repeated", float64(load.repeated.Load()))

	expected := load.expected()
	began = time.Now()
	dataBytes := load.listAndVerify(expected)
	measure.Report("list_seconds", time.Since(began).Seconds())
	measure.Report("data_bytes", float64(dataBytes))
	leader.stopAndReport()
}

func main() {
	path := flag.String("recording", "", "describe, replay: the recording")
	copies := flag.Int("copies", 1, "replay: number of copies")
	revision := flag.Int64("revision", 0, "recovery: the revision to wait for")
	started := flag.Int64("started", 0, "recovery: the server's start, in µs since 1970")
	flag.Parse()
	step := flag.Arg(0)
	if step != "describe" && flag.NArg() < 2 {
		measure.Check(errors.New("expected a step and servers; see kubernetes.sh"))
	}
	servers := measure.ParseServers(flag.Args()[1:])
	switch step {
	case "describe":
		describe(readRecording(*path))
	case "replay":
		replayAndList(readRecording(*path), *copies, servers)
	case "settle":
		measure.Settle(servers, waitLimit)
	case "recovery":
		servers[0].AwaitRecovery(*revision, *started, waitLimit)
	default:
		measure.Check(errors.New("unknown step " + step))
	}
}
