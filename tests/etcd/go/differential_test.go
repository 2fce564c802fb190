package etcd

import (
	"bytes"
	"fmt"
	"math/rand"
	"os"
	"sort"
	"strings"
	"testing"

	"go.etcd.io/etcd/etcdserver/api/v3rpc/rpctypes"
	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
	"google.golang.org/grpc/status"
)

// Sends the same random requests to etcd and to a random server of anchor, and compares answers,
// errors and watch events. Both must be empty at the start.
func TestDifferential(t *testing.T) {
	t.Logf("SEED=%d", *seed)
	d := differential{t: t, etcd: dial(t, os.Getenv("REFERENCE_ENDPOINT")), anchor: dialAll(t),
		generator: &generator{Rand: rand.New(rand.NewSource(*seed)), revision: 1}}
	rounds := 3
	if *long {
		rounds = 50
	}
	for round := 0; round < rounds; round++ {
		d.round()
	}
	d.compareAfterOwnWrites()
	d.compareExtremeWatches()
	d.compareExtremes()
	d.compareExtremeQueues()
	d.compareExtremeAdministration()
	t.Logf("%d answers, %d errors and %d events agree", d.answers, d.errors, d.events)
	if d.answers < d.errors || d.errors == 0 || d.events == 0 {
		t.Error("the requests do not exercise the servers")
	}
}

type differential struct {
	*generator
	t      *testing.T
	etcd   client
	anchor []client

	answers, errors, events int
}

// Runs requests and watches, and compacts when all events are compared.
func (d *differential) round() {
	ours := record(pick(d.generator, d.anchor...).watchStream())
	theirs := record(d.etcd.watchStream())
	for i := 0; i < 300; i++ {
		if i%15 == 0 {
			request := d.watchRequest()
			ours.revision()
			equal(d.t, describe(request), ours.create(request), theirs.create(request))
		}
		d.compareAnswers(d.request())
	}
	d.compareEvents(ours, theirs)
	revision := d.revision - pick[int64](d.generator, 0, 1, 10, 40)
	d.compareAnswers(&pb.CompactionRequest{Revision: revision, Physical: d.oneIn(2)})
	d.compacted = revision
}

func (d *differential) compareAnswers(request any) {
	server := pick(d.generator, d.anchor...)
	if mayBeStale(request) {
		server.revision()
	}
	got, gotError := server.call(request)
	reference := forEtcd(request)
	if granted, ok := got.(*pb.LeaseGrantResponse); ok && gotError == nil {
		// etcd gets the id that anchor has chosen.
		if r := reference.(*pb.LeaseGrantRequest); r.ID == 0 {
			reference = &pb.LeaseGrantRequest{TTL: r.TTL, ID: granted.ID}
		}
		if d.leases = append(d.leases, granted.ID); len(d.leases) > 4 {
			d.leases = d.leases[1:]
		}
	}
	want, wantError := d.etcd.call(reference)
	// In locks and elections, etcd loses the code of this error.
	if status.Convert(wantError).Message() == rpctypes.ErrLeaseNotFound.Error() {
		wantError = rpctypes.ErrGRPCLeaseNotFound
	}
	ours, theirs := outcome(got, gotError), outcome(want, wantError)
	// A request with several faults may get the error for any of them.
	if ours != theirs && !(wantError != nil && d.hasFault(request, gotError)) {
		d.t.Fatalf("at revision %d, compacted at %d: %s\netcd:   %s\nanchor: %s",
			d.revision, d.compacted, describe(request), theirs, ours)
	}
	if wantError != nil {
		d.errors++
		return
	}
	d.answers++
	d.revision = want.GetHeader().Revision
}

// Returns whether the error describes an operation of the request, according to etcd's state.
func (d *differential) hasFault(request any, fault error) bool {
	for _, op := range leaves(ops(request)[0]) {
		var faults []error
		if r := op.GetRequestRange(); r != nil && r.Revision != 0 {
			_, err := d.etcd.call(getAt("a", r.Revision))
			faults = append(faults, err)
		}
		if r := op.GetRequestPut(); r != nil && len(r.Key) > 0 {
			if r.Lease != 0 && d.etcd.timeToLive(r.Lease).TTL == -1 {
				faults = append(faults, rpctypes.ErrGRPCLeaseNotFound)
			}
			if (r.IgnoreValue || r.IgnoreLease) && d.etcd.get(get(string(r.Key))).Count == 0 {
				faults = append(faults, rpctypes.ErrGRPCKeyNotFound)
			}
		}
		for _, err := range faults {
			if err != nil && err.Error() == fmt.Sprint(fault) {
				return true
			}
		}
	}
	return false
}

