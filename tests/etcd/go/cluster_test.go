package etcd

import (
	"fmt"
	"strings"
	"testing"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/etcdserver/api/v3rpc/rpctypes"
	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

func TestClusterMembersAreReachableAtTheirURLs(t *testing.T) {
	all := dialAll(t)
	list := all[1].must(&pb.MemberListRequest{}).(*pb.MemberListResponse)
	ids := map[uint64]bool{}
	for _, m := range list.Members {
		if m.ID == 0 || m.Name == "" || m.IsLearner || len(m.PeerURLs) == 0 ||
			len(m.ClientURLs) == 0 || !strings.HasPrefix(m.ClientURLs[0], "http://") {
			t.Fatalf("incomplete member: %v", m)
		}
		header := dial(t, strings.TrimPrefix(m.ClientURLs[0], "http://")).status().Header
		equal(t, "member id", header.MemberId, m.ID)
		equal(t, "cluster id", header.ClusterId, list.Header.ClusterId)
		ids[m.ID] = true
	}
	equal(t, "number of members", len(ids), 3)

	library := libraryClient(t, clientv3.Config{Endpoints: endpoints[:1], RejectOldCluster: true})
	check(t, library.Sync(all[0].ctx))
	_, err := library.Put(all[0].ctx, t.Name(), "")
	check(t, err)
}

func TestClusterFollowerRefusesToMoveLeader(t *testing.T) {
	all := dialAll(t)
	for _, target := range all {
		request := &pb.MoveLeaderRequest{TargetID: target.status().Header.MemberId}
		all[1].expect(request, rpctypes.ErrGRPCNotLeader)
	}
}

func TestClusterStatusAndHeadersDescribeServer(t *testing.T) {
	all, key := dialAll(t), t.Name()
	leader := all[0].status().Header.MemberId
	for _, c := range all {
		c.put(key, "")
		revision := c.revision()
		s := c.status()
		equal(t, "status", []any{s.Version, s.Leader, s.Header.Revision, s.IsLearner, s.Errors},
			[]any{"3.5.33", leader, revision, false, "[]"})
		if s.DbSize <= 0 || s.DbSizeInUse <= 0 || s.RaftTerm == 0 || s.RaftAppliedIndex == 0 ||
			s.RaftIndex < s.RaftAppliedIndex || s.Header.ClusterId == 0 {
			t.Errorf("implausible status: %v", s)
		}
		want := fmt.Sprint(s.Header.ClusterId, s.Header.MemberId, s.RaftTerm)
		lease := c.grant(600)
		headers := []*pb.ResponseHeader{c.watchStream().create(watchKey(key)).Header}
		for _, request := range []any{
			put(key, ""), get(key), txn(get(key)), txn(put(key, "")), del(key),
			&pb.LeaseGrantRequest{TTL: 600}, &pb.LeaseKeepAliveRequest{ID: lease},
			&pb.LeaseTimeToLiveRequest{ID: lease}, &pb.LeaseLeasesRequest{},
			&pb.LeaseRevokeRequest{ID: lease}, &pb.CompactionRequest{Revision: revision},
			&pb.MemberListRequest{}, &pb.AlarmRequest{},
		} {
			headers = append(headers, c.must(request).GetHeader())
		}
		for i, h := range headers {
			equal(t, fmt.Sprint("header ", i),
				fmt.Sprint(h.GetClusterId(), h.GetMemberId(), h.GetRaftTerm()), want)
		}
	}
}

func TestClusterListsAlarmWhileQuotaIsReached(t *testing.T) {
	c, key := follower(t), t.Name()
	alarms := func() []*pb.AlarmMember {
		c.revision()
		return c.must(&pb.AlarmRequest{}).(*pb.AlarmResponse).Alarms
	}
	c.put(key, strings.Repeat("x", 8192))
	equal(t, "alarms", alarms(), "[]")
	anchorctl(t, "settings", "quota_bytes=4096")
	defer anchorctl(t, "settings", "quota_bytes=8GiB")
	c.expect(put(key+"/more", "x"), rpctypes.ErrGRPCNoSpace)
	c.expect(txn(put(key+"/more", "x")), rpctypes.ErrGRPCNoSpace)
	c.must(&pb.AlarmRequest{Action: pb.AlarmRequest_DEACTIVATE, Alarm: pb.AlarmType_NOSPACE})
	if list := alarms(); len(list) == 0 || list[0].Alarm != pb.AlarmType_NOSPACE {
		t.Errorf("got the alarms %v, want NOSPACE", list)
	}
	c.expect(del(key), nil)
	anchorctl(t, "settings", "quota_bytes=8GiB")
	equal(t, "alarms", alarms(), "[]")
}

func TestClusterWithoutAccessControlAcceptsClientsWithUser(t *testing.T) {
	c := follower(t)
	c.expect(&pb.AuthenticateRequest{Name: "a", Password: "b"}, rpctypes.ErrGRPCAuthNotEnabled)
	library := libraryClient(t, clientv3.Config{Endpoints: endpoints, Username: "a", Password: "b"})
	_, err := library.Put(c.ctx, t.Name(), "")
	check(t, err)
	equal(t, "enabled", c.authEnabled(), false)
}

func TestClusterAnswersUnimplementedForOtherMethods(t *testing.T) {
	c := follower(t)
	for _, method := range []string{
		"etcdserverpb.Maintenance/Hash", "etcdserverpb.Maintenance/Downgrade", "unknown.Service/Method",
	} {
		err := c.conn.Invoke(c.ctx, "/"+method, &pb.StatusRequest{}, &pb.StatusResponse{})
		equal(t, method, status.Code(err), codes.Unimplemented)
	}
	c.revision()
}
