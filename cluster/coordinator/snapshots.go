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

// snapshotStore is a server's snapshot store. If the newest snapshot is damaged, the server starts from the one before it, or from none, and the log. So the log is
// kept from the last but one on (spare). The server does not start if the log ends before the damaged snapshot: it would have lost entries that it acknowledged.
type snapshotStore struct {
	raft.SnapshotStore
	log raft.LogStore

	mu      sync.Mutex
	started bool
	hidden  bool   // none could be read
	tried   uint64 // index of the newest that was opened
	tries   int
}

// lastDeletable returns the last entry that may be deleted: that of the last but one snapshot, 0 if there is none.
func (s *snapshotStore) lastDeletable() uint64 {
	list, err := s.SnapshotStore.List() // the newest comes first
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

// Open implements raft.SnapshotStore. raft opens an older one as it starts only if it could not read the newer.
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
		err = fmt.Errorf("the log ends with entry %d, and the snapshot that is damaged had %d", last, s.tried)
	}
	return err
}

// markStarted notes that raft has started, from the state at some index. Newer snapshots are damaged, and dropped: they would take the place of readable ones.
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
	logger.Error("a snapshot of the coordinator's was damaged, and is dropped: the server has started from what came before it, and the log", zap.Uint64("index", s.tried), zap.Error(err))
}

// startRaft starts raft from the content of the stores.
func startRaft(rc *raft.Config, machine raft.FSM, log watchedLog, stable raft.StableStore, snaps *snapshotStore, transport raft.Transport) (r *raft.Raft, err error) {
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
	return nil, fmt.Errorf("its newest snapshot is damaged, and the log has not all that it needs in its place (%w): give the server an empty folder with --data, where it is a new node, and have the old one leave with 'rainsql leave'; where no other server has its data, the folder must come from a backup", err)
}

// newRaftOrError makes an error of the panic with which raft answers a gap in the log.
func newRaftOrError(rc *raft.Config, machine raft.FSM, log watchedLog, stable raft.StableStore, snaps *snapshotStore, transport raft.Transport) (r *raft.Raft, err error) {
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

// loadedIndex returns the index of raft's latest snapshot: at first the one that it started from.
func loadedIndex(r *raft.Raft) (index uint64) {
	index, _ = strconv.ParseUint(r.Stats()["last_snapshot_index"], 10, 64) // always a number
	return index
}

const (
	snapshotCheckInterval = 2 * time.Second
	snapshotRetryInterval = time.Minute
	minSnapshotEntries    = 4096
	// filesPerEntry is about how many files a snapshot writes in the time that replaying one entry takes.
	filesPerEntry = 16
)

// takeSnapshots bounds the entries that a restart must replay. Raft's own check runs only every two to
// four minutes, so a busy server would collect a long log, and one that restarts more often would never
// take a snapshot.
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
			wait = snapshotRetryInterval // raft has logged the error
		}
	}
}
