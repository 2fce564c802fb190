"""A download outlasts the limit for a silent stream, which is 30 s and has no option."""

import time

from harness import BackupCase


class SlowSnapshot(BackupCase):
    def test_snapshot_may_take_longer_to_begin_than_a_stream_may_be_silent(self):
        self.start_cluster()
        snapshot = self.ctl("snapshot", "save", "-").stdout

        def serve_like_a_large_store(request, _):
            if request.path == "/backup":
                time.sleep(31)
                request.pause_after_head = 1.5
            return 200, snapshot

        server = self.use_bucket()
        server.spoil = serve_like_a_large_store
        saved = self.ctl("snapshot", "save", "-", "--endpoints", server.url)
        self.assertEqual(saved.stdout, snapshot)
