package etcd

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"go.etcd.io/etcd/clientv3"
	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
)

// A client of the library with a password, a watch and a lease.
type member struct {
	client  *clientv3.Client
	lease   clientv3.LeaseID
	latest  atomic.Value // the last value that the watch has seen
	renewed atomic.Int64 // the number of renewals that were answered
}

// Tells `lost` if the watch or the renewal of the lease ends.
func (m *member) start(ctx context.Context, user string, ttl int64, lost chan<- string) (err error) {
	m.client, err = clientv3.New(clientv3.Config{Context: ctx, Endpoints: endpoints,
		Username: user, Password: password, DialTimeout: 10 * patience})
	if err != nil {
		return err
	}
	events := m.client.Watch(ctx, "app/fleet", clientv3.WithCreatedNotify())
	if created := <-events; !created.Created {
		return fmt.Errorf("no watch: %w", created.Err())
	}
	granted, err := m.client.Grant(ctx, ttl)
	if err != nil {
		return err
	}
	m.lease = granted.ID
	renewals, err := m.client.KeepAlive(ctx, m.lease)
	go func() {
		answered := time.Now()
		for range renewals {
			m.renewed.Add(1)
			answered = time.Now()
		}
		// The library gives up after a TTL without an answer. An earlier end is an expiry.
		lost <- fmt.Sprint("the lease of ", user, ", last renewed ", time.Since(answered), " ago")
	}()
	go func() {
		var reason error
		for answer := range events {
			reason = answer.Err()
			for _, event := range answer.Events {
				m.latest.Store(string(event.Kv.Value))
			}
		}
		lost <- fmt.Sprint("the watch of ", user, ": ", reason)
	}()
	return err
}

type fleet struct {
	t       *testing.T
	members []member
	lost    chan string
}

// Starts the clients together. Requires: the users fleet0 and so on exist.
func startFleet(t *testing.T, size, users int, ttl int64) fleet {
	ctx, cancel := context.WithCancel(context.Background())
	f := fleet{t, make([]member, size), make(chan string, 2*size)}
	var started sync.WaitGroup
	for i := range f.members {
		started.Add(1)
		go func(i int) {
			defer started.Done()
			if err := f.members[i].start(ctx, fmt.Sprint("fleet", i%users), ttl, f.lost); err != nil {
				t.Errorf("client %d: %v", i, err)
			}
		}(i)
	}
	started.Wait()
	t.Cleanup(cancel)
	if t.Failed() {
		t.FailNow()
	}
	return f
}

// Checks that a write reaches all watches, and that no client has given anything up.
func (f fleet) expectAlive(value string) {
	anchorctl(f.t, "put", "app/fleet", value, "--timeout", "1m")
	for i := range f.members {
		eventually(f.t, "each watch sees "+value, func() bool {
			if len(f.lost) > 0 {
				f.t.Fatalf("%s: lost %s", value, <-f.lost)
			}
			return f.members[i].latest.Load() == value
		})
	}
}

// Checks that each client renews its lease from now on, so that it lasts beyond `ttl` seconds. With
// `wait`, these seconds pass first.
func (f fleet) expectLeasesOutlast(ttl int64, wait bool) {
	end := time.Now().Add(time.Duration(ttl) * time.Second)
	for i := range f.members {
		f.members[i].renewed.Store(0)
	}
	if wait {
		time.Sleep(time.Until(end) + time.Second)
	}
	c := dial(f.t, endpoints[0]).asRoot()
	for i := range f.members {
		m := &f.members[i]
		eventually(f.t, fmt.Sprint("client ", i, " renews its lease"), func() bool {
			asked := time.Now()
			left := time.Duration(c.timeToLive(int64(m.lease)).TTL) * time.Second
			if left < 0 {
				f.t.Fatalf("the lease of client %d has expired on the server", i)
			}
			return m.renewed.Load() > 0 && asked.Add(left).After(end)
		})
	}
	f.expectAlive("later")
}

func addFleetUsers(t *testing.T, from, to int) {
	anchorctl(t, "role", "set", "fleet", "--read", "app/", "--write", "app/")
	file := passwordFile(t, password)
	for i := from; i < to; i++ {
		anchorctl(t, "user", "add", fmt.Sprint("fleet", i), "--role", "fleet", "--password-file", file)
	}
}

func TestFleetKeepsStreamsWhenAccessControlIsEnabled(t *testing.T) {
	const ttl = 5
	addFleetUsers(t, 0, 2)
	f := startFleet(t, 12, 2, ttl)
	anonymous := dial(t, endpoints[0]).watch(watchKey("app/fleet"))
	f.expectAlive("open")
	anonymous.events(1)
	anchorctl(t, "auth", "enable", "--insecure-peers")
	f.expectAlive("enabled")
	anonymous.expectRefusal(errNoCredentials)
	f.expectLeasesOutlast(ttl, true)
}

// The script starts each server again when it has ended. In the long variant, each client has a
// user of its own, and verifying all passwords again would take much longer than the leases last.
func TestFleetSurvivesRollingRestart(t *testing.T) {
	const size, ttl = 1000, 20
	users := 30
	if *long {
		users = size
	}
	addFleetUsers(t, 2, users)
	f := startFleet(t, size, users, ttl)
	for _, address := range endpoints {
		c := dial(t, address).asRoot()
		ended := c.watch(watchKey("app/none"))
		check(t, c.signal(syscall.SIGTERM))
		_ = ended.end()
		eventually(t, address+" is back", func() bool {
			answer, err := http.Get("http://" + address + "/readyz")
			return err == nil && answer.Body.Close() == nil && answer.StatusCode == http.StatusOK
		})
		f.expectAlive("restarted " + address)
	}
	f.expectLeasesOutlast(ttl, *long)
}

func TestFleetAvoidsRemovedServer(t *testing.T) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	config := clientv3.Config{Endpoints: endpoints, Username: "fleet0", Password: password}
	before := libraryClient(t, config)
	all := []client{dial(t, endpoints[0]).asRoot(), dial(t, endpoints[2]).asRoot()}
	ended := all[1].watch(watchKey("app/none"))
	anchorctl(t, "member", "remove", "node3", "--yes")
	_ = ended.end()
	eventually(t, "the others have a leader", func() bool {
		_, err := all[0].call(put("app/a", ""))
		return err == nil
	})
	for _, library := range []*clientv3.Client{before, libraryClient(t, config)} {
		for i := 0; i < 30; i++ {
			_, err := library.Put(ctx, "app/a", "")
			check(t, err)
		}
	}
	request, err := http.NewRequest("POST", "http://"+endpoints[2]+"/v3/kv/put",
		strings.NewReader(`{"key":"YQ=="}`))
	check(t, err)
	request.Header.Set("Authorization", os.Getenv("ANCHOR_TOKEN"))
	answer, err := http.DefaultClient.Do(request)
	check(t, err)
	check(t, answer.Body.Close())
	equal(t, "status over HTTP", answer.StatusCode, http.StatusServiceUnavailable)

	anchorctl(t, "member", "add", "node4", "127.0.0.1:1")
	all[0].revision()
	for _, m := range all[0].must(&pb.MemberListRequest{}).(*pb.MemberListResponse).Members {
		equal(t, "client URLs of "+m.Name, len(m.ClientURLs) == 0, m.Name == "node4")
	}
}
