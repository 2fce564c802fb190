"""An agent beside the released one at the path RELEASED_ANCHORCTL. ./dev check compat runs this."""

import os
import signal
import time

from bucket_test import BucketCase
from failing_s3 import error
from harness import eventually

RELEASED = os.environ["RELEASED_ANCHORCTL"]


class BesideLaterAgent(BucketCase):
    """The released agent is of version 0.4.0 or later."""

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
        old.says("too old for the cluster's feature level 8")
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


class BesideFirstAgent(BucketCase):
    """The agent of release 1ac75ca renews its claim even while idle, and expects that of others."""

    level = 5

    def setUp(self):
        super().setUp()
        self.s3.needs_checksums = False

    def test_agents_of_both_versions_take_turns(self):
        old = self.start_agent(interval="200ms", program=RELEASED)
        self.write_segments(old, 2)
        new = self.start_agent(interval="200ms")
        # The released agent takes over from an idle one, and then keeps the work.
        old.says("backing up cluster", 2)
        self.put("a", "1")
        new.says("another agent has taken over")
        self.write_segments(old, 10)
        time.sleep(3)
        self.assertEqual((old.metric("working"), new.metric("working")), (1, 0))
        old.child.send_signal(signal.SIGSTOP)
        self.put("a", "2")
        new.says("backing up cluster", 2)
        self.write_segments(new, 2)
        old.child.send_signal(signal.SIGCONT)
        self.assertEqual((new.stop(), old.stop()), (0, 0))
        self.assertEqual((len(self.spans()), self.exported("a")), (1, {"a": "2"}))
        self.from_backup("backup", "verify")
        self.from_backup("backup", "verify", program=RELEASED)

    def test_released_agent_that_may_not_delete_keeps_no_other_from_working(self):
        self.refusal = lambda request: request.command == "DELETE" and error(403, "AccessDenied")
        self.write_segments(self.start_agent(interval="200ms"), 2)
        old = self.start_agent(interval="200ms", program=RELEASED)
        for value in "123":
            count = len(self.names("agent"))
            eventually(lambda count=count: len(self.names("agent")) > count + 20)
            self.put("a", value)
            eventually(lambda value=value: self.exported("a") == {"a": value})
        self.assertIn("AccessDenied", old.output())
