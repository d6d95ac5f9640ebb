package wal

import (
	"io"
	"testing"

	"github.com/rainsql/rainsql/internal/vfs"
	"github.com/rainsql/rainsql/test/disks"
)

// watchedDisk calls a function once, before the next file is opened.
type watchedDisk struct {
	vfs.FS
	before func()
}

func (d *watchedDisk) Open(name string) (vfs.File, error) {
	if f := d.before; f != nil {
		d.before = nil
		f()
	}
	return d.FS.Open(name)
}

// TestCheckBesideSnapshot checks that files removed by a concurrent snapshot are not reported as
// damage.
func TestCheckBesideSnapshot(t *testing.T) {
	opts := newLog(t, disks.New())
	disk := &watchedDisk{FS: opts.FS}
	opts.FS = disk
	l, _ := open(t, opts)
	snapshot := func() {
		appendAll(t, l, 20)
		if err := l.Snapshot(l.Last(), func(io.Writer) error { return nil }); err != nil {
			t.Fatal(err)
		}
	}
	snapshot()
	appendAll(t, l, 20)
	disk.before = snapshot
	if faults, _, err := l.Check(t.Context()); err != nil || len(faults) > 0 || disk.before != nil {
		t.Errorf("%v, %v", faults, err)
	}
	if err := l.Close(true); err != nil {
		t.Error(err)
	}
}
