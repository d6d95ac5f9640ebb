package sdfs

import (
	"errors"
	"fmt"
	"syscall"

	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/sdfs/block"
	"github.com/rainsql/rainsql/sdfs/namespace"
	"github.com/rainsql/rainsql/sdfs/wal"
)

// Errors that errors.Is finds in those of a store.
var (
	ErrNotFound = namespace.ErrNotFound // there is no such file
	ErrExists   = namespace.ErrExists   // there is one already
	ErrConflict = namespace.ErrConflict // the file was removed or replaced meanwhile
	ErrName     = namespace.ErrName     // not a name for a file

	// ErrNoSpace means that the disk is full. Reads and Remove still work.
	ErrNoSpace = errkind.DiskFull.New("the disk of the file store is full: remove files (rainsql fs rm NAME) or make room on it, then try again")
	// ErrBackup means that the store is a backup.
	ErrBackup = errkind.Denied.New("the folder is a backup, which only 'rainsql backup' changes; 'rainsql restore' copies its files into another store")
	// ErrReadOnly means that writing to the disk failed in a way that leaves its content unknown.
	// Reads go on; reopening the store finds out.
	ErrReadOnly = errkind.Storage.New("the file store takes no more changes after a disk error; reopen it (restart the process)")
	// ErrUnknown means that the caller stopped waiting: the change may or may not take effect.
	ErrUnknown = errkind.OutcomeUnknown.New("the change may still take effect")
	// ErrClosed means that the store, the file or the writer is closed.
	ErrClosed = errkind.Unavailable.New("closed")
)

// CorruptError means that stored bytes are not those that were written; it names file, block,
// chunk, disk file and offset.
type CorruptError = block.CorruptError

// DamageError means that the log, without which no file can be found, is damaged.
type DamageError = wal.DamageError

// ExplainError implements Backend.
func (l *diskBackend) ExplainError(err error) error {
	switch {
	case err == nil:
		return nil
	case l.failure() != nil:
		return fmt.Errorf("%w: %w", ErrReadOnly, l.failure())
	case errors.Is(err, syscall.ENOSPC) && !errors.Is(err, ErrNoSpace):
		return fmt.Errorf("%w (%w)", ErrNoSpace, err)
	}
	return err
}

// failure returns why nothing can be written any more, or nil.
func (l *diskBackend) failure() error {
	if err := l.log.Err(); err != nil {
		return err
	}
	return l.blocks.Err()
}
