package splits

import (
	"context"
	"testing"

	"google.golang.org/grpc"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/exec/task"
)

// adder is a fake connection to a server that sums counts.
type adder struct {
	grpc.ClientConnInterface
	counts *task.SplitCoordinator
}

func (a adder) Invoke(ctx context.Context, _ string, req, resp any, _ ...grpc.CallOption) error {
	r := req.(*api.CountRequest)
	for _, t := range r.GetTallies() {
		a.counts.Publish(int(t.GetSplit()), connect.SplitCounts{Quotes: t.GetQuotes()})
	}
	t, upto, err := a.counts.Before(ctx, int(r.GetBefore()))
	got := resp.(*api.CountResponse)
	got.Known, got.Quotes, got.Upto = true, t.Quotes, int64(upto)
	return err
}

// TestCountedHere checks that a split is not counted twice. There are four splits. The second was
// counted locally, although the splitter may not know that yet, and the third was not counted at
// all. A reader that needs the sum before the fourth split must count the third without recounting
// the second.
func TestCountedHere(t *testing.T) {
	splits := make([]connect.Split, 4)
	counts := task.NewSplitCoordinator(splits)
	counts.Publish(0, connect.SplitCounts{Quotes: 3})
	counts.Withdraw(1)
	counts.Withdraw(2)
	// Disable background work, so that counts are sent only along with requests.
	idle := PartHost{RunInBackground: func(func()) bool { return false }}
	r := remoteCounts{remoteScan: remoteScan{PartHost: idle, conn: adder{counts: counts}}, splits: splits}
	r.Publish(1, connect.SplitCounts{Quotes: 4})
	if sum, upto, err := r.Before(t.Context(), 3); err != nil || sum.Quotes != 7 || upto != 2 {
		t.Errorf("%d quotes before split %d (%v), not 7 before 2", sum.Quotes, upto, err)
	}
}
