from scratch import SCRIPTS, ScratchCase


class Jobs(ScratchCase):
    def jobs(self, gibibytes):
        self.write("proc/meminfo", f"MemTotal: {gibibytes << 20} kB\n")
        # nproc prints the value of this variable.
        return int(self.call("env", "OMP_NUM_THREADS=16", SCRIPTS / "jobs.sh", self.root))

    def test_follow_memory_and_cores(self):
        self.assertEqual([self.jobs(size) for size in (1, 8, 16, 256)], [1, 3, 6, 16])

    def test_follow_lowest_limit_of_control_groups(self):
        self.write("proc/self/cgroup", "4:memory:/old\n0::/a/b\n")
        self.write("sys/fs/cgroup/a/b/memory.max", "max\n")
        self.write("sys/fs/cgroup/a/memory.max", f"{12 << 30}\n")
        self.write("sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n")
        self.assertEqual(self.jobs(256), 4)
        self.write("sys/fs/cgroup/memory/old/memory.limit_in_bytes", f"{6 << 30}\n")
        self.assertEqual(self.jobs(256), 2)
