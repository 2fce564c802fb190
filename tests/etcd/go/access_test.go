package etcd

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"io"
	"math/big"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/etcdserver/api/v3rpc/rpctypes"
	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/status"
)

const password = "correct horse"

// The library opens a stream again after this error, and logs in before.
var errNoCredentials = status.Error(codes.Unavailable,
	"the stream has no valid credentials any more; log in, and open it again")

func passwordFile(t *testing.T, content string) string {
	path := filepath.Join(t.TempDir(), "password")
	check(t, os.WriteFile(path, []byte(content), 0o600))
	return path
}

// Returns a configuration that trusts the cluster's CA.
func trusting(t *testing.T, certificates ...tls.Certificate) *tls.Config {
	authority, err := os.ReadFile(os.Getenv("ANCHOR_TLS_CA"))
	check(t, err)
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(authority)
	return &tls.Config{RootCAs: pool, Certificates: certificates}
}

func dialTLS(t *testing.T, server int, certificates ...tls.Certificate) client {
	return dial(t, endpoints[server],
		grpc.WithTransportCredentials(credentials.NewTLS(trusting(t, certificates...))))
}

func (c client) asRoot() client { return c.with("token", os.Getenv("ANCHOR_TOKEN")) }

// Adds a user, and a role with the same name and these rights. Returns anchor's token for the user.
func addUser(t *testing.T, name string, rights ...string) string {
	anchorctl(t, append([]string{"role", "set", name}, rights...)...)
	return anchorctl(t, "user", "add", name, "--role", name)
}

// Adds a user with a password, who may read and write the keys under app/.
func addUserWithPassword(t *testing.T, name string) {
	anchorctl(t, "role", "set", name, "--read", "app/", "--write", "app/")
	anchorctl(t, "user", "add", name, "--role", name, "--password-file", passwordFile(t, password))
}

// Returns the token of a new login.
func (c client) logIn(name string) string {
	c.t.Helper()
	request := &pb.AuthenticateRequest{Name: name, Password: password}
	return c.must(request).(*pb.AuthenticateResponse).Token
}

// Checks that the next message cancels the watch or ends the stream, with the text of one of the
// errors.
func (s watchStream) expectRefusal(reasons ...error) {
	s.t.Helper()
	answer, err := s.Recv()
	for _, reason := range reasons {
		// The library compares the reason with the error's whole text, which includes the code.
		if fmt.Sprint(err) == reason.Error() ||
			answer.GetCanceled() && answer.CancelReason == reason.Error() {
			return
		}
	}
	s.t.Errorf("watch: got %v and %v, want one of %v", answer, err, reasons)
}

func TestAccessALPNSelectsProtocol(t *testing.T) {
	for _, protocol := range []string{"h2", "http/1.1"} {
		config := trusting(t)
		config.NextProtos = []string{protocol}
		conn, err := tls.Dial("tcp", endpoints[0], config)
		check(t, err)
		equal(t, "h2 for "+protocol, conn.ConnectionState().NegotiatedProtocol == "h2",
			protocol == "h2")
		conn.Close()
	}
	c := dialTLS(t, 0).asRoot()
	for _, m := range c.must(&pb.MemberListRequest{}).(*pb.MemberListResponse).Members {
		equal(t, "URL has TLS", strings.HasPrefix(m.ClientURLs[0], "https://"), true)
	}
}

func TestAccessLoginWorksOnEveryServer(t *testing.T) {
	addUserWithPassword(t, "anna")
	for i := range endpoints {
		token := dialTLS(t, i).logIn("anna")
		for j := range endpoints {
			c := dialTLS(t, j).with("token", token)
			c.expect(get("app/a"), nil)
			c.expect(put("app/a", ""), nil)
			c.expect(put("other", ""), rpctypes.ErrGRPCPermissionDenied)
		}
	}
	c := dialTLS(t, 1)
	c.expect(&pb.AuthenticateRequest{Name: "anna", Password: "wrong"}, rpctypes.ErrGRPCAuthFailed)
	c.expect(&pb.AuthenticateRequest{Name: "nemo", Password: password}, rpctypes.ErrGRPCAuthFailed)
	c.expect(&pb.AuthenticateRequest{Name: "root"}, rpctypes.ErrGRPCAuthFailed)
	// Clients send their outdated token with the next login.
	c.with("token", "outdated").logIn("anna")
	equal(t, "enabled", c.asRoot().authEnabled(), true)
}

