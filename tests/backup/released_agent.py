"""An agent beside the released one at the path RELEASED_ANCHORCTL. ./dev check compat runs this."""

import os
import time

from bucket_test import BucketCase
from harness import next_second

RELEASED = os.environ["RELEASED_ANCHORCTL"]


class BesideLaterAgent(BucketCase):
    """The released agent is of version 0.5.0 or later, and its server is beside it."""

    def test_agents_of_both_versions_take_turns(self):
        old = self.start_agent(interval="200ms", program=RELEASED)
        self.write_segments(old, 2)
        new = self.start_agent(interval="200ms")
        new.says("backing up cluster")
        self.put("a", "1")
        old.says("another agent has taken over")
        # This takes longer than a claim lasts, so the released agent has to notice its renewals.
        until = time.monotonic() + 3
        while time.monotonic() < until:
            self.write_segments(new, 1)
        self.assertEqual((old.metric("working"), new.metric("working")), (0, 1))
        new.kill()
        self.put("a", "2")
        self.write_segments(old, 2)
        self.assertEqual(old.stop(), 0)
        self.assertEqual((len(self.spans()), self.exported("a")), (1, {"a": "2"}))
        self.from_backup("backup", "verify")
        self.from_backup("backup", "verify", program=RELEASED)

    def test_new_agent_continues_after_a_raise_that_the_released_one_cannot_follow(self):
        old = self.start_agent(interval="200ms", program=RELEASED)
        before = self.put("a", "1")
        old.catch_up()
        self.ctl("settings", "feature_level=8")
        old.says("the cluster's feature level 8")
        old.stop()
        self.from_backup("backup", "verify", program=RELEASED)
        self.put("a", "2")
        new = self.start_agent(interval="200ms")
        new.says("stored a snapshot")
        self.assertEqual(new.stop(), 0)
        self.assertEqual((len(self.spans()), self.exported("a")), (1, {"a": "2"}))
        self.assertEqual(self.exported("a", "--rev", before), {"a": "1"})
        self.from_backup("backup", "verify")
        refusal = self.from_backup("backup", "verify", program=RELEASED, code=10)
        self.assertIn("use a newer anchorctl", refusal.error)

    def start_released_server(self, level):
        options = ["--feature-level", str(level)]
        self.start_cluster(options=options, name="released", program=RELEASED.removesuffix("ctl"))

    def test_below_level_5_the_time_is_an_interval(self):
        self.start_released_server(3)
        agent = self.start_agent()
        agent.catch_up()
        self.assertEqual(agent.stop(), 0)
        unknown = next_second()
        self.put("a", "1")
        self.ctl("del", "a")
        next_second()
        agent.start()
        agent.catch_up()
        self.assertRegex(self.restore()[0]["restored_time"], r"^20\S+ to 20\S+$")
        self.assertEqual(self.restore("--at", unknown)[0]["restored_revision"], 1)
        changes = self.json_from_backup("history", "a")["changes"]
        self.assertEqual([change["type"] for change in changes], ["put", "delete"])

    def test_released_server_below_level_6_is_saved_and_raised(self):
        self.start_released_server(5)
        agent = self.start_agent()
        agent.catch_up()
        before = self.put("a", "1")
        self.ctl("snapshot", "save", self.path("saved"))
        self.assertIn('"key":"a"', self.ctl("export", "--from", self.path("saved")).out)
        agent.catch_up()
        self.ctl("settings", "feature_level=6", "compression=0")
        self.put("a", "2")
        agent.says("stored a snapshot", 2)
        self.assertEqual(agent.stop(), 0)
        self.from_backup("backup", "verify")
        self.assertEqual((len(self.spans()), self.exported()), (1, {"a": "2"}))
        self.assertEqual(self.exported("--rev", before), {"a": "1"})

    def test_sync_with_a_released_server_needs_steps(self):
        self.start_released_server(4)
        folder = self.path("source")
        folder.mkdir()
        for number in range(300):
            (folder / str(number)).write_text("v")
        self.assertIn("--in-steps", self.ctl("sync", folder, "app", "--yes", code=2).error)
        self.assertEqual(self.ctl("count").out, "0\n")
        self.assertIn("--undo 2-4", self.ctl("sync", folder, "app", "--yes", "--in-steps").error)
        self.assertEqual(self.ctl("count").out, "300\n")
        self.ctl("revert", "app", "--undo", "2-4", "--yes", "--in-steps")
        self.assertEqual(self.ctl("count").out, "0\n")
