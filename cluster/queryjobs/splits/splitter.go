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

// Splits of a scan are handed out by one server: that of the first task of its stage. The others ask it for some at a time.

// maxPerRequest bounds how many splits a server takes at once; it takes fewer as fewer are left, so that none ends long after the others.
const maxPerRequest = 16

// PartHost is the part of an attempt that runs on this server, as the splits of its scans see it.
type PartHost struct {
	Ctx             context.Context   // of the part
	Self            state.ID          // this server
	RunInBackground func(func()) bool // runs something beside the tasks, which ends with the part; false: the part has ended
	EndedError      func() error      // the error of a call that comes after its end
	FailTasks       func(error)       // ends the tasks
}

// Scan is a scan whose splits this server hands out.
type Scan struct {
	Graph       *dag.Graph
	Stage       *dag.Stage
	Op          int // of the stage
	Splits      []connect.Split
	NeedsCounts bool       // readers need the counts of the splits before theirs
	Readers     []state.ID // the servers with tasks of the stage, in a fixed order

	Files  *namespace.State
	Owners func(namespace.Block) []state.ID // the servers on which a block belongs; nil: not known
	Cache  *CountCache
}

// Splitter hands out the splits of a scan to all servers, and adds up what they hold.
type Splitter struct {
	*task.SplitCoordinator
	PartHost
	scan      *dag.Scan
	input     *dag.Input // what the scan reads
	splits    []connect.Split
	cache     *CountCache
	remembers bool // readers need the counts of the splits before theirs, and a later scan will cut the files alike
	tasks     int
	readers   []state.ID

	mu         sync.Mutex
	splitOrder *splitOrder
	assignment *countAssignment // nil: no server counts ahead
}

// NewSplitter hands out the splits of a scan on this server. RememberCounts follows when the part of the attempt ends.
func NewSplitter(h PartHost, of Scan) *Splitter {
	scan := of.Stage.Ops[of.Op].Spec.(*dag.Scan)
	in := of.Graph.Input(scan.Path)
	s := &Splitter{
		SplitCoordinator: task.NewSplitCoordinator(of.Splits), PartHost: h, scan: scan, input: in, splits: of.Splits, cache: of.Cache,
		remembers: of.NeedsCounts && !readsSlices(in), tasks: of.Stage.Tasks, readers: of.Readers,
	}
	s.loadCounts()
	s.splitOrder = newScanOrder(of, in)
	if of.NeedsCounts && s.splitOrder.window > 0 {
		s.assignment = newCountAssignment(s.splitOrder)
	}
	return s
}

// Len is how many splits the scan has.
func (s *Splitter) Len() int { return len(s.splits) }

// readsSlices tells whether a scan reads slices of files. Their splits begin elsewhere than those of whole files, and are read once.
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
		return taken, status.Errorf(codes.InvalidArgument, "node %s has no task of the stage whose splits it asks for", server.Short())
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

// HandleTake answers another server that asks for splits.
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

// HandleLeft answers another server that asks which splits have not ended.
func (s *Splitter) HandleLeft(ctx context.Context, req *api.LeftRequest) (*api.LeftResponse, error) {
	left, err := s.UnclaimedBefore(ctx, int(min(req.GetBefore(), int64(len(s.splits)))))
	return &api.LeftResponse{Splits: convertInts[int64](left)}, err
}

// remoteScan is a scan whose splits another server hands out.
type remoteScan struct {
	PartHost
	conn  grpc.ClientConnInterface
	name  *api.ScanName
	blame func(error) error // says that the fault is the other server's
}

func (r *remoteScan) translateError(ctx context.Context, err error) error {
	if cause := context.Cause(ctx); cause != nil && ctx.Err() != context.DeadlineExceeded {
		return cause
	}
	if status.Code(err) == codes.FailedPrecondition { // the sources differ: no server is at fault
		return fmt.Errorf("%s", status.Convert(err).Message())
	}
	return r.blame(err)
}

// remoteSplits are the splits of a scan that another server hands out.
type remoteSplits struct {
	remoteCounts

	requestLock chan struct{} // holds one while the other server is asked
	mu          sync.Mutex
	leftover    task.TakenSplits // taken for a task that had ended by then
	unreported  []int64          // not reported yet
	exhausted   bool             // no more will come
}

// NewRemoteSplits returns the splits of a scan that another server hands out, by way of a connection to it. wrong says that an error is that server's fault.
func NewRemoteSplits(h PartHost, conn grpc.ClientConnInterface, name *api.ScanName, splits []connect.Split, wrong func(error) error) task.Splits {
	return &remoteSplits{requestLock: make(chan struct{}, 1), remoteCounts: remoteCounts{remoteScan: remoteScan{PartHost: h, conn: conn, name: name, blame: wrong}, splits: splits}}
}

// Take implements task.Splits. The other server relies on the counts of the splits that it hands out. So the end of a task does not
// end the request, and the next task gets its splits.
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
				r.FailTasks(err) // splits may be lost that were handed out, and other servers wait for their counts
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

// keepForNextTask stores splits whose task has ended for the next one, and withdraws them from counting: there may be no next task.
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
	ctx := r.Ctx // the other part may have thousands of files to open first; if its server is lost the attempt ends
	resp, err := api.NewWorkersClient(r.conn).Take(ctx, &api.TakeRequest{Scan: r.name, Ended: ended, Most: int64(maxSplits), Node: r.Self[:]})
	if err != nil {
		return taken, r.translateError(ctx, err)
	}
	for _, at := range append(resp.GetSplits(), resp.GetCount()...) {
		if at < 0 || at >= r.name.GetCount() {
			return taken, r.blame(fmt.Errorf("it hands out split %d of %d", at, r.name.GetCount()))
		}
	}
	for _, t := range resp.GetBefore() {
		r.recordSum(int(t.GetSplit()), knownSum{SplitCounts: connect.SplitCounts{Quotes: t.GetQuotes(), Lines: t.GetLines()}, counted: true})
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

// End implements task.Splits. The other server learns of it with the next request.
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
