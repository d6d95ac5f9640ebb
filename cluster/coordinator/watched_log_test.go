package coordinator

import (
	"encoding/binary"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"go.uber.org/zap"
)

// slowLog simulates a disk that takes a millisecond per deleted entry and a second per 4 MB
// written. It also checks for gaps in the log.
type slowLog struct {
	raft.LogStore
	t *testing.T
}

func (l slowLog) DeleteRange(first, last uint64) error {
	time.Sleep(time.Duration(last-first+1) * time.Millisecond)
	begin, _ := l.FirstIndex()
	end, _ := l.LastIndex()
	if first != begin && last != end {
		l.t.Errorf("%d to %d are deleted of %d to %d", first, last, begin, end)
	}
	return l.LogStore.DeleteRange(first, last)
}

func (l slowLog) StoreLogs(logs []*raft.Log) error {
	size := 0
	for _, log := range logs {
		size += len(log.Data)
	}
	time.Sleep(time.Duration(size) * time.Second / (4 << 20))
	return l.LogStore.StoreLogs(logs)
}

// TestPieces checks that an operation is split into batches if it would otherwise exceed the write
// time limit on a healthy disk. A deletion must work inward from the start or the end of the log.
func TestPieces(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dog := newWatchdog(4*time.Second, nil, func(err error) { t.Error(err) })
		defer dog.releaseWriters()
		log := watchedLog{slowLog{raft.NewInmemStore(), t}, dog, func() uint64 { return 18_000 }}
		var all []*raft.Log
		for i := range uint64(20_000) {
			all = append(all, &raft.Log{Index: i + 1, Data: make([]byte, 10)})
		}
		large := make([]byte, 1<<20)
		for i := range 64 {
			all[10_000+i].Data = large
		}
		for _, step := range []struct {
			what        func() error
			first, last uint64
		}{
			{func() error { return log.StoreLogs(all) }, 1, 20_000},
			{func() error { return log.DeleteRange(1, 9_000) }, 9_001, 20_000},
			// The entries that the older snapshot needs are not deleted.
			{func() error { return log.DeleteRange(9_001, 19_000) }, 18_001, 20_000},
		} {
			if err := step.what(); err != nil {
				t.Fatal(err)
			}
			first, _ := log.FirstIndex()
			last, _ := log.LastIndex()
			if first != step.first || last != step.last {
				t.Errorf("the log has %d to %d, not %d to %d", first, last, step.first, step.last)
			}
		}
		// Delete entries as if a new leader had overwritten them.
		if err := log.DeleteRange(18_500, 20_000); err != nil {
			t.Fatal(err)
		}
		if last, _ := log.LastIndex(); last != 18_499 {
			t.Errorf("the log ends with %d", last)
		}
	})
}

// TestFitting checks that a batch holds up to 8 MB of entries, but always at least one entry.
func TestFitting(t *testing.T) {
	of := func(sizes ...int) (logs []*raft.Log) {
		for _, n := range sizes {
			logs = append(logs, &raft.Log{Data: make([]byte, n)})
		}
		return logs
	}
	const mb = 1 << 20
	for _, tc := range []struct {
		logs []*raft.Log
		want int
	}{{nil, 0}, {of(1, 2, 3), 3}, {of(9 * mb), 1}, {of(9*mb, 1), 1}, {of(4*mb, 4*mb, 1), 2}, {of(1, 9*mb), 1}} {
		if got := entriesWithinLimit(tc.logs); got != tc.want {
			t.Errorf("%d entries: %d, not %d", len(tc.logs), got, tc.want)
		}
	}
}

// counter is a state machine that counts applied entries.
type counter struct{ n uint64 }

func (c *counter) Apply(*raft.Log) any { c.n++; return c.n }

func (c *counter) Snapshot() (raft.FSMSnapshot, error) { return &counter{c.n}, nil }

func (c *counter) Restore(r io.ReadCloser) error { return binary.Read(r, binary.BigEndian, &c.n) }

func (c *counter) Persist(sink raft.SnapshotSink) error {
	if err := binary.Write(sink, binary.BigEndian, c.n); err != nil {
		return err
	}
	return sink.Close()
}

func (*counter) Release() {}

// TestDamagedSnapshot checks that a server with damaged snapshots recovers the same state from
// older snapshots and the log. If the log is incomplete, the error explains what to do.
func TestDamagedSnapshot(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "raft")
	const each = 100
	// run starts Raft in dir, adds entries, takes a snapshot, and returns the number of applied
	// entries.
	run := func(add int, cut uint64) (uint64, error) {
		t.Helper()
		stores, err := OpenStores(dir, zap.NewNop())
		if err != nil {
			t.Fatal(err)
		}
		defer stores.Close()
		dog := newWatchdog(time.Minute, nil, func(err error) { t.Error(err) })
		defer dog.releaseWriters()
		conf := raft.DefaultConfig()
		conf.LocalID, conf.LogOutput, conf.TrailingLogs = "a", io.Discard, 5
		conf.HeartbeatTimeout, conf.ElectionTimeout, conf.LeaderLeaseTimeout = 50*time.Millisecond, 50*time.Millisecond,
			50*time.Millisecond
		_, transport := raft.NewInmemTransport("a")
		snaps := &snapshotStore{SnapshotStore: stores.Snapshots, log: stores.Log}
		if cut > 0 {
			if err := stores.Log.DeleteRange(1, cut); err != nil {
				t.Fatal(err)
			}
		}
		machine := &counter{}
		r, err := startRaft(conf, machine, watchedLog{stores.Log, dog, snaps.lastDeletable},
			watchedStable{stores.Stable, dog}, snaps, transport)
		if err != nil {
			return 0, err
		}
		snaps.markStarted(loadedIndex(r), stores.DropSnapshot, zap.NewNop())
		r.BootstrapCluster(raft.Configuration{Servers: []raft.Server{{ID: "a", Address: "a"}}})
		<-r.LeaderCh()
		for range add {
			r.Apply(nil, 0)
		}
		if err := r.Barrier(0).Error(); err != nil {
			t.Fatal(err)
		}
		if add > 0 {
			if err := r.Snapshot().Error(); err != nil {
				t.Fatal(err)
			}
		}
		if err := r.Shutdown().Error(); err != nil {
			t.Fatal(err)
		}
		return machine.n, nil
	}
	damage := func(want int) {
		t.Helper()
		list, err := filepath.Glob(filepath.Join(dir, "snapshots", "*", "state.bin"))
		if err != nil || len(list) != want {
			t.Fatal(list, err)
		}
		if err := os.WriteFile(list[len(list)-1], []byte("damaged!"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	total := uint64(0)
	expect := func(add int) {
		t.Helper()
		total += uint64(add)
		if n, err := run(add, 0); n != total || err != nil {
			t.Fatalf("the state has %d entries, not %d: %v", n, total, err)
		}
	}
	expect(each)
	damage(1) // damage the only snapshot; the log is still complete
	expect(0)
	expect(each)
	expect(each)
	damage(2)
	expect(0)
	expect(each)
	damage(2)
	if _, err := run(0, total-each/2); err == nil || !strings.Contains(err.Error(), "--data") {
		t.Errorf("the log lacks what the older snapshot needs: %v", err)
	}
}
