// Writes go/ and hashicorp.db with the libraries that the original programs use. It needs the
// Debian packages golang-go, golang-etcd-server-dev and golang-github-hashicorp-raft-boltdb-dev.
// Remove the old samples, then run in this folder:
//
//	GO111MODULE=off GOPATH=/usr/share/gocode go run make_samples.go
package main

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"os"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb"
	bolt "go.etcd.io/bbolt"
)

type entry struct {
	term, kind uint64
	data       []byte
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

// Appends a varint field of Protocol Buffers. Zero is left out.
func withNumber(message []byte, field byte, number uint64) []byte {
	if number == 0 {
		return message
	}
	return binary.AppendUvarint(append(message, field<<3), number)
}

func withBytes(message []byte, field byte, bytes []byte) []byte {
	return append(binary.AppendUvarint(append(message, field<<3|2), uint64(len(bytes))), bytes...)
}

func command(term uint64, op, key, value string) entry {
	fields := map[string]string{"op": op, "key": key}
	if value != "" {
		fields["value"] = value
	}
	return entry{term, 0, must(json.Marshal(fields))}
}

// Lists three voters. node3 appears twice, as a peer from the command line does.
func configuration() entry {
	var data []byte
	for _, names := range [][2]string{
		{"node1", "db1:9001"}, {"node2", "db2:9001"}, {"node3", "db3:9001"}, {"db3:9001", "db3:9001"},
	} {
		server := withBytes(withBytes(nil, 1, []byte(names[0])), 2, []byte(names[1]))
		data = withBytes(data, 1, withNumber(server, 3, 1))
	}
	return entry{1, 2, data}
}

func bigEndian(number uint64) []byte { return binary.BigEndian.AppendUint64(nil, number) }

// Writes a directory of the Go implementation, without the first `compacted` entries.
func writeServer(directory string, compacted uint64, log []entry) {
	check(os.MkdirAll(directory, 0o755))
	database := must(bolt.Open(directory+"/raft.db", 0o644, &bolt.Options{PageSize: 1024}))
	check(database.Update(func(tx *bolt.Tx) error {
		logs, stable := must(tx.CreateBucket([]byte("logs"))), must(tx.CreateBucket([]byte("stable")))
		for index := compacted + 1; index <= uint64(len(log)); index++ {
			each := log[index-1]
			record := withNumber(withNumber(withNumber(nil, 1, index), 2, each.term), 3, each.kind)
			check(logs.Put(bigEndian(index), withBytes(record, 4, each.data)))
		}
		check(stable.Put([]byte("compactedIndex"), bigEndian(compacted)))
		return stable.Put([]byte("currentTerm"), bigEndian(log[len(log)-1].term))
	}))
	check(database.Close())
}

func writeSnapshot(directory string, index uint64, state map[string]string) {
	data := must(json.Marshal(state))
	var members []any
	for _, n := range []string{"1", "2", "3"} {
		members = append(members, map[string]any{"ID": "node" + n, "Address": "db" + n, "State": 1})
	}
	check(os.MkdirAll(directory, 0o755))
	check(os.WriteFile(directory+"/snapshot.dat", data, 0o644))
	check(os.WriteFile(directory+"/meta.json", must(json.Marshal(map[string]any{
		"lastIncludedIndex": index, "lastIncludedTerm": 1, "size": len(data),
		"configuration": map[string]any{"Members": members},
		"checksum":      fmt.Sprintf("sha256:%x", sha256.Sum256(data)),
	})), 0o644))
}

// Three logs that disagree in their tails. node3 has the longest log, but of an older term.
func writeGoCluster() {
	shared := []entry{configuration()}
	for i := 1; i <= 40; i++ {
		shared = append(shared, command(1, "set", "counter", fmt.Sprint(i)))
	}
	shared = append(shared,
		command(1, "set", "deleted", fmt.Sprintf("%3000d", 1)), command(1, "delete", "deleted", ""),
		command(1, "set", "empty", ""), command(1, "increment", "counter", ""),
		entry{1, 0, []byte(`{"op":"set","key":"escaped","value":"\u003c\ud83d\ude00"}`)})
	elected, quorum := entry{2, 1, nil}, command(2, "set", "tail", "quorum")
	deposed := command(1, "set", "tail", "deposed")
	writeServer("go/node1", 0, append(shared, elected, quorum, command(2, "set", "tail", "alone")))
	writeServer("go/node2", 41, append(shared, elected, quorum))
	writeSnapshot("go/node2/snapshots", 41, map[string]string{"counter": "40"})
	writeServer("go/node3", 0, append(shared, deposed, deposed, deposed, deposed))
}

func writeHashicorpLog() {
	store := must(raftboltdb.NewBoltStore("hashicorp.db"))
	servers := raft.EncodeConfiguration(raft.Configuration{Servers: []raft.Server{
		{ID: "a", Address: "a:1"}, {ID: "b", Address: "b:1", Suffrage: raft.Nonvoter},
	}})
	check(store.StoreLogs([]*raft.Log{
		{Index: 1, Term: 1, Type: raft.LogConfiguration, Data: servers},
		{Index: 2, Term: 300, Type: raft.LogCommand, Data: []byte("\xffraw")},
	}))
	check(store.SetUint64([]byte("CurrentTerm"), 300))
	check(store.Close())
}

func main() {
	writeGoCluster()
	writeHashicorpLog()
}
