package main

import (
	"context"
	"fmt"
	"math/rand"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/etcdserver/api/v3rpc/rpctypes"
	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
)

const (
	itemPrefix = "greedy/item/"
	itemCount  = 205_000
	batchSize  = 128             // the default limit for the operations of a transaction
	markerKey  = "greedy/marker" // is written just before the items

	listPrefix     = "quiet/list/"
	listCount      = 30
	listValueBytes = 100_000
)

// A token is shared by all connections of a user. With a password, clientv3 would log in for each
// connection and each stream, and the benchmark would measure password hashing.
type token string

func (t token) RequireTransportSecurity() bool { return false }

func (t token) GetRequestMetadata(context.Context, ...string) (map[string]string, error) {
	return choose(t == "", nil, map[string]string{rpctypes.TokenFieldNameGRPC: string(t)}), nil
}

// Returns an empty token if access control is off.
func logIn(s setup, user string) token {
	c := connectAs("", s.list("endpoints")[:1])[0]
	defer c.Close()
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	answer, err := pb.NewAuthClient(c.ActiveConnection()).Authenticate(ctx,
		&pb.AuthenticateRequest{Name: user, Password: s.Options["password"]})
	check(ignore(err, rpctypes.ErrAuthNotEnabled))
	return token(answer.GetToken())
}

// Returns the user's connection to each server, the leader's first.
func leaderFirst(s setup, user string) []*clientv3.Client {
	servers := connectAs(logIn(s, user), s.list("endpoints"))
	leader := leaderAmong(servers)
	servers[0], servers[leader] = servers[leader], servers[0]
	return servers
}

func randomBytes(size int) []byte {
	bytes := make([]byte, size)
	rand.Read(bytes)
	return bytes
}

// Writes the keys, and adds the users root, quiet and greedy.
func prepareUsers(s setup) {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	servers := leaderFirst(s, "root")
	defer disconnect(servers)
	root, password := servers[0], s.Options["password"]
	writeItems(ctx, root)
	for _, name := range []string{"root", "quiet", "greedy"} {
		check(ignore(errorOf(root.UserAdd(ctx, name, password)), rpctypes.ErrUserAlreadyExist))
		check(ignore(errorOf(root.RoleAdd(ctx, name)), rpctypes.ErrRoleAlreadyExist))
		must(root.UserGrantRole(ctx, name, name))
		if name != "root" {
			must(root.RoleGrantPermission(ctx, name, name+"/", clientv3.GetPrefixRangeEnd(name+"/"),
				clientv3.PermissionType(clientv3.PermReadWrite)))
		}
	}
}

// Writes the same items each time. Their keys, values and revisions have unrelated orders.
func writeItems(ctx context.Context, c *clientv3.Client) {
	const writers = 8
	write := func(puts ...clientv3.Op) { must(c.Txn(ctx).Then(puts...).Commit()) }
	write(clientv3.OpPut(markerKey, ""))
	inParallel(writers, func(writer int) {
		random := rand.New(rand.NewSource(int64(writer + 1)))
		word := func() string { return fmt.Sprintf("%016x", random.Uint64()) }
		for first := writer * batchSize; first < itemCount; first += writers * batchSize {
			var puts []clientv3.Op
			for len(puts) < batchSize && first+len(puts) < itemCount {
				puts = append(puts, clientv3.OpPut(itemPrefix+word(), word()))
			}
			write(puts...)
		}
	})
	for i := 0; i < listCount; i++ {
		write(clientv3.OpPut(fmt.Sprint(listPrefix, i), string(randomBytes(listValueBytes))))
	}
}
