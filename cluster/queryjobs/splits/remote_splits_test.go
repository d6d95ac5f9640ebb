package splits

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/planner/dag"
)

// replies is a fake connection that handles calls with a function.
type replies func(ctx context.Context, req proto.Message) (proto.Message, error)

func (f replies) Invoke(ctx context.Context, _ string, req, resp any, _ ...grpc.CallOption) error {
	got, err := f(ctx, req.(proto.Message))
	if err == nil {
		proto.Merge(resp.(proto.Message), got)
	}
	return err
}

func (f replies) NewStream(context.Context, *grpc.StreamDesc, string, ...grpc.CallOption) (grpc.ClientStream, error) {
	panic("no stream is needed")
}

// remoteOf returns a remoteSplits whose splitter is simulated by f. Errors that fail the tasks are
// appended to *failed. The argument named work tracks background goroutines.
func remoteOf(t *testing.T, splits []connect.Split, work *sync.WaitGroup, failed *[]string, f replies) *remoteSplits {
	host := PartHost{
		Ctx: t.Context(), Self: state.ID{1}, EndedError: func() error { return errors.New("the part has ended") },
		FailTasks: func(err error) { *failed = append(*failed, err.Error()) },
	}
	host.RunInBackground = func(f func()) bool {
		if work != nil {
			work.Go(f)
		}
		return work != nil
	}
	blame := func(err error) error { return fmt.Errorf("n2: %s", status.Convert(err).Message()) }
	return NewRemoteSplits(host, f, &api.ScanName{Count: int64(len(splits))}, splits, blame).(*remoteSplits)
}

// TestFailedCalls checks that a failed call to the splitter fails the calling task with an error
// that names the server.
func TestFailedCalls(t *testing.T) {
	broken := status.Error(codes.Unavailable, "broken")
	ended, end := context.WithCancelCause(t.Context())
	end(errors.New("killed"))
	late, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	for _, tc := range []struct {
		ctx  context.Context // the call's context
		err  error
		want string
	}{
		{t.Context(), broken, "n2: broken"},
		// The error must not be attributed to the server.
		{t.Context(), status.Error(codes.FailedPrecondition, "the file has changed"), "the file has changed"},
		{ended, broken, "killed"},
		{late, broken, "n2: broken"},
	} {
		for name, call := range map[string]func(r *remoteSplits) error{
			"count": func(r *remoteSplits) error { _, _, err := r.Before(tc.ctx, 2); return err },
			"left":  func(r *remoteSplits) error { _, err := r.UnclaimedBefore(tc.ctx, 2); return err },
			"take":  func(r *remoteSplits) error { r.Ctx = tc.ctx; _, err := r.Take(t.Context(), 2); return err },
		} {
			var work sync.WaitGroup
			var failed []string
			r := remoteOf(t, make([]connect.Split, 3), &work, &failed,
				func(context.Context, proto.Message) (proto.Message, error) { return nil, tc.err })
			if err := call(r); err == nil || err.Error() != tc.want {
				t.Errorf("%s: %v, not %s", name, err, tc.want)
			}
			work.Wait()
			if failed != nil {
				t.Errorf("%s: the other tasks end: %q", name, failed)
			}
		}
	}
	var failed []string
	if _, err := remoteOf(t, nil, nil, &failed, nil).Take(t.Context(), 1); err == nil ||
		err.Error() != "the part has ended" {
		t.Errorf("after the end of the part: %v", err)
	}
}

// TestFailedCallsBeside checks that a failed background call fails all tasks, because other servers
// would wait forever for the counts that the call was sending.
func TestFailedCallsBeside(t *testing.T) {
	for name, f := range map[string]func(t *testing.T, r *remoteSplits){
		"counts": func(_ *testing.T, r *remoteSplits) { r.Publish(1, connect.SplitCounts{Quotes: 1}) },
		"a task that has ended": func(t *testing.T, r *remoteSplits) {
			ctx, cancel := context.WithCancel(t.Context())
			r.conn = replies(func(context.Context, proto.Message) (proto.Message, error) {
				cancel()
				synctest.Wait()
				return nil, errors.New("broken")
			})
			_, _ = r.Take(ctx, 1)
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			var work sync.WaitGroup
			var failed []string
			f(t, remoteOf(t, make([]connect.Split, 3), &work, &failed,
				func(context.Context, proto.Message) (proto.Message, error) { return nil, errors.New("broken") }))
			work.Wait()
			if !slices.Equal(failed, []string{"n2: broken"}) {
				t.Errorf("%s: %q", name, failed)
			}
		})
	}
}