// Returns whether a follower may answer with an older revision.
func mayBeStale(request any) bool {
	switch request.(type) {
	case *pb.LeaseKeepAliveRequest, *pb.LeaseTimeToLiveRequest, *pb.LeaseLeasesRequest:
		return true
	}
	return strings.Contains(fmt.Sprint(request), "serializable:true")
}

// Returns an answer as text, without the parts that may differ. Changes the answer.
func outcome(answer response, err error) string {
	if err != nil {
		return err.Error()
	}
	switch a := answer.(type) {
	case *pb.TxnResponse:
		clearInnerHeaders(a)
	case *pb.LeaseLeasesResponse:
		sort.Slice(a.Leases, func(i, j int) bool { return a.Leases[i].ID < a.Leases[j].ID })
	case *pb.LeaseTimeToLiveResponse:
		sort.Slice(a.Keys, func(i, j int) bool { return bytes.Compare(a.Keys[i], a.Keys[j]) < 0 })
		if a.TTL > a.GrantedTTL/2 && a.TTL <= a.GrantedTTL {
			a.TTL = a.GrantedTTL
		}
	}
	keepOnlyRevision(answer.GetHeader())
	return answer.String()
}

func keepOnlyRevision(header *pb.ResponseHeader) {
	if header != nil {
		*header = pb.ResponseHeader{Revision: header.Revision}
	}
}

func clearInnerHeaders(answer *pb.TxnResponse) {
	for _, op := range answer.Responses {
		keepOnlyRevision(op.GetResponseRange().GetHeader())
		keepOnlyRevision(op.GetResponsePut().GetHeader())
		keepOnlyRevision(op.GetResponseDeleteRange().GetHeader())
		if inner := op.GetResponseTxn(); inner.GetHeader() != nil {
			inner.Header.Reset() // etcd leaves it empty
			clearInnerHeaders(inner)
		}
	}
}

// --- Faults of etcd that anchor does not copy ---

// Returns a request to which etcd gives the answer that `request` should get.
func forEtcd(request any) any {
	switch r := request.(type) {
	case *pb.RangeRequest:
		// Without an explicit order, etcd applies the limit before it sorts.
		explicit := *r
		if r.SortOrder == pb.RangeRequest_NONE {
			explicit.SortOrder = pb.RangeRequest_ASCEND
		}
		return &explicit
	case *pb.TxnRequest:
		return &pb.TxnRequest{
			Compare: r.Compare, Success: opsForEtcd(r.Success), Failure: opsForEtcd(r.Failure)}
	}
	return request
}

func opsForEtcd(list []*pb.RequestOp) []*pb.RequestOp {
	var result []*pb.RequestOp
	for _, op := range list {
		if r := op.GetRequestRange(); r != nil {
			op = ops(forEtcd(r))[0]
		} else if r := op.GetRequestTxn(); r != nil {
			op = ops(forEtcd(r))[0]
		}
		result = append(result, op)
	}
	// etcd overlooks this conflict if the delete has no upper end, or is in a later nested
	// transaction. It does find two puts of one key.
	if putsDeletedKey(list) {
		result = append(result, ops(put("twice", ""), put("twice", ""))...)
	}
	return result
}

// Returns whether one operation may put a key that another one may delete.
func putsDeletedKey(list []*pb.RequestOp) bool {
	for i, first := range list {
		for j, second := range list {
			for _, p := range leaves(first) {
				for _, d := range leaves(second) {
					if i != j && deletes(d.GetRequestDeleteRange(), p.GetRequestPut()) {
						return true
					}
				}
			}
		}
	}
	return false
}

