package etcd

import (
	"context"
	"fmt"
	"math"
	"testing"

	"go.etcd.io/etcd/etcdserver/api/v3election/v3electionpb"
	"go.etcd.io/etcd/etcdserver/api/v3lock/v3lockpb"
	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
	"go.etcd.io/etcd/mvcc/mvccpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
)

// A connection to one server that sends each request unchanged and once. Methods that return no
// error fail the test instead.
type client struct {
	t       *testing.T
	ctx     context.Context
	address string
	conn    *grpc.ClientConn
}

func dial(t *testing.T, address string, options ...grpc.DialOption) client {
	t.Helper()
	limit := patience
	if *long {
		limit *= 15
	}
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	if len(options) == 0 {
		options = append(options, grpc.WithInsecure())
	}
	conn, err := grpc.DialContext(ctx, address, append(options, grpc.WithBlock(),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(math.MaxInt32)))...)
	t.Cleanup(cancel)
	check(t, err)
	t.Cleanup(func() { conn.Close() })
	return client{t, ctx, address, conn}
}

// Returns a client for each server, the leader's first.
func dialAll(t *testing.T) []client {
	t.Helper()
	var all []client
	for _, address := range endpoints {
		all = append(all, dial(t, address))
	}
	eventually(t, "a server leads", func() bool {
		for i, c := range all {
			if status := c.status(); status.Leader == status.Header.MemberId {
				all[0], all[i] = all[i], all[0]
				return true
			}
		}
		return false
	})
	return all
}

func follower(t *testing.T) client { return dialAll(t)[1] }

// Returns a client whose requests have this metadata.
func (c client) with(name, value string) client {
	c.ctx = metadata.AppendToOutgoingContext(c.ctx, name, value)
	return c
}

type response interface {
	GetHeader() *pb.ResponseHeader
	String() string
}

// Returns the method of a unary request, and an empty response.
func route(request any) (string, response) {
	switch request.(type) {
	case *pb.RangeRequest:
		return "KV/Range", &pb.RangeResponse{}
	case *pb.PutRequest:
		return "KV/Put", &pb.PutResponse{}
	case *pb.DeleteRangeRequest:
		return "KV/DeleteRange", &pb.DeleteRangeResponse{}
	case *pb.TxnRequest:
		return "KV/Txn", &pb.TxnResponse{}
	case *pb.CompactionRequest:
		return "KV/Compact", &pb.CompactionResponse{}
	case *pb.LeaseGrantRequest:
		return "Lease/LeaseGrant", &pb.LeaseGrantResponse{}
	case *pb.LeaseRevokeRequest:
		return "Lease/LeaseRevoke", &pb.LeaseRevokeResponse{}
	case *pb.LeaseTimeToLiveRequest:
		return "Lease/LeaseTimeToLive", &pb.LeaseTimeToLiveResponse{}
	case *pb.LeaseLeasesRequest:
		return "Lease/LeaseLeases", &pb.LeaseLeasesResponse{}
	case *pb.MemberListRequest:
		return "Cluster/MemberList", &pb.MemberListResponse{}
	case *pb.StatusRequest:
		return "Maintenance/Status", &pb.StatusResponse{}
	case *pb.AlarmRequest:
		return "Maintenance/Alarm", &pb.AlarmResponse{}
	case *pb.DefragmentRequest:
		return "Maintenance/Defragment", &pb.DefragmentResponse{}
	case *pb.AuthenticateRequest:
		return "Auth/Authenticate", &pb.AuthenticateResponse{}
	case *pb.MemberAddRequest:
		return "Cluster/MemberAdd", &pb.MemberAddResponse{}
	case *pb.MemberRemoveRequest:
		return "Cluster/MemberRemove", &pb.MemberRemoveResponse{}
	case *pb.MemberUpdateRequest:
		return "Cluster/MemberUpdate", &pb.MemberUpdateResponse{}
	case *pb.MemberPromoteRequest:
		return "Cluster/MemberPromote", &pb.MemberPromoteResponse{}
	case *pb.MoveLeaderRequest:
		return "Maintenance/MoveLeader", &pb.MoveLeaderResponse{}
	case *pb.HashKVRequest:
		return "Maintenance/HashKV", &pb.HashKVResponse{}
	case *pb.AuthEnableRequest:
		return "Auth/AuthEnable", &pb.AuthEnableResponse{}
	case *pb.AuthDisableRequest:
		return "Auth/AuthDisable", &pb.AuthDisableResponse{}
	case *pb.AuthUserAddRequest:
		return "Auth/UserAdd", &pb.AuthUserAddResponse{}
	case *pb.AuthUserGetRequest:
		return "Auth/UserGet", &pb.AuthUserGetResponse{}
	case *pb.AuthUserListRequest:
		return "Auth/UserList", &pb.AuthUserListResponse{}
	case *pb.AuthUserDeleteRequest:
		return "Auth/UserDelete", &pb.AuthUserDeleteResponse{}
	case *pb.AuthUserChangePasswordRequest:
		return "Auth/UserChangePassword", &pb.AuthUserChangePasswordResponse{}
	case *pb.AuthUserGrantRoleRequest:
		return "Auth/UserGrantRole", &pb.AuthUserGrantRoleResponse{}
	case *pb.AuthUserRevokeRoleRequest:
		return "Auth/UserRevokeRole", &pb.AuthUserRevokeRoleResponse{}
	case *pb.AuthRoleAddRequest:
		return "Auth/RoleAdd", &pb.AuthRoleAddResponse{}
	case *pb.AuthRoleGetRequest:
		return "Auth/RoleGet", &pb.AuthRoleGetResponse{}
	case *pb.AuthRoleListRequest:
		return "Auth/RoleList", &pb.AuthRoleListResponse{}
	case *pb.AuthRoleDeleteRequest:
		return "Auth/RoleDelete", &pb.AuthRoleDeleteResponse{}
	case *pb.AuthRoleGrantPermissionRequest:
		return "Auth/RoleGrantPermission", &pb.AuthRoleGrantPermissionResponse{}
	case *pb.AuthRoleRevokePermissionRequest:
		return "Auth/RoleRevokePermission", &pb.AuthRoleRevokePermissionResponse{}
	}
	panic(fmt.Sprintf("no method takes a %T", request))
}