// TestTakeRemote checks that a server requests splits until none are left, reports finished splits
// with each request, and rejects out-of-range splits.
func TestTakeRemote(t *testing.T) {
	var work sync.WaitGroup
	var failed, asked []string
	answers := []*api.TakeResponse{
		{Splits: []int64{0, 2}, Count: []int64{1}, Before: []*api.Tally{{Split: 2, Quotes: 5, Lines: 6}}}, {},
	}
	r := remoteOf(t, make([]connect.Split, 4), &work, &failed,
		func(_ context.Context, req proto.Message) (proto.Message, error) {
			if left, ok := req.(*api.LeftRequest); ok {
				return &api.LeftResponse{Splits: []int64{0, 1, 2}[:left.GetBefore()]}, nil
			}
			take := req.(*api.TakeRequest)
			asked = append(asked, fmt.Sprint(take.GetMost(), take.GetEnded(), state.ID(take.GetNode()) == state.ID{1}))
			one := answers[0]
			answers = answers[1:]
			return one, nil
		})
	for i, want := range []task.TakenSplits{
		{Splits: []int{0, 2}, Count: []int{1}}, {Splits: []int{}, Count: []int{}}, {},
	} {
		if got, err := r.Take(t.Context(), 7+i); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%d: %+v, %v, not %+v", i, got, err, want)
		}
		if i == 0 {
			r.End(0)
			r.End(2)
			if left, err := r.UnclaimedBefore(t.Context(), 3); err != nil || !slices.Equal(left, []int{1}) {
				t.Errorf("left are %v, %v", left, err)
			}
		}
	}
	if want := []string{"7 [] true", "8 [0 2] true"}; !slices.Equal(asked, want) {
		t.Errorf("asked %q, not %q", asked, want)
	}
	if r.Counted(1) || !r.Counted(2) || r.Counted(3) {
		t.Error("what the other server has counted is not known")
	}
	if sum, upto, err := r.Before(t.Context(), 2); err != nil || upto != 2 ||
		sum != (connect.SplitCounts{Quotes: 5, Lines: 6}) {
		t.Errorf("%+v before %d, %v", sum, upto, err)
	}
	for _, at := range []int64{-1, 4} {
		answers = []*api.TakeResponse{{Count: []int64{at}}}
		r.exhausted = false
		if got, err := r.Take(t.Context(), 1); err == nil ||
			err.Error() != fmt.Sprintf("n2: assigned split %d, but the scan has 4 splits", at) {
			t.Errorf("%v, %v", got, err)
		}
	}
}

// TestBeforeRemote checks that a server sums the counts that it knows locally and requests the rest
// from the splitter. The splitter's response must refer to the same file.
func TestBeforeRemote(t *testing.T) {
	splits := make([]connect.Split, 8)
	for i := 3; i < len(splits); i++ {
		splits[i].First = 3
	}
	type answer struct{ quotes, upto int64 }
	for name, tc := range map[string]struct {
		counted []int // splits counted locally, each with one quote and ten lines
		before  int
		answers []answer // the splitter's responses, in order
		want    string
		asked   string // splits for which a sum was requested
	}{
		"the first of its file":    {[]int{0, 1, 2}, 3, nil, "{0 0} before 3", "[]"},
		"all counted here":         {[]int{2, 3, 4, 5}, 6, nil, "{3 30} before 6", "[]"},
		"counted there, then here": {[]int{5, 6}, 7, []answer{{4, 5}}, "{6 24} before 7", "[5]"},
		"up to the file's first":   {nil, 5, []answer{{0, 3}}, "{0 4} before 3", "[5]"},
		"up to the one before":     {[]int{5}, 6, []answer{{2, 4}}, "{2 4} before 4", "[5]"},
		"of the file before": {nil, 5, []answer{{2, 2}},
			"n2: received the running total for split 2, expected split 5", "[5]"},
		"beyond what it is asked for": {nil, 5, []answer{{2, 6}},
			"n2: received the running total for split 6, expected split 5", "[5]"},
		// The splitter does not know the sum on the first request.
		"asked again": {nil, 5, []answer{{-1, 0}, {2, 5}}, "{2 4} before 5", "[5 5]"},
	} {
		var failed []string
		var asked []int64
		r := remoteOf(t, splits, nil, &failed, func(_ context.Context, req proto.Message) (proto.Message, error) {
			asked = append(asked, req.(*api.CountRequest).GetBefore())
			one := tc.answers[0]
			tc.answers = tc.answers[1:]
			return &api.CountResponse{Known: one.quotes >= 0, Quotes: one.quotes, Lines: 4, Upto: one.upto}, nil
		})
		for _, at := range tc.counted {
			r.Publish(at, connect.SplitCounts{Quotes: 1, Lines: 10})
		}
		sum, upto, err := r.Before(t.Context(), tc.before)
		got := fmt.Sprintf("%v before %d", sum, upto)
		if err != nil {
			got = err.Error()
		}
		if got != tc.want || fmt.Sprint(asked) != tc.asked {
			t.Errorf("%s: %s, asked for %v; not %s, %s", name, got, asked, tc.want, tc.asked)
		}
	}
}

