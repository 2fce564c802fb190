from scratch import ProjectCase


class Progress(ProjectCase):
    def test_says_what_runs_while_it_is_silent(self):
        def wait_for(text):
            return f"timeout 60 sh -c 'until grep -q \"{text}\" ../said; do sleep 0.1; done'"

        self.override("progress_seconds=1; exec >said")
        self.project({"slow": wait_for(":.. testing slow")}, wait_for(":.. building a/b$"))
        self.dev_test()

    def test_failed_build_shows_its_output_and_runs_no_test(self):
        self.project({"one": "true"}, "printf 'a.cc:1: error'; false")
        self.assertRegex(self.dev_test(code=1), r"\na.cc:1: error\nninja: build stopped.*\n$")

    def test_shows_only_slowest_tests_and_each_failure_once(self):
        tests = {f"quick{n}": "echo noise" for n in range(12)}
        self.project(tests | {"long": "seq 1000; false", "short": "echo cause; kill -SEGV $$"})
        said = self.dev_test(code=1)
        self.assertEqual([said.count(text) for text in (" s  ", "noise", "cause")], [10, 0, 1])
        self.assertIn("FAILED short (Exception: SegFault", said)
        self.assertIn("  100\n  [600 more lines are in the complete log]\n  701\n", said)
        self.assertIn("\n500\n", self.read("build/test.log"))
        self.assertRegex(said, r"failed tests:\n(  \w+\n){2}12 passed, 2 failed, 0 skipped\n$")

    def test_signal_ends_build_and_tests(self):
        self.override("export DEV=$$")
        hang = "flock ../lock sh -c 'kill $DEV; exec sleep 100'; true"
        for test, build, code in ("true", hang, -15), (hang, "true", 130):
            self.project({"one": test}, build)
            self.dev_test(code=code)
            self.call("flock", "--wait", "60", "lock", "true")
