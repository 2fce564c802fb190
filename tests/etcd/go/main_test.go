// Tests of anchor's etcd API. ../go_clients.sh compiles them together with the examples of etcd's
// client library, starts the servers, and selects the tests for each cluster by their names.
package etcd

import (
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/functional/runner"
	"google.golang.org/grpc/grpclog"
)

// The time after which a test stops waiting and fails.
const patience = time.Minute

var (
	long = flag.Bool("long", false, "run the long variants")
	seed = flag.Int64("seed", 1, "the seed of the differential test")

	// The library's examples use these three names.
	endpoints      = strings.Split(os.Getenv("ANCHOR_ENDPOINTS"), ",")
	dialTimeout    = patience
	requestTimeout = patience
)

func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == "etcd-runner" {
		os.Args = os.Args[1:]
		runner.Start()
		return
	}
	clientv3.SetLogger(grpclog.NewLoggerV2(io.Discard, io.Discard, io.Discard))
	os.Exit(m.Run())
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// Compares the printed forms, so that numbers of different types can be equal.
func equal(t *testing.T, what string, got, want any) {
	t.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Fatalf("%s: got %.2000s, want %.2000s", what, fmt.Sprint(got), fmt.Sprint(want))
	}
}

func eventually(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for deadline := time.Now().Add(patience); !holds(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("timed out waiting until %s", what)
		}
	}
}

// Runs anchorctl and returns its standard output.
func anchorctl(t *testing.T, arguments ...string) string {
	t.Helper()
	command := exec.Command("anchorctl", append([]string{"-q"}, arguments...)...)
	command.Stderr = os.Stderr
	output, err := command.Output()
	if err != nil {
		t.Fatalf("anchorctl %v: %v", arguments, err)
	}
	return strings.TrimSpace(string(output))
}

// Returns a client of etcd's library, which retries requests and resumes streams.
func libraryClient(t *testing.T, config clientv3.Config) *clientv3.Client {
	t.Helper()
	config.DialTimeout = patience
	c, err := clientv3.New(config)
	check(t, err)
	t.Cleanup(func() { c.Close() })
	return c
}
