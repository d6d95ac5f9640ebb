package coordinator

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime/debug"
	"time"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"
	"go.uber.org/zap"
)

// Bucket names used by raft-boltdb.
var (
	logBucket  = []byte("logs")
	voteBucket = []byte("conf")
)

// logFile is a read-only handle to a log file that no coordinator has open. bbolt trusts the file's
// pages, and panics if they are damaged.
type logFile struct{ db *bbolt.DB }

// openLogFile opens the log file at path. It returns nil if the file is missing or empty.
func openLogFile(path string) (*logFile, error) {
	if info, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) || err == nil && info.Size() == 0 {
		return nil, nil
	}
	db, err := bbolt.Open(path, 0o600, &bbolt.Options{ReadOnly: true, Timeout: time.Second})
	if err != nil {
		return nil, err
	}
	return &logFile{db}, nil
}

// guard calls the given function and converts a bbolt panic or memory fault to an error.
func guard(do func() error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%v", p)
		}
	}()
	return do()
}

// findDamage scans the entries starting at the given index, or at the first entry if the index is
// 0. It returns the first entry that is damaged or missing. If all entries are intact, it returns
// the last index.
func (f *logFile) findDamage(from uint64) (last uint64, damage *DamagedEntryError) {
	next := from
	err := guard(func() error {
		return f.db.View(func(tx *bbolt.Tx) error {
			b := tx.Bucket(logBucket)
			if b == nil {
				return nil
			}
			c := b.Cursor()
			key, value := c.First()
			if from > 0 {
				key, value = c.Seek(binary.BigEndian.AppendUint64(nil, from))
			}
			for ; key != nil; key, value = c.Next() {
				if len(key) != 8 {
					return errors.New("its key is damaged")
				}
				index := binary.BigEndian.Uint64(key)
				if next == 0 {
					next = index
				}
				if index != next || b.Get(key) == nil { // a damaged branch page can break lookups by key
					return errors.New("it is missing")
				}
				var l raft.Log
				if err := codec.NewDecoderBytes(value, &codec.MsgpackHandle{}).Decode(&l); err != nil {
					return err
				}
				if err := checkEntry(index, &l); err != nil {
					return err
				}
				next++
			}
			return nil
		})
	})
	if err != nil {
		return 0, &DamagedEntryError{Entry: next, Cause: err}
	}
	return max(next, 1) - 1, nil
}

// copyFrom creates a new log file that contains the vote and all entries from the given index
// onward.
func (f *logFile) copyFrom(first uint64, path string) (err error) {
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	to, err := raftboltdb.New(raftboltdb.Options{Path: path}) // creates the buckets
	if err != nil {
		return err
	}
	if err := to.Close(); err != nil {
		return err
	}
	db, err := bbolt.Open(path, 0o600, nil)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	return guard(func() error {
		return f.db.View(func(from *bbolt.Tx) error {
			return db.Update(func(to *bbolt.Tx) error {
				votes := from.Bucket(voteBucket)
				if votes == nil {
					return errors.New("the stored Raft vote record is damaged")
				}
				err := votes.ForEach(func(key, value []byte) error { return to.Bucket(voteBucket).Put(key, value) })
				c := from.Bucket(logBucket).Cursor()
				for key, value := c.Seek(binary.BigEndian.AppendUint64(nil, first)); key != nil &&
					err == nil; key, value = c.Next() {
					err = to.Bucket(logBucket).Put(key, value)
				}
				return err
			})
		})
	})
}

// repairLog verifies the entire log at path before it is opened for writing. If all damaged entries
// are covered by the newest snapshot, the log is rewritten to start after them. Otherwise, the log
// is left unchanged and the damage is returned.
func repairLog(path string, snapshots raft.SnapshotStore, logger *zap.Logger) (*DamagedEntryError, error) {
	f, err := openLogFile(path)
	if err != nil || f == nil {
		return nil, err
	}
	list, err := snapshots.List()
	if err != nil {
		return nil, errors.Join(err, f.db.Close())
	}
	covered := uint64(0) // last index covered by a readable snapshot
	var damage, first *DamagedEntryError
	last, damage := f.findDamage(0)
	if damage != nil && len(list) > 0 && isReadable(snapshots, list[0].ID) {
		covered = list[0].Index
	}
	for damage != nil && damage.Entry <= covered {
		first = damage
		last, damage = f.findDamage(damage.Entry + 1)
	}
	if damage == nil && first != nil && last <= first.Entry {
		damage = first // later entries may have been lost too
	}
	if damage != nil || first == nil {
		return damage, f.db.Close()
	}
	rewritten := path + ".new"
	if err := errors.Join(f.copyFrom(first.Entry+1, rewritten), f.db.Close()); err != nil {
		return first, nil //nolint:nilerr // it stays as it is
	}
	logger.Warn("removed a damaged Raft log entry and all earlier entries; the latest snapshot already contains them",
		zap.Uint64("up_to", first.Entry), zap.Error(first.Cause))
	return nil, os.Rename(rewritten, path)
}
