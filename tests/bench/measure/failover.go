package main

import "os"

const failoverHelp = `./dev bench failover [--kills 50] [--clients 8] [--lease-readers 0]

Measures how long no write is acknowledged after kill -9 of the leader. The clients write in a
closed loop, so they may wait for answers from the dead leader. Therefore a probe begins another
write every 10 ms after the kill. Fails, and keeps the data, if a write is lost or applied twice.

A lease reader asks all servers in turn, every 10 ms. Voters then make longer promises.`

// The measurement itself is in ../failover.cc.
func failover() measurement {
	return measurement{help: failoverHelp,
		options: options{"kills": {"50", positive}, "clients": {"8", positive},
			"lease-readers": {"0", "[0-9]+"}},
		run: func(r *run) {
			program := command(append([]string{r.Build + "/bench_failover", r.Directory,
				r.anchor(), r.Options["kills"], r.Options["clients"], r.Options["lease-readers"]},
				r.anchorOptions()...)...)
			program.Stdout = os.Stdout
			check(program.Run())
		}}
}
