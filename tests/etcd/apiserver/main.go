// The client of apiserver.sh. Each run is one step of the test: it writes or lists ConfigMaps
// through kube-apiserver, prints how long that took, and fails on a wrong result.
//
//	client [FLAGS] create|update|list
//	client [FLAGS] kill-leader PID,ADDRESS...
package main

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"math/rand"
	"net/http"
	"net/url"
	"os"
	"reflect"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

const (
	writers      = 32
	pageSize     = 500
	payloadBytes = 10000
	patience     = 2 * time.Minute // for one write with all its attempts, or for one page
	stateFile    = "acknowledged.json"
)

type metadata struct {
	Name            string `json:"name,omitempty"`
	ResourceVersion string `json:"resourceVersion,omitempty"`
	Continue        string `json:"continue,omitempty"`
}

type configMap struct {
	Metadata metadata          `json:"metadata"`
	Data     map[string]string `json:"data"`
}

// The last write of an object that kube-apiserver has acknowledged.
type acknowledgement struct {
	Version         int // 1 after the creation
	ResourceVersion string
}

type test struct {
	client       http.Client
	collection   string // the URL of the ConfigMaps
	token        string
	acknowledged []acknowledgement // for each object; only one writer uses an element

	written  atomic.Int64
	repeated atomic.Int64 // attempts that failed

	mutex   sync.Mutex
	slowest time.Duration
}

func fail(format string, arguments ...interface{}) {
	fmt.Fprintf(os.Stderr, "FAILED: "+format+"\n", arguments...)
	os.Exit(1)
}

func check(err error) {
	if err != nil {
		fail("%v", err)
	}
}

func nameOf(object int) string { return fmt.Sprintf("object-%08d", object) }

// Returns contents that are different for each version of each object.
func contents(object, version int) map[string]string {
	noise := make([]byte, payloadBytes*3/4)
	rand.New(rand.NewSource(int64(version*10_000_019 + object))).Read(noise)
	return map[string]string{
		"version": strconv.Itoa(version), "payload": base64.StdEncoding.EncodeToString(noise)}
}

// Sends a request, and decodes a successful answer. The status is 0 if no answer has arrived.
func (t *test) call(method, path string, body []byte, answer interface{}) (int, error) {
	request, err := http.NewRequest(method, t.collection+path, bytes.NewReader(body))
	check(err)
	request.Header.Set("Authorization", "Bearer "+t.token)
	request.Header.Set("Content-Type", "application/json")
	response, err := t.client.Do(request)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		return 0, err
	}
	if response.StatusCode >= 300 {
		return response.StatusCode, fmt.Errorf("%s %s: %.300s", method, path, text)
	}
	check(json.Unmarshal(text, answer))
	return response.StatusCode, nil
}

// Writes the next version of an object, on condition that the acknowledged one is stored. So a lost
// write causes a conflict, and a later write cannot hide the loss.
func (t *test) write(object int) {
	last, name, start := &t.acknowledged[object], nameOf(object), time.Now()
	next := configMap{metadata{Name: name, ResourceVersion: last.ResourceVersion},
		contents(object, last.Version+1)}
	body, err := json.Marshal(next)
	check(err)
	method, path := "PUT", "/"+name
	if last.Version == 0 {
		method, path = "POST", ""
	}
	var stored configMap
	for attempt := 1; ; attempt++ {
		status, err := t.call(method, path, body, &stored)
		if status == http.StatusConflict && attempt > 1 {
			// An earlier attempt may have been applied although it failed.
			status, err = t.call("GET", "/"+name, nil, &stored)
		}
		if err == nil {
			break
		}
		temporary := status == 0 || status == http.StatusTooManyRequests || status >= 500
		if !temporary || time.Since(start) > patience {
			fail("cannot write %s after its version %d: %v", name, last.Version, err)
		}
		if t.repeated.Add(1) == 1 {
			fmt.Printf("  the first failed attempt: %s\n", strings.TrimSpace(err.Error()))
		}
		time.Sleep(100 * time.Millisecond)
	}
	if !reflect.DeepEqual(stored.Data, next.Data) {
		fail("%s has version %s or wrong contents after the write of version %d",
			name, stored.Data["version"], last.Version+1)
	}
	*last = acknowledgement{last.Version + 1, stored.Metadata.ResourceVersion}
	t.written.Add(1)
	t.mutex.Lock()
	defer t.mutex.Unlock()
	if latency := time.Since(start); latency > t.slowest {
		t.slowest = latency
	}
}

// Runs all writers, and saves what was acknowledged. Writer N owns the objects N, N + writers, ...
func (t *test) runWriters(step string, writer func(first int)) {
	var running sync.WaitGroup
	start := time.Now()
	for number := 0; number < writers; number++ {
		running.Add(1)
		go func(number int) {
			defer running.Done()
			writer(number)
		}(number)
	}
	running.Wait()
	seconds := time.Since(start).Seconds()
	fmt.Printf("%s: %d writes in %.1f s, %.0f a second; the slowest took %.2f s; %d attempts failed\n",
		step, t.written.Load(), seconds, float64(t.written.Load())/seconds, t.slowest.Seconds(),
		t.repeated.Load())
	state, err := json.Marshal(t.acknowledged)
	check(err)
	check(os.WriteFile(stateFile, state, 0o600))
}

