// What `anchor-sim try` predicts for a condition.

package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"path/filepath"
	"strings"
	"time"
)

// Runs `try` for this simulated time, with the options of the condition and these further ones.
type simulator func(duration time.Duration, options ...string) figures

// The simulated time of the first fault. The cluster has a leader by then.
const faultTime = 3 * time.Second

// Returns a time as `try` reads it.
func simulated(d time.Duration) string {
	return fmt.Sprint(float64(d.Microseconds())/1000, "ms")
}

// Returns the figures of the prediction, with the names of the measured ones.
func predict(s setup, c condition, measured figures) figures {
	common := []string{filepath.Join(s.Programs, "anchor-sim"), "try", "--seeds", "5", "-o", "json",
		"--rtt", measured.fill("{round_trip/ms}ms"), "--disk", measured.fill("{sync/ms}ms"),
		"--rate", fmt.Sprint(math.Round(1000*c.rate) / 1000)}
	if c.link.megabits > 0 {
		common = append(common, "--bandwidth", fmt.Sprint(c.link.megabits, "Mbit"),
			"--queue", simulated(c.link.queue))
	}
	if c.link.lossPercent > 0 {
		common = append(common, "--loss", fmt.Sprint(c.link.lossPercent, "%"))
	}
	if c.valueBytes != smallValue {
		common = append(common, "--value-size", fmt.Sprint(c.valueBytes>>10, "KiB"))
	}
	var failure error
	f := c.scenario.predict(c, measured, func(duration time.Duration, options ...string) figures {
		f, err := runTry(append(append(common, "--time", simulated(duration)), options...))
		failure = choose(failure == nil, err, failure)
		// `try` does not tell at which server a write has failed, so this is a lower bound.
		failed := f.number("refused") + f.number("unknown")
		f["failed"] = failed - larger(math.Ceil(f.number("writes")*measured.number("excused")), 0)
		// Its writes include the failed ones.
		f["writes"] = f.number("writes") - failed
		return f
	})
	if failure != nil {
		return figures{"problem": failure.Error(), "unpredicted": "yes"}
	}
	if f["p50"] != nil {
		f["p50"] = f.number("p50") + measured.number("client")
	}
	return f
}

// Returns the median of each figure over the seeds. A time that never came is missing.
func runTry(words []string) (figures, error) {
	progress("%s", strings.Join(words, " "))
	var output, messages bytes.Buffer
	try := command(words...)
	try.Stdout, try.Stderr = &output, &messages
	check(try.Start())
	defer time.AfterFunc(10*time.Minute, func() { try.Process.Kill() }).Stop()
	var all map[string]any
	if err := try.Wait(); err != nil || json.Unmarshal(output.Bytes(), &all) != nil {
		reason, _, _ := strings.Cut(strings.TrimSpace(messages.String()+output.String()), "\n")
		return figures{}, fmt.Errorf("try has failed (%v): %.200s", try.ProcessState, reason)
	}
	f := figures{}
	for key, name := range map[string]string{
		"elections": "elections", "writes": "writes", "refused_writes": "refused",
		"unknown_outcomes": "unknown", "usual_write_us": "p50", "failover_us": "failover",
		"catch_up_us": "catch_up", "snapshot_percent": "sent_percent",
	} {
		seeds, _ := all[key].(map[string]any)
		if median, is := seeds["median"].(float64); is {
			f[name] = median / choose(strings.HasSuffix(key, "_us"), 1e6, 1.0)
		}
	}
	return f, nil
}
