"""Two agents are killed and paused, and their requests fail, wait and arrive twice.

Afterwards, every revision that the backup offers must restore to what a model has.

ROUNDS is the number of kills, pauses and resumptions. SEED repeats these, the writes, and the fault
of each request, such as the first agent's third PUT of a segment. It does not repeat the timing of
the agents: which revisions that segment holds, how many requests there are, and their order. So a
failure may need several runs with its seed.
"""

import collections
import os
import random
import re
import signal
import time

from failing_s3 import error
from harness import BackupCase, ask

REPEAT_ROUNDS = 8  # a repeated request arrives within this number of rounds


class TwoAgents(BackupCase):
    def setUp(self):
        super().setUp()
        self.seed = int(os.environ.get("SEED", 1))
        print(f"SEED={self.seed}")
        self.random = random.Random(self.seed)
        self.counts = collections.Counter()
        self.s3 = self.use_bucket()
        self.start_cluster()
        self.encrypt()
        self.model = {1: {}}
        self.round = 0
        self.repeats = collections.defaultdict(list)  # by the round after which they arrive

    def choices_for(self, request):
        """Returns a generator that depends on the seed, the request's kind, and its count."""
        name = request.key or request.query.get("prefix", "")
        folder = re.findall("/(agent|kept|log|reserve|snapshots)", name)
        kind = f"{request.signer} {request.command} {folder} {sorted(request.query)}"
        with self.s3.lock:
            self.counts[kind] += 1
            return random.Random(f"{self.seed} {kind} {self.counts[kind]}")

    def spoil(self, request, carry_out):
        """A repeated request is carried out again later, when its agent may have been replaced."""
        choices = self.choices_for(request)
        fault = choices.randrange(25)
        if fault == 0:
            return error(503, "SlowDown")
        if fault == 1:
            return error(400, "BadDigest")
        if fault in (2, 3):
            time.sleep(choices.random() / 3)
        answer = carry_out()
        if fault in (4, 5) and request.command != "GET":
            with self.s3.lock:
                due = self.round + choices.randrange(REPEAT_ROUNDS)
                self.repeats[due].append(self.repeat_of(request))
        return error(500, "InternalError") if fault == 6 else answer

    def repeat_of(self, request):
        objects, key, body = self.s3.objects, request.key, request.body
        if request.command == "DELETE":
            return lambda: objects.pop(key, None)
        return lambda: objects.setdefault(key, body)

    def carry_out_repeats(self, rounds):
        with self.s3.lock:
            for _ in range(rounds):
                for repeat in self.repeats.pop(self.round, []):
                    repeat()
                self.round += 1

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
        agents = [
            self.start_agent("--snapshot-every", "700ms", *options, environment=signer)
            for signer in ({"AWS_ACCESS_KEY_ID": "first"}, {"AWS_ACCESS_KEY_ID": "second"})
        ]
        # Both may find the backup empty, and then each begins at its own snapshot.
        for agent in agents:
            agent.catch_up()
        self.s3.spoil = self.spoil
        for _ in range(int(os.environ.get("ROUNDS", 20))):
            self.disturb(self.random.choice(agents))
            for _ in range(self.random.randrange(6)):
                self.write()
                time.sleep(self.random.random() / 6)
            self.carry_out_repeats(1)
        self.s3.spoil = lambda request, carry_out: carry_out()
        for agent in agents:
            agent.child.send_signal(signal.SIGCONT)
        for agent in agents:
            agent.catch_up()
        self.assertEqual([agent.stop() for agent in agents], [0, 0])
        self.carry_out_repeats(REPEAT_ROUNDS)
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
