package main

import (
	"fmt"
	"io/fs"
	"path"
	"strings"
)

// Maximum Deployments that roll out at the same time.
const concurrentRollouts = 12

var teams = []string{"checkout", "catalog", "identity", "logistics", "payments", "media",
	"analytics", "support", "growth"}

// The values of a manifest. Each manifest has one Deployment with the application's name.
type application struct {
	Name, Namespace, Team string
	Version               string
	file                  string
	number                int
}

type deployment struct {
	Metadata metadata
	Spec     struct{ Replicas int }
	Status   struct{ ObservedGeneration, Replicas, UpdatedReplicas, AvailableReplicas int }
}

func (d deployment) isRolledOut() bool {
	s, wanted := d.Status, d.Spec.Replicas
	return s.ObservedGeneration == d.Metadata.Generation && s.Replicas == wanted &&
		s.UpdatedReplicas == wanted && s.AvailableReplicas == wanted
}

type applications struct {
	api       *api
	all       []application
	rolledOut chan metadata
}

// Creates the namespaces. Each has one application of each manifest, until there are `count`.
func newApplications(api *api, count int) *applications {
	manifests, err := fs.Glob(files, "manifests/[a-z]*.yaml")
	check(err)
	a := &applications{api: api, rolledOut: make(chan metadata, 1000)}
	for number := 0; number < count; number++ {
		file, group := manifests[number%len(manifests)], number/len(manifests)
		team := teams[group%len(teams)]
		namespace := fmt.Sprintf("%s-prod%d", team, 1+group/len(teams))
		if file == manifests[0] {
			api.apply("/api/v1/namespaces/"+namespace, object{
				"apiVersion": "v1", "kind": "Namespace",
				"metadata": object{"name": namespace, "labels": object{"example.com/team": team}}})
		}
		name := team + "-" + strings.TrimSuffix(path.Base(file), ".yaml")
		a.all = append(a.all, application{Name: name,
			Namespace: namespace, Team: team, file: file, number: number})
	}
	go watch(api, "/apis/apps/v1/deployments", "", func(d deployment) {
		if d.isRolledOut() {
			a.rolledOut <- d.Metadata
		}
	})
	return a
}

// Applies all manifests with a new version, and returns when only pods of that version are left.
// Releases are numbered from 1, as the generations of a Deployment are.
func (a *applications) rollOut(release int) {
	pending := map[string]bool{}
	waitUntilAtMost := func(count int) {
		for len(pending) > count {
			if done := <-a.rolledOut; done.Generation >= release {
				delete(pending, done.Namespace+"/"+done.Name)
			}
		}
	}
	for _, app := range a.all {
		waitUntilAtMost(concurrentRollouts - 1)
		app.Version = fmt.Sprintf("%d.%d.%d", 1+app.number%5, app.number*7%31, app.number%3+release)
		for _, o := range render(app.file, app.number, app) {
			a.api.apply(pathOf(o, app.Namespace), o)
		}
		pending[app.Namespace+"/"+app.Name] = true
	}
	waitUntilAtMost(0)
}

// Requires a kind whose plural ends in a plain "s".
func pathOf(o object, namespace string) string {
	root := "/api/"
	if o["apiVersion"] != "v1" {
		root = "/apis/"
	}
	return fmt.Sprintf("%s%s/namespaces/%s/%ss/%s", root, o["apiVersion"], namespace,
		strings.ToLower(o["kind"].(string)), o["metadata"].(object)["name"])
}
