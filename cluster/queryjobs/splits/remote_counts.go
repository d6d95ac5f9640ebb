package splits

import (
	"context"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/connect"
)

// The server that assigns the splits of a scan also adds up the quote and line counts of those
// splits. See the package documentation.

// countTimeout is how long a request waits for counts. The reader then retries, which confirms that
// the server is still alive.
const countTimeout = 10 * time.Second

// HandleCount records the counts that another server sends. If requested, it responds with the sum
// of the counts of all splits before a given split.
func (s *Splitter) HandleCount(ctx context.Context, req *api.CountRequest) (*api.CountResponse, error) {
	for _, t := range req.GetTallies() {
		if t.GetWithdrawn() {
			s.Withdraw(int(t.GetSplit()))
			continue
		}
		s.Publish(int(t.GetSplit()), connect.SplitCounts{Quotes: t.GetQuotes(), Lines: t.GetLines()})
	}
	if req.Before == nil {
		return &api.CountResponse{}, nil
	}
	return s.sumBefore(ctx, req.GetBefore())
}

func (s *Splitter) sumBefore(ctx context.Context, split int64) (*api.CountResponse, error) {
	if split < 0 || split >= int64(len(s.splits)) {
		return nil, status.Errorf(codes.InvalidArgument, "split %d is out of range: the scan has %d splits",
			split, len(s.splits))
	}
	wait, cancel := context.WithTimeout(ctx, countTimeout)
	defer cancel()
	defer context.AfterFunc(s.Ctx, cancel)()
	t, upto, err := s.Before(wait, int(split))
	switch {
	case s.Ctx.Err() != nil:
		return nil, s.EndedError()
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case err != nil:
		return &api.CountResponse{}, nil
	}
	return &api.CountResponse{Known: true, Quotes: t.Quotes, Lines: t.Lines, Upto: int64(upto)}, nil
}

// remoteCounts is the local view of the counts of a scan whose splitter is on another server.
type remoteCounts struct {
	remoteScan
	splits []connect.Split

	mu          sync.Mutex
	countedHere map[int]connect.SplitCounts // counts computed on this server
	sums        map[int]knownSum            // sums received from the splitter
	unsent      []*api.Tally
	sending     bool
}

// knownSum is the sum of the counts of all splits before a given split.
type knownSum struct {
	connect.SplitCounts
	counted bool // whether the splitter also has the counts of the given split itself
}

// maxKnownSums limits the number of counts that are kept. Only recent counts are needed.
const maxKnownSums = 4096

// batchDelay is how long counts are batched before they are sent, because an RPC costs more than
// counting a split.
const batchDelay = 2 * time.Millisecond

// Publish implements connect.Counts.
func (r *remoteCounts) Publish(split int, t connect.SplitCounts) {
	r.mu.Lock()
	if r.countedHere == nil || len(r.countedHere) > maxKnownSums {
		r.countedHere = map[int]connect.SplitCounts{}
	}
	r.countedHere[split] = t
	r.mu.Unlock()
	r.queueTallies(encodeTally(split, t))
}

// Counted implements connect.Counts.
func (r *remoteCounts) Counted(split int) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	_, here := r.countedHere[split]
	return here || r.sums[split].counted
}

// Withdraw implements connect.Counts.
func (r *remoteCounts) Withdraw(split int) {
	r.queueTallies(&api.Tally{Split: int64(split), Withdrawn: true})
}

// queueTallies queues split counts to be sent to the splitter in the next batch.
func (r *remoteCounts) queueTallies(list ...*api.Tally) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.unsent = append(r.unsent, list...)
	if !r.sending && len(r.unsent) > 0 {
		r.sending = r.RunInBackground(r.sendTallies)
	}
}

func (r *remoteCounts) sendTallies() {
	for {
		time.Sleep(batchDelay)
		r.mu.Lock()
		list := r.unsent
		r.unsent = nil
		r.sending = len(list) > 0
		r.mu.Unlock()
		if len(list) == 0 {
			return
		}
		if _, err := r.callCount(r.Ctx, &api.CountRequest{Scan: r.name, Tallies: list}); err != nil {
			r.FailTasks(err) // fail the tasks, because other servers are waiting for these counts
			return
		}
	}
}

func (r *remoteCounts) callCount(ctx context.Context, req *api.CountRequest) (*api.CountResponse, error) {
	resp, err := api.NewWorkersClient(r.conn).Count(ctx, req)
	if err != nil {
		return nil, r.translateError(ctx, err)
	}
	return resp, nil
}

// Before implements connect.Counts.
func (r *remoteCounts) Before(ctx context.Context, split int) (connect.SplitCounts, int, error) {
	for {
		at, sum, known := r.sumKnown(split)
		if known {
			return sum, split, nil
		}
		r.mu.Lock()
		list := r.unsent // send the unsent counts now, so that the response accounts for them
		r.unsent = nil
		r.mu.Unlock()
		before := int64(at)
		resp, err := r.callCount(ctx, &api.CountRequest{Scan: r.name, Tallies: list, Before: &before})
		if err != nil {
			r.queueTallies(list...) // other servers may still be waiting for these counts
			return connect.SplitCounts{}, 0, err
		}
		if !resp.GetKnown() {
			continue
		}
		t := connect.SplitCounts{Quotes: resp.GetQuotes(), Lines: resp.GetLines()}
		if upto := int(resp.GetUpto()); upto != at {
			if upto < r.splits[at].First || upto > at {
				return t, 0, r.translateError(ctx,
					status.Errorf(codes.Internal, "received the running total for split %d, expected "+
						"split %d", upto, at))
			}
			return t, upto, nil
		}
		r.recordSum(at, knownSum{SplitCounts: t})
	}
}

// sumKnown sums the locally known counts of all splits that precede the given split in the same
// file. If a count is missing, it returns false and the index of the split for which the sum must
// be requested from the splitter.
func (r *remoteCounts) sumKnown(split int) (at int, sum connect.SplitCounts, known bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for at = split; at > r.splits[split].First; at-- {
		if t, ok := r.sums[at]; ok {
			return at, sum.Add(t.SplitCounts), true
		}
		t, ok := r.countedHere[at-1]
		if !ok {
			return at, sum, false
		}
		sum = sum.Add(t)
	}
	return at, sum, true
}

func (r *remoteCounts) recordSum(at int, t knownSum) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.sums == nil || len(r.sums) > maxKnownSums {
		r.sums = map[int]knownSum{}
	}
	r.sums[at] = t
}

func encodeTally(split int, t connect.SplitCounts) *api.Tally {
	return &api.Tally{Split: int64(split), Quotes: t.Quotes, Lines: t.Lines}
}
