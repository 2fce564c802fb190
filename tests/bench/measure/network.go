// Network namespaces with links between them, which the program of tests/relay provides.

package main

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// The properties of each direction between two hosts.
type link struct {
	megabits    int // a second; 0 is unlimited
	roundTrip   time.Duration
	lossPercent float64
	queue       time.Duration // the longest wait for the link; further packets are dropped
	mtu         int           // larger packets are dropped without notice; 0 is unlimited
}

func (l link) bytesPerSecond() float64 { return float64(l.megabits) * 1e6 / 8 }

// A relay is the process that carries the packets. It ends with its input.
type relay struct {
	mutex  sync.Mutex
	input  io.WriteCloser
	output *bufio.Scanner
}

func startRelay(s setup, hosts int) *relay {
	process := command(filepath.Join(s.Build, "relay"), fmt.Sprint(hosts))
	r := &relay{input: must(process.StdinPipe()),
		output: bufio.NewScanner(must(process.StdoutPipe()))}
	check(process.Start())
	return r
}

func (r *relay) readLine() string {
	if !r.output.Scan() {
		fail("the relay has ended")
	}
	return r.output.Text()
}

func (r *relay) ask(words ...any) string {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	must(fmt.Fprintln(r.input, words...))
	return r.readLine()
}

// A host is a network namespace of the relay.
type host struct {
	relay *relay
	index int
	ip    string
	tasks chan func()
}

func (h *host) setLinkTo(to *host, l link) {
	h.relay.ask("link", h.index, to.index, "megabits", l.megabits, "mtu", l.mtu,
		"delay_us", l.roundTrip.Microseconds()/2, "queue_us", l.queue.Microseconds(),
		"loss_ppm", int(l.lossPercent*1e4))
}

// Returns the bytes that the links have delivered to the host, with the headers of IP and TCP.
func (h *host) bytesReceived() float64 {
	return must(strconv.ParseFloat(h.relay.ask("delivered", h.index), 64))
}

// Runs the task on the host's thread. Its sockets and child processes belong to the namespace.
func (h *host) do(task func()) {
	done := make(chan struct{})
	h.tasks <- func() { task(); close(done) }
	<-done
}

// Returns the host that the relay names next.
func newHost(r *relay, index int) *host {
	address, path, _ := strings.Cut(r.readLine(), " ")
	h := &host{relay: r, index: index, ip: address, tasks: make(chan func())}
	go func() {
		runtime.LockOSThread()
		for task := range h.tasks {
			task()
		}
	}()
	h.do(func() {
		namespace := must(os.Open(path))
		defer namespace.Close()
		check(unix.Setns(int(namespace.Fd()), unix.CLONE_NEWNET))
		// The route selects CUBIC, because a namespace's default is limited by the machine's.
		ip := command("ip", "-batch", "-")
		ip.Stdin = strings.NewReader("link set wire0 mtu 1500 txqueuelen 10000\n" +
			"route replace 10.77.0.0/24 dev wire0 congctl cubic\n")
		if err := ip.Run(); err != nil {
			fail("cannot set up a route with CUBIC: %v; this needs iproute2 and tcp_cubic", err)
		}
	})
	return h
}

// Returns hosts with a link between each two. Fails unless their connections use CUBIC.
func newNetwork(s setup, size int, l link) (hosts []*host) {
	r := startRelay(s, size)
	for len(hosts) < size {
		hosts = append(hosts, newHost(r, len(hosts)))
	}
	for _, from := range hosts {
		for _, to := range hosts {
			if to != from {
				from.setLinkTo(to, l)
			}
		}
	}
	timePlainTCP(hosts[0], hosts[1], 1)
	return hosts
}

// Returns the seconds in which a new connection carries the bytes and a short answer, without its
// handshake.
func timePlainTCP(from, to *host, bytes int) float64 {
	var listener net.Listener
	var sender net.Conn
	to.do(func() { listener = must(net.Listen("tcp", to.ip+":0")) })
	defer listener.Close()
	from.do(func() { sender = must(net.DialTimeout("tcp", listener.Addr().String(), startLimit)) })
	defer sender.Close()
	requireCubic(sender)
	began := time.Now()
	check(sender.SetDeadline(began.Add(5 * time.Minute)))
	go func() {
		receiver := must(listener.Accept())
		defer receiver.Close()
		requireCubic(receiver)
		must(io.CopyN(io.Discard, receiver, int64(bytes)))
	}()
	must(sender.Write(make([]byte, bytes)))
	must(io.ReadAll(sender))
	return time.Since(began).Seconds()
}

func requireCubic(connection net.Conn) {
	check(must(connection.(*net.TCPConn).SyscallConn()).Control(func(socket uintptr) {
		name := must(unix.GetsockoptString(int(socket), unix.IPPROTO_TCP, unix.TCP_CONGESTION))
		if name, _, _ = strings.Cut(name, "\x00"); name != "cubic" {
			fail("TCP uses %s instead of CUBIC", name)
		}
	}))
}
