package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand"
	"sync"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/etcdserver/api/v3rpc/rpctypes"
	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
	"go.uber.org/zap"
	"google.golang.org/grpc"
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
	if t == "" {
		return nil, nil
	}
	return map[string]string{rpctypes.TokenFieldNameGRPC: string(t)}, nil
}

// Returns one connection for each endpoint. They repeat no reads, since that would hide refusals.
func connect(endpoints []string, user token) (connections []*clientv3.Client) {
	silent := zap.NewProductionConfig()
	silent.Level.SetLevel(zap.FatalLevel)
	for _, endpoint := range endpoints {
		c, err := clientv3.New(clientv3.Config{
			Endpoints: []string{endpoint}, LogConfig: &silent, DialTimeout: requestTimeout,
			DialOptions: []grpc.DialOption{grpc.WithBlock(), grpc.WithPerRPCCredentials(user),
				grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(math.MaxInt32))}})
		check("cannot connect to "+endpoint, err)
		c.KV = clientv3.NewKVFromKVClient(pb.NewKVClient(c.ActiveConnection()), nil)
		connections = append(connections, c)
	}
	return connections
}

// Returns an empty token if access control is off.
func logIn(o options, user string) token {
	c := connect(o.endpoints[:1], "")[0]
	defer c.Close()
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	answer, err := pb.NewAuthClient(c.ActiveConnection()).Authenticate(ctx,
		&pb.AuthenticateRequest{Name: user, Password: o.password})
	check("cannot log in as "+user, ignore(err, rpctypes.ErrAuthNotEnabled))
	return token(answer.GetToken())
}

func ignore(err, harmless error) error {
	if rpctypes.Error(err) == harmless {
		return nil
	}
	return err
}

func inParallel(count int, work func(number int)) {
	var running sync.WaitGroup
	running.Add(count)
	for number := 0; number < count; number++ {
		go func(number int) {
			defer running.Done()
			work(number)
		}(number)
	}
	running.Wait()
}

// Returns nil for each server that does not answer.
func statusOf(servers []*clientv3.Client) []*pb.StatusResponse {
	ctx, cancel := context.WithTimeout(context.Background(), recoveryTime)
	defer cancel()
	all := make([]*pb.StatusResponse, len(servers))
	inParallel(len(servers), func(i int) {
		all[i], _ = pb.NewMaintenanceClient(servers[i].ActiveConnection()).
			Status(ctx, &pb.StatusRequest{})
	})
	return all
}

func highestTerm(servers []*clientv3.Client) (term uint64) {
	for _, status := range statusOf(servers) {
		if status.GetRaftTerm() > term {
			term = status.RaftTerm
		}
	}
	return term
}

func leaderFirst(servers []*clientv3.Client) []*clientv3.Client {
	for i, status := range statusOf(servers) {
		if status != nil && status.Leader == status.Header.MemberId {
			servers[0], servers[i] = servers[i], servers[0]
			return servers
		}
	}
	check("cannot start", errors.New("none of the endpoints is the leader"))
	return nil
}

func randomBytes(size int) []byte {
	bytes := make([]byte, size)
	rand.Read(bytes)
	return bytes
}

func prepare(o options) {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	root := leaderFirst(connect(o.endpoints, logIn(o, "root")))[0]
	writeKeys(ctx, root)
	for _, name := range []string{"root", "quiet", "greedy"} {
		_, err := root.UserAdd(ctx, name, o.password)
		check("cannot add a user", ignore(err, rpctypes.ErrUserAlreadyExist))
		_, err = root.RoleAdd(ctx, name)
		check("cannot add a role", ignore(err, rpctypes.ErrRoleAlreadyExist))
		_, err = root.UserGrantRole(ctx, name, name)
		check("cannot grant a role", err)
		if name != "root" {
			_, err = root.RoleGrantPermission(ctx, name, name+"/", clientv3.GetPrefixRangeEnd(name+"/"),
				clientv3.PermissionType(clientv3.PermReadWrite))
			check("cannot grant a permission", err)
		}
	}
}

// Writes the same items each time. Their keys, values and revisions have unrelated orders.
func writeKeys(ctx context.Context, c *clientv3.Client) {
	const writers = 8
	write := func(puts ...clientv3.Op) {
		_, err := c.Txn(ctx).Then(puts...).Commit()
		check("cannot write the keys", err)
	}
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
