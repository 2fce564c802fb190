"""Clients of the API server, at a limited rate. Each checks what it reads against what was written.

The number and the size of the objects stay constant, so the servers have no reason to grow.
"""

import collections
import itertools
import random
import threading
import time
import traceback

from apiserver import Client

CONFIG_MAPS = "/api/v1/namespaces/default/configmaps"
LEASES = "/apis/coordination.k8s.io/v1/namespaces/default/leases"
EVENTS = "/api/v1/namespaces/default/events"


def version_of(item):
    """Returns how often the object has been written."""
    return int(item["metadata"]["annotations"]["version"])


def summary(item):
    content = item.get("data") or item["spec"]
    return item["metadata"]["resourceVersion"], version_of(item), content


def summaries(items):
    return {item["metadata"]["name"]: summary(item) for item in items}


class Writer:
    """Owns some objects, updates them, and now and then replaces the oldest.

    Each write requires the acknowledged revision, so a later write cannot hide a lost one.
    """

    def __init__(self, client, path, prefix, count):
        self.client, self.path, self.count = client, path, count
        self.names = (f"{prefix}-{number}" for number in itertools.count())
        self.random = random.Random(prefix)
        self.acknowledged = {}  # the summaries by name, oldest first
        self.writes = 0

    def step(self):
        if len(self.acknowledged) < self.count:
            self.write(next(self.names))
        elif self.random.random() < 0.1:
            self.delete(next(iter(self.acknowledged)))
        else:
            self.write(self.random.choice(list(self.acknowledged)))
        self.writes += 1

    def content(self, name, version):
        if self.path == LEASES:
            return {"spec": {"holderIdentity": name, "leaseTransitions": version}}
        lines = self.random.randrange(20, 200)
        text = (f"setting-{line}: {self.random.randbytes(24).hex()}\n" for line in range(lines))
        return {"data": {"settings": "".join(text)}}

    def write(self, name):
        revision, version, _ = self.acknowledged.get(name, ("", 0, None))
        metadata = {
            "name": name,
            "resourceVersion": revision,
            "annotations": {"version": str(version + 1)},
        }
        item = {"metadata": metadata} | self.content(name, version + 1)
        method, path = ("PUT", f"{self.path}/{name}") if version else ("POST", self.path)
        status, stored, repeated = self.client.call(method, path, item)
        if status == 409 and repeated:
            status, stored = 200, self.client.get(f"{self.path}/{name}")
        assert status < 300, f"cannot write {name} after revision {revision}: {stored}"
        assert summary(stored)[1:] == summary(item)[1:], f"{name} differs from its last write"
        self.acknowledged[name] = summary(stored)

    def delete(self, name):
        condition = {"preconditions": {"resourceVersion": self.acknowledged.pop(name)[0]}}
        status, answer, repeated = self.client.call("DELETE", f"{self.path}/{name}", condition)
        assert status == 200 or (status == 404 and repeated), f"cannot delete {name}: {answer}"


class EventWriter:
    """Creates events, which expire with anchor's leases, and reads each of them later."""

    def __init__(self, client, ttl):
        self.client, self.ttl = client, ttl
        self.unread = collections.deque()
        self.writes = 0

    def step(self):
        name, sent = f"event-{self.writes}", time.monotonic()
        event = {
            "metadata": {"name": name},
            "involvedObject": {"kind": "Pod", "namespace": "default", "name": "pod"},
            "reason": "Started",
            "message": f"Started container number {self.writes}",
        }
        status, answer, repeated = self.client.call("POST", EVENTS, event)
        assert status == 201 or (status == 409 and repeated), f"cannot create {name}: {answer}"
        self.writes += 1
        self.unread.append((name, sent))
        while self.unread and time.monotonic() - self.unread[0][1] > self.ttl / 2:
            name, sent = self.unread.popleft()
            found = self.client.call("GET", f"{EVENTS}/{name}")[0] == 200
            assert found or time.monotonic() - sent > 0.9 * self.ttl, f"{name} is lost"


class Mirror:
    """Follows a collection with a list and watches, which must show each version of each object."""

    def __init__(self, client, path):
        self.client, self.path = client, path
        self.objects, self.revision = {}, None

    def step(self):
        if not self.revision:
            page = self.client.get(self.path)
            self.objects = summaries(page["items"])
            self.revision = int(page["metadata"]["resourceVersion"])
        for event in self.client.watch(self.path, self.revision, seconds=10):
            if event["type"] == "ERROR":
                self.revision = None
                return
            self.apply(event["type"], event["object"])

    def apply(self, kind, item):
        name, revision = item["metadata"]["name"], int(item["metadata"]["resourceVersion"])
        assert revision > self.revision, f"a watch shows revision {revision} after {self.revision}"
        self.revision = revision
        known = self.objects.pop(name, ("", 0))[1]
        expected = known if kind == "DELETED" else known + 1
        assert version_of(item) == expected, f"a watch shows {kind} {name} after version {known}"
        if kind != "DELETED":
            self.objects[name] = summary(item)


class EventReader:
    """The API server has no cache for events, so each of these lists and watches reaches anchor."""

    def __init__(self, client):
        self.client = client

    def step(self):
        revision = self.client.get(EVENTS + "?limit=50")["metadata"]["resourceVersion"]
        for _ in self.client.watch(EVENTS, revision, seconds=2):
            pass


class Load:
    """Runs each client in a thread. Together they write at most 90 times a second."""

    def __init__(self, server, event_ttl):
        self.writers = [Writer(Client(server), CONFIG_MAPS, f"map-{n}", 200) for n in range(5)]
        self.writers += [Writer(Client(server), LEASES, f"node-{n}", 100) for n in range(3)]
        self.events = EventWriter(Client(server), event_ttl)
        self.mirrors = [Mirror(Client(server), path) for path in (CONFIG_MAPS, LEASES)]
        self.errors = []
        self.writing, self.reading = {}, {}  # for each thread, the event that stops it
        for client in [*self.writers, self.events]:
            self.start(client, self.writing)
        for client in [*self.mirrors, *(EventReader(Client(server)) for _ in range(4))]:
            self.start(client, self.reading)

    def start(self, client, group):
        stopping = threading.Event()
        thread = threading.Thread(target=self.repeat, args=(client, stopping), daemon=True)
        group[thread] = stopping
        thread.start()

    def repeat(self, client, stopping):
        try:
            pause = 0
            while not stopping.wait(pause):
                start = time.monotonic()
                client.step()
                pause = max(0, start + 0.1 - time.monotonic())
        except Exception:
            self.errors.append(traceback.format_exc())

    def stop(self, group):
        for stopping in group.values():
            stopping.set()
        for thread in group:
            thread.join()
        self.check()

    def check(self):
        assert not self.errors, self.errors[0]

    def writes(self):
        return sum(writer.writes for writer in [*self.writers, self.events])

    def acknowledged(self, path):
        owners = (writer for writer in self.writers if writer.path == path)
        return {name: last for writer in owners for name, last in writer.acknowledged.items()}
