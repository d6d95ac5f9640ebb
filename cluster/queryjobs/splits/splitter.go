package splits

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// The server that runs the first task of a stage assigns the splits of the stage's scans. The other
// servers request splits from it in batches.

// maxPerRequest is the maximum number of splits per request. Batches shrink as fewer splits remain,
// so that all servers finish at about the same time.
const maxPerRequest = 16

// PartHost gives the splits of a scan access to the part of an attempt that runs on this server.
type PartHost struct {
	Ctx             context.Context   // the part's context
	Self            state.ID          // this server
	RunInBackground func(func()) bool // runs a function alongside the tasks; returns false if the part has ended
	EndedError      func() error      // returns the error to report for a call made after the part has ended
	FailTasks       func(error)       // fails the part's tasks
}

// Scan describes a scan whose splits this server assigns.
type Scan struct {
	Graph       *dag.Graph
	Stage       *dag.Stage
	Op          int // index into Stage.Ops
	Splits      []connect.Split
	NeedsCounts bool       // readers need the counts of earlier splits
	Readers     []state.ID // servers that run tasks of the stage, in a fixed order

	Files  *namespace.State
	Owners func(namespace.Block) []state.ID // returns the owners of a block; nil if unknown
	Cache  *CountCache
}

// A Splitter assigns the splits of a scan to all servers, and sums their counts.
type Splitter struct {
	*task.SplitCoordinator
	PartHost
	scan         *dag.Scan
	input        *dag.Input // the scan's input
	splits       []connect.Split
	cache        *CountCache
	cachesCounts bool // set if counts are needed and later scans can reuse them
	tasks        int
	readers      []state.ID

	mu         sync.Mutex
	splitOrder *splitOrder
	assignment *countAssignment // nil if splits are not counted in advance
}

// NewSplitter returns a splitter for a scan on this server. The caller must call RememberCounts
// when the part ends.
func NewSplitter(h PartHost, of Scan) *Splitter {
	scan := of.Stage.Ops[of.Op].Spec.(*dag.Scan)
	in := of.Graph.Input(scan.Path)
	s := &Splitter{
		SplitCoordinator: task.NewSplitCoordinator(of.Splits), PartHost: h, scan: scan, input: in, splits: of.Splits,
		cache:        of.Cache,
		cachesCounts: of.NeedsCounts && !readsSlices(in), tasks: of.Stage.Tasks, readers: of.Readers,
	}
	s.loadCounts()
	s.splitOrder = newScanOrder(of, in)
	if of.NeedsCounts && s.splitOrder.window > 0 {
		s.assignment = newCountAssignment(s.splitOrder)
	}
	return s
}

// Len returns the number of splits in the scan.
func (s *Splitter) Len() int { return len(s.splits) }

// readsSlices reports whether a scan reads slices of files. The splits of a slice have different
// boundaries from the splits of the whole file, and they are read only once.
func readsSlices(in *dag.Input) bool {
	return in != nil && slices.ContainsFunc(in.Files, func(f dag.InputFile) bool { return f.From > 0 })
}

// Take implements task.Splits.
func (s *Splitter) Take(context.Context, int) (task.TakenSplits, error) {
	return s.takeFor(s.Self, 1)
}

