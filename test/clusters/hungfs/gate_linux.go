package hungfs

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"strconv"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"
)

// gate is called before every modification of a file. The "frees" flag indicates that the operation
// needs no disk space. The call blocks while the file system is hung and returns the injected
// error, if any.
func (f *FS) gate(ctx context.Context, frees bool) syscall.Errno {
	f.mu.Lock()
	defer f.mu.Unlock()
	for {
		switch {
		case f.gone:
			return syscall.EIO
		case f.errno != 0 && !frees:
			return f.errno
		case !f.hang:
			return 0
		}
		changed := f.changed
		f.held++
		f.mu.Unlock()
		dead := false
		select {
		case <-changed:
		case <-time.After(100 * time.Millisecond):
			// Poll, because the kernel reports only the first signal, which may be a harmless one.
			dead = killed(ctx)
		}
		f.mu.Lock()
		f.held--
		if dead {
			return syscall.EINTR
		}
	}
}

// killed reports whether the calling thread has a pending SIGKILL. The thread cannot exit until its
// request is answered.
func killed(ctx context.Context) bool {
	caller, ok := fuse.FromContext(ctx)
	if !ok || caller.Pid == 0 {
		return false
	}
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", caller.Pid))
	if err != nil {
		return os.IsNotExist(err)
	}
	for line := range bytes.Lines(status) {
		if mask, ok := bytes.CutPrefix(line, []byte("SigPnd:")); ok {
			bits, err := strconv.ParseUint(string(bytes.TrimSpace(mask)), 16, 64)
			return err == nil && bits&(1<<(syscall.SIGKILL-1)) != 0
		}
	}
	return false
}
