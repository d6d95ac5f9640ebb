//go:build !linux

package hungfs

import (
	"errors"
	"syscall"
)

var errOS = errors.New("hungfs: there is FUSE on Linux only")

// FS is a stub for systems other than Linux.
type FS struct{}

// Available returns an error because hungfs requires Linux.
func Available() error { return errOS }

// Mount returns an error because hungfs requires Linux.
func Mount(_, _ string) (*FS, error) { return nil, errOS }

func (f *FS) Path() string { return "" }

func (f *FS) Hang(bool) {}

func (f *FS) Fail(syscall.Errno) {}

func (f *FS) Held() int { return 0 }

func (f *FS) Unmount() error { return nil }
