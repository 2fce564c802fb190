// Three servers of anchor or etcd, each on a host of its own, and the clients that write to them.

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"sync"
	"time"
)

// A site is a server with its host. Its client connects from inside the host, and so uses no link.
type site struct {
	*host
	server
	client  *http.Client
	process *exec.Cmd // nil while the server is down
}

type sites struct {
	setup
	all           []*site
	clientSeconds float64 // see timeClient
}

// Creates the hosts, but starts no server.
func newSites(s setup, l link) *sites {
	c := &sites{setup: s}
	for i, h := range newNetwork(s, 3, l) {
		h, name := h, fmt.Sprint("n", i+1)
		dial := func(ctx context.Context, network, address string) (c net.Conn, err error) {
			h.do(func() { c, err = new(net.Dialer).DialContext(ctx, network, address) })
			return c, err
		}
		c.all = append(c.all, &site{host: h,
			server: server{number: name, address: h.ip + ":2379", directory: s.path(name)},
			client: &http.Client{Transport: &http.Transport{
				DialContext: dial, DisableCompression: true, MaxIdleConnsPerHost: 256}}})
	}
	return c
}

// Starts the server with its earlier data, and does not wait. anchor ignores the options.
func (c *sites) start(s *site, etcdOptions ...string) {
	var peers, members []string
	for _, each := range c.all {
		members = append(members, each.number+"=http://"+each.ip+":2380")
		if each != s {
			peers = append(peers, each.ip+":2380")
		}
	}
	if c.System == "anchor" {
		s.process = command(append([]string{c.anchor(), "--id", s.number, "--dir", s.directory,
			"--listen", s.ip, "--port", "2380", "--http-port", "2379", "--bootstrap-expect", "3",
			"--peers", strings.Join(peers, ",")}, c.anchorOptions()...)...)
	} else {
		forPeers, forClients := "http://"+s.ip+":2380", "http://"+s.address
		s.process = command(append([]string{"etcd", "--name", s.number, "--data-dir", s.directory,
			"--listen-peer-urls", forPeers, "--initial-advertise-peer-urls", forPeers,
			"--listen-client-urls", forClients, "--advertise-client-urls", forClients,
			"--initial-cluster", strings.Join(members, ",")}, etcdOptions...)...)
	}
	log := must(os.OpenFile(s.directory+".log", os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o666))
	defer log.Close()
	s.process.Stdout, s.process.Stderr = log, log
	s.do(func() { check(s.process.Start()) })
}

// Returns when the server has ended. Fails if it had ended by itself.
func (s *site) kill() {
	if s.process != nil {
		s.process.Process.Kill()
		if err := s.process.Wait(); err == nil || err.Error() != "signal: killed" {
			fail("the server %s has ended by itself: %v", s.number, err)
		}
		s.process = nil
	}
}

func (c *sites) killAll() {
	for _, s := range c.all {
		s.kill()
	}
}

// Sets both directions of all links of these sites.
func (c *sites) setLinks(l link, of ...*site) {
	l.queue = c.queue()
	for _, s := range of {
		for _, other := range c.all {
			if other != s {
				s.setLinkTo(other.host, l)
				other.setLinkTo(s.host, l)
			}
		}
	}
}

// Returns the median seconds that timePlainTCP measures between two of the hosts.
func (c *sites) timePlainTCP(bytes int) float64 {
	var seconds []float64
	for len(seconds) < 3 {
		seconds = append(seconds, timePlainTCP(c.all[0].host, c.all[1].host, bytes))
	}
	return quantiles(seconds).number("p50")
}

// Returns the median seconds of a request that the server answers by itself. The simulator's clients
// need no such time.
func (s *site) timeClient() float64 {
	var seconds []float64
	// An idle processor wakes slowly, so the requests are spaced like the writes.
	for ; len(seconds) < 20; time.Sleep(50 * time.Millisecond) {
		began := time.Now()
		must(s.request(requestTimeout, "GET", "/version", ""))
		seconds = append(seconds, time.Since(began).Seconds())
	}
	return quantiles(seconds).number("p50")
}