func TestAccessLibraryLogsInAgainWhenTokenIsInvalid(t *testing.T) {
	addUserWithPassword(t, "bert")
	ctx := dialTLS(t, 0).ctx
	library := libraryClient(t, clientv3.Config{
		Endpoints: endpoints, TLS: trusting(t), Username: "bert", Password: password})
	_, err := library.Put(ctx, "app/b", "1")
	check(t, err)
	anchorctl(t, "user", "remove", "bert")
	addUserWithPassword(t, "bert")
	_, err = library.Put(ctx, "app/b", "2")
	check(t, err)
}

func TestAccessCertificateNamesUserUnlessThereIsToken(t *testing.T) {
	addUser(t, "carl", "--write", "app/")
	certificate := func(name string) tls.Certificate {
		anchorctl(t, "cert", "client", name, "--force")
		pair, err := tls.LoadX509KeyPair(name+".crt", name+".key")
		check(t, err)
		return pair
	}
	c := dialTLS(t, 1, certificate("carl"))
	c.expect(put("app/c", ""), nil)
	c.expect(put("other", ""), rpctypes.ErrGRPCPermissionDenied)
	c.asRoot().expect(put("other", ""), nil)
	c.with("token", "wrong").expect(put("app/c", ""), rpctypes.ErrGRPCInvalidAuthToken)
	if _, err := dialTLS(t, 1, certificate("stranger")).call(put("app/c", "")); err == nil {
		t.Error("the certificate of an unknown user may write")
	}
}

func TestAccessRenewedCertificateReplacesOldOneWithoutFailure(t *testing.T) {
	addUser(t, "renewer", "--write", "app/")
	authority, err := tls.LoadX509KeyPair("ca.crt", "ca.key")
	check(t, err)
	issuer, err := x509.ParseCertificate(authority.Certificate[0])
	check(t, err)
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	check(t, err)
	var handshakes atomic.Int64
	config := trusting(t)
	config.ClientSessionCache = tls.NewLRUClientSessionCache(1)
	config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
		template := &x509.Certificate{SerialNumber: big.NewInt(handshakes.Add(1)),
			Subject: pkix.Name{CommonName: "renewer"}, NotBefore: time.Now().Add(-time.Hour),
			NotAfter: time.Now().Add(4 * time.Second)}
		der, err := x509.CreateCertificate(rand.Reader, template, issuer, &key.PublicKey,
			authority.PrivateKey)
		return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, err
	}
	c := dial(t, endpoints[0], grpc.WithTransportCredentials(credentials.NewTLS(config)))
	eventually(t, "the client has its third certificate", func() bool {
		c.put("app/renewed", "")
		return handshakes.Load() >= 3
	})
}

