package splits

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/planner/dag"
)

// toSplitter is a fake connection that passes calls directly to a splitter.
type toSplitter struct {
	grpc.ClientConnInterface
	splitter *Splitter
	taking   func() // called before splits are assigned
}

func (c toSplitter) Invoke(ctx context.Context, _ string, req, resp any, _ ...grpc.CallOption) error {
	var got proto.Message
	var err error
	switch r := req.(type) {
	case *api.TakeRequest:
		c.taking()
		got, err = c.splitter.HandleTake(state.ID(r.GetNode()), r)
	case *api.LeftRequest:
		got, err = c.splitter.HandleLeft(ctx, r)
	case *api.CountRequest:
		got, err = c.splitter.HandleCount(ctx, r)
	}
	if err == nil {
		proto.Merge(resp.(proto.Message), got)
	}
	return err
}

// TestSplitsOfEndedTask checks that splits fetched for a task that has ended go to the next task,
// and that no reader waits for their counts in the meantime.
func TestSplitsOfEndedTask(t *testing.T) {
	here, there := state.ID{1}, state.ID{2}
	splits := make([]connect.Split, 40)
	g := &dag.Graph{
		Inputs: []dag.Input{{Path: "t.csv"}},
		Stages: []*dag.Stage{{Tasks: 2, Ops: []dag.Op{{Spec: &dag.Scan{Path: "t.csv"}}}}},
	}
	s := NewSplitter(PartHost{Ctx: t.Context(), Self: there}, Scan{
		Graph: g, Stage: g.Stages[0], Splits: splits, NeedsCounts: true, Readers: []state.ID{here, there},
		Cache: NewCountCache(),
	})
	first, end := context.WithCancel(t.Context())
	var beside sync.WaitGroup
	returned := make(chan struct{})
	conn := toSplitter{splitter: s, taking: func() {
		end()
		<-returned
	}}
	host := PartHost{
		Ctx: t.Context(), Self: here, RunInBackground: func(f func()) bool {
			beside.Go(f)
			return true
		}, FailTasks: func(err error) { t.Error(err) },
	}
	r := NewRemoteSplits(host, conn, &api.ScanName{Count: int64(len(splits))}, splits,
		func(err error) error { return err })
	if got, err := r.Take(first, 3); !errors.Is(err, context.Canceled) {
		t.Fatalf("the task that has ended gets %v, %v", got, err)
	}
	close(returned)
	beside.Wait()
	if _, upto, err := s.Before(t.Context(), 2); err != nil || upto != 0 {
		t.Errorf("the splits before %d are counted, %v", upto, err)
	}
	for _, want := range [][]int{{0, 1, 2}, {3, 4, 5}} {
		if got, err := r.Take(t.Context(), 3); err != nil || !slices.Equal(got.Splits, want) {
			t.Errorf("the next task gets %v, not %v, %v", got, want, err)
		}
	}
}