func (s *site) request(timeout time.Duration, method, path, body string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return s.send(ctx, s.client, method, path, body)
}

// The status in etcd's API, which both systems serve.
type siteStatus struct {
	Header struct {
		Member   string `json:"member_id"`
		Revision int64  `json:",string"`
	}
	Leader   string
	RaftTerm int `json:",string"`
	DbSize   int `json:",string"`
}

// Returns zeros if the server does not answer.
func (s *site) state() (status siteStatus) {
	if text, err := s.request(2*time.Second, "POST", "/v3/maintenance/status", "{}"); err == nil {
		check(json.Unmarshal(text, &status))
	}
	return status
}

// Returns the highest term, and the leader of that term or nil.
func (c *sites) leadership() (term int, leader *site) {
	for _, s := range c.all {
		status := s.state()
		if status.RaftTerm > term {
			term, leader = status.RaftTerm, nil
		}
		if status.RaftTerm == term && status.Leader != "" && status.Leader == status.Header.Member {
			leader = s
		}
	}
	return term, leader
}

// Waits until each running server has acknowledged a write. Returns the leader, or nil after a
// minute.
func (c *sites) awaitLeader() (leader *site) {
	poll(100*time.Millisecond, time.Minute, func() bool {
		for _, s := range c.all {
			if s.process != nil && c.put(s, "key", 1) != nil {
				return false
			}
		}
		_, leader = c.leadership()
		return leader != nil
	})
	return leader
}

// Writes an incompressible value, and does not repeat the request.
func (c *sites) put(s *site, key string, bytes int) error {
	if c.System == "anchor" {
		return errorOf(s.request(requestTimeout, "PUT", "/kv/"+key, string(randomBytes(bytes))))
	}
	body := must(json.Marshal(map[string][]byte{"key": []byte(key), "value": randomBytes(bytes)}))
	return errorOf(s.request(requestTimeout, "POST", "/v3/kv/put", string(body)))
}

// Returns whether a write was certainly not applied. etcd answers 503 to a timeout too.
func (c *sites) isRefusal(err error) bool {
	if c.System == "anchor" {
		return errors.Is(err, httpStatus(503))
	}
	return errors.Is(err, httpStatus(429)) || strings.Contains(err.Error(), "no leader")
}

// Begins writes at each server in turn, however slow the answers are. The result stops that, waits
// for the answers, and returns the figures. "failed" leaves out the writes that were excused when
// they began, and "excused" is their share of all writes. `excused` may be nil.
func (c *sites) startWrites(w writeLoad, excused func(*site) bool) func() figures {
	var mutex sync.Mutex
	var running sync.WaitGroup
	var seconds []float64
	turn, excuses, refused, unknown, failed := 0, 0, 0, 0, 0
	write := func(s *site, mayFail bool) {
		defer running.Done()
		began := time.Now()
		err := c.put(s, "key", w.valueBytes)
		mutex.Lock()
		defer mutex.Unlock()
		if err == nil {
			seconds = append(seconds, time.Since(began).Seconds())
		} else if failed += choose(mayFail, 0, 1); c.isRefusal(err) {
			refused++
		} else {
			unknown++
		}
	}
	firstTerm, _ := c.leadership()
	stop := every(time.Duration(float64(time.Second)/w.rate), func() {
		s := c.all[turn%len(c.all)]
		mayFail := excused != nil && excused(s)
		turn, excuses = turn+1, excuses+choose(mayFail, 1, 0)
		running.Add(1)
		go write(s, mayFail)
	})
	return func() figures {
		stop()
		running.Wait()
		term, _ := c.leadership()
		return figures{"elections": term - firstTerm, "writes": len(seconds), "refused": refused,
			"unknown": unknown, "failed": failed, "excused": float64(excuses) / float64(turn)}.
			add("", quantiles(seconds))
	}
}
