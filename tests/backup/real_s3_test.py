"""Backups in real S3 servers. The variables below name their programs; ./dev check s3 sets them."""

import json
import os
import re
import subprocess
import time
import unittest
from pathlib import Path

from harness import ENVIRONMENT, BackupCase, Process, ask, eventually, free_port

MINIO, MINIO_CLIENT, SEAWEEDFS, RCLONE = map(
    os.environ.get, ("MINIO", "MINIO_CLIENT", "SEAWEEDFS", "RCLONE")
)
MANUAL = Path(__file__).parents[2] / "docs/operate/backup-targets.md"
PREFIX = "a b+ä"


def policies_of_the_manual():
    text = MANUAL.read_text().replace("BUCKET", "bucket").replace("PREFIX", PREFIX)
    agent, reader = re.findall(r"```json\n(.*?)```", text, re.DOTALL)
    pruner = json.loads(agent)
    pruner["Statement"][1]["Action"] += re.findall(r"add `(s3:\w+)` to the second", text)
    return {"agent": agent, "reader": reader, "pruner": json.dumps(pruner)}


class RealS3(BackupCase):
    def setUp(self):
        super().setUp()
        self.port = free_port()
        self.secret = os.urandom(20).hex()
        self.url = f"s3://bucket/{PREFIX}?endpoint=http://127.0.0.1:{self.port}"
        self.environment |= {"AWS_ACCESS_KEY_ID": "agent", "AWS_SECRET_ACCESS_KEY": self.secret}
        self.home = {"HOME": str(self.directory), "XDG_CONFIG_HOME": str(self.directory)}
        self.path("s3").mkdir()
        self.start_cluster()
        self.encrypt()

    def wait_for_the_bucket(self):
        eventually(lambda: self.from_backup("backup", "list", code=None).returncode == 3)

    def check_restore(self):
        self.from_backup("backup", "verify")
        _, server = self.restore()
        self.assertEqual(eventually(lambda: server.keys("k/"))[1], self.servers[0].keys("k/")[1])
        for number, value in enumerate(self.ballast):
            self.assertEqual(self.value(server, f"ballast/{number}"), value)
        server.tell("kill")

    def value(self, server, key):
        return self.ctl("get", key, "--endpoints", f"127.0.0.1:{server.port}").stdout[: 1 << 20]

    def write(self, count):
        for number in range(count):
            ask(self.servers[0].port, "PUT", f"/kv/k/{number % 50}", os.urandom(20).hex())
            time.sleep(0.01)

    def stop_without_failure(self, agent):
        agent.catch_up()
        self.assertEqual(agent.metric("failures_total"), 0, agent.output())
        self.assertEqual(agent.stop(), 0)

    def check_small_and_large_backups(self, reader):
        """Starts three agents in turn. `reader` has the variables of the other commands."""
        writer = dict(self.environment)
        self.environment |= reader
        self.ballast = []
        agent = self.start_agent(environment=writer)
        self.write(10)
        self.stop_without_failure(agent)
        self.check_restore()

        # A snapshot then has three parts.
        self.ballast = [os.urandom(1 << 20) for _ in range(34)]
        for number, value in enumerate(self.ballast):
            self.put(f"ballast/{number}", value)
        agent = self.start_agent("--snapshot-every", "1s", environment=writer)
        agent.says("stored a snapshot")
        agent.kill()

        agent = self.start_agent(interval="20ms", environment=writer)
        eventually(lambda: self.write(300) or self.spans()[-1]["segments"] > 1050, 400)
        self.stop_without_failure(agent)
        self.check_restore()
        self.environment = writer

    def let_the_log_expire(self, is_done):
        agent = self.start_agent("--keep", "1s", "--snapshot-every", "3s")
        eventually(lambda: self.write(10) or self.spans()[0]["segments"] < 500)
        eventually(is_done, 200)
        self.stop_without_failure(agent)

    def mc(self, *arguments):
        host = f"http://root:{self.secret}@127.0.0.1:{self.port}"
        return subprocess.run(
            [MINIO_CLIENT, *map(str, arguments)],
            check=True,
            stdout=subprocess.PIPE,
            text=True,
            env=ENVIRONMENT | self.home | {"MC_HOST_s3": host, "MC_UPDATE": "off"},
        ).stdout

    @unittest.skipUnless(MINIO and MINIO_CLIENT, "./dev check s3 runs this")
    def test_minio_with_object_lock_and_the_policies_of_the_manual(self):
        Process(
            self,
            [MINIO, "server", "--quiet", "--address", f"127.0.0.1:{self.port}", self.path("s3")],
            self.home
            | {
                "MINIO_ROOT_USER": "root",
                "MINIO_ROOT_PASSWORD": self.secret,
                "MINIO_BROWSER": "off",
                "MINIO_UPDATE": "off",
            },
        )
        eventually(lambda: ask(self.port, "GET", "/minio/health/cluster")[0] == 200)
        self.mc("mb", "--with-lock", "s3/bucket")
        self.mc("retention", "set", "--default", "compliance", "1d", "s3/bucket")
        for user, policy in policies_of_the_manual().items():
            self.path("policy").write_text(policy)
            self.mc("admin", "policy", "create", "s3", user, self.path("policy"))
            self.mc("admin", "user", "add", "s3", user, self.secret)
            self.mc("admin", "policy", "attach", "s3", user, "--user", user)
        self.wait_for_the_bucket()
        self.check_small_and_large_backups({"AWS_ACCESS_KEY_ID": "reader"})
        self.assertTrue(list(self.path("s3").glob("bucket/*/*/v?/snapshots/*/*/part.3")))

        def stored_segments():
            return self.mc("ls", "--recursive", "s3/bucket").count("/log/")

        self.let_the_log_expire(lambda: True)
        self.assertGreater(stored_segments(), 1050)
        self.assertIn("AccessDenied", self.from_backup("backup", "prune", code=None).error)
        self.from_backup("backup", "prune", environment={"AWS_ACCESS_KEY_ID": "pruner"})
        self.assertLess(stored_segments(), 1000)
        self.check_restore()

    @unittest.skipUnless(SEAWEEDFS, "./dev check s3 runs this")
    def test_seaweedfs(self):
        keys = [{"accessKey": "agent", "secretKey": self.secret}]
        identity = {"name": "agent", "credentials": keys, "actions": ["Admin", "Read", "Write"]}
        self.path("users").write_text(json.dumps({"identities": [identity]}))
        ports = {name: free_port() for name in ("master", "volume", "filer")} | {"s3": self.port}
        options = [f"-{name}.port={port}" for name, port in ports.items()]
        for name in ports:
            options.append(f"-{name}.port.grpc={(port := free_port())}")
            socket_file = Path(f"/tmp/seaweedfs-{name}-grpc-{port}.sock")
            self.addCleanup(socket_file.unlink, missing_ok=True)
        Process(
            self,
            [
                SEAWEEDFS,
                f"-logdir={self.directory}",
                "server",
                f"-dir={self.path('s3')}",
                "-ip=127.0.0.1",
                "-ip.bind=127.0.0.1",
                "-master.telemetry=false",
                "-master.volumeSizeLimitMB=256",
                "-volume.max=30",
                "-volume.minFreeSpace=100MiB",
                f"-filer.localSocket={self.path('filer.sock')}",
                f"-s3.localSocket={self.path('s3.sock')}",
                "-s3",
                f"-s3.config={self.path('users')}",
                "-s3.port.iceberg=0",
                *options,
            ],
            self.home,
        )
        # This creates the bucket. A new server lets the first upload to it wait for 15 seconds.
        eventually(lambda: ask(ports["filer"], "PUT", "/buckets/bucket/first", "x" * 9999)[0] < 300)
        self.wait_for_the_bucket()
        self.check_small_and_large_backups({})

        def stored_segments():
            folder = "/buckets/bucket/a%20b%2B%C3%A4/"
            cluster = json.loads(ask(ports["filer"], "GET", folder)[1])["Entries"][0]["FullPath"]
            log = f"{folder}{cluster.split('/')[-1]}/v4/log/?limit=2000"
            return len(json.loads(ask(ports["filer"], "GET", log)[1])["Entries"] or [])

        self.let_the_log_expire(lambda: stored_segments() < 1000)
        self.check_restore()

    @unittest.skipUnless(RCLONE, "./dev check s3 runs this")
    def test_rclone(self):
        self.path("s3/bucket").mkdir()
        Process(
            self,
            [
                RCLONE,
                "serve",
                "s3",
                "--addr",
                f"127.0.0.1:{self.port}",
                "--auth-key",
                f"agent,{self.secret}",
                self.path("s3"),
            ],
            self.home,
        )
        self.wait_for_the_bucket()
        self.check_small_and_large_backups({})
        self.let_the_log_expire(lambda: len(list(self.path("s3").glob("*/*/*/v?/log/*"))) < 1000)
        self.check_restore()
