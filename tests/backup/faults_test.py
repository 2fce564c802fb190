"""A cluster under load loses leaders, the agent is killed, and the target goes away and returns.

Afterwards, random revisions must restore to what a reader saw. With MINIO, the path of that
server, the target is a real S3, and the run is longer.
"""

import http.client
import json
import os
import random
import threading
import time
import unittest
from pathlib import Path

from harness import BackupCase, Process, ask, eventually, free_port

MINIO = os.environ.get("MINIO")


class Faults(BackupCase):
    def setUp(self):
        super().setUp()
        seed = int(os.environ.get("SEED", random.randrange(1 << 32) if MINIO else 1))
        print(f"SEED={seed}")
        self.random = random.Random(seed)
        self.seen = {}
        self.stopping = threading.Event()
        self.addCleanup(self.stopping.set)
        self.start_cluster(3)
        self.encrypt()

    def write(self, choices):
        port = choices.choice(self.servers).port
        key, other = (f"k/{choices.randrange(60)}" for _ in range(2))
        kind = choices.randrange(20)
        if kind == 0:
            ask(port, "DELETE", f"/kv/?prefix={key}")
        elif kind == 1:
            ask(port, "PUT", f"/kv/{key}?ttl=1s", "expires")
        elif kind < 6:
            swap = [{"op": "put", "key": key, "value": other}, {"op": "delete", "key": other + "x"}]
            ask(port, "POST", "/txn", json.dumps({"success": swap}))
        else:
            ask(port, "PUT", f"/kv/{key}", choices.randbytes(choices.randrange(500)))

    def read(self, choices):
        revision, keys = choices.choice(self.servers).keys("k/")
        self.seen[revision] = keys
        time.sleep(0.03)

    def repeat(self, action, seed):
        choices = random.Random(seed)
        while not self.stopping.wait(0.002):
            try:
                action(choices)
            except (OSError, http.client.HTTPException):
                pass

    def let_it_run(self):
        wanted = len(self.seen) + self.random.randrange(5, 25)
        eventually(lambda: len(self.seen) > wanted)

    def kill_leader(self):
        leader = eventually(lambda: [s for s in self.servers if s.status()["role"] == "Leader"])[0]
        leader.tell("kill")
        self.let_it_run()
        self.cluster.tell("up")

    def run_faults(self, rounds, leave, come_back, is_enough=lambda: True):
        agent = self.start_agent("--snapshot-every", "10s" if MINIO else "2s", interval="20ms")
        agent.catch_up()
        clients = [
            threading.Thread(target=self.repeat, args=(action, self.random.random()))
            for action in (self.write, self.write, self.read)
        ]
        for client in clients:
            client.start()
        for _ in range(rounds):
            self.kill_leader()
            agent.kill()
            self.from_backup("backup", "verify")
            agent.start()
            self.let_it_run()
            failures = eventually(lambda: [agent.metric("failures_total")])[0]
            leave()
            eventually(lambda before=failures: agent.metric("failures_total") > before)
            self.kill_leader()
            come_back()
            self.let_it_run()
        eventually(is_enough, 300)
        self.stopping.set()
        for client in clients:
            client.join()
        agent.catch_up()
        self.assertEqual(agent.stop(), 0)
        self.check_restores()

    def check_restores(self):
        (span,) = self.spans()
        self.assertGreaterEqual(span["last_revision"], max(self.seen))
        print(span, self.from_backup("backup", "verify").out, sep="\n")
        for revision in self.random.sample(sorted(self.seen), 20):
            restored, server = self.restore("--revision", revision)
            self.assertEqual(restored["restored_revision"], revision)
            # Keys with a lease expire in the restored cluster too, so its first revision is read.
            path = f"/kv/?prefix=k/&limit=10000&revision={restored['revision']}"
            page = json.loads(ask(server.port, "GET", path)[1])
            self.assertEqual(page["kvs"], self.seen[revision])
            server.tell("kill")

    def test_directory(self):
        target = self.path("mount")
        self.path("disk").mkdir()
        self.path("no disk").touch()
        self.url = str(target / "backup")

        def mount(name):
            self.path("link").symlink_to(name)
            self.path("link").replace(target)

        mount("disk")
        self.run_faults(2, lambda: mount("no disk"), lambda: mount("disk"))

    @unittest.skipUnless(MINIO, "./dev check s3 runs this")
    def test_real_s3(self):
        port = free_port()
        Path(self.path("s3/bucket")).mkdir(parents=True)
        secret = os.urandom(20).hex() + "/+"
        certificates = self.path("certificates")
        certificates.mkdir()
        self.ctl("cert", "ca", "--dir", self.directory)
        self.ctl("cert", "server", "minio", "--host", "127.0.0.1", "--dir", self.directory)
        self.path("minio.crt").rename(certificates / "public.crt")
        self.path("minio.key").rename(certificates / "private.key")
        minio = Process(
            self,
            [
                MINIO,
                "server",
                "--quiet",
                "--address",
                f"127.0.0.1:{port}",
                "--certs-dir",
                certificates,
                self.path("s3"),
            ],
            {
                "MINIO_ROOT_USER": "anchor",
                "MINIO_ROOT_PASSWORD": secret,
                "MINIO_BROWSER": "off",
                "MINIO_UPDATE": "off",
                "HOME": str(self.directory),
            },
        )
        self.url = f"s3://bucket/a b+ä?endpoint=https://127.0.0.1:{port}"
        self.environment |= {"AWS_ACCESS_KEY_ID": "anchor", "AWS_SECRET_ACCESS_KEY": secret}
        eventually(lambda: "AWS_CA_BUNDLE" in self.from_backup("backup", "list", code=10).error)
        self.environment["AWS_CA_BUNDLE"] = str(self.path("ca.crt"))
        eventually(lambda: self.from_backup("backup", "list", code=None).returncode == 3)
        wrong = {"AWS_SECRET_ACCESS_KEY": "wrong"}
        said = self.from_backup("backup", "list", code=10, environment=wrong).error
        self.assertIn("SignatureDoesNotMatch", said)
        # Each snapshot then has three parts.
        for number in range(40):
            self.put(f"ballast/{number}", os.urandom(1 << 20))

        def come_back():
            minio.start()
            eventually(lambda: self.from_backup("backup", "list", code=None).returncode == 0)

        self.run_faults(4, minio.kill, come_back, lambda: self.spans()[0]["segments"] > 1100)
        self.assertTrue(list(self.path("s3").glob("bucket/*/*/v?/snapshots/*/*/part.3")))

        agent = self.start_agent("--keep", "1s", "--snapshot-every", "1s")
        agent.says("has expired")
        eventually(lambda: len(list(self.path("s3").glob("bucket/*/*/v?/log/*"))) < 1000)
        self.assertEqual(agent.metric("failures_total"), 0, agent.output())
        self.from_backup("backup", "verify")
