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

// mutableLog is a log that a test can advance.
type mutableLog struct {
	mu sync.Mutex
	s  *state.State
}

func (m *mutableLog) State() *state.State {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.s
}

func (m *mutableLog) WaitApplied(ctx context.Context, index uint64) (*state.State, error) {
	return staticLog{m.State()}.WaitApplied(ctx, index)
}

// TestMembersChange tests a writer that cannot reach enough servers. The writer must proceed as
// soon as the dead server is marked down, whether that happens during or after the write. If the
// server is not marked down, the writer retries periodically in case the server has only stalled,
// and eventually gives up.
func TestMembersChange(t *testing.T) {
	for name, tc := range map[string]struct {
		after time.Duration // delay from the failure to MarkDown; negative means never
		wait  time.Duration // maximum wait
		ok    bool
	}{
		"meanwhile": {0, 0, true},
		"later":     {5 * time.Second, 5*time.Second + 200*time.Millisecond, true},
		"never":     {-1, memberChangeWait + 200*time.Millisecond, false},
	} {
		for _, n := range []int{small, large} {
			synctest.Test(t, func(t *testing.T) {
				log := &mutableLog{s: twoServers(t).s}
				down := func() {
					log.mu.Lock()
					defer log.mu.Unlock()
					log.s, _ = state.Apply(log.s, log.s.Index()+1,
						state.Entry{Kind: state.MarkDown, Node: state.ID{2}, Incarnation: 1})
				}
				local, err := OpenLocal(t.Context(), LocalConfig{
					FS: disks.New(), Self: state.Holder{Node: state.ID{1}, Incarnation: 1}, Log: log,
				})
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
				p := NewReplicatedStore(ReplicatedConfig{
					Local: local, Placements: &PlacementCache{}, Dial: dial, Logger: zap.NewNop(),
				})
				_, data := randomBlock(n)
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
				if took := time.Since(began); (err == nil) != tc.ok || took > tc.wait ||
					err != nil && !errors.Is(err, ErrTooFewCopies) {
					t.Errorf("%s, %d bytes: after %v: %v", name, n, took, err)
				}
				if most := 2 + int(tc.wait/p.slowAfter); asked > 2*most || tc.after < 0 && asked < most/2 {
					t.Errorf("%s, %d bytes: asked %d times", name, n, asked)
				}
			})
		}
	}
}
