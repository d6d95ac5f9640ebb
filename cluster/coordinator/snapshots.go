package coordinator

import (
	"errors"
	"fmt"
	"io"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"go.uber.org/zap"
)

// snapshotStore is a server's snapshot store. If the newest snapshot is damaged, the server starts
// from the previous snapshot, if any, and the log. The log is therefore retained back to the
// previous snapshot. If the log ends before the index of the damaged snapshot, the server refuses
// to start, because it would lose acknowledged entries.
type snapshotStore struct {
	raft.SnapshotStore
	log raft.LogStore

	mu      sync.Mutex
	started bool
	hidden  bool   // set if no snapshot was readable; List then returns no snapshots
	tried   uint64 // index of the newest snapshot that Raft tried to open
	tries   int
}

// lastDeletable returns the last log index that may be deleted. This is the index of the second
// newest snapshot, or 0 if there is none.
func (s *snapshotStore) lastDeletable() uint64 {
	list, err := s.SnapshotStore.List() // the list is sorted newest first
	if err != nil || len(list) < 2 {
		return 0
	}
	return list[len(list)-1].Index
}

// List implements raft.SnapshotStore.
func (s *snapshotStore) List() ([]*raft.SnapshotMeta, error) {
	s.mu.Lock()
	hidden := s.hidden
	s.mu.Unlock()
	if hidden {
		return nil, nil
	}
	return s.SnapshotStore.List()
}

// Open implements raft.SnapshotStore. At startup, Raft opens an older snapshot only if it could not
// read the newer one.
func (s *snapshotStore) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.started {
		if s.tries++; s.tries > 1 {
			if err := s.checkLogReachesSnapshot(); err != nil {
				return nil, nil, err
			}
		}
		list, err := s.SnapshotStore.List()
		if err != nil {
			return nil, nil, err
		}
		for _, snap := range list {
			if snap.ID == id {
				s.tried = max(s.tried, snap.Index)
			}
		}
	}
	return s.SnapshotStore.Open(id)
}

// checkLogReachesSnapshot returns an error if the log ends before the newest snapshot.
func (s *snapshotStore) checkLogReachesSnapshot() error {
	last, err := s.log.LastIndex()
	if err == nil && last < s.tried {
		err = fmt.Errorf("the log ends at entry %d, but the damaged snapshot covered entries up to %d", last, s.tried)
	}
	return err
}

// markStarted records that Raft has started from the snapshot at the given index. Any newer
// snapshots are damaged, and are deleted so that they do not displace readable ones.
func (s *snapshotStore) markStarted(index uint64, drop func(id string) error, logger *zap.Logger) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.started, s.hidden = true, false
	if s.tried <= index || drop == nil {
		return
	}
	list, err := s.SnapshotStore.List()
	for _, snap := range list {
		if snap.Index > index {
			err = errors.Join(err, drop(snap.ID))
		}
	}
	logger.Error("discarded a damaged coordinator snapshot and rebuilt the state from the Raft log",
		zap.Uint64("index", s.tried), zap.Error(err))
}

// startRaft starts Raft from the contents of the stores.
func startRaft(
	rc *raft.Config, machine raft.FSM, log watchedLog, stable raft.StableStore, snaps *snapshotStore,
	transport raft.Transport,
) (r *raft.Raft, err error) {
	r, err = newRaftOrError(rc, machine, log, stable, snaps, transport)
	if err == nil || snaps.tries < 2 && !strings.Contains(err.Error(), "failed to load any existing snapshots") { //nolint:errortext // raft's error has no type
		return r, err
	}
	if first, ferr := log.FirstIndex(); ferr == nil && first == 1 && snaps.checkLogReachesSnapshot() == nil {
		snaps.hidden = true
		if r, err = newRaftOrError(rc, machine, log, stable, snaps, transport); err == nil {
			return r, nil
		}
	}
	return nil, fmt.Errorf("the newest snapshot is damaged, and the state cannot be rebuilt from the Raft log (%w): "+
		"start the server as a new node with an empty --data directory, and remove the old node with 'rainsql "+
		"leave'; if no other server has its data, restore the directory from a backup", err)
}

// newRaftOrError calls raft.NewRaft, and converts its panic on a gap in the log to an error.
func newRaftOrError(
	rc *raft.Config, machine raft.FSM, log watchedLog, stable raft.StableStore, snaps *snapshotStore,
	transport raft.Transport,
) (r *raft.Raft, err error) {
	defer func() {
		p := recover()
		var bug runtime.Error
		if e, ok := p.(error); ok && !errors.As(e, &bug) {
			err = e
		} else if p != nil {
			panic(p)
		}
	}()
	return raft.NewRaft(rc, machine, log, stable, snaps, transport)
}

// loadedIndex returns the index of Raft's latest snapshot. Right after startup, this is the
// snapshot that Raft started from.
func loadedIndex(r *raft.Raft) (index uint64) {
	index, _ = strconv.ParseUint(r.Stats()["last_snapshot_index"], 10, 64) // the value is always a number
	return index
}

const (
	snapshotCheckInterval = 2 * time.Second
	snapshotRetryInterval = time.Minute
	minSnapshotEntries    = 4096
	// filesPerEntry is roughly the number of files that can be recorded in a snapshot in the time
	// it takes to replay one log entry.
	filesPerEntry = 16
)

// takeSnapshots limits the number of entries that a restart must replay. Raft's own check runs only
// every two to four minutes, so a busy server would accumulate a long log, and a server that
// restarts more often than that would never take a snapshot.
func (c *Coordinator) takeSnapshots() {
	covered := loadedIndex(c.raft)
	for wait := snapshotCheckInterval; ; {
		select {
		case <-time.After(wait):
		case <-c.ctx.Done():
			return
		}
		wait = snapshotCheckInterval
		s := c.State()
		threshold := uint64(max(minSnapshotEntries, s.Files().Len()/filesPerEntry))
		if s.Index() < covered+threshold {
			continue
		}
		// Raft may have taken a snapshot itself, or received one from the leader.
		if covered = loadedIndex(c.raft); s.Index() >= covered+threshold && c.Snapshot() != nil {
			wait = snapshotRetryInterval // Raft has logged the error
		}
	}
}