// Returns the operation itself, or the operations in all branches of a nested transaction.
func leaves(op *pb.RequestOp) []*pb.RequestOp {
	nested := op.GetRequestTxn()
	if nested == nil {
		return []*pb.RequestOp{op}
	}
	var all []*pb.RequestOp
	for _, branch := range [][]*pb.RequestOp{nested.Success, nested.Failure} {
		for _, inner := range branch {
			all = append(all, leaves(inner)...)
		}
	}
	return all
}

func deletes(d *pb.DeleteRangeRequest, p *pb.PutRequest) bool {
	if d == nil || p == nil {
		return false
	}
	key, start, end := string(p.Key), string(d.Key), string(d.RangeEnd)
	return key == start || (key > start && (end == "\x00" || key < end))
}

// --- Watches ---

// Reads a stream in the background, and sorts what arrives by watch.
type recorder struct {
	watchStream
	arrived  chan *pb.WatchResponse
	requests map[int64]*pb.WatchCreateRequest
	history  map[int64][]string // the events of each watch, and its cancellation
	latest   map[int64]int64    // the revision of each watch's latest event
	ended    error              // set before `arrived` is closed
}

func record(s watchStream) *recorder {
	r := &recorder{s, make(chan *pb.WatchResponse, 100000), map[int64]*pb.WatchCreateRequest{},
		map[int64][]string{}, map[int64]int64{}, nil}
	go func() {
		defer close(r.arrived)
		var answer *pb.WatchResponse
		for answer, r.ended = s.Recv(); r.ended == nil; answer, r.ended = s.Recv() {
			r.arrived <- answer
		}
	}()
	return r
}

// Records messages up to the first one that matches, and returns that one.
func (r *recorder) until(matches func(*pb.WatchResponse) bool) *pb.WatchResponse {
	for answer := range r.arrived {
		id := answer.WatchId
		if len(answer.Events) > 0 && answer.Events[0].Kv.ModRevision <= r.latest[id] {
			r.t.Fatalf("%s splits or repeats a revision: %s", r.address, describe(answer))
		}
		for _, event := range answer.Events {
			r.history[id] = append(r.history[id], event.String())
			r.latest[id] = event.Kv.ModRevision
		}
		if answer.CompactRevision != 0 {
			r.history[id] = append(r.history[id],
				fmt.Sprint("canceled ", answer.Canceled, ", compacted at ", answer.CompactRevision))
		}
		if matches(answer) {
			return answer
		}
	}
	r.t.Fatalf("the watch stream of %s has ended: %v", r.address, r.ended)
	return nil
}

// Creates a watch and returns the answer as text.
func (r *recorder) create(request *pb.WatchCreateRequest) string {
	r.sendCreate(request)
	answer := r.until(func(a *pb.WatchResponse) bool { return a.Created })
	if !answer.Canceled {
		r.requests[answer.WatchId] = request
	}
	return outcome(answer, nil)
}

// Reads until etcd has sent all events. etcd 3.4 answers progress requests too early. But it serves
// all watches of the past in passes of up to 1,000 revisions, and a complete pass comes between two
// such watches.
func (r *recorder) drainEtcd(key []byte, revision int64) {
	for id := int64(1000); id < 1002+revision/1000; id++ {
		r.sendCreate(&pb.WatchCreateRequest{Key: key, StartRevision: revision, WatchId: id})
		r.until(func(a *pb.WatchResponse) bool { return a.WatchId == id && len(a.Events) > 0 })
		r.sendCancel(id)
	}
}

// Compares all events so far, and cancels the watches.
func (d *differential) compareEvents(ours, theirs *recorder) {
	// Lets all watches of future revisions begin.
	last := put(randomKeys[1], "last")
	for i := 0; i < 20; i++ {
		d.compareAnswers(last)
	}
	theirs.drainEtcd(last.Key, d.revision)
	ours.revision()
	ours.sendProgressRequest()
	equal(d.t, "revision of the progress", ours.until(isProgress).Header.Revision, d.revision)
	for id, request := range theirs.requests {
		got, want := append(ours.history[id], "end"), append(theirs.history[id], "end")
		for i := range want {
			if got[i] != want[i] {
				d.t.Fatalf("event %d of %s\netcd:   %s\nanchor: %s",
					i, describe(request), want[i], got[i])
			}
		}
		d.events += len(want) - 1
		ours.sendCancel(id)
		theirs.sendCancel(id)
	}
}
