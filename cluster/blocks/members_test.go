package blocks

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/zap"
	"google.golang.org/grpc"

	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/test/disks"
)

// moving is a log that goes on.
type moving struct {
	mu sync.Mutex
	s  *state.State
}

func (m *moving) State() *state.State {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.s
}

func (m *moving) WaitApplied(ctx context.Context, index uint64) (*state.State, error) {
	return still{m.State()}.WaitApplied(ctx, index)
}

// TestMembersChange: a writer that finds too few servers goes on as soon as the log holds the dead one down, be that while it writes or
// later. Where that does not come it asks again now and then, for the server may only have stalled, and gives up at last.
func TestMembersChange(t *testing.T) {
	for name, tc := range map[string]struct {
		after time.Duration // after the writer has found out, that the log does; below 0: never
		wait  time.Duration // at most
		ok    bool
	}{
		"meanwhile": {0, 0, true},
		"later":     {5 * time.Second, 5*time.Second + 200*time.Millisecond, true},
		"never":     {-1, memberChangeWait + 200*time.Millisecond, false},
	} {
		for _, n := range []int{small, large} {
			synctest.Test(t, func(t *testing.T) {
				log := &moving{s: twoServers(t).s}
				down := func() {
					log.mu.Lock()
					defer log.mu.Unlock()
					log.s, _ = state.Apply(log.s, log.s.Index()+1, state.Entry{Kind: state.MarkDown, Node: state.ID{2}, Incarnation: 1})
				}
				local, err := OpenLocal(t.Context(), LocalConfig{FS: disks.New(), Self: state.Holder{Node: state.ID{1}, Incarnation: 1}, Log: log})
				if err != nil {
					t.Fatal(err)
				}
				defer local.Close()
				asked := 0
				dial := func(string) (grpc.ClientConnInterface, error) {
					switch asked++; {
					case tc.after == 0:
						down()
					case tc.after > 0 && asked == 1:
						time.AfterFunc(tc.after, down)
					}
					return nil, errors.New("it is dead")
				}
				p := NewReplicatedStore(ReplicatedConfig{Local: local, Placements: &PlacementCache{}, Dial: dial, Logger: zap.NewNop()})
				_, data := of(n)
				began := time.Now()
				if n == small {
					_, _, err = p.PutSmall(t.Context(), WriteHeader{}, [][]byte{data})
				} else {
					var w *ReplicatedWriter
					if w, err = p.NewBlock(t.Context(), WriteHeader{}); err != nil {
						t.Fatal(err)
					}
					if _, err = w.Write(data); err == nil {
						_, _, err = w.Finish()
					}
				}
				if took := time.Since(began); (err == nil) != tc.ok || took > tc.wait || err != nil && !errors.Is(err, ErrTooFewCopies) {
					t.Errorf("%s, %d bytes: after %v: %v", name, n, took, err)
				}
				if most := 2 + int(tc.wait/p.slowAfter); asked > 2*most || tc.after < 0 && asked < most/2 {
					t.Errorf("%s, %d bytes: asked %d times", name, n, asked)
				}
			})
		}
	}
}
