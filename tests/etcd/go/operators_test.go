package etcd

import (
	"context"
	"fmt"
	"io"
	"strings"
	"testing"

	"go.etcd.io/etcd/auth/authpb"
	"go.etcd.io/etcd/etcdserver/api/v3election/v3electionpb"
	"go.etcd.io/etcd/etcdserver/api/v3lock/v3lockpb"
	"go.etcd.io/etcd/etcdserver/api/v3rpc/rpctypes"
	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/status"
)

// Calls RangeStream, which etcd 3.4 lacks. A ResponseOp has the encoding of its parts.
func (c client) rangeStream(request *pb.RangeRequest) ([]*pb.RangeResponse, error) {
	stream, err := c.conn.NewStream(c.ctx, &grpc.StreamDesc{ServerStreams: true},
		"/etcdserverpb.KV/RangeStream")
	check(c.t, err)
	check(c.t, stream.SendMsg(request))
	check(c.t, stream.CloseSend())
	var parts []*pb.RangeResponse
	for {
		var part pb.ResponseOp
		if err := stream.RecvMsg(&part); err == io.EOF {
			return parts, nil
		} else if err != nil {
			return parts, err
		}
		parts = append(parts, part.GetResponseRange())
	}
}

func TestRangeStreamHasTheAnswerOfRangeInParts(t *testing.T) {
	c, p := follower(t), t.Name()+"/"
	var middle int64
	for i := 0; i < 20; i++ {
		if revision := c.put(fmt.Sprint(p, i), strings.Repeat("x", 100_000)); i == 10 {
			middle = revision
		}
	}
	for name, change := range map[string]func(*pb.RangeRequest){
		"all":        func(r *pb.RangeRequest) {},
		"limit":      func(r *pb.RangeRequest) { r.Limit = 7 },
		"full limit": func(r *pb.RangeRequest) { r.Limit = 20 },
		"past":       func(r *pb.RangeRequest) { r.Revision = middle },
		"filter":     func(r *pb.RangeRequest) { r.MinModRevision, r.Limit = middle, 10 },
		"descending": func(r *pb.RangeRequest) { r.SortOrder = pb.RangeRequest_DESCEND },
		"count":      func(r *pb.RangeRequest) { r.CountOnly = true },
		"keys":       func(r *pb.RangeRequest) { r.KeysOnly = true },
	} {
		request := getPrefix(p)
		change(request)
		parts, err := c.rangeStream(request)
		check(t, err)
		whole := *parts[len(parts)-1]
		whole.Kvs = nil
		for i, part := range parts {
			equal(t, name+": part has a header", part.Header != nil, i == len(parts)-1)
			whole.Kvs = append(whole.Kvs, part.Kvs...)
		}
		equal(t, name, &whole, c.get(request))
		equal(t, name+": several parts", len(parts) > 1, name != "count" && name != "keys")
	}
	_, err := c.rangeStream(&pb.RangeRequest{Key: []byte(p), SortTarget: pb.RangeRequest_VALUE})
	equal(t, "other order", status.Code(err), codes.Unimplemented)
}

func TestClusterHashIsTheSameOnAllMembersAtOneRevision(t *testing.T) {
	all := dialAll(t)
	hash := func(c client, revision int64) uint32 {
		return c.must(&pb.HashKVRequest{Revision: revision}).(*pb.HashKVResponse).Hash
	}
	first, second := all[0].put(t.Name(), "1"), all[0].put(t.Name(), "2")
	for _, c := range all {
		equal(t, "hash", hash(c, first), hash(all[0], first))
		equal(t, "a write changes it", hash(c, second) != hash(c, first), true)
	}
	all[1].expect(&pb.HashKVRequest{Revision: second + 1e6}, rpctypes.ErrGRPCFutureRev)
}

func TestClusterReportsHealthOfGRPC(t *testing.T) {
	c := follower(t)
	health := grpc_health_v1.NewHealthClient(c.conn)
	answer, err := health.Check(c.ctx, &grpc_health_v1.HealthCheckRequest{})
	check(t, err)
	equal(t, "check", answer.Status, "SERVING")
	_, err = health.Check(c.ctx, &grpc_health_v1.HealthCheckRequest{Service: "other"})
	equal(t, "other service", status.Code(err), codes.NotFound)
	stream, err := health.Watch(c.ctx, &grpc_health_v1.HealthCheckRequest{})
	check(t, err)
	answer, err = stream.Recv()
	check(t, err)
	equal(t, "watch", answer.Status, "SERVING")
}

