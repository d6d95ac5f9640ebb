package files

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/zap"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/blocks"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/sdfs/namespace"
	"github.com/rainsql/rainsql/test/disks"
)

// answers is a fake cluster. Its leader replies to each batch with the next response from a
// scripted list, until the list runs out.
type answers struct {
	*leader
	list  []*api.ProposeResponse
	sizes []int // size of each proposed batch
}

func (c *answers) Propose(_ context.Context, e state.Entry) (*api.ProposeResponse, error) {
	c.sizes = append(c.sizes, len(e.Batch))
	if len(c.list) == 0 {
		return nil, status.Error(codes.Unavailable, "no answer")
	}
	resp := c.list[0]
	c.list = c.list[1:]
	return resp, nil
}

func (*answers) Pin(context.Context, *api.PinRequest) (*api.PinResponse, error) { return nil, nil } // never called
func (*answers) RequireRole(context.Context, identity.Role) error               { return nil }
func (*answers) RequireAccessTo(context.Context, string) error                  { return nil }
func (*answers) AuditAppend(context.Context, string)                            {}
func (*answers) StateWithoutLeader() (*state.State, error)                      { return nil, nil }
func (*answers) Now() time.Time                                                 { return time.Now() }
func (*answers) MayReadPrivate() bool                                           { return true }

// TestAppender checks that each append in a group gets exactly one response, regardless of what the
// leader returns and whether a caller is waiting. It also checks that closing the appender does not
// hang.
func TestAppender(t *testing.T) {
	refused := func(cause error) *api.ProposeResponse {
		return &api.ProposeResponse{Refusal: client.EncodeRefusal(cause)}
	}
	batch := func(parts ...*api.ProposeResponse) *api.ProposeResponse {
		return &api.ProposeResponse{Index: 9, Batch: parts}
	}
	for _, tc := range []struct {
		name  string
		list  []*api.ProposeResponse
		want  [2]codes.Code
		sizes []int
	}{
		{"all are applied", []*api.ProposeResponse{batch(&api.ProposeResponse{}, &api.ProposeResponse{})},
			[2]codes.Code{}, []int{2}},
		{"the leader is not responding", nil, [2]codes.Code{codes.Unavailable, codes.Unavailable}, []int{2}},
		{"the leader answers about one", []*api.ProposeResponse{batch(&api.ProposeResponse{})},
			[2]codes.Code{codes.Unavailable, codes.Unavailable}, []int{2}},
		{
			"the second is proposed again", []*api.ProposeResponse{
				batch(&api.ProposeResponse{}, refused(namespace.ErrHolders)), batch(&api.ProposeResponse{}),
			},
			[2]codes.Code{}, []int{2, 1},
		},
		{
			"the second is proposed again, in vain",
			[]*api.ProposeResponse{batch(&api.ProposeResponse{}, refused(namespace.ErrHolders))},
			[2]codes.Code{codes.OK, codes.Unavailable}, []int{2, 1},
		},
		{
			"the lease has ended for the second",
			[]*api.ProposeResponse{batch(&api.ProposeResponse{}, refused(namespace.ErrLeaseEnded))},
			[2]codes.Code{codes.OK, codes.Aborted}, []int{2},
		},
	} {
		t.Run(tc.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := newLeader(t, namespace.Block{ID: namespace.BlockID{7}, Length: 1})
				local, err := blocks.OpenLocal(t.Context(), blocks.LocalConfig{FS: disks.New(), Self: self, Log: l})
				if err != nil {
					t.Fatal(err)
				}
				defer local.Close()
				placed := blocks.NewReplicatedStore(blocks.ReplicatedConfig{
					Local: local, Placements: &blocks.PlacementCache{}, Logger: zap.NewNop(),
				})
				under := newLeases(nil)
				under.current, under.open[5] = 5, &lease{index: 4, since: time.Now()}
				c := &answers{leader: l, list: tc.list}
				a := newAppender(c, placed, under)
				group := make([]*pendingAppend, 2)
				for i := range group {
					req := &api.AppendRequest{Name: "f", Data: []byte("x"), Client: 1, Seq: uint64(i + 1)}
					group[i] = &pendingAppend{ctx: t.Context(), req: req, done: make(chan appendResult, 1)}
				}
				a.queue.Put(group...)
				// After this call, all responses are buffered. If a goroutine hangs, synctest
				// reports a deadlock.
				synctest.Wait()
				a.close()
				for i, add := range group {
					select {
					case d := <-add.done:
						if status.Code(d.err) != tc.want[i] || d.err == nil && d.resp.GetIndex() != 9 {
							t.Errorf("append %d: %v, %v; want %v", i, d.resp, d.err, tc.want[i])
						}
					default:
						t.Errorf("append %d has no answer", i)
					}
					if len(add.done) > 0 {
						t.Errorf("append %d has a second answer", i)
					}
				}
				if len(c.sizes) != len(tc.sizes) || c.sizes[len(c.sizes)-1] != tc.sizes[len(tc.sizes)-1] {
					t.Errorf("proposed were %v, want %v", c.sizes, tc.sizes)
				}
				if one, open := under.open[5]; open == (tc.want[1] == codes.Aborted) || open && one.users != 0 {
					t.Errorf("the lease is %+v", one)
				}
			})
		})
	}
}

// TestAppendAhead checks that an append with a timestamp far in the future is rejected before it
// can fail its entire group.
func TestAppendAhead(t *testing.T) {
	l := newLeader(t, namespace.Block{ID: namespace.BlockID{7}, Length: 1})
	a := &groupAppender{cluster: &answers{leader: l}}
	req := &api.AppendRequest{Name: "f", Data: []byte("x"), TimeMicros: time.Now().Add(62 * time.Second).UnixMicro()}
	if _, err := a.append(t.Context(), req); status.Code(err) != codes.InvalidArgument {
		t.Error(err)
	}
}