// Lets each writer write one in `stride` of its objects.
func (t *test) writeOnce(step string, stride int) {
	t.runWriters(step, func(first int) {
		for object := first; object < len(t.acknowledged); object += stride * writers {
			t.write(object)
		}
	})
}

// Returns the process of the anchor server that leads. Each server is given as PID,ADDRESS.
func (t *test) leader(servers []string) int {
	for _, server := range servers {
		process, address, _ := strings.Cut(server, ",")
		response, err := t.client.Get("http://" + address + "/status")
		check(err)
		var status struct{ Role string }
		check(json.NewDecoder(response.Body).Decode(&status))
		response.Body.Close()
		if pid, err := strconv.Atoi(process); err == nil && pid > 0 && status.Role == "Leader" {
			return pid
		}
	}
	fail("anchor has no leader")
	return 0
}

// Kills the leader during updates, and goes on until the other servers have accepted many more.
func (t *test) killLeader(servers []string) {
	const writesBefore, writesAfter = 1000, 2000
	var finished atomic.Bool
	awaitWrites := func(count int64) {
		for goal := t.written.Load() + count; t.written.Load() < goal; {
			time.Sleep(10 * time.Millisecond)
		}
	}
	go func() {
		awaitWrites(writesBefore)
		check(syscall.Kill(t.leader(servers), syscall.SIGKILL))
		awaitWrites(writesAfter)
		finished.Store(true)
	}()
	t.runWriters("update while the leader is killed", func(first int) {
		owned := (len(t.acknowledged) - first + writers - 1) / writers
		for !finished.Load() {
			t.write(first + writers*rand.Intn(owned))
		}
	})
}

// Lists all objects in pages. They must be exactly the acknowledged ones, in order.
func (t *test) list() {
	var previous metadata
	object, pages, start := 0, 0, time.Now()
	for pages == 0 || previous.Continue != "" {
		var page struct {
			Metadata metadata
			Items    []configMap
		}
		query := fmt.Sprintf("?limit=%d&continue=%s", pageSize, url.QueryEscape(previous.Continue))
		_, err := t.call("GET", query, nil, &page)
		check(err)
		if len(page.Items) > pageSize {
			fail("a page has %d objects, but the limit is %d", len(page.Items), pageSize)
		}
		if pages > 0 && page.Metadata.ResourceVersion != previous.ResourceVersion {
			fail("a page at revision %s follows one at %s",
				page.Metadata.ResourceVersion, previous.ResourceVersion)
		}
		for _, item := range page.Items {
			t.verify(object, item)
			object++
		}
		previous = page.Metadata
		pages++
	}
	if object != len(t.acknowledged) {
		fail("the list has %d objects instead of %d", object, len(t.acknowledged))
	}
	fmt.Printf("list: %d objects in %d pages in %.1f s, all as acknowledged\n",
		object, pages, time.Since(start).Seconds())
}

func (t *test) verify(object int, item configMap) {
	if object >= len(t.acknowledged) || item.Metadata.Name != nameOf(object) {
		fail("the list has %s at position %d", item.Metadata.Name, object)
	}
	last := t.acknowledged[object]
	if item.Metadata.ResourceVersion != last.ResourceVersion {
		fail("%s has revision %s, but %s was acknowledged",
			item.Metadata.Name, item.Metadata.ResourceVersion, last.ResourceVersion)
	}
	if !reflect.DeepEqual(item.Data, contents(object, last.Version)) {
		fail("%s does not have the contents of its version %d", item.Metadata.Name, last.Version)
	}
}

func main() {
	var t test
	flag.StringVar(&t.collection, "url", "", "the ConfigMaps of a namespace")
	flag.StringVar(&t.token, "token", "", "a bearer token")
	authority := flag.String("ca", "", "the file with kube-apiserver's certificate")
	objects := flag.Int("objects", writers, "create: the number of objects")
	flag.Parse()

	certificates, err := os.ReadFile(*authority)
	check(err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(certificates)
	t.client = http.Client{Timeout: patience, Transport: &http.Transport{
		TLSClientConfig:     &tls.Config{RootCAs: roots},
		MaxIdleConnsPerHost: writers,
		DisableCompression:  true,
	}}
	if flag.Arg(0) == "create" {
		t.acknowledged = make([]acknowledgement, *objects)
	} else {
		state, err := os.ReadFile(stateFile)
		check(err)
		check(json.Unmarshal(state, &t.acknowledged))
	}
	switch flag.Arg(0) {
	case "create":
		t.writeOnce("create", 1)
	case "update":
		t.writeOnce("update", 4)
	case "kill-leader":
		t.killLeader(flag.Args()[1:])
	case "list":
		t.list()
	default:
		fail("unknown step %q; see apiserver.sh", flag.Arg(0))
	}
}