// Does the same for locks and elections. For other requests, the response is nil.
func queueRoute(request any) (string, response) {
	switch request.(type) {
	case *v3lockpb.LockRequest:
		return "/v3lockpb.Lock/Lock", &v3lockpb.LockResponse{}
	case *v3electionpb.CampaignRequest:
		return "/v3electionpb.Election/Campaign", &v3electionpb.CampaignResponse{}
	case *v3electionpb.ProclaimRequest:
		return "/v3electionpb.Election/Proclaim", &v3electionpb.ProclaimResponse{}
	case *v3electionpb.ResignRequest:
		return "/v3electionpb.Election/Resign", &v3electionpb.ResignResponse{}
	}
	return "", nil
}

// Sends a request. A keep-alive gets a stream of its own.
func (c client) call(request any) (response, error) {
	if keepAlive, ok := request.(*pb.LeaseKeepAliveRequest); ok {
		stream := c.keepAliveStream()
		defer stream.CloseSend()
		return renew(stream, keepAlive.ID)
	}
	if method, answer := queueRoute(request); answer != nil {
		return answer, c.conn.Invoke(c.ctx, method, request, answer)
	}
	method, answer := route(request)
	return answer, c.conn.Invoke(c.ctx, "/etcdserverpb."+method, request, answer)
}

func (c client) must(request any) response {
	c.t.Helper()
	answer, err := c.call(request)
	if err != nil {
		c.t.Fatalf("%s: %v", describe(request), err)
	}
	return answer
}

// Checks that the request gets the code and the text of `want`, which may be nil.
func (c client) expect(request any, want error) {
	c.t.Helper()
	if _, err := c.call(request); fmt.Sprint(err) != fmt.Sprint(want) {
		c.t.Errorf("%s: got %v, want %v", describe(request), err, want)
	}
}

func describe(message any) string {
	return fmt.Sprintf("%T{%.1500s}", message, fmt.Sprint(message))
}

// Returns the revision of the put.
func (c client) put(key, value string) int64 {
	c.t.Helper()
	return c.must(put(key, value)).GetHeader().Revision
}

func (c client) get(request *pb.RangeRequest) *pb.RangeResponse {
	c.t.Helper()
	return c.must(request).(*pb.RangeResponse)
}

func (c client) txn(request *pb.TxnRequest) *pb.TxnResponse {
	c.t.Helper()
	return c.must(request).(*pb.TxnResponse)
}

// Returns the cluster's revision. Afterwards this server has applied it.
func (c client) revision() int64 {
	c.t.Helper()
	return c.get(get("app/unused")).Header.Revision
}

func (c client) status() *pb.StatusResponse {
	c.t.Helper()
	return c.must(&pb.StatusRequest{}).(*pb.StatusResponse)
}

