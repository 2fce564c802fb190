package etcd

import (
	"fmt"
	"strings"
	"testing"

	"google.golang.org/grpc"
)

// On each stream, watch N observes key N. One transaction changes all keys.
func TestLoadOfTenThousandWatchesOverHundredStreams(t *testing.T) {
	all, p := dialAll(t), t.Name()+"/"
	start := all[0].revision() + 1
	var streams []watchStream
	for i := 0; i < 100; i++ {
		s := all[1].watchStream()
		for id := 0; id < 100; id++ {
			s.sendCreate(watchPrefix(fmt.Sprintf("%s%03d", p, id), start))
		}
		streams = append(streams, s)
	}
	for _, s := range streams {
		for id := 0; id < 100; id++ {
			answer := s.next()
			equal(t, "created", answer.Created && answer.WatchId == int64(id), true)
		}
	}
	writes := 3
	if *long {
		writes = 200
	}
	for i := 0; i < writes; i++ {
		all[i%3].txn(putMany(p, 100, "v", 0))
	}
	for _, s := range streams {
		var seen [100]int64
		for count := 0; count < 100*writes; {
			answer := s.next()
			id := answer.WatchId
			equal(t, "canceled", answer.Canceled, false)
			for _, event := range answer.Events {
				equal(t, "key", string(event.Kv.Key), fmt.Sprintf("%s%03d", p, id))
				equal(t, "revision", event.Kv.ModRevision, start+seen[id])
				seen[id]++
				count++
			}
		}
	}
}

// The number of writes of 128 KiB that exceeds all buffers of a stream that is not read.
const backlog = 96

// Returns a client whose streams take only 64 KiB until they are read.
func dialWithSmallWindow(t *testing.T) client {
	return dial(t, follower(t).address, grpc.WithInsecure(), grpc.WithInitialWindowSize(64<<10),
		grpc.WithInitialConnWindowSize(mebibyte))
}

// Writes the backlog. Another stream of the same connection must get each event before the next
// write. Returns the last revision.
func writeBacklog(c client, key string) (revision int64) {
	fast := c.watch(watchKey(key))
	for i := 0; i < backlog; i++ {
		revision = c.put(key, strings.Repeat("x", 128<<10))
		equal(c.t, "revision of the fast watch", fast.events(1)[0].Kv.ModRevision, revision)
	}
	return revision
}

func TestLoadSlowWatcherKeepsItsPlaceAndDelaysNoOne(t *testing.T) {
	c, key := dialWithSmallWindow(t), t.Name()
	c.put(key+"/before", "")
	slow := c.watch(watchKey(key))
	first := writeBacklog(c, key) - backlog + 1
	c.compact(first)
	for i, event := range slow.events(backlog) {
		equal(t, "revision of the slow watch", event.Kv.ModRevision, first+int64(i))
	}
}

func TestLoadCompactionCancelsOnlyWatchesWithUnreadEvents(t *testing.T) {
	c, key := dialWithSmallWindow(t), t.Name()
	quiet := key + "/quiet"
	idle := c.watch(watchKey(quiet))
	slow := c.watch(watchKey(key))
	quietID := slow.create(watchKey(quiet)).WatchId
	last := writeBacklog(c, key)
	c.compact(last)
	c.put(quiet, "1")
	equal(t, "events of the idle stream", changes(quiet, idle.events(1)), "[PUT =1]")

	next := last - backlog + 1
	for canceled, woken := false, false; !canceled || !woken; {
		answer := slow.next()
		if answer.WatchId == quietID {
			equal(t, "the quiet watch of the slow stream is canceled", answer.Canceled, false)
			equal(t, "its events", changes(quiet, answer.Events), "[PUT =1]")
			woken = true
			continue
		}
		for _, event := range answer.Events {
			equal(t, "revision of the slow watch", event.Kv.ModRevision, next)
			next++
		}
		if next > last {
			t.Fatal("the server has buffered the whole backlog")
		}
		if canceled = answer.Canceled; canceled {
			equal(t, "compact_revision", answer.CompactRevision, last)
		}
	}
}
