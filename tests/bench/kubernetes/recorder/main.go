// The program of record.sh. It registers nodes, deploys the manifests, rolls them out once, and
// prints all writes of the store as a recording.
package main

import (
	"bufio"
	"context"
	"flag"
	"fmt"
	"log"
	"os"
	"time"

	"go.etcd.io/etcd/clientv3"
)

// The recording ends after the put of this key, which it does not include.
const endKey = "end-of-recording"

// One node for each zone.
const fewestNodes = 3

// Prints the writes from the first revision to the put of endKey, and returns their number.
func printWrites(store *clientv3.Client) (count int) {
	output := bufio.NewWriter(os.Stdout)
	replies := store.Watch(context.Background(), "", clientv3.WithPrefix(), clientv3.WithRev(1))
	for reply := range replies {
		check(reply.Err())
		for _, event := range reply.Events {
			verb := "update"
			switch {
			case string(event.Kv.Key) == endKey:
				check(output.Flush())
				return count
			case event.Type == clientv3.EventTypeDelete:
				verb = "delete"
			case event.Kv.Lease != 0:
				verb = "leased"
			case event.IsCreate():
				verb = "create"
			}
			fmt.Fprintf(output, "%s %d %s\n%s\n",
				verb, len(event.Kv.Value), event.Kv.Key, event.Kv.Value)
			count++
		}
	}
	check(fmt.Errorf("the watch of the store has ended after %d writes", count))
	return count
}

func logf(format string, arguments ...any) {
	fmt.Fprintln(os.Stderr, time.Now().Format("15:04:05"), fmt.Sprintf(format, arguments...))
}

func main() {
	storeAddress := flag.String("store", "", "address of anchor")
	url := flag.String("api", "", "URL of the API server")
	authority := flag.String("ca", "", "file with the API server's certificate")
	token := flag.String("token", "", "an administrator's token")
	deployments := flag.Int("deployments", 160, "number of Deployments")
	limit := flag.Duration("limit", 15*time.Minute, "maximum time")
	flag.Parse()
	time.AfterFunc(*limit, func() {
		check(fmt.Errorf("the rollout was not complete after %v", *limit))
	})

	store, err := clientv3.NewFromURL(*storeAddress)
	check(err)
	printed := make(chan int)
	go func() { printed <- printWrites(store) }()

	api := newAPI(*url, *authority, *token)
	nodes := *deployments / 2
	if nodes < fewestNodes {
		nodes = fewestNodes
	}
	kubelets := startKubelets(api, nodes)
	applications := newApplications(api, *deployments)
	for release := 1; release <= 2; release++ {
		applications.rollOut(release)
		for kubelets.isBusy() {
			time.Sleep(time.Second)
		}
		logf("release %d of %d Deployments is complete: %d pods run on %d nodes",
			release, *deployments, kubelets.running.Load(), nodes)
	}
	// The controllers send their events in the background.
	time.Sleep(3 * time.Second)
	_, err = store.Put(context.Background(), endKey, "")
	check(err)
	logf("recorded %d writes", <-printed)
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
