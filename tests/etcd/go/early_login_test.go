package etcd

// Logins while access control is off. Go's client never sends a token once it was told that
// authentication is not enabled, so a server must be sure of that answer.

import (
	"fmt"
	"syscall"
	"testing"
	"time"

	"go.etcd.io/etcd/etcdserver/api/v3rpc/rpctypes"
	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Repeats the login while it gets Unavailable. Returns nil if it gets a token.
func (c client) logInPatiently(name, password string) error {
	for {
		_, err := c.call(&pb.AuthenticateRequest{Name: name, Password: password})
		if status.Code(err) != codes.Unavailable {
			return err
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// The first login with a new password must not make it a wrong guess for the other clients.
func TestEarlyLoginOnLaggingServer(t *testing.T) {
	for round, change := range []any{
		&pb.AuthUserAddRequest{Name: "late", Password: "0"},
		&pb.AuthUserChangePasswordRequest{Name: "late", Password: "1"},
	} {
		c, lagging := dial(t, endpoints[0]), make([]client, 4)
		for i := range lagging {
			lagging[i] = dial(t, endpoints[1])
			lagging[i].revision()
		}
		resume := func() { check(t, lagging[0].signal(syscall.SIGCONT)) }
		t.Cleanup(resume)
		c.outrun(lagging[0])
		c.must(change)
		resume()
		results := make(chan error, len(lagging))
		for _, each := range lagging {
			go func(c client, password string) {
				results <- c.logInPatiently("late", password)
			}(each, fmt.Sprint(round))
		}
		for range lagging {
			check(t, <-results)
		}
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
	check(t, c.logInPatiently("guessed", password))
}

// Requires: the election timeout of the second server is so long that it keeps its leader.
func TestEarlyLoginWhileLeaderIsSilent(t *testing.T) {
	all := dialAll(t)
	c := all[1]
	login := &pb.AuthenticateRequest{Name: "nemo", Password: password}
	c.expect(login, rpctypes.ErrGRPCAuthNotEnabled)
	signalEach(syscall.SIGSTOP, all[0], all[2])
	defer signalEach(syscall.SIGCONT, all[0], all[2])
	c.expectCode(login, codes.Unavailable)
}
