package main

import (
	"fmt"
	"math/rand"
	"sync/atomic"
	"time"
)

const (
	leasesPath    = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"
	leaseInterval = 10 * time.Second
	// A node reports its status with every sixth renewal of its lease.
	renewalsPerStatus = 6
)

var nodeConditions = []string{"MemoryPressure", "DiskPressure", "PIDPressure", "Ready"}

// A node, with the values of node.yaml.
type node struct {
	Name, Address, Zone, Pool string
	Cores, GiB                int
	number                    int
	api                       *api
	pods                      atomic.Int64 // that have ever been started
}

// Registers a node, and keeps it ready until the program ends.
func startNode(api *api, number int) *node {
	n := &node{Pool: []string{"accelerated", "general", "general", "highmem"}[number%4],
		Zone: "north-1" + string(rune('a'+number%3)), Cores: 16, GiB: 64, number: number, api: api,
		Address: fmt.Sprintf("10.%d.%d.%d", 20+number%3, number/3%256, 4+rand.Intn(250))}
	n.Name = fmt.Sprintf("%s-%s-%s", n.Pool, n.Zone, randomHex(7))
	if n.Pool != "general" {
		n.Cores, n.GiB = 32, 256
	}
	var created struct{ Metadata metadata }
	api.create("/api/v1/nodes", render("node.yaml", number, n)[0], &created)
	reference := object{"kind": "Node", "name": n.Name, "uid": created.Metadata.UID}
	n.event(reference, "Starting", "Starting kubelet.")
	reasons := []string{"NodeHasSufficientMemory", "NodeHasNoDiskPressure", "NodeReady"}
	for _, reason := range reasons {
		n.event(reference, reason, fmt.Sprintf("Node %s status is now: %s", n.Name, reason))
	}
	reference["apiVersion"] = "v1"
	api.create(leasesPath, object{
		"metadata": object{"name": n.Name, "ownerReferences": []object{reference}},
		"spec":     object{"holderIdentity": n.Name, "leaseDurationSeconds": 40}}, nil)
	go n.sendHeartbeats()
	return n
}

func (n *node) sendHeartbeats() {
	time.Sleep(time.Duration(rand.Int63n(int64(leaseInterval))))
	for renewals := n.number; ; renewals++ {
		renewed := time.Now().UTC().Format("2006-01-02T15:04:05.000000Z")
		n.api.patch(leasesPath+"/"+n.Name, object{"spec": object{"renewTime": renewed}})
		if renewals%renewalsPerStatus == 0 {
			var conditions []object
			for _, kind := range nodeConditions {
				conditions = append(conditions, object{"type": kind, "lastHeartbeatTime": now()})
			}
			n.api.patch("/api/v1/nodes/"+n.Name+"/status",
				object{"status": object{"conditions": conditions}})
		}
		time.Sleep(leaseInterval)
	}
}

func (n *node) nextPodAddress() string {
	return fmt.Sprintf("10.%d.%d.%d", 128+n.number/256, n.number%256, 2+n.pods.Add(1)%250)
}

// Creates an event about the referenced object.
func (n *node) event(reference object, reason, message string) {
	namespace, found := reference["namespace"].(string)
	if !found {
		namespace = "default"
	}
	name := fmt.Sprintf("%s.%x", reference["name"], time.Now().UnixNano())
	n.api.create("/api/v1/namespaces/"+namespace+"/events", object{
		"metadata":       object{"name": name},
		"involvedObject": reference, "type": "Normal", "reason": reason, "message": message,
		"count": 1, "firstTimestamp": now(), "lastTimestamp": now(),
		"source":             object{"component": "kubelet", "host": n.Name},
		"reportingComponent": "kubelet", "reportingInstance": n.Name}, nil)
}
