"""Two agents are killed and paused, and their requests fail, wait and arrive twice.

Afterwards, every revision that the backup offers must restore to what a model has. SEED chooses the
faults, and ROUNDS their number.
"""

import os
import random
import signal
import time

from failing_s3 import error
from harness import BackupCase, ask, eventually


class TwoAgents(BackupCase):
    def setUp(self):
        super().setUp()
        seed = int(os.environ.get("SEED", 1))
        print(f"SEED={seed}")
        self.random = random.Random(seed)
        self.of_requests = random.Random(seed)
        self.s3 = self.use_bucket()
        self.start_cluster()
        self.encrypt()
        self.model = {1: {}}
        self.repeats = []

    def spoil(self, request, carry_out):
        """A repeated request is carried out again later, when its agent may have been replaced."""
        fault = self.of_requests.randrange(25)
        if fault == 0:
            return error(503, "SlowDown")
        if fault == 1:
            return error(400, "BadDigest")
        if fault in (2, 3):
            time.sleep(self.of_requests.random() / 3)
        answer = carry_out()
        if fault in (4, 5) and request.command != "GET":
            self.repeats.append(self.repeat_of(request))
        return error(500, "InternalError") if fault == 6 else answer

    def repeat_of(self, request):
        objects, key, body = self.s3.objects, request.key, request.body
        if request.command == "DELETE":
            return lambda: objects.pop(key, None)
        return lambda: objects.setdefault(key, body)

    def write(self):
        revision = max(self.model)
        keys = dict(self.model[revision])
        key = f"k{self.random.randrange(8)}"
        if key in keys and self.random.randrange(4) == 0:
            del keys[key]
            status, _ = ask(self.servers[0].port, "DELETE", f"/kv/{key}")
        else:
            keys[key] = str(revision)
            status, _ = ask(self.servers[0].port, "PUT", f"/kv/{key}", keys[key])
        self.assertLess(status, 300)
        self.model[revision + 1] = keys

    def disturb(self, agent):
        fault = self.random.randrange(4)
        if fault == 0:
            agent.kill()
            agent.start()
        else:
            agent.child.send_signal(signal.SIGSTOP if fault == 1 else signal.SIGCONT)

    def run_faults(self, *options):
        agents = [self.start_agent("--snapshot-every", "700ms", *options) for _ in range(2)]
        eventually(lambda: any("stored a snapshot" in agent.output() for agent in agents))
        self.s3.spoil = self.spoil
        for _ in range(int(os.environ.get("ROUNDS", 20))):
            self.disturb(self.random.choice(agents))
            for _ in range(self.random.randrange(6)):
                self.write()
                time.sleep(self.random.random() / 6)
            while self.repeats and self.random.randrange(3) > 0:
                with self.s3.lock:
                    self.repeats.pop(0)()
        self.s3.spoil = lambda request, carry_out: carry_out()
        for agent in agents:
            agent.child.send_signal(signal.SIGCONT)
        for agent in agents:
            agent.catch_up()
        self.assertEqual([agent.stop() for agent in agents], [0, 0])
        with self.s3.lock:
            for repeat in self.repeats:
                repeat()
        self.from_backup("backup", "verify")
        spans = self.spans()
        self.assertEqual(spans[-1]["last_revision"], max(self.model))
        for span in spans:
            for revision in range(span["first_revision"], span["last_revision"] + 1):
                self.assertEqual(self.exported("--rev", revision), self.model[revision], revision)
        _, server = self.restore()
        restored = {item["key"]: item["value"] for item in server.keys()[1]}
        self.assertEqual(restored, self.model[max(self.model)])
        return spans

    def test_every_revision_stays(self):
        self.assertEqual([span["first_revision"] for span in self.run_faults()], [1])

    def test_window_stays_while_the_rest_expires(self):
        self.run_faults("--keep", "2s")
