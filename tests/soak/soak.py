"""Three servers and a backup agent under the load of Kubernetes' API server, with faults.

Nothing may be lost, and memory, disk space, files and descriptors must stay level. A restart would
hide a leak. So the first server is only paused, and the agent is killed only during the warm-up.
The other servers show the growth that outlasts restarts. run.sh starts this test.
"""

import collections
import os
import random
import signal
import time
import unittest

import usage
from apiserver import PATIENCE, ApiServer, Client
from harness import PROGRAMS, BackupCase, Cluster, Server, ask, eventually
from load import CONFIG_MAPS, LEASES, Load, summaries

DURATION = 60 * int(os.environ["MINUTES"])
# Seconds between the backup's snapshots. The other cycles follow from it, so that each third of a
# run has several.
CYCLE = min(120, DURATION // 18)
EVENT_TTL = max(5, CYCLE // 4)


class ReleasedCluster(Cluster):
    """Runs the archive's anchor, without the options that the tests of backups add."""

    def __init__(self, test, prefix, count, options=()):
        options = ["--program", PROGRAMS / "anchor", "--", *options]
        self.launch(test, prefix, count, prefix, options, Member)

    def await_ready(self):
        """Waits longer than the launcher does, since a start under load can take minutes."""
        eventually(
            lambda: all(ask(s.port, "GET", "/readyz")[0] == 200 for s in self.servers), PATIENCE
        )


class Member(Server):
    """A server with the methods that faults also call on the agent."""

    def start(self):
        self.tell("start")

    def kill(self):
        self.tell("kill")

    def stop(self):
        return int(self.tell("stop"))

    def leads(self):
        return self.status()["role"] == "Leader"


class Soak(BackupCase):
    def test_nothing_is_lost_and_nothing_grows(self):
        seed = int(os.environ.get("SEED", random.randrange(1 << 32)))
        print(f"{self.ctl('--version').out.splitlines()[0]}, {DURATION // 60} minutes, SEED={seed}")
        self.random = random.Random(seed)
        self.start_programs()
        with open(os.environ["SAMPLES"], "w") as samples:
            self.usage = usage.Usage(DURATION, samples)
            self.run_faults()
        grown = self.usage.report()
        self.check_acknowledged_writes()
        self.check_digests()
        self.check_backup()
        self.assertEqual(grown, [], f"{os.environ['SAMPLES']} has all samples")

    def start_programs(self):
        options = ["--snapshot-bytes", f"{CYCLE // 4}MiB"] if CYCLE < 120 else []
        self.cluster = ReleasedCluster(self, "node", 3, options)
        self.servers = self.cluster.servers
        self.cluster.tell("up")
        self.environment["ANCHOR_ENDPOINTS"] = self.cluster.tell("endpoints")

        self.encrypt()
        retention = ["--snapshot-every", f"{CYCLE}s", "--keep", f"{2 * CYCLE}s"]
        self.agent = self.start_agent(*retention, interval="3s")
        self.agent.id = "agent"
        cycles = [f"--etcd-compaction-interval={CYCLE}s", f"--event-ttl={EVENT_TTL}s"]
        self.apiserver = ApiServer(self, self.cluster.tell("endpoints").split(","), cycles)
        self.apiserver.start()
        eventually(
            lambda: Client(self.apiserver).call("GET", "/api/v1/namespaces/default")[0] == 200
        )
        self.load = Load(self.apiserver, EVENT_TTL)

    def end_processes(self):
        if self.result.failures or self.result.errors:
            for process in self.processes:
                print(f"--- {process.command[3]}", process.output()[-2000:], sep="\n")
            for log in self.directory.glob("*/*.log"):
                print(f"--- {log.stem}", log.read_text(errors="replace")[-2000:], sep="\n")
        super().end_processes()

    # --- Faults ---------------------------------------------------------------------------------

    def run_faults(self):
        self.began, self.absent = time.monotonic(), None
        faults = [
            (fault, role)
            for fault in (self.kill, self.pause, self.restart)
            for role in ("leader", "follower", "agent")
        ]
        counts, waiting = collections.Counter(), []
        while self.elapsed() < DURATION:
            self.observe(self.random.uniform(0.2, 0.5) * CYCLE)
            waiting = waiting or self.random.sample(faults, len(faults))
            fault, role = waiting.pop()
            if role == "agent" and self.elapsed() > DURATION / 3:
                fault = self.pause
            victim = self.choose(role, may_be_first=fault == self.pause)
            progress = f"{self.elapsed():.0f} s, {self.load.writes()} writes"
            print(f"[{progress}] {fault.__name__} {victim.id} ({role})")
            counts[fault.__name__] += 1
            fault(victim, self.random.uniform(1, 3 + CYCLE / 10))
            self.cluster.await_ready()
            # The first server also needs time as the leader.
            if self.random.random() < 0.3:
                self.make_leader(self.servers[0])
        print("faults:", ", ".join(f"{count} {name}" for name, count in sorted(counts.items())))

    def choose(self, role, may_be_first):
        if role == "agent":
            return self.agent
        victim = self.random.choice(self.servers if may_be_first else self.servers[1:])
        if role == "leader":
            self.make_leader(victim)
        elif victim.leads():
            self.make_leader(self.servers[self.servers.index(victim) - 1])
        return victim

    def make_leader(self, server):
        def transfer():
            self.ctl("cluster", "transfer", server.id, code=None)
            return server.leads()

        eventually(lambda: server.leads() or transfer(), PATIENCE)

    def kill(self, victim, seconds):
        victim.kill()
        self.start_later(victim, seconds)

    def restart(self, victim, seconds):
        self.assertEqual(victim.stop(), 0)
        self.start_later(victim, seconds)

    def start_later(self, victim, seconds):
        self.absent = victim
        self.observe(seconds)
        victim.start()
        self.absent = None

    def pause(self, victim, seconds):
        os.kill(self.pid_of(victim), signal.SIGSTOP)
        self.observe(seconds)
        os.kill(self.pid_of(victim), signal.SIGCONT)

    def pid_of(self, process):
        return process.child.pid if process is self.agent else int(process.tell("pid"))

    def elapsed(self):
        return time.monotonic() - self.began

    def observe(self, seconds):
        """Lets the load run, and takes a sample each second."""
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            time.sleep(1)
            self.load.check()
            self.assertEqual(self.cluster.tell("ended"), "")
            for process in (self.agent, self.apiserver.process):
                assert process is self.absent or process.runs()
            now = self.elapsed()
            for process in (*self.servers, self.agent):
                if process is not self.absent:
                    self.usage.add(now, process.id, usage.of_process(self.pid_of(process)))
            for server in self.servers:
                self.usage.add(now, server.id, usage.of_directory(server.directory))
            self.usage.add(now, "backup", usage.of_directory(self.url))

    # --- Checks at the end ----------------------------------------------------------------------

    def check_acknowledged_writes(self):
        self.load.stop(self.load.writing)
        for mirror in self.load.mirrors:
            expected = self.load.acknowledged(mirror.path)
            eventually(lambda: self.load.errors or mirror.objects == expected, PATIENCE)
        self.load.stop(self.load.reading)

        self.apiserver.process.kill()
        self.apiserver.start("--watch-cache=false")
        for path in (CONFIG_MAPS, LEASES):
            stored = summaries(Client(self.apiserver).get(path)["items"])
            expected = self.load.acknowledged(path)
            names = stored.keys() | expected.keys()
            self.assertEqual([n for n in sorted(names) if stored.get(n) != expected.get(n)], [])
        self.apiserver.process.kill()
        print(f"{self.load.writes()} writes: watches and lists show what was acknowledged")

    def check_digests(self):
        # When the last event has expired, the data no longer changes.
        eventually(lambda: self.ctl("count", "/registry/events/", code=None).out == "0\n", PATIENCE)
        eventually(lambda: self.ctl("cluster", "digest", code=None).returncode == 0, PATIENCE)
        self.ctl("cluster", "health", "--timeout", "60s")
        print("all events have expired, and the digests agree")

    def check_backup(self):
        self.agent.catch_up()
        self.assertEqual(self.agent.stop(), 0)
        self.assertIn("has expired", self.agent.output())
        print(self.from_backup("backup", "verify").out, end="")
        restored = ReleasedCluster(self, "restored", 1).servers[0]
        target = ["--id", restored.id, "--dir", restored.directory]
        self.from_backup("backup", "restore", *target, "--advertise", restored.tell("peer"))
        restored.start()
        restored.cluster.await_ready()
        original = self.ctl("export", "--timeout", "60s").out
        copy = self.ctl("export", "--timeout", "60s", "--endpoints", restored.tell("http")).out
        self.assertTrue(copy == original, "the restored data differs from the cluster's")
        print(f"the backup restores the same {len(copy.splitlines())} keys")


if __name__ == "__main__":
    unittest.main()
