package main

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"time"
)

// A JSON object.
type object = map[string]any

// A client of the API server. Its methods end the program if a request fails.
type api struct {
	base, token string
	client      http.Client
}

func newAPI(base, authority, token string) *api {
	certificate, err := os.ReadFile(authority)
	check(err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(certificate)
	// This transport uses no proxy.
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots},
		ForceAttemptHTTP2: true}
	return &api{base, token, http.Client{Transport: transport}}
}

// Returns the body of the answer. Repeats the request while the server is overloaded. `manager` is
// the name that the API server notes in the managedFields of an object.
func (a *api) open(manager, method, path, contentType string, body any) io.ReadCloser {
	var text []byte
	if body != nil {
		var err error
		text, err = json.Marshal(body)
		check(err)
	}
	for attempts := 1; ; attempts++ {
		request, err := http.NewRequest(method, a.base+path, bytes.NewReader(text))
		check(err)
		request.Header = http.Header{"Authorization": {"Bearer " + a.token},
			"Content-Type": {contentType}, "User-Agent": {manager}}
		answer, err := a.client.Do(request)
		check(err)
		if answer.StatusCode < 300 {
			return answer.Body
		}
		reason, _ := io.ReadAll(answer.Body)
		answer.Body.Close()
		overloaded := answer.StatusCode == http.StatusTooManyRequests || answer.StatusCode >= 500
		if !overloaded || attempts == 5 {
			check(fmt.Errorf("%s %s: %s: %.1000s", method, path, answer.Status, reason))
		}
		time.Sleep(time.Second)
	}
}

// Decodes the answer into `result`, unless that is nil.
func (a *api) call(manager, method, path, contentType string, body, result any) {
	answer := a.open(manager, method, path, contentType, body)
	defer answer.Close()
	text, err := io.ReadAll(answer)
	check(err)
	if result != nil {
		check(json.Unmarshal(text, result))
	}
}

// Creates or changes an object with a server-side apply.
func (a *api) apply(path string, body object) {
	a.call("kubectl", "PATCH", path+"?fieldManager=kubectl", "application/apply-patch+yaml",
		body, nil)
}

// The next three methods act as a kubelet.

func (a *api) create(path string, body object, result any) {
	a.call("kubelet", "POST", path, "application/json", body, result)
}

func (a *api) patch(path string, body object) {
	a.call("kubelet", "PATCH", path, "application/strategic-merge-patch+json", body, nil)
}

func (a *api) delete(path string) {
	a.call("kubelet", "DELETE", path, "application/json", object{"gracePeriodSeconds": 0}, nil)
}

// Calls `changed` for each object and each of its changes. Never returns. The API server ends the
// watch of a slow client, and the next watch begins with all objects again.
func watch[T any](a *api, path, fieldSelector string, changed func(T)) {
	path += "?watch=true&resourceVersion=0&fieldSelector=" + url.QueryEscape(fieldSelector)
	for ; ; time.Sleep(time.Second) {
		body := a.open("kubelet", "GET", path, "application/json", nil)
		for events := json.NewDecoder(body); ; {
			var event struct {
				Type   string
				Object T
			}
			if events.Decode(&event) != nil || event.Type == "ERROR" {
				break
			}
			changed(event.Object)
		}
		body.Close()
	}
}

type metadata struct {
	Name, Namespace, UID, ResourceVersion, DeletionTimestamp string
	Generation                                               int
}
