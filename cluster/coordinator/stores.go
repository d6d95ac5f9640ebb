package coordinator

import (
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"runtime/debug"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"
	"go.uber.org/zap"

	"github.com/rainsql/rainsql/cluster/logging"
	"github.com/rainsql/rainsql/internal/vfs"
)

// Stores is Raft's on-disk storage. The caller must call Close when it has finished using the
// stores.
type Stores struct {
	Log       raft.LogStore
	Stable    raft.StableStore
	Snapshots raft.SnapshotStore
	Close     func() error
	// ReleaseReserve releases the space that is reserved for when the disk fills up, and reports
	// whether any was reserved. It may be nil.
	ReleaseReserve func() bool
	// RestoreReserve reserves the space again, and reports whether it succeeded. It may be nil.
	RestoreReserve func() bool
	// DropSnapshot deletes an unreadable snapshot. If nil, such snapshots are kept.
	DropSnapshot func(id string) error
	// Damage describes a damaged entry that no snapshot covers. If it is set, Log ends before that
	// entry, and the stores may be used only for recovery.
	Damage *DamagedEntryError
}

// currentTerm is the key of the Raft term in the stable store. Every node that has ever been part
// of a cluster has a term.
const currentTerm = "CurrentTerm"

// IsBlank reports whether the log has never existed or has been lost. It ignores snapshots, because
// only the log records the acknowledgments and votes that came after a snapshot.
func (s Stores) IsBlank() (bool, error) {
	term, err := s.Stable.GetUint64([]byte(currentTerm))
	if errors.Is(err, raftboltdb.ErrKeyNotFound) {
		err = nil
	}
	return term == 0, err
}

// snapshotsKept is the number of snapshots retained. The older one is a fallback in case the newest
// is unreadable.
const snapshotsKept = 2

// OpenStores opens the log, the term and the snapshots in dir, creating the directory if necessary.
func OpenStores(dir string, logger *zap.Logger) (Stores, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return Stores{}, err
	}
	files, err := raft.NewFileSnapshotStoreWithLogger(dir, snapshotsKept, logging.NewRaftLogger(logger))
	if err != nil {
		return Stores{}, fmt.Errorf("opening the snapshots in %s: %w", dir, err)
	}
	path, snapshots := filepath.Join(dir, "log.db"), checkedSnapshots{files, filepath.Join(dir, "snapshots")}
	damage, err := repairLog(path, snapshots, logger)
	if err != nil {
		return Stores{}, fmt.Errorf("reading the coordinator's log %s: %w", path, err)
	}
	db, err := openLog(path)
	if err != nil {
		return Stores{}, fmt.Errorf("opening the coordinator's log: %w", err)
	}
	if err := vfs.SyncFolder(dir); err != nil { // log.db may have just been created
		return Stores{}, errors.Join(err, db.Close())
	}
	stores := Stores{
		Log: db, Stable: db, Snapshots: snapshots, Close: db.Close, Damage: damage,
		DropSnapshot: func(id string) error {
			return os.RemoveAll(filepath.Join(snapshots.dir, id))
		},
	}
	if damage != nil {
		stores.Log = shortenedLog{db, damage.Entry - 1}
	}
	return stores, nil
}

// isReadable reports whether a snapshot is intact.
func isReadable(snapshots raft.SnapshotStore, id string) bool {
	_, r, err := snapshots.Open(id)
	return err == nil && r.Close() == nil
}

// shortenedLog is a view of a log that hides all entries after a given index.
type shortenedLog struct {
	raft.LogStore
	last uint64
}

// LastIndex implements raft.LogStore.
func (l shortenedLog) LastIndex() (uint64, error) {
	first, err := l.FirstIndex()
	if err != nil || first > l.last {
		return 0, err
	}
	return l.last, nil
}

// FirstIndex implements raft.LogStore.
func (l shortenedLog) FirstIndex() (uint64, error) {
	first, err := l.LogStore.FirstIndex()
	if first > l.last {
		return 0, err
	}
	return first, err
}

// DeleteRange implements raft.LogStore. Deleting the last visible entry also deletes the hidden
// entries.
func (l shortenedLog) DeleteRange(first, last uint64) error {
	if last >= l.last {
		last = math.MaxUint64
	}
	return l.LogStore.DeleteRange(first, last)
}

// openLog opens the log and reads its first and last index. bbolt memory-maps the file, and panics
// or faults if it is damaged or truncated.
func openLog(path string) (s checkedLog, err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%s is damaged (%v): start the server as a new node with an empty --data directory, "+
				"and remove the old node with 'rainsql leave'", path, p)
		}
	}()
	db, err := raftboltdb.New(raftboltdb.Options{
		Path: path, BoltOptions: &bbolt.Options{Timeout: time.Second, PreLoadFreelist: true},
	})
	if err != nil {
		return checkedLog{}, fmt.Errorf("%s: %w", path, err)
	}
	_, err = db.FirstIndex()
	_, err2 := db.LastIndex()
	if err := errors.Join(err, err2); err != nil {
		return checkedLog{}, fmt.Errorf("%s: %w", path, errors.Join(err, db.Close()))
	}
	return checkedLog{db}, nil
}

var _ io.Closer = (*raftboltdb.BoltStore)(nil)