// TestKnownBound checks that the number of counts that a server keeps is bounded.
func TestKnownBound(t *testing.T) {
	r := remoteOf(t, nil, nil, nil, nil)
	for i := range 3 * maxKnownSums {
		r.Publish(i, connect.SplitCounts{Quotes: 1})
		r.recordSum(i, knownSum{})
	}
	if here, sums := len(r.countedHere), len(r.sums); here > maxKnownSums+1 || sums > maxKnownSums+1 {
		t.Errorf("%d counts and %d sums are kept", here, sums)
	}
}

// TestAnswers checks that the splitter rejects requests from servers without a task in the stage,
// and requests for nonexistent splits.
func TestAnswers(t *testing.T) {
	here, there := state.ID{1}, state.ID{2}
	g := &dag.Graph{
		Inputs: []dag.Input{{Path: "t.csv"}},
		Stages: []*dag.Stage{{Tasks: 2, Ops: []dag.Op{{Spec: &dag.Scan{Path: "t.csv"}}}}},
	}
	partCtx, end := context.WithCancel(t.Context())
	host := PartHost{Ctx: partCtx, Self: there, EndedError: func() error { return errors.New("the part has ended") }}
	s := NewSplitter(host, Scan{
		Graph: g, Stage: g.Stages[0], Splits: make([]connect.Split, 40), NeedsCounts: true,
		Readers: []state.ID{here, there}, Cache: NewCountCache(),
	})
	if got, err := s.HandleTake(here, &api.TakeRequest{Most: 3}); err != nil ||
		!slices.Equal(got.GetSplits(), []int64{0, 1, 2}) || len(got.GetCount()) > 0 {
		t.Errorf("%v, %v, not the first three, and none to be counted ahead", got, err)
	}
	if got, err := s.HandleTake(state.ID{3}, &api.TakeRequest{Most: 3}); status.Code(err) != codes.InvalidArgument ||
		!strings.Contains(err.Error(), "a stage in which it has no task") {
		t.Errorf("a server without tasks gets %v, %v", got, err)
	}
	before := func(split int64) *api.CountRequest {
		return &api.CountRequest{
			Tallies: []*api.Tally{{Split: 0, Quotes: 2, Lines: 3}, {Split: 1, Withdrawn: true}}, Before: &split,
		}
	}
	for split, want := range map[int64]string{
		0: "0 quotes, 0 lines before 0, <nil>", 1: "2 quotes, 3 lines before 1, <nil>",
		2:  "2 quotes, 3 lines before 1, <nil>",
		-1: "0 quotes, 0 lines before 0, rpc error: code = InvalidArgument desc = split -1 is out of range: the scan has 40 splits",
		40: "0 quotes, 0 lines before 0, rpc error: code = InvalidArgument desc = split 40 is out of range: the scan has 40 splits",
	} {
		resp, err := s.HandleCount(t.Context(), before(split))
		if got := fmt.Sprintf("%d quotes, %d lines before %d, %v",
			resp.GetQuotes(), resp.GetLines(), resp.GetUpto(), err); got != want || resp.GetKnown() != (err == nil) {
			t.Errorf("%s, not %s", got, want)
		}
	}
	end()
	if resp, err := s.HandleCount(t.Context(), before(2)); err == nil || err.Error() != "the part has ended" {
		t.Errorf("after the end of the part: %v, %v", resp, err)
	}
}
