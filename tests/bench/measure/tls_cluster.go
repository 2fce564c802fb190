package main

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"net"
	"os"
	"os/exec"
	"time"

	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
)

// Three servers that require certificates from clients and peers. Both systems get etcd's command
// line, and so have the same timeouts.
type tlsCluster struct {
	*cluster
	credentials credentials.TransportCredentials // of clients; they resume no sessions
}

func startWithTLS(plain *cluster) tlsCluster {
	c := tlsCluster{cluster: plain}
	words := []string{must(exec.LookPath(choose(c.System == "anchor", c.anchor(), "etcd"))),
		"--etcd-flags", "https", "--", "--logger", "zap", "--log-level", "warn"}
	for _, port := range []string{"--", "--peer-"} {
		words = append(words, port+"client-cert-auth", port+"trusted-ca-file", c.path("ca.crt"),
			port+"cert-file", c.path("all.crt"), port+"key-file", c.path("all.key"))
	}
	c.launch(3, append(words, choose(c.System == "anchor", c.ServerOptions, nil)...))
	hosts := []net.IP{net.IPv4(127, 0, 0, 1)}
	for _, number := range []string{"1", "2", "3"} {
		hosts = append(hosts, must(net.ResolveTCPAddr("tcp", c.addServer(number).address)).IP)
	}
	c.credentials = credentials.NewTLS(c.writeCertificates(hosts))
	c.startServers(c.servers...)
	return c
}

// Writes a CA, and one certificate for all servers and clients. Returns a client's configuration.
func (c tlsCluster) writeCertificates(hosts []net.IP) *tls.Config {
	write := func(name, kind string, content []byte) {
		text := pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: content})
		check(os.WriteFile(c.path(name), text, 0o600))
	}
	caKey := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	key := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	ca := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "ca"},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().AddDate(1, 0, 0),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign}
	ca = must(x509.ParseCertificate(
		must(x509.CreateCertificate(rand.Reader, ca, ca, caKey.Public(), caKey))))
	all := &x509.Certificate{SerialNumber: big.NewInt(2), Subject: pkix.Name{CommonName: "all"},
		NotBefore: ca.NotBefore, NotAfter: ca.NotAfter, IPAddresses: hosts,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}}
	signed := must(x509.CreateCertificate(rand.Reader, all, ca, key.Public(), caKey))
	write("ca.crt", "CERTIFICATE", ca.Raw)
	write("all.crt", "CERTIFICATE", signed)
	write("all.key", "PRIVATE KEY", must(x509.MarshalPKCS8PrivateKey(key)))
	trusted := x509.NewCertPool()
	trusted.AddCert(ca)
	return &tls.Config{RootCAs: trusted,
		Certificates: []tls.Certificate{{Certificate: [][]byte{signed}, PrivateKey: key}}}
}

// Starts the servers, and waits until each answers a linearizable read.
func (c tlsCluster) startServers(servers ...*server) {
	for _, s := range servers {
		url := "https://" + s.address
		c.startServer(s, "--listen-client-urls", url, "--advertise-client-urls", url)
	}
	for _, s := range servers {
		await("a server's start", 100*time.Millisecond, 4*startLimit, func() bool {
			read := &pb.RangeRequest{Key: []byte("a")}
			return c.call(s, "KV/Range", read, &ignoredAnswer{}) == nil
		})
	}
}

// Begins to connect from this address, or from any if it is nil.
func (c tlsCluster) dial(s *server, from net.IP) *grpc.ClientConn {
	return must(grpc.Dial(s.address, grpc.WithTransportCredentials(c.credentials), dialFrom(from),
		grpc.WithReadBufferSize(1024), grpc.WithWriteBufferSize(1024)))
}

// Makes one call on a new connection.
func (c tlsCluster) call(s *server, method string, request, answer any) error {
	connection := c.dial(s, nil)
	defer connection.Close()
	return within(fleetSilence, func(ctx context.Context) error {
		return connection.Invoke(ctx, "/etcdserverpb."+method, request, answer)
	})
}

// Tries the servers in turn, until one answers.
func (c tlsCluster) callAny(method string, request, answer any) {
	tries := 0
	await(method, 100*time.Millisecond, 2*startLimit, func() bool {
		tries++
		return c.call(c.servers[tries%len(c.servers)], method, request, answer) == nil
	})
}

func (c tlsCluster) leader() (leader *server) {
	await("a leader", 100*time.Millisecond, startLimit, func() bool {
		for _, leader = range c.servers {
			var status pb.StatusResponse
			if c.call(leader, "Maintenance/Status", &pb.StatusRequest{}, &status) == nil &&
				status.Leader == status.Header.MemberId {
				return true
			}
		}
		return false
	})
	return leader
}
