package etcd

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"testing"

	bolt "go.etcd.io/bbolt"
	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
)

// Opens the snapshot with bbolt, has it check every page, and returns the number of key records.
// Then deletes most of them, so that bbolt also rebalances the tree that anchor has built.
func checkedRecords(t *testing.T, snapshot []byte) (count int) {
	t.Helper()
	pages := snapshot[:len(snapshot)-sha256.Size]
	hash := sha256.Sum256(pages)
	equal(t, "hash", snapshot[len(pages):], hash[:])
	path := filepath.Join(t.TempDir(), "db")
	check(t, os.WriteFile(path, pages, 0o600))
	db, err := bolt.Open(path, 0o600, &bolt.Options{NoSync: true})
	check(t, err)
	defer db.Close()
	checkPages := func(tx *bolt.Tx) error { return <-tx.Check() }
	check(t, db.View(checkPages))
	check(t, db.Update(func(tx *bolt.Tx) error {
		bucket := tx.Bucket([]byte("key"))
		var keys [][]byte
		check(t, bucket.ForEach(func(key, value []byte) error {
			if !bytes.Equal(bucket.Get(key), value) {
				return fmt.Errorf("a search does not find the record %x", key)
			}
			keys = append(keys, append([]byte(nil), key...))
			return nil
		}))
		count = len(keys)
		for i, key := range keys {
			if i%100 != 0 {
				check(t, bucket.Delete(key))
			}
		}
		return nil
	}))
	check(t, db.View(checkPages))
	return count
}

func (c client) snapshot() []byte {
	stream, err := pb.NewMaintenanceClient(c.conn).Snapshot(c.ctx, &pb.SnapshotRequest{})
	check(c.t, err)
	var file []byte
	for {
		part, err := stream.Recv()
		if err == io.EOF {
			return file
		}
		check(c.t, err)
		file = append(file, part.Blob...)
	}
}

// Needs an empty cluster.
func TestSnapshotIsSoundDatabaseOfBbolt(t *testing.T) {
	c, written := follower(t), 0
	sizes := []int{0, 1, 3, 30_000}
	if *long {
		sizes = append(sizes, 1_000_000)
	}
	for _, size := range sizes {
		for written < size {
			request := &pb.TxnRequest{}
			for ; written < size && len(request.Success) < 128; written++ {
				value := make([]byte, written%100)
				if written%1000 == 2 {
					value = make([]byte, 9000)
				}
				request.Success = append(request.Success, ops(put(fmt.Sprint("k", written), string(value)))...)
			}
			c.must(request)
		}
		equal(t, "records", checkedRecords(t, c.snapshot()), size)
		equal(t, "exported records", checkedRecords(t, exported(t)), size)
	}
}

func exported(t *testing.T) []byte {
	path := filepath.Join(t.TempDir(), "exported.db")
	anchorctl(t, "export", "--format", "etcd", "-o", path)
	file, err := os.ReadFile(path)
	check(t, err)
	return file
}
