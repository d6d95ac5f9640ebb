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

// Errors returned by a store. Test for them with errors.Is.
var (
	ErrNotFound = namespace.ErrNotFound // the file does not exist
	ErrExists   = namespace.ErrExists   // the file already exists
	ErrConflict = namespace.ErrConflict // the file was concurrently removed or replaced
	ErrName     = namespace.ErrName     // the file name is invalid

	// ErrNoSpace means that the disk is full. Reads and Remove still work.
	ErrNoSpace = errkind.DiskFull.New("the file store's disk is full; remove files (rainsql fs rm NAME) or free up " +
		"disk space, then try again")
	// ErrBackup means that the store is a backup.
	ErrBackup = errkind.Denied.New("the directory is a backup, which only 'rainsql backup' can modify; " +
		"use 'rainsql restore' to copy its files to another store")
	// ErrReadOnly means that a write failed and left the disk in an unknown state. Reads still
	// work, and reopening the store recovers the state.
	ErrReadOnly = errkind.Storage.New("the file store is read-only after a disk error; " +
		"restart the process to reopen it")
	// ErrUnknown means that the caller stopped waiting, so the change may or may not take effect.
	ErrUnknown = errkind.OutcomeUnknown.New("the change may still take effect")
	// ErrClosed means that the store, the file or the writer is closed.
	ErrClosed = errkind.Unavailable.New("closed")
)

// A CorruptError reports that stored bytes differ from those written. It identifies the file,
// block, chunk, disk file and offset.
type CorruptError = block.CorruptError

// A DamageError reports damage to the log, which is needed to locate any file.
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

// failure returns the error that made the store read-only, or nil.
func (l *diskBackend) failure() error {
	if err := l.log.Err(); err != nil {
		return err
	}
	return l.blocks.Err()
}
