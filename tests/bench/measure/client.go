// Package measure has what the generators in objects/ and kubernetes/ share. A run of a generator
// is one step of a benchmark, and prints its figures as lines of a name and a number.
package measure

import (
	"errors"
	"fmt"
	"math"
	"os"
	"strconv"
	"strings"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.uber.org/zap"
)

const RequestTimeout = 10 * time.Second

// Prints a figure, unless it is undefined.
func Report(name string, value float64) {
	if !math.IsNaN(value) && !math.IsInf(value, 0) {
		fmt.Printf("%s\t%s\n", name, strconv.FormatFloat(value, 'f', -1, 64))
	}
}

// Ends the program if there is an error.
func Check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

// Calls `done` at each interval until it returns true. Returns false if the limit is reached first.
func Poll(interval, limit time.Duration, done func() bool) bool {
	for deadline := time.Now().Add(limit); !done(); time.Sleep(interval) {
		if time.Now().After(deadline) {
			return false
		}
	}
	return true
}

// Returns the generator's own process.
func Self() Server { return Server{PID: os.Getpid()} }

// Parses arguments of the form PID,ADDRESS,DIRECTORY.
func ParseServers(arguments []string) (servers []Server) {
	for _, argument := range arguments {
		parts := strings.SplitN(argument, ",", 3)
		pid, err := strconv.Atoi(parts[0])
		if err != nil || pid <= 0 || len(parts) < 3 {
			Check(fmt.Errorf("expected PID,ADDRESS,DIRECTORY instead of %q", argument))
		}
		servers = append(servers, Server{pid, parts[1], parts[2]})
	}
	return servers
}

// Returns a client that sends its requests to the servers in turn.
func Connect(servers []Server) *clientv3.Client {
	quiet := zap.NewProductionConfig()
	quiet.Level.SetLevel(zap.ErrorLevel)
	config := clientv3.Config{LogConfig: &quiet}
	for _, s := range servers {
		config.Endpoints = append(config.Endpoints, s.Address)
	}
	client, err := clientv3.New(config)
	Check(err)
	return client
}

// Waits until the servers serve reads, save no snapshot and use little CPU time, so that they do
// not slow down the next step. Reports their revision.
func Settle(servers []Server, limit time.Duration) {
	used := CPUTimeOf(servers...)
	time.Sleep(time.Second)
	Poll(time.Second, time.Minute, func() bool {
		before := used
		used = CPUTimeOf(servers...)
		for _, s := range servers {
			if s.UnfinishedSnapshotBytes() > 0 {
				return false
			}
		}
		return used.Minus(before).Total() < 0.1
	})
	var revision int64
	var err error
	Poll(100*time.Millisecond, limit, func() bool {
		revision, err = servers[0].Read(false)
		return err == nil
	})
	Check(err)
	Report("revision", float64(revision))
}

// Waits until the server has applied the revision and has answered a linearizable read. Reports the
// seconds since `started`, which is in microseconds since 1970.
func (s Server) AwaitRecovery(revision, started int64, limit time.Duration) {
	serves := func() bool {
		applied, err := s.Read(true)
		if err != nil || applied < revision {
			return false
		}
		_, err = s.Read(false)
		return err == nil
	}
	if !Poll(10*time.Millisecond, limit, serves) {
		Check(errors.New("the restarted server did not serve a read within the time limit"))
	}
	Report("seconds", time.Since(time.UnixMicro(started)).Seconds())
}