func TestAccessEachRequestNeedsItsRight(t *testing.T) {
	anonymous := dialTLS(t, 1)
	user := func(name string, rights ...string) client {
		return anonymous.with("token", addUser(t, name, rights...))
	}
	owner := user("owner", "--read", "app/", "--write", "app/")
	reader, writer := user("reader", "--read", "app/"), user("writer", "--write", "app/")
	operator, guest := user("operator", "--operate"), user("guest", "--read", "guest/")
	const key = "app/d"
	lease := owner.grant(600)
	revision := owner.must(putWithLease(key, lease)).GetHeader().Revision
	compareRange := modifiedAt("app/", 0)
	compareRange.RangeEnd = []byte("b")
	root := anonymous.asRoot()
	for _, row := range []struct {
		request   any
		allowed   client
		forbidden []client
	}{
		{get(key), reader, []client{writer, operator}},
		{&pb.RangeRequest{Key: []byte(key), Serializable: true}, reader, []client{writer}},
		{&pb.RangeRequest{Key: []byte(key), CountOnly: true}, reader, []client{writer}},
		{&pb.RangeRequest{Key: []byte(key), RangeEnd: []byte{0}}, root, []client{owner}},
		{put(key, ""), writer, []client{reader, operator}},
		{&pb.PutRequest{Key: []byte(key), PrevKv: true}, owner, []client{reader, writer}},
		{del(key), writer, []client{reader}},
		{&pb.DeleteRangeRequest{Key: []byte(key), PrevKv: true}, owner, []client{reader, writer}},
		{&pb.DeleteRangeRequest{Key: []byte(key), RangeEnd: []byte("b")}, root, []client{owner}},
		{txnIf(modifiedAt(key, 0), get(key)), reader, []client{writer}},
		{txnIf(modifiedAt(key, 0), put(key, "")), owner, []client{reader, writer}},
		{txnIf(compareRange), root, []client{owner}},
		{&pb.TxnRequest{Failure: ops(txn(put("other", "")))}, root, []client{owner}},
		{&pb.TxnRequest{Failure: ops(txn(get("other")))}, root, []client{owner}},
		{txn(put(key, ""), txnIf(modifiedAt("other", 0))), root, []client{owner}},
		{&pb.CompactionRequest{Revision: revision}, operator, []client{owner}},
		{&pb.DefragmentRequest{}, operator, []client{owner}},
		{&pb.LeaseGrantRequest{TTL: 600}, guest, nil},
		{&pb.LeaseGrantRequest{ID: 4711, TTL: 600}, guest, nil},
		{putWithLease(key, lease), owner, []client{writer}},
		{&pb.LeaseKeepAliveRequest{ID: lease}, owner, []client{writer}},
		{&pb.LeaseTimeToLiveRequest{ID: lease, Keys: true}, owner, []client{reader}},
		{&pb.LeaseRevokeRequest{ID: lease}, owner, []client{writer}},
		{&pb.LeaseLeasesRequest{}, guest, nil},
		{&pb.MemberListRequest{}, guest, nil},
		{&pb.StatusRequest{}, guest, nil},
		{&pb.AlarmRequest{}, guest, nil},
	} {
		anonymous.expect(row.request, rpctypes.ErrGRPCUserEmpty)
		anonymous.with("token", "wrong").expect(row.request, rpctypes.ErrGRPCInvalidAuthToken)
		for _, c := range row.forbidden {
			c.expect(row.request, rpctypes.ErrGRPCPermissionDenied)
		}
		row.allowed.expect(row.request, nil)
	}
	equal(t, "leases of a user without any",
		reader.must(&pb.LeaseLeasesRequest{}).(*pb.LeaseLeasesResponse).Leases, "[]")
}

func TestAccessAuthStatusNeedsNoCredentials(t *testing.T) {
	equal(t, "enabled", dialTLS(t, 1).authEnabled(), true)
}

func TestAccessLeaseHidesKeysThatUserMayNotRead(t *testing.T) {
	c := dialTLS(t, 1).with("token", addUser(t, "dora", "--write", "app/"))
	lease := c.grant(600)
	c.must(putWithLease("app/secret", lease))
	answer, _ := c.call(&pb.LeaseTimeToLiveRequest{ID: lease, Keys: true})
	equal(t, "keys", answer.(*pb.LeaseTimeToLiveResponse).Keys, "[]")
}

