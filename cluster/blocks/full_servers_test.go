package blocks

import (
	"errors"
	"testing"

	"go.uber.org/zap"

	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/test/disks"
)

// TestFullPassedOver checks that a full server is tried only once. The cluster has two servers and
// one replica per block.
func TestFullPassedOver(t *testing.T) {
	log := twoServers(t)
	log.s, _ = state.Apply(log.s, log.s.Index()+1,
		state.Entry{Kind: state.Set, Name: state.ReplicasSetting, Value: "1"})
	server := func(n byte, room int64, dial Dial) *ReplicatedStore {
		disk := disks.New()
		disk.SetCapacity(room)
		local, err := OpenLocal(t.Context(), LocalConfig{
			FS: disk, Self: state.Holder{Node: state.ID{n}, Incarnation: 1}, Log: log,
		})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = local.Close() })
		return NewReplicatedStore(ReplicatedConfig{
			Local: local, Placements: &PlacementCache{}, Dial: dial, Logger: zap.NewNop(),
		})
	}
	full := server(1, large/2, served(t, server(2, 1<<30, nil)))
	refused := 0
	for range 40 {
		w, err := full.NewBlock(t.Context(), WriteHeader{})
		if err != nil {
			t.Fatal(err)
		}
		_, data := randomBlock(large)
		if _, err = w.Write(data); err == nil {
			_, _, err = w.Finish()
		} else {
			w.Abort()
		}
		if err != nil {
			refused++
			if !errors.Is(err, ErrTooFewCopies) {
				t.Error(err)
			}
		}
	}
	if refused != 1 {
		t.Errorf("%d of 40 blocks were refused", refused)
	}
}
