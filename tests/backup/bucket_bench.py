"""./dev bench bucket [MINUTES [RELEASED]]: requests of idle agents, and a restore from far away.

The target is the tests' small S3 in memory. MINUTES and RELEASED_ANCHORCTL come from the
environment.
"""

import os
import time

from bucket_test import BucketCase
from harness import PROGRAMS, Agent, eventually

SEGMENTS = 1000
DELAY_S = 0.04


class Bench(BucketCase):
    # The anchorctl of 1ac75ca reads no later level.
    level = 5

    def test_restore(self):
        agent = self.start_agent(interval="10ms")
        self.write_segments(agent, SEGMENTS, 1000)
        self.assertEqual(agent.stop(), 0)
        self.refusal = lambda request: time.sleep(DELAY_S)
        programs = {"released": os.environ["RELEASED_ANCHORCTL"], "this": PROGRAMS / "anchorctl"}
        took = {}
        for name, program in programs.items():
            began = time.monotonic()
            self.from_backup(
                "backup",
                "restore",
                "--dir",
                self.path(name),
                "--id",
                "n1",
                "--advertise",
                "127.0.0.1:1",
                program=program,
            )
            took[name] = time.monotonic() - began
        print(
            f"\nrestore of {len(self.names('log'))} segments, {DELAY_S * 1000:.0f} ms a request: "
            f"{took['this']:.1f} s, released {took['released']:.1f} s, "
            f"{took['released'] / took['this']:.1f} times as fast"
        )

    def test_idle_requests(self):
        seconds = 60 * float(os.environ["MINUTES"])
        agents = {}
        for name in ("waiting", "working"):
            variables = self.environment | {"AWS_ACCESS_KEY_ID": name}
            agents[name] = Agent(self, ["--keep", "24h,7d,4w"], variables, None)
            agents[name].says("backing up cluster")
            self.write_segments(agents[name], 1)
        eventually(lambda: not self.requests_in(10))
        signers = []
        self.refusal = lambda request: signers.append(request.headers["Authorization"])
        time.sleep(seconds)
        for name, agent in agents.items():
            self.assertEqual(agent.metric("working"), name == "working")
            count = sum(f"Credential={name}/" in signer for signer in signers)
            print(f"\n{name} agent: {count} requests, {count / seconds * 30 * 86400:,.0f} a month")
