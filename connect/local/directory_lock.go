package local

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/rainsql/rainsql/internal/backoff"
	"github.com/rainsql/rainsql/internal/vfs"
)

// directoryLockName is the name of the lock file that serializes upsert commits in a directory. It
// exists only during a commit, or after a writer was killed.
const directoryLockName = ".rainsql-upsert-lock"

// LockDirectory locks a directory. It waits until no other upsert is committing in dir, and
// completes any commit left there by a killed process. It takes no lock if dir is read-only or its
// file system does not support locking.
func LockDirectory(ctx context.Context, dir string) (unlock func(), err error) {
	if unlock, err = lockFile(ctx, filepath.Join(dir, directoryLockName)); err != nil {
		return nil, err
	}
	if err := finishInterrupted(dir); err != nil {
		unlock()
		return nil, err
	}
	return unlock, nil
}

func lockFile(ctx context.Context, name string) (unlock func(), err error) {
	const maxOpenFailures = 5 // retry, because another user may remove the file between the two attempts to open it
	for retry, failures := 0, 0; ; retry++ {
		f, err := vfs.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o666)
		if err != nil {
			f, err = openFile(name) // another user's file can still be locked read-only
		}
		if err != nil {
			if failures++; failures < maxOpenFailures {
				continue
			}
			return func() {}, nil //nolint:nilerr // the partitions can be in writable subdirectories
		}
		free, lockErr := vfs.TryLock(f, false)
		mine, err := f.Stat()
		if err != nil {
			return nil, errors.Join(err, f.Close())
		}
		// The previous holder removes the file, so the lock is valid only if the name still refers
		// to the locked file.
		if now, err := os.Stat(name); lockErr != nil || free && err == nil && os.SameFile(mine, now) {
			return func() { _, _ = os.Remove(name), f.Close() }, nil //nolint:nilerr // locking is not supported
		}
		if err := f.Close(); err != nil {
			return nil, err
		}
		if err := backoff.Sleep(ctx, backoff.Exponential(retry, time.Millisecond, 20*time.Millisecond)); err != nil {
			return nil, err
		}
	}
}
