package etcd

// Logins while access control is off. Go's client never sends a token once it was told that
// authentication is not enabled, so a server must be sure of that answer.

import (
	"fmt"
	"syscall"
	"testing"

	"go.etcd.io/etcd/etcdserver/api/v3rpc/rpctypes"
	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Checks that the first answer other than Unavailable is a token.
func (c client) expectToken(name, password string) {
	c.t.Helper()
	var err error
	eventually(c.t, "the login is judged", func() bool {
		_, err = c.call(&pb.AuthenticateRequest{Name: name, Password: password})
		return status.Code(err) != codes.Unavailable
	})
	check(c.t, err)
}

func TestEarlyLoginOnLaggingServer(t *testing.T) {
	for password, change := range []any{
		&pb.AuthUserAddRequest{Name: "late", Password: "0"},
		&pb.AuthUserChangePasswordRequest{Name: "late", Password: "1"},
	} {
		all := dialAll(t)
		c, lagging := all[0], all[1]
		t.Cleanup(func() { check(t, lagging.signal(syscall.SIGCONT)) })
		c.outrun(lagging)
		c.must(change)
		check(t, lagging.signal(syscall.SIGCONT))
		lagging.expectToken("late", fmt.Sprint(password))
	}
}

func TestEarlyLoginAfterWrongGuesses(t *testing.T) {
	c := dialAll(t)[0]
	c.must(&pb.AuthUserAddRequest{Name: "guessed", Password: password})
	guesses := 0
	eventually(t, "the guesses are limited", func() bool {
		guesses++
		_, err := c.call(&pb.AuthenticateRequest{Name: "guessed", Password: fmt.Sprint(guesses)})
		return status.Code(err) == codes.Unavailable
	})
	c.expectToken("guessed", password)
}

// Requires: the election timeout of the second server is so long that it keeps its leader.
func TestEarlyLoginWhileLeaderIsSilent(t *testing.T) {
	all := dialAll(t)
	c := all[1]
	login := &pb.AuthenticateRequest{Name: "nemo", Password: password}
	c.expect(login, rpctypes.ErrGRPCAuthNotEnabled)
	others := func(signal syscall.Signal) {
		check(t, all[0].signal(signal))
		check(t, all[2].signal(signal))
	}
	others(syscall.SIGSTOP)
	defer others(syscall.SIGCONT)
	c.expectCode(login, codes.Unavailable)
}
