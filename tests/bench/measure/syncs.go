// Slow syncs for any program. LD_PRELOAD would miss etcd, which makes its own system calls, so a
// seccomp filter lets this program delay them. See seccomp_unotify(2).

package main

import (
	"bytes"
	"fmt"
	"os"
	"sync/atomic"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// From <linux/seccomp.h>.
const (
	seccompSetModeFilter = 1
	seccompNewListener   = 1 << 3
	seccompWaitKillable  = 1 << 5 // a signal does not restart the delay
	seccompAllow         = 0x7fff0000
	seccompNotify        = 0x7fc00000
	seccompReceive       = 0xc0502100
	seccompSend          = 0xc0182101
	seccompContinue      = 1
)

type seccompCall struct {
	id                   uint64
	thread, _, number, _ uint32
	_                    uint64
	arguments            [6]uint64
}

type seccompAnswer struct {
	id, _    uint64
	_, flags uint32
}

// Adds the current value of `delay`, in nanoseconds, to each sync of the processes that start on
// this host from now on. A sync is fsync, fdatasync, or pwrite on a descriptor with O_DSYNC.
func (h *host) delaySyncs(delay *atomic.Int64) {
	const jumpIfEqual = unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K
	filter := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}, // the number of the system call
		{Code: jumpIfEqual, K: unix.SYS_FSYNC, Jt: 3},
		{Code: jumpIfEqual, K: unix.SYS_FDATASYNC, Jt: 2},
		{Code: jumpIfEqual, K: unix.SYS_PWRITE64, Jt: 1},
		{Code: unix.BPF_RET, K: seccompAllow},
		{Code: unix.BPF_RET, K: seccompNotify},
	}
	h.do(func() {
		program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
		listener, _, errno := unix.Syscall(unix.SYS_SECCOMP, seccompSetModeFilter,
			seccompNewListener|seccompWaitKillable, uintptr(unsafe.Pointer(&program)))
		if errno != 0 {
			fail("cannot delay syncs: %v; this needs seccomp filters and Linux 5.19", errno)
		}
		go answerCalls(listener, delay)
	})
}

func answerCalls(listener uintptr, delay *atomic.Int64) {
	for {
		var call seccompCall
		_, _, errno := unix.Syscall(
			unix.SYS_IOCTL, listener, seccompReceive, uintptr(unsafe.Pointer(&call)))
		if errno == unix.EINTR || errno == unix.ENOENT {
			continue
		} else if errno != 0 {
			fail("cannot receive a system call: %v", errno)
		}
		go func() {
			if call.isSync() {
				time.Sleep(time.Duration(delay.Load()))
			}
			// This fails only if the caller was killed.
			answer := seccompAnswer{id: call.id, flags: seccompContinue}
			unix.Syscall(unix.SYS_IOCTL, listener, seccompSend, uintptr(unsafe.Pointer(&answer)))
		}()
	}
}

func (c seccompCall) isSync() bool {
	if c.number != unix.SYS_PWRITE64 {
		return true
	}
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/fdinfo/%d", c.thread, c.arguments[0]))
	_, text, _ = bytes.Cut(text, []byte("flags:"))
	flags := 0
	fmt.Sscanf(string(text), "%o", &flags)
	return flags&unix.O_DSYNC != 0
}

// Returns the median seconds of a small write with its sync, in a new file that is then removed.
func timeSync(path string) float64 {
	file := must(os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY|unix.O_DSYNC, 0o666))
	defer os.Remove(path)
	defer file.Close()
	var seconds []float64
	// An idle disk answers more slowly than a busy one, so the writes are spaced like the clients'.
	for ; len(seconds) < 20; time.Sleep(50 * time.Millisecond) {
		began := time.Now()
		must(file.WriteAt(make([]byte, 4096), 0))
		seconds = append(seconds, time.Since(began).Seconds())
	}
	return quantiles(seconds).number("p50")
}
