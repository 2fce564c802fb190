from scratch import SCRIPTS, ScratchCase


class Jobs(ScratchCase):
    def jobs(self, gibibytes, *options, cores=16):
        self.write("proc/meminfo", f"MemTotal: {gibibytes << 20} kB\n")
        # nproc prints the value of this variable.
        variable = f"OMP_NUM_THREADS={cores}"
        return int(self.call("env", variable, SCRIPTS / "jobs.sh", *options, self.root))

    def test_follow_memory_and_cores(self):
        self.assertEqual([self.jobs(size) for size in (1, 8, 16, 256)], [1, 3, 6, 16])

    def test_batches_shrink_with_more_cores_and_less_memory(self):
        def files(cores, gibibytes):
            return self.jobs(gibibytes, "--batch-files", cores=cores)

        self.assertEqual([files(n, 256) for n in (1, 2, 4, 8, 64)], [160, 160, 80, 40, 20])
        self.assertEqual([files(2, size) for size in (2, 4, 8, 16)], [80, 80, 80, 160])

    def test_follow_lowest_limit_of_control_groups(self):
        self.write("proc/self/cgroup", "4:memory:/old\n0::/a/b\n")
        self.write("sys/fs/cgroup/a/b/memory.max", "max\n")
        self.write("sys/fs/cgroup/a/memory.max", f"{12 << 30}\n")
        self.write("sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n")
        self.assertEqual(self.jobs(256), 4)
        self.write("sys/fs/cgroup/memory/old/memory.limit_in_bytes", f"{6 << 30}\n")
        self.assertEqual(self.jobs(256), 2)