// The calls that TestAccessEachRequestNeedsItsRight lacks. An allowed call may fail otherwise.
func TestAccessEachCallOfOperatorsNeedsItsRight(t *testing.T) {
	anonymous := dialTLS(t, 1)
	user := func(name string, rights ...string) client {
		return anonymous.with("token", addUser(t, name, rights...))
	}
	root, operator := anonymous.asRoot(), user("ops", "--operate")
	saver, locker := user("saver", "--backup"), user("locker", "--read", "q/", "--write", "q/")
	unary := func(request any) func(client) error {
		return func(c client) error { _, err := c.call(request); return err }
	}
	invoke := func(method string, request any) func(client) error {
		return func(c client) error {
			ctx, cancel := context.WithCancel(c.ctx)
			defer cancel()
			stream, err := c.conn.NewStream(ctx, &grpc.StreamDesc{ServerStreams: true}, method)
			check(t, err)
			_ = stream.SendMsg(request) // the next call has the error
			return stream.RecvMsg(&pb.AuthEnableResponse{})
		}
	}
	lease := locker.grant(600)
	name, leader := []byte("q"), &v3electionpb.LeaderKey{Key: []byte("q/other"), Rev: 1}
	const election = "/v3electionpb.Election/"
	for i, row := range []struct {
		call    func(client) error
		allowed client
	}{
		{unary(&pb.MemberAddRequest{}), operator},
		{unary(&pb.MemberRemoveRequest{}), operator},
		{unary(&pb.MemberUpdateRequest{}), operator},
		{unary(&pb.MemberPromoteRequest{}), operator},
		{unary(&pb.MoveLeaderRequest{}), operator},
		{unary(&pb.HashKVRequest{}), operator},
		{invoke("/etcdserverpb.Maintenance/Snapshot", &pb.SnapshotRequest{}), saver},
		{unary(&pb.AuthUserAddRequest{Name: "new"}), root},
		{unary(&pb.AuthUserListRequest{}), root},
		{unary(&pb.AuthUserGetRequest{Name: "new"}), root},
		{unary(&pb.AuthUserGetRequest{Name: "locker"}), locker},
		{unary(&pb.AuthUserChangePasswordRequest{Name: "locker", Password: "x"}), root},
		{unary(&pb.AuthRoleAddRequest{Name: "new"}), root},
		{unary(&pb.AuthRoleListRequest{}), root},
		{unary(&pb.AuthRoleGetRequest{Role: "new"}), root},
		{unary(&pb.AuthRoleGetRequest{Role: "locker"}), locker},
		{unary(&pb.AuthUserGrantRoleRequest{User: "new", Role: "new"}), root},
		{unary(&pb.AuthUserRevokeRoleRequest{Name: "new", Role: "new"}), root},
		{unary(&pb.AuthRoleGrantPermissionRequest{Name: "new", Perm: &authpb.Permission{Key: name}}), root},
		{unary(&pb.AuthRoleRevokePermissionRequest{Role: "new", Key: name}), root},
		{unary(&pb.AuthRoleDeleteRequest{Role: "new"}), root},
		{unary(&pb.AuthUserDeleteRequest{Name: "new"}), root},
		{unary(&pb.AuthEnableRequest{}), root},
		{invoke("/etcdserverpb.KV/RangeStream", getPrefix("q/")), locker},
		{invoke("/v3lockpb.Lock/Lock", &v3lockpb.LockRequest{Name: name, Lease: lease}), locker},
		{invoke("/v3lockpb.Lock/Unlock", &v3lockpb.UnlockRequest{Key: leader.Key}), locker},
		{invoke(election+"Campaign", &v3electionpb.CampaignRequest{Name: name, Lease: lease}), locker},
		{invoke(election+"Leader", &v3electionpb.LeaderRequest{Name: name}), locker},
		{invoke(election+"Observe", &v3electionpb.LeaderRequest{Name: name}), locker},
		{invoke(election+"Proclaim", &v3electionpb.ProclaimRequest{Leader: leader}), locker},
		{invoke(election+"Resign", &v3electionpb.ResignRequest{Leader: leader}), locker},
		{unary(&pb.AuthDisableRequest{}), root},
	} {
		what := fmt.Sprint("row ", i)
		equal(t, what, row.call(anonymous), rpctypes.ErrGRPCUserEmpty)
		for _, c := range []client{operator, saver, locker} {
			if c.ctx != row.allowed.ctx {
				equal(t, what, row.call(c), rpctypes.ErrGRPCPermissionDenied)
			}
		}
		err := row.call(row.allowed)
		if code := status.Code(err); code == codes.PermissionDenied || code == codes.Unimplemented {
			t.Errorf("%s: %v", what, err)
		}
	}
	anonymous.must(&pb.AuthEnableRequest{})
	_, err := grpc_health_v1.NewHealthClient(anonymous.conn).Check(
		anonymous.ctx, &grpc_health_v1.HealthCheckRequest{})
	check(t, err)
}