func TestAccessWatchNeedsRightToRead(t *testing.T) {
	anonymous := dialTLS(t, 2)
	c := anonymous.with("token", addUser(t, "emil", "--read", "app/"))
	for want, caller := range map[error]client{
		rpctypes.ErrGRPCUserEmpty:        anonymous,
		rpctypes.ErrGRPCInvalidAuthToken: anonymous.with("token", "wrong"),
	} {
		s := caller.watchStream()
		s.sendCreate(watchKey("app/e"))
		s.expectRefusal(want)
	}
	// A forbidden watch does not disturb the others of its stream.
	s := c.watch(watchKey("app/e"))
	s.sendCreate(&pb.WatchCreateRequest{Key: []byte("app/"), RangeEnd: []byte{0}})
	s.expectRefusal(rpctypes.ErrGRPCPermissionDenied)
	anonymous.asRoot().put("app/e", "1")
	equal(t, "events", changes("app/", s.events(1)), "[PUT e=1]")
}

func TestAccessRevocationEndsStreams(t *testing.T) {
	addUserWithPassword(t, "fred")
	anonymous := dialTLS(t, 2)
	root, c := anonymous.asRoot(), anonymous.with("token", anonymous.logIn("fred"))
	narrow, wide := c.watch(watchKey("app/f/kept")), c.watch(watchPrefix("app/", c.revision()+1))
	lease, keepAlive := c.grant(600), c.keepAliveStream()
	_, err := renew(keepAlive, lease)
	check(t, err)

	anchorctl(t, "role", "set", "fred", "--read", "app/f/")
	root.put("app/f/kept", "1")
	wide.expectRefusal(rpctypes.ErrGRPCPermissionDenied)
	equal(t, "events", changes("app/f/", narrow.events(1)), "[PUT kept=1]")

	anchorctl(t, "user", "remove", "fred")
	root.put("app/f/kept", "2")
	narrow.expectRefusal(errNoCredentials)
	_, err = renew(keepAlive, lease)
	equal(t, "keep-alive", err, errNoCredentials)
	again, err := pb.NewWatchClient(c.conn).Watch(c.ctx)
	check(t, err)
	_, err = again.Recv()
	equal(t, "new stream", err, rpctypes.ErrGRPCInvalidAuthToken)
	c.expect(get("app/f/kept"), rpctypes.ErrGRPCInvalidAuthToken)
}

func TestAccessNewPasswordEndsLogins(t *testing.T) {
	addUserWithPassword(t, "gina")
	c := dialTLS(t, 0)
	c = c.with("token", c.logIn("gina"))
	c.expect(get("app/g"), nil)
	anchorctl(t, "user", "set", "gina", "--password-file", passwordFile(t, "another"))
	c.expect(get("app/g"), rpctypes.ErrGRPCInvalidAuthToken)
}

func TestAccessGatewayTakesTokenWithoutScheme(t *testing.T) {
	addUserWithPassword(t, "hans")
	web := http.Client{Transport: &http.Transport{TLSClientConfig: trusting(t)}, Timeout: patience}
	origin := "https://" + endpoints[1]
	post := func(path, token, body string) string {
		request, err := http.NewRequest("POST", origin+path, strings.NewReader(body))
		check(t, err)
		if token != "" {
			request.Header.Set("Authorization", token)
		}
		answer, err := web.Do(request)
		check(t, err)
		defer answer.Body.Close()
		text, err := io.ReadAll(answer.Body)
		check(t, err)
		return fmt.Sprintf("%d %s", answer.StatusCode, text)
	}
	login := post("/v3/auth/authenticate", "", `{"name":"hans","password":"`+password+`"}`)
	_, token, _ := strings.Cut(login, `"token":"`)
	token, _, _ = strings.Cut(token, `"`)
	const inside, outside = `{"key":"YXBwL2g="}`, `{"key":"eA=="}`
	for _, row := range [][4]string{
		{token, inside, "200", `"header"`},
		{token, outside, "403", "etcdserver: permission denied"},
		{"", inside, "400", "etcdserver: user name is empty"},
		{"wrong", inside, "401", "etcdserver: invalid auth token"},
	} {
		got := post("/v3/kv/put", row[0], row[1])
		if !strings.HasPrefix(got, row[2]) || !strings.Contains(got, row[3]) {
			t.Errorf("token %q, body %s: got %s, want %s", row[0], row[1], got, row[2:])
		}
	}
}
