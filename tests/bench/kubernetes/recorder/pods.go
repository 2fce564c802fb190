package main

import (
	"crypto/sha256"
	"fmt"
	"hash/crc32"
	"math/rand"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

type container struct {
	Name, Image   string
	RestartPolicy string // "Always" makes an init container a sidecar
	Resources     struct{ Requests, Limits object }
	VolumeMounts  []struct {
		Name, MountPath string
		ReadOnly        bool
	}
}

type pod struct {
	Metadata metadata
	Spec     struct {
		NodeName                   string
		InitContainers, Containers []container
	}
}

// The kubelets of all nodes. They report what real kubelets would, but start no container.
type kubelets struct {
	nodes    map[string]*node
	pulled   sync.Map     // has a key for each image on each node
	running  atomic.Int64 // pods that are ready
	changing atomic.Int64 // pods that start or stop
}

func startKubelets(api *api, count int) *kubelets {
	k := &kubelets{nodes: map[string]*node{}}
	for number := 0; number < count; number++ {
		n := startNode(api, number)
		k.nodes[n.Name] = n
	}
	workers := map[string]*podWorker{}
	go watch(api, "/api/v1/pods", "spec.nodeName!=", func(p pod) {
		w := workers[p.Metadata.UID]
		if w == nil {
			w = &podWorker{pod: p, kubelets: k, node: k.nodes[p.Spec.NodeName],
				deleted: make(chan struct{}), statuses: map[string]object{}}
			workers[p.Metadata.UID] = w
			k.changing.Add(1)
			go w.run()
		}
		if p.Metadata.DeletionTimestamp != "" {
			w.deletion.Do(func() {
				k.changing.Add(1)
				close(w.deleted)
			})
		}
	})
	return k
}

func (k *kubelets) isBusy() bool { return k.changing.Load() > 0 }

// A podWorker takes one pod from its start to its deletion.
type podWorker struct {
	pod
	kubelets *kubelets
	node     *node
	deletion sync.Once
	deleted  chan struct{}

	startTime, address string
	statuses           map[string]object // of the containers, by name
	conditions         map[string]object // by type
}

func pause() { time.Sleep(time.Duration(200+rand.Intn(800)) * time.Millisecond) }

func (w *podWorker) run() {
	w.start()
	w.kubelets.running.Add(1)
	w.kubelets.changing.Add(-1)
	<-w.deleted
	w.stop()
	w.kubelets.running.Add(-1)
	w.kubelets.changing.Add(-1)
}

func (w *podWorker) allContainers() []container {
	return append(append([]container{}, w.Spec.InitContainers...), w.Spec.Containers...)
}

func (w *podWorker) start() {
	w.startTime, w.conditions = now(), map[string]object{}
	var names []string
	for _, c := range w.allContainers() {
		w.statuses[c.Name] = waitingStatus(c)
		names = append(names, c.Name)
	}
	unready := fmt.Sprintf("containers with unready status: [%s]", strings.Join(names, " "))
	w.setConditions(false, "", "", "PodReadyToStartContainers")
	w.setConditions(len(w.Spec.InitContainers) == 0, "ContainersNotInitialized", "", "Initialized")
	w.setConditions(false, "ContainersNotReady", unready, "Ready", "ContainersReady")
	w.report("Pending")

	w.address = w.node.nextPodAddress()
	w.setConditions(true, "", "", "PodReadyToStartContainers")
	for _, c := range w.Spec.InitContainers {
		w.startContainer(c)
		w.report("Pending")
		if w.statuses[c.Name]["ready"] = true; c.RestartPolicy == "" {
			w.endContainer(c)
		}
	}
	w.setConditions(true, "", "", "Initialized")
	for _, c := range w.Spec.Containers {
		w.startContainer(c)
	}
	w.report("Running")

	pause()
	for _, c := range w.Spec.Containers {
		w.statuses[c.Name]["ready"] = true
	}
	w.setConditions(true, "", "", "Ready", "ContainersReady")
	w.report("Running")
}

func (w *podWorker) stop() {
	for _, c := range w.allContainers() {
		if w.statuses[c.Name]["started"] == true {
			w.event(c, "Killing", "Stopping container "+c.Name)
			w.endContainer(c)
			w.statuses[c.Name]["ready"] = false
		}
	}
	pause()
	w.setConditions(false, "", "", "PodReadyToStartContainers")
	w.setConditions(false, "PodCompleted", "", "Ready", "ContainersReady")
	w.report("Succeeded")
	w.node.api.delete(w.path())
}

func waitingStatus(c container) object {
	var mounts []object
	for _, m := range c.VolumeMounts {
		mount := object{"name": m.Name, "mountPath": m.MountPath}
		if m.ReadOnly {
			mount["readOnly"], mount["recursiveReadOnly"] = true, "Disabled"
		}
		mounts = append(mounts, mount)
	}
	return object{"name": c.Name, "image": c.Image, "imageID": "", "ready": false, "started": false,
		"restartCount": 0, "volumeMounts": mounts,
		"state": object{"waiting": object{"reason": "ContainerCreating"}}}
}

func (w *podWorker) startContainer(c container) {
	if _, present := w.kubelets.pulled.LoadOrStore(w.node.Name+" "+c.Image, true); present {
		w.event(c, "Pulled", fmt.Sprintf("Container image %q already present on machine", c.Image))
	} else {
		w.event(c, "Pulling", fmt.Sprintf("Pulling image %q", c.Image))
		began := time.Now()
		pause()
		took := time.Since(began).Round(time.Millisecond)
		w.event(c, "Pulled", fmt.Sprintf(
			"Successfully pulled image %q in %v (%v including waiting). Image size: %d bytes.",
			c.Image, took, took, crc32.ChecksumIEEE([]byte(c.Image))/8))
	}
	w.event(c, "Created", "Created container: "+c.Name)
	w.event(c, "Started", "Started container "+c.Name)
	repository, _, _ := strings.Cut(c.Image, ":")
	status := w.statuses[c.Name]
	status["imageID"] = fmt.Sprintf("%s@sha256:%x", repository, sha256.Sum256([]byte(c.Image)))
	status["containerID"] = "containerd://" + randomHex(64)
	status["started"], status["state"] = true, object{"running": object{"startedAt": now()}}
	status["allocatedResources"] = c.Resources.Requests
	status["resources"] = object{"requests": c.Resources.Requests, "limits": c.Resources.Limits}
}

func (w *podWorker) endContainer(c container) {
	status := w.statuses[c.Name]
	status["started"], status["state"] = false, object{"terminated": object{
		"exitCode": 0, "reason": "Completed", "containerID": status["containerID"],
		"finishedAt": now(),
		"startedAt":  status["state"].(object)["running"].(object)["startedAt"]}}
}

// A condition that holds has no reason and no message.
func (w *podWorker) setConditions(holds bool, reason, message string, kinds ...string) {
	status := "False"
	if holds {
		status, reason, message = "True", "", ""
	}
	for _, kind := range kinds {
		if w.conditions[kind]["status"] == status {
			continue
		}
		condition := object{"type": kind, "status": status, "lastTransitionTime": now(),
			"observedGeneration": 1, "reason": reason, "message": message}
		// In a patch, null removes a field.
		for name, value := range condition {
			if value == "" {
				condition[name] = nil
			}
		}
		w.conditions[kind] = condition
	}
}

func (w *podWorker) path() string {
	return "/api/v1/namespaces/" + w.Metadata.Namespace + "/pods/" + w.Metadata.Name
}

// Sends the pod's status to the API server.
func (w *podWorker) report(phase string) {
	statusesOf := func(containers []container) (statuses []object) {
		for _, c := range containers {
			statuses = append(statuses, w.statuses[c.Name])
		}
		return statuses
	}
	var conditions []object
	kinds := []string{"PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady"}
	for _, kind := range kinds {
		conditions = append(conditions, w.conditions[kind])
	}
	status := object{"phase": phase, "conditions": conditions, "startTime": w.startTime,
		"observedGeneration": 1, "hostIP": w.node.Address,
		"hostIPs":               []object{{"ip": w.node.Address}},
		"initContainerStatuses": statusesOf(w.Spec.InitContainers),
		"containerStatuses":     statusesOf(w.Spec.Containers)}
	if w.address != "" {
		status["podIP"], status["podIPs"] = w.address, []object{{"ip": w.address}}
	}
	w.node.api.patch(w.path()+"/status", object{"status": status})
}

func (w *podWorker) event(c container, reason, message string) {
	field := "containers"
	for _, initial := range w.Spec.InitContainers {
		if initial.Name == c.Name {
			field = "initContainers"
		}
	}
	m := w.Metadata
	w.node.event(object{"apiVersion": "v1", "kind": "Pod", "namespace": m.Namespace, "name": m.Name,
		"uid": m.UID, "resourceVersion": m.ResourceVersion,
		"fieldPath": fmt.Sprintf("spec.%s{%s}", field, c.Name)}, reason, message)
}
