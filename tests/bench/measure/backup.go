package main

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"os"
	"strconv"
	"time"
)

const backupHelp = `./dev bench backup [--s3] [MEGABYTES [SECONDS]]

Measures a continuous backup of the objects and updates of "./dev bench objects", with default
options and a key, into a directory on the servers' disk. --s3: into MinIO on that disk; MINIO is
its path. The defaults are 2000 MB and 60 seconds.

The updates run for SECONDS each without the agent, with it, and without it again. The agent's
first snapshot is stored before its turn. After that turn, they run while it stores another.`

var backupTable = []line{
	{"updates a second before and after the agent runs", "{before}, {after}"},
	{"updates a second with the agent", "{rate}"},
	{"lag, median and maximum", "{lag.p50 s}, {lag.max s}"},
	{"bytes stored for each byte of a value", "{stored}"},
	{"the agent's CPU time for an update", "{cpu us}"},
	{"the agent's peak memory", "{memory MiB}"},
	{"a snapshot, when idle and during updates", "{first_snapshot s}, {snapshot.seconds s}"},
	{"updates a second and maximum lag during a snapshot", "{snapshot.rate}, {snapshot.lag.max s}"},
	{"size of the backup", "{size MiB}"},
	{"`backup verify`: time, memory", "{verify.seconds s}, {verify.memory MiB}"},
	{"`backup restore`: time, memory", "{restore.seconds s}, {restore.memory MiB}"},
}

const backupLimit = 15 * time.Minute

func backup() measurement {
	return measurement{help: backupHelp, options: options{"s3": {}}, operands: positive,
		part: measureBackup, run: func(r *run) {
			if len(r.Operands) > 2 {
				fail("expected at most MEGABYTES and SECONDS")
			}
			r.Operands = append(r.Operands, []string{"2000", "60"}[len(r.Operands):]...)
			printRows("", backupTable, r.measure(r.setup)...)
		}}
}

func measureBackup(c *cluster) {
	target, key := c.path("target"), make([]byte, 32)
	url := target
	must(rand.Read(key))
	check(os.WriteFile(c.path("key"), key, 0o600))
	if c.has("s3", "yes") {
		url = "s3://bucket/anchor?endpoint=http://127.0.0.1:19208"
		defer startMinio(c, target)()
	}
	c.start(3)
	title := choose(url == target, "directory", "S3") +
		fmt.Sprint(", level ", c.setting("feature_level"))
	s := newStore(c, must(strconv.Atoi(c.Operands[0])))
	s.fill(backupLimit)
	updateRate := func() any {
		progress("updates for %s s", c.Operands[1])
		settle(c.servers, backupLimit)
		return s.update(must(time.ParseDuration(c.Operands[1]+"s")), 0, backupLimit)["rate"]
	}
	revision := func() int64 { return must(c.servers[0].read(false)) }
	report(title, figures{"before": updateRate()})

	began := time.Now()
	agent, finishAgent, stopAgent := startAgent(c, url)
	report(title, figures{"first_snapshot": time.Since(began).Seconds()})
	firstRevision, firstBytes, meter := revision(), fileBytes(target), startMeter(agent)
	report(title, figures{"rate": updateRate()})
	report(title, finishAgent())
	updates := int(revision() - firstRevision)
	report(title, figures{"stored": (fileBytes(target) - firstBytes) / float64(updates*objectBytes),
		"cpu": meter(updates)["cpu"], "memory": agent.memory(peakResident)})
	stopAgent()

	// With this option a snapshot is due immediately, since the data has changed.
	began = time.Now()
	agent, finishAgent, stopAgent = startAgent(c, url, "--snapshot-every", "1s")
	var sum, turns float64
	await("a snapshot in the backup", 0, 2*backupLimit, func() bool {
		sum, turns = sum+s.update(10*time.Second, 0, backupLimit).number("rate"), turns+1
		return bytes.Contains(must(os.ReadFile(c.path("agent.log"))), []byte("stored a snapshot"))
	})
	report(title, figures{"snapshot.seconds": time.Since(began).Seconds()})
	report(title, figures{"snapshot.rate": sum / turns}.add("snapshot.", finishAgent()))
	note("With a snapshot during updates, the agent needs %.0f MiB.",
		agent.memory(peakResident)/mebibyte)
	stopAgent()
	report(title, figures{"after": updateRate()})

	c.close()
	for _, n := range c.servers {
		check(os.RemoveAll(n.directory))
	}
	report(title, figures{"size": fileBytes(target)})
	for _, verb := range [][]string{{"verify"},
		{"restore", "--dir", c.path("restored"), "--id", "n1", "--advertise", "127.0.0.1:19101"}} {
		words, used := c.timed(append(append(c.anchorctl("backup"), verb...),
			"--from", url, "--key-file", c.path("key")))
		check(command(words...).Run())
		report(title, figures{}.add(verb[0]+".", used()))
	}
}

// Returns when the backup is complete. `finish` returns the lag since then, and waits until the
// backup is complete again.
func startAgent(c *cluster, url string, flags ...string) (
	agent *server, finish func() figures, stop func()) {
	agent = &server{address: "127.0.0.1:19209"}
	flags = append(flags, "--to", url, "--key-file", c.path("key"),
		"--endpoints", c.endpoints(), "--metrics-listen", agent.address)
	agent.pid, stop = c.spawn("agent", append(c.anchorctl("backup", "run"), flags...)...)
	awaitBackup := func() {
		now := float64(time.Now().Unix())
		await("the backup", 500*time.Millisecond, backupLimit, func() bool {
			agent.proc("status") // fails if the agent has ended
			return agent.metrics().number("backup_last_success_timestamp_seconds") > now
		})
	}
	awaitBackup()
	var lags []float64
	stopSampling := every(200*time.Millisecond, func() {
		if lag, known := agent.metrics()["backup_lag_seconds"].(float64); known {
			lags = append(lags, lag)
		}
	})
	return agent, func() figures {
		stopSampling()
		awaitBackup()
		note("The backup has %s gaps.", agent.metrics().fill("{backup_gaps_total}"))
		return figures{}.add("lag.", quantiles(lags))
	}, stop
}

func startMinio(c *cluster, directory string) (stop func()) {
	minio, secret := &server{address: "127.0.0.1:19208"}, make([]byte, 16)
	if os.Getenv("MINIO") == "" {
		fail("set MINIO to the path of the S3 server")
	}
	must(rand.Read(secret))
	password := fmt.Sprintf("%x", secret)
	os.Setenv("AWS_ACCESS_KEY_ID", "anchor")
	os.Setenv("AWS_SECRET_ACCESS_KEY", password)
	os.Setenv("MINIO_ROOT_PASSWORD", password)
	check(os.MkdirAll(directory+"/bucket", 0o777))
	_, stop = c.spawn("minio", "env", "HOME="+c.Directory, "MINIO_ROOT_USER=anchor",
		"MINIO_BROWSER=off", "MINIO_UPDATE=off", os.Getenv("MINIO"),
		"server", "--quiet", "--address", minio.address, directory)
	await("MinIO's start", 200*time.Millisecond, startLimit,
		func() bool { return minio.answers("/minio/health/cluster") })
	return stop
}
