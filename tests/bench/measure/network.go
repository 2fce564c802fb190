// Network namespaces, and links between them that need no netem: this program relays the packets.

package main

import (
	"fmt"
	"io"
	"math/rand"
	"net"
	"os"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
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

// A wire carries the packets of one direction, in their order.
type wire struct {
	mutex     sync.Mutex
	link      link
	busyUntil time.Time
	packets   chan packet
	delivered atomic.Int64 // bytes, with the headers of IP and TCP
}

type packet struct {
	bytes   []byte
	arrival time.Time
}

func (w *wire) set(l link) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	w.link = l
}

// Sends a copy of the packet, unless the queue is full or the packet is lost.
func (w *wire) send(bytes []byte) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	now := time.Now()
	wait := larger(w.busyUntil.Sub(now), 0)
	if wait > w.link.queue || (w.link.mtu > 0 && len(bytes) > w.link.mtu) {
		return
	}
	if w.link.megabits > 0 {
		wait += time.Duration(float64(len(bytes)) / w.link.bytesPerSecond() * float64(time.Second))
	}
	w.busyUntil = now.Add(wait)
	if 100*rand.Float64() >= w.link.lossPercent {
		w.packets <- packet{append([]byte(nil), bytes...), w.busyUntil.Add(w.link.roundTrip / 2)}
	}
}

func (w *wire) deliverTo(device *os.File) {
	for p := range w.packets {
		// time.Sleep may be a millisecond late, which is more than a LAN's round trip.
		for wait := time.Until(p.arrival); wait > 0; wait = time.Until(p.arrival) {
			timeout := unix.NsecToTimespec(int64(wait))
			unix.Nanosleep(&timeout, nil)
		}
		w.delivered.Add(int64(must(device.Write(p.bytes))))
	}
}

// A host is a network namespace with a tun device. The namespace has no name, so it vanishes with
// this process and its children.
type host struct {
	ip     string
	device *os.File
	wires  map[string]*wire // by the destination's address
	tasks  chan func()
}

// Runs the task on the host's thread. Its sockets and child processes belong to the namespace.
func (h *host) do(task func()) {
	done := make(chan struct{})
	h.tasks <- func() { task(); close(done) }
	<-done
}

func newHost(number int) *host {
	h := &host{ip: fmt.Sprint("192.0.2.", number), wires: map[string]*wire{},
		tasks: make(chan func())}
	go func() {
		runtime.LockOSThread()
		for task := range h.tasks {
			task()
		}
	}()
	h.do(func() {
		if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
			fail("cannot create a network namespace: %v; run this as root, or under "+
				"'unshare --map-root-user'", err)
		}
		h.device = openTun("tun0")
		// The route selects CUBIC, because a namespace's default is limited by the machine's.
		ip := command("ip", "-batch", "-")
		ip.Stdin = strings.NewReader("link set lo up\nlink set tun0 txqueuelen 10000 up\n" +
			"address add " + h.ip + " dev tun0\nroute add 192.0.2.0/24 dev tun0 congctl cubic\n")
		if err := ip.Run(); err != nil {
			fail("cannot set up a route with CUBIC: %v; this needs iproute2 and tcp_cubic", err)
		}
	})
	return h
}

func openTun(name string) *os.File {
	descriptor, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_CLOEXEC, 0)
	if err != nil {
		fail("cannot open /dev/net/tun: %v; load the module tun, or give the container this "+
			"device, and make it writable for this user", err)
	}
	request := must(unix.NewIfreq(name))
	request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
	check(unix.IoctlIfreq(descriptor, unix.TUNSETIFF, request))
	return os.NewFile(uintptr(descriptor), name)
}

// Passes each IPv4 packet that leaves the host to the wire for its destination.
func (h *host) relay() {
	buffer := make([]byte, 1<<16)
	for {
		bytes := buffer[:must(h.device.Read(buffer))]
		if w := h.wires[net.IP(bytes[16:20]).String()]; bytes[0]>>4 == 4 && w != nil {
			w.send(bytes)
		}
	}
}

// Returns hosts with a link between each two. Fails unless their connections use CUBIC.
func newNetwork(size int, l link) (hosts []*host) {
	for len(hosts) < size {
		hosts = append(hosts, newHost(len(hosts)+1))
	}
	for _, from := range hosts {
		for _, to := range hosts {
			if to != from {
				from.wires[to.ip] = &wire{link: l, packets: make(chan packet, 1<<16)}
				go from.wires[to.ip].deliverTo(to.device)
			}
		}
		go from.relay()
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
