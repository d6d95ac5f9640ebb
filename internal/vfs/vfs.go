// Package vfs abstracts the few disk operations that the file store needs, so that tests can
// simulate a crash, a torn write or a full disk at any operation (see package test/disks). OS
// returns the implementation for the real disk.
//
// Names are slash-separated and relative to the root of an FS. Errors can be tested with errors.Is
// against fs.ErrNotExist, fs.ErrExist and, for a full disk, syscall.ENOSPC.
package vfs

import (
	"fmt"
	"io"
)

// An FS is a directory tree on a disk. All methods are safe for concurrent use.
//
// A change made by Create, Rename, Remove or Mkdir survives a power loss only after SyncDir is
// called on the containing directory. A Rename between two directories requires syncing both.
type FS interface {
	// Create creates a file for reading and writing. The file must not already exist.
	Create(name string) (File, error)
	// Open opens an existing file for reading.
	Open(name string) (File, error)
	// OpenWrite opens an existing file for reading and writing.
	OpenWrite(name string) (File, error)
	// Rename atomically moves a file, replacing any existing file with the new name.
	Rename(from, to string) error
	// Remove removes a file. Handles that are already open remain readable.
	Remove(name string) error
	// Mkdir creates a directory whose parent exists. It is not an error if the directory already
	// exists. The name "" means the root, which is created along with its parents.
	Mkdir(name string) error
	// List returns the entries of a directory, sorted by name.
	List(dir string) ([]Entry, error)
	// Stat describes a file or directory.
	Stat(name string) (Entry, error)
	// SyncDir makes the changes to a directory durable.
	SyncDir(dir string) error
	// Lock locks the named file, creating it if necessary, and writes the holder string to it. The
	// lock is held until Close or until the process exits. If the lock is already held, the error
	// is a *LockedError.
	Lock(name, holder string) (io.Closer, error)
	// Path returns the full path of a file, for use in messages.
	Path(name string) string
}

// A File is an open file. Reads may run concurrently with any method except Close. Writes may run
// concurrently if their ranges do not overlap.
type File interface {
	io.ReaderAt
	// WriteAt writes all of p or fails, in which case any part of p may have
	// been written. A gap before off reads as zeros.
	io.WriterAt
	// Sync makes the contents and size durable. If it fails, the state of all writes since the last
	// successful Sync is unknown, so it must not be retried.
	Sync() error
	Truncate(size int64) error
	Size() (int64, error)
	Close() error
}

// An Entry describes a file or subdirectory.
type Entry struct {
	Name string // base name
	Size int64  // size in bytes; 0 for a directory
	Dir  bool
}

// A LockedError indicates that another process holds a lock.
type LockedError struct {
	Path   string
	Holder string // description of the holder; empty if it cannot be read
}

func (e *LockedError) Error() string {
	holder := e.Holder
	if holder == "" {
		holder = "another process"
	}
	return fmt.Sprintf("%s is held by %s", e.Path, holder)
}

// FreeSpaceFS is implemented by an FS that can report its free space.
type FreeSpaceFS interface {
	// Free returns the number of bytes available, or errors.ErrUnsupported if the system does not
	// report it.
	Free() (int64, error)
}

// Free returns the number of bytes available on disk, or -1 if it is unknown.
func Free(disk FS) int64 {
	if s, ok := disk.(FreeSpaceFS); ok {
		if n, err := s.Free(); err == nil {
			return n
		}
	}
	return -1
}
