"""./dev bench bucket [MINUTES]: requests of idle agents, and a restore from far away.

The target is the tests' small S3 in memory. MINUTES and BENCH_LEVEL come from the environment.
"""

import os
import time

from bucket_test import BucketCase
from harness import Agent, eventually

SEGMENTS = 1000
DELAY_S = 0.04


class Bench(BucketCase):
    level = int(os.environ.get("BENCH_LEVEL") or 7)

    def test_restore(self):
        agent = self.start_agent(interval="10ms")
        self.write_segments(agent, SEGMENTS, 1000)
        self.assertEqual(agent.stop(), 0)
        self.refusal = lambda request: time.sleep(DELAY_S)
        server = ["--dir", self.path("restored"), "--id", "n1", "--advertise", "127.0.0.1:1"]
        began = time.monotonic()
        self.from_backup("backup", "restore", *server)
        print(
            f"\nrestore of {len(self.names('log'))} segments, {DELAY_S * 1000:.0f} ms a request: "
            f"{time.monotonic() - began:.1f} s"
        )

    def test_idle_requests(self):
        seconds = 60 * int(os.environ["MINUTES"])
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
