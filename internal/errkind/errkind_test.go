package errkind

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"syscall"
	"testing"
)

func TestOf(t *testing.T) {
	sentinel := Conflict.New("changed")
	for _, c := range []struct {
		err  error
		want Kind
	}{
		{nil, Unknown},
		{errors.New("division by zero"), Unknown},
		{fmt.Errorf("writing: %w", sentinel), Conflict},
		{errors.Join(errors.New("first"), sentinel), Conflict},
		{Unavailable.Errorf("retrying: %w", sentinel), Unavailable},
		{Unknown.Errorf("from an older server: %w", sentinel), Conflict},
		{fmt.Errorf("%w: %w", context.Canceled, sentinel), Conflict},
		{&fs.PathError{Op: "open", Path: "a", Err: syscall.ENOENT}, NotFound},
		{&fs.PathError{Op: "write", Path: "a", Err: syscall.ENOSPC}, DiskFull},
		{context.DeadlineExceeded, TimeLimit},
	} {
		if got := Of(c.err); got != c.want {
			t.Errorf("Of(%v) = %q, want %q", c.err, got, c.want)
		}
	}
	if err := Unavailable.Errorf("retrying: %w", sentinel); !errors.Is(err, sentinel) ||
		errors.Is(err, Conflict.New("changed")) {
		t.Error("sentinels must match by identity")
	}
}