// Calls AuthStatus, which etcd 3.4 lacks. Two other messages have the same encoding.
func (c client) authEnabled() bool {
	c.t.Helper()
	var answer pb.LeaseKeepAliveResponse
	check(c.t, c.conn.Invoke(c.ctx, "/etcdserverpb.Auth/AuthStatus", &pb.StatusRequest{}, &answer))
	return answer.ID == 1
}

func (c client) compact(revision int64) {
	c.t.Helper()
	c.must(&pb.CompactionRequest{Revision: revision})
}

// Returns the id of a new lease.
func (c client) grant(ttl int64) int64 {
	c.t.Helper()
	return c.must(&pb.LeaseGrantRequest{TTL: ttl}).(*pb.LeaseGrantResponse).ID
}

func (c client) timeToLive(id int64) *pb.LeaseTimeToLiveResponse {
	c.t.Helper()
	return c.must(&pb.LeaseTimeToLiveRequest{ID: id, Keys: true}).(*pb.LeaseTimeToLiveResponse)
}

func (c client) keepAliveStream() pb.Lease_LeaseKeepAliveClient {
	c.t.Helper()
	stream, err := pb.NewLeaseClient(c.conn).LeaseKeepAlive(c.ctx)
	check(c.t, err)
	return stream
}

func renew(stream pb.Lease_LeaseKeepAliveClient, id int64) (*pb.LeaseKeepAliveResponse, error) {
	// If Send fails, Recv returns the reason.
	_ = stream.Send(&pb.LeaseKeepAliveRequest{ID: id})
	return stream.Recv()
}

// --- Requests ---

func put(key, value string) *pb.PutRequest {
	return &pb.PutRequest{Key: []byte(key), Value: []byte(value)}
}

func putWithLease(key string, lease int64) *pb.PutRequest {
	return &pb.PutRequest{Key: []byte(key), Value: []byte("leased"), Lease: lease}
}

func get(key string) *pb.RangeRequest { return &pb.RangeRequest{Key: []byte(key)} }

func getAt(key string, revision int64) *pb.RangeRequest {
	return &pb.RangeRequest{Key: []byte(key), Revision: revision}
}

func del(key string) *pb.DeleteRangeRequest { return &pb.DeleteRangeRequest{Key: []byte(key)} }

// Returns the end of the range of keys with this prefix.
func endOf(prefix string) []byte {
	end := []byte(prefix)
	end[len(end)-1]++
	return end
}

func getPrefix(prefix string) *pb.RangeRequest {
	return &pb.RangeRequest{Key: []byte(prefix), RangeEnd: endOf(prefix)}
}

func delPrefix(prefix string) *pb.DeleteRangeRequest {
	return &pb.DeleteRangeRequest{Key: []byte(prefix), RangeEnd: endOf(prefix)}
}

// Wraps requests as the operations of a transaction. nil becomes an empty operation.
func ops(requests ...any) []*pb.RequestOp {
	var list []*pb.RequestOp
	for _, request := range requests {
		op := &pb.RequestOp{}
		switch r := request.(type) {
		case *pb.RangeRequest:
			op.Request = &pb.RequestOp_RequestRange{RequestRange: r}
		case *pb.PutRequest:
			op.Request = &pb.RequestOp_RequestPut{RequestPut: r}
		case *pb.DeleteRangeRequest:
			op.Request = &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: r}
		case *pb.TxnRequest:
			op.Request = &pb.RequestOp_RequestTxn{RequestTxn: r}
		}
		list = append(list, op)
	}
	return list
}

// Returns a transaction without comparisons.
func txn(requests ...any) *pb.TxnRequest { return &pb.TxnRequest{Success: ops(requests...)} }

// Returns a transaction with one comparison.
func txnIf(compare *pb.Compare, requests ...any) *pb.TxnRequest {
	return &pb.TxnRequest{Compare: []*pb.Compare{compare}, Success: ops(requests...)}
}

func modifiedAt(key string, revision int64) *pb.Compare {
	return &pb.Compare{Key: []byte(key), Target: pb.Compare_MOD,
		TargetUnion: &pb.Compare_ModRevision{ModRevision: revision}}
}

// Returns the pairs as "KEY=VALUE", without the prefix.
func pairs(prefix string, kvs []*mvccpb.KeyValue) []string {
	var list []string
	for _, kv := range kvs {
		list = append(list, fmt.Sprintf("%s=%s", kv.Key[len(prefix):], kv.Value))
	}
	return list
}