func (s *Splitter) takeFor(server state.ID, maxSplits int) (taken task.TakenSplits, err error) {
	reader := slices.Index(s.readers, server)
	if reader < 0 {
		return taken, status.Errorf(codes.InvalidArgument,
			"node %s requested splits for a stage in which it has no task", server.Short())
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for range max(1, min(maxSplits, maxPerRequest, s.splitOrder.free/(2*s.tasks))) {
		at := s.splitOrder.takeNext(reader)
		if at < 0 {
			break
		}
		taken.Splits = append(taken.Splits, at)
	}
	if s.assignment != nil {
		taken.Count = slices.DeleteFunc(s.assignment.takeAssigned(reader), s.Counted)
	}
	s.MarkTaken(taken.Splits...)
	s.MarkTaken(taken.Count...)
	return taken, nil
}

// HandleTake handles another server's request for splits.
func (s *Splitter) HandleTake(server state.ID, req *api.TakeRequest) (*api.TakeResponse, error) {
	for _, at := range req.GetEnded() {
		s.End(int(at))
	}
	got, err := s.takeFor(server, int(min(req.GetMost(), maxPerRequest)))
	if err != nil {
		return nil, err
	}
	resp := &api.TakeResponse{Splits: convertInts[int64](got.Splits), Count: convertInts[int64](got.Count)}
	for _, at := range got.Splits {
		if t, known := s.CountsBefore(at); known {
			resp.Before = append(resp.Before, encodeTally(at, t))
		}
	}
	return resp, nil
}

// HandleLeft handles another server's request for the unfinished splits.
func (s *Splitter) HandleLeft(ctx context.Context, req *api.LeftRequest) (*api.LeftResponse, error) {
	left, err := s.UnclaimedBefore(ctx, int(min(req.GetBefore(), int64(len(s.splits)))))
	return &api.LeftResponse{Splits: convertInts[int64](left)}, err
}

// remoteScan is a scan whose splitter is on another server.
type remoteScan struct {
	PartHost
	conn  grpc.ClientConnInterface
	name  *api.ScanName
	blame func(error) error // attributes an error to the splitter's server
}

func (r *remoteScan) translateError(ctx context.Context, err error) error {
	if cause := context.Cause(ctx); cause != nil && ctx.Err() != context.DeadlineExceeded {
		return cause
	}
	if status.Code(err) == codes.FailedPrecondition {
		// This error means that the servers see different sources. It is not a server failure.
		return fmt.Errorf("%s", status.Convert(err).Message())
	}
	return r.blame(err)
}

// remoteSplits fetches the splits of a scan from a splitter on another server.
type remoteSplits struct {
	remoteCounts

	requestLock chan struct{} // semaphore held during a request
	mu          sync.Mutex
	leftover    task.TakenSplits // splits fetched for a task that has since ended
	unreported  []int64          // finished splits not yet reported
	exhausted   bool             // the splitter has no more splits
}

// NewRemoteSplits returns the splits of a scan whose splitter is on another server, reached through
// conn. The blame function attributes an error to that server.
func NewRemoteSplits(
	h PartHost, conn grpc.ClientConnInterface, name *api.ScanName, splits []connect.Split, blame func(error) error,
) task.Splits {
	return &remoteSplits{
		requestLock: make(chan struct{}, 1), remoteCounts: remoteCounts{
			remoteScan: remoteScan{PartHost: h, conn: conn, name: name, blame: blame}, splits: splits,
		},
	}
}

// Take implements task.Splits. The splitter expects counts for every split that it assigns. For
// this reason, a request runs to completion even if the calling task ends, and the returned splits
// go to the next task.
func (r *remoteSplits) Take(ctx context.Context, maxSplits int) (task.TakenSplits, error) {
	select {
	case r.requestLock <- struct{}{}:
		defer func() { <-r.requestLock }()
	case <-ctx.Done():
		return task.TakenSplits{}, context.Cause(ctx)
	}
	r.mu.Lock()
	have, last := r.leftover, r.exhausted
	r.leftover = task.TakenSplits{}
	r.mu.Unlock()
	if len(have.Splits) > 0 || last {
		return have, nil
	}
	type answer struct {
		got task.TakenSplits
		err error
	}
	asked := make(chan answer)
	if !r.RunInBackground(func() {
		got, err := r.requestSplits(maxSplits)
		select {
		case asked <- answer{got, err}:
		case <-ctx.Done():
			if err != nil {
				// Fail the tasks, since assigned splits may be lost while other servers wait for
				// their counts.
				r.FailTasks(err)
			}
			r.keepForNextTask(got)
		}
	}) {
		return task.TakenSplits{}, r.EndedError()
	}
	select {
	case a := <-asked:
		return a.got, a.err
	case <-ctx.Done():
		return task.TakenSplits{}, context.Cause(ctx)
	}
}

// keepForNextTask saves the splits of a task that has ended, so that the next task can take them.
// There may be no next task, so it also withdraws the splits to keep readers from waiting for their
// counts.
func (r *remoteSplits) keepForNextTask(taken task.TakenSplits) {
	r.mu.Lock()
	r.leftover.Splits = append(r.leftover.Splits, taken.Splits...)
	r.mu.Unlock()
	for _, at := range append(taken.Count, taken.Splits...) {
		r.Withdraw(at)
	}
}

func (r *remoteSplits) requestSplits(maxSplits int) (taken task.TakenSplits, err error) {
	r.mu.Lock()
	ended := r.unreported
	r.unreported = nil
	r.mu.Unlock()
	// There is no timeout, since the splitter may have to open thousands of files first. If its
	// server is lost, the attempt ends anyway.
	ctx := r.Ctx
	resp, err := api.NewWorkersClient(r.conn).Take(ctx, &api.TakeRequest{
		Scan: r.name, Ended: ended, Most: int64(maxSplits), Node: r.Self[:],
	})
	if err != nil {
		return taken, r.translateError(ctx, err)
	}
	for _, at := range append(resp.GetSplits(), resp.GetCount()...) {
		if at < 0 || at >= r.name.GetCount() {
			return taken, r.blame(fmt.Errorf("assigned split %d, but the scan has %d splits", at, r.name.GetCount()))
		}
	}
	for _, t := range resp.GetBefore() {
		r.recordSum(int(t.GetSplit()), knownSum{
			SplitCounts: connect.SplitCounts{Quotes: t.GetQuotes(), Lines: t.GetLines()}, counted: true,
		})
	}
	taken = task.TakenSplits{Splits: convertInts[int](resp.GetSplits()), Count: convertInts[int](resp.GetCount())}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.exhausted = len(taken.Splits) == 0
	return taken, nil
}

func convertInts[To, From int | int64](list []From) []To {
	out := make([]To, len(list))
	for i, n := range list {
		out[i] = To(n)
	}
	return out
}

// End implements task.Splits. The split is reported to the splitter with the next request.
func (r *remoteSplits) End(split int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.unreported = append(r.unreported, int64(split))
}

// UnclaimedBefore implements task.Splits.
func (r *remoteSplits) UnclaimedBefore(ctx context.Context, before int) ([]int, error) {
	resp, err := api.NewWorkersClient(r.conn).Left(ctx, &api.LeftRequest{Scan: r.name, Before: int64(before)})
	if err != nil {
		return nil, r.translateError(ctx, err)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	var list []int
	for _, at := range resp.GetSplits() {
		if !slices.Contains(r.unreported, at) {
			list = append(list, int(at))
		}
	}
	return list, nil
}
