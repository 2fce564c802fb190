package main

import (
	"bytes"
	"context"
	"crypto/aes"
	"crypto/cipher"
	"errors"
	"fmt"
	"hash/crc32"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/etcdserver/api/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const (
	clientCount         = 64
	connectionCount     = 4
	writesPerCompaction = 40000
	keysPerPage         = 10000
	// No lease may expire before the list is verified.
	leaseSeconds   = 24 * 60 * 60
	maxAttempts    = 20
	attemptTimeout = 30 * time.Second
	attemptPause   = 250 * time.Millisecond
)

// What the store must have under a key. The zero value stands for an absent key.
type stored struct {
	modRevision int64
	checksum    uint32
}

// A client sends its writes one after another. No other client writes its keys.
type client struct {
	connection *clientv3.Client
	writes     []write
	stored     map[string]stored
	cipher     cipher.Stream
}

// A replay writes copies of a recording as kube-apiserver does, and watches them.
type replay struct {
	reader        *clientv3.Client // for the watches and the list
	clients       [clientCount]client
	leases        []clientv3.LeaseID // one for each copy
	substitutions []*substitution    // likewise
	encrypts      bool

	written        atomic.Int64
	changes        atomic.Int64 // the writes, without deletes of absent keys
	events         atomic.Int64
	repeated       atomic.Int64 // attempts that have failed
	nextCompaction atomic.Int64 // the revision to which the next compaction goes
}

// Connects, grants the leases and starts the watches.
func newReplay(writes recording, copies int, reader string) *replay {
	r := &replay{reader: connect(1, []string{reader})[0]}
	for i := range r.clients {
		key := [aes.BlockSize]byte{byte(i)}
		r.clients[i] = client{nil, nil, map[string]stored{},
			cipher.NewCTR(must(aes.NewCipher(key[:])), key[:])}
	}
	watcher, watched := r.reader, map[string]bool{}
	for _, w := range writes {
		owner := &r.clients[crc32.ChecksumIEEE([]byte(w.prefix+w.name))%clientCount]
		owner.writes = append(owner.writes, w)
		if !watched[w.prefix] {
			watched[w.prefix] = true
			r.startWatch(watcher, w.prefix)
		}
	}
	for number := 0; number < copies; number++ {
		r.request("granting a lease", func(ctx context.Context) error {
			lease, err := watcher.Grant(ctx, leaseSeconds)
			if err == nil {
				r.leases = append(r.leases, lease.ID)
			}
			return err
		})
		r.substitutions = append(r.substitutions, substitutionOf(number))
	}
	return r
}

func (r *replay) startWatch(watcher *clientv3.Client, prefix string) {
	replies := watcher.Watch(context.Background(), prefix,
		clientv3.WithCreatedNotify(), clientv3.WithPrefix(), clientv3.WithPrevKV())
	count := func(reply clientv3.WatchResponse) {
		if err := reply.Err(); err != nil && watcher.Ctx().Err() == nil {
			fail("the watch of %s has failed: %v", prefix, err)
		}
		r.events.Add(int64(len(reply.Events)))
	}
	count(<-replies)
	go func() {
		for reply := range replies {
			count(reply)
		}
	}()
}

// Returns whether the error comes from an election or from overload.
func isTransient(err error) bool {
	var known rpctypes.EtcdError
	return errors.Is(err, context.DeadlineExceeded) ||
		errors.Is(err, rpctypes.ErrTooManyRequests) || status.Code(err) == codes.Unavailable ||
		errors.As(err, &known) && known.Code() == codes.Unavailable
}

// Calls `attempt` again after transient errors. Ends the program if it does not succeed.
func (r *replay) request(what string, attempt func(context.Context) error) {
	for attempts := 1; ; attempts++ {
		err := within(attemptTimeout, attempt)
		if err == nil {
			return
		}
		if !isTransient(err) || attempts == maxAttempts {
			fail("%.200s: %v", what, err)
		}
		r.repeated.Add(1)
		time.Sleep(attemptPause)
	}
}

// Sends the copies from `first` to before `end`, at a rate as for `pace`. Returns when the watches
// have delivered them.
func (r *replay) run(endpoints []string, first, end int, rate float64) {
	connections := connect(connectionCount, endpoints)
	defer disconnect(connections)
	awaitTurn := pace(rate)
	inParallel(clientCount, func(i int) {
		c := &r.clients[i]
		c.connection = connections[i%connectionCount]
		for copyNumber := first; copyNumber < end; copyNumber++ {
			for _, w := range c.writes {
				awaitTurn()
				revision := r.send(c, w, copyNumber)
				if r.written.Add(1)%writesPerCompaction == 0 {
					to := r.nextCompaction.Swap(revision)
					r.request("compacting",
						func(ctx context.Context) error { return compact(ctx, c.connection, to) })
				}
			}
		}
	})
	poll(time.Millisecond, waitLimit, func() bool { return r.events.Load() >= r.changes.Load() })
	if events, changes := r.events.Load(), r.changes.Load(); events != changes {
		fail("the watches have delivered %d of %d changes", events, changes)
	}
}

// Sends one write in a transaction that compares mod_revision. Returns the store's revision.
func (r *replay) send(c *client, w write, copyNumber int) (revision int64) {
	key, value := w.keyInCopy(copyNumber), w.valueWith(r.substitutions[copyNumber])
	if r.encrypts {
		c.cipher.XORKeyStream(value, value)
	}
	before, deletes := c.stored[key], w.verb == "delete"
	lease := choose(w.verb == "leased", r.leases[copyNumber], clientv3.NoLease)
	change := choose(deletes,
		clientv3.OpDelete(key), clientv3.OpPut(key, "", clientv3.WithLease(lease)))
	change.WithValueBytes(value)
	attempts := 0
	r.request(key, func(ctx context.Context) error {
		attempts++
		reply, err := writeIfUnchanged(ctx, c.connection, key, before.modRevision, change)
		if err != nil {
			return err
		}
		revision = reply.Header.Revision
		if reply.Succeeded {
			return nil
		}
		// The comparison may fail only because an earlier attempt has taken effect.
		found := reply.Responses[0].GetResponseRange().Kvs
		if attempts > 1 && deletes && len(found) == 0 {
			return nil
		}
		if attempts > 1 && !deletes && len(found) == 1 && bytes.Equal(found[0].Value, value) {
			revision = found[0].ModRevision
			return nil
		}
		return fmt.Errorf("mod_revision is no longer %d", before.modRevision)
	})
	if deletes {
		delete(c.stored, key)
	} else {
		c.stored[key] = stored{revision, crc32.ChecksumIEEE(value)}
	}
	if !deletes || before.modRevision != 0 {
		r.changes.Add(1)
	}
	return revision
}

// Lets several watches deliver the last revisions again. Returns the number of their events.
func (r *replay) repeatEvents() int {
	const watches, revisions = 8, 10000
	last := must(r.reader.Get(context.Background(), "absent")).Header.Revision
	first := larger(last-revisions+1, 2)
	inParallel(choose(first <= last, watches, 0), func(int) {
		ctx, cancel := context.WithTimeout(context.Background(), waitLimit)
		defer cancel()
		for reply := range r.reader.Watch(ctx, "/",
			clientv3.WithPrefix(), clientv3.WithPrevKV(), clientv3.WithRev(first)) {
			check(reply.Err())
			if n := len(reply.Events); n > 0 && reply.Events[n-1].Kv.ModRevision == last {
				return
			}
		}
		fail("a watch has not reached revision %d", last)
	})
	return watches * int(last-first+1)
}

// Returns what the clients have left in the store.
func (r *replay) expected() map[string]stored {
	all := map[string]stored{}
	for _, c := range r.clients {
		for key, s := range c.stored {
			all[key] = s
		}
	}
	return all
}

// Lists all keys in pages, and returns the bytes of keys and values. Ends the program unless they
// are exactly the expected ones, which are removed from the map.
func (r *replay) listAndVerify(expected map[string]stored) (dataBytes int) {
	for start := "\x00"; start != ""; {
		var page *clientv3.GetResponse
		r.request("listing", func(ctx context.Context) (err error) {
			page, err = r.reader.Get(ctx, start,
				clientv3.WithFromKey(), clientv3.WithLimit(keysPerPage))
			return err
		})
		for _, item := range page.Kvs {
			key := string(item.Key)
			if expected[key] != (stored{item.ModRevision, crc32.ChecksumIEEE(item.Value)}) {
				fail("the list has %s, but not as it was last written", key)
			}
			delete(expected, key)
			dataBytes += len(key) + len(item.Value)
		}
		start = ""
		if page.More {
			start = string(page.Kvs[len(page.Kvs)-1].Key) + "\x00"
		}
	}
	if len(expected) > 0 {
		fail("the list lacks %d keys", len(expected))
	}
	return dataBytes
}
