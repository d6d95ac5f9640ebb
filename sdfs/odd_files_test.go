package sdfs

import (
	"errors"
	"io"
	"maps"
	"strings"
	"syscall"
	"testing"

	"github.com/rainsql/rainsql/internal/vfs"
	"github.com/rainsql/rainsql/test/disks"
)

// oddDisk is a disk whose files return io.EOF along with their last bytes, as io.ReaderAt allows.
// Their Size and Close methods can be made to fail.
type oddDisk struct {
	vfs.FS
	fail func(call, name string) error
}

type oddFile struct {
	vfs.File
	name string
	disk *oddDisk
}

func (d *oddDisk) Open(name string) (vfs.File, error)   { return d.wrap(d.FS.Open, name) }
func (d *oddDisk) Create(name string) (vfs.File, error) { return d.wrap(d.FS.Create, name) }

func (d *oddDisk) wrap(open func(string) (vfs.File, error), name string) (vfs.File, error) {
	f, err := open(name)
	if err != nil {
		return nil, err
	}
	return oddFile{f, name, d}, nil
}

func (f oddFile) ReadAt(p []byte, off int64) (int, error) {
	n, err := f.File.ReadAt(p, off)
	if size, _ := f.File.Size(); err == nil && off+int64(n) == size {
		err = io.EOF
	}
	return n, err
}

func (f oddFile) Size() (int64, error) {
	if err := f.disk.fail("size", f.name); err != nil {
		return 0, err
	}
	return f.File.Size()
}

func (f oddFile) Close() error { return errors.Join(f.File.Close(), f.disk.fail("close", f.name)) }

// TestOddFiles checks that a store tolerates an early io.EOF, and that a failure of Size is
// reported as a disk error rather than as damage.
func TestOddFiles(t *testing.T) {
	disk := disks.New()
	s, want := smallStore(t, disk)
	s.local.takeSnapshot()
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	for _, failing := range []string{"", "log/", "blocks/"} {
		cfg := tiny(disk.Restart(true, 0))
		cfg.FS = &oddDisk{cfg.FS, func(call, name string) error {
			if call == "size" && failing != "" && strings.HasPrefix(name, failing) {
				return syscall.ENOMEM
			}
			return nil
		}}
		var got contents
		s, err := Open(t.Context(), cfg)
		if err == nil {
			got, err = readAllFiles(s)
			err = errors.Join(err, s.Close())
		}
		if failing == "" && (err != nil || !maps.Equal(got, want)) || failing != "" && !errors.Is(err, syscall.ENOMEM) {
			t.Errorf("sizes fail in %q: %s, %v", failing, sizes(got), err)
		}
	}
}

// TestBlockCannotBeClosed checks that a block is not committed if closing its file fails. Some
// disks report a lost write only then.
func TestBlockCannotBeClosed(t *testing.T) {
	cfg := tiny(disks.New())
	cfg.FS = &oddDisk{cfg.FS, func(call, name string) error {
		if call == "close" && strings.HasPrefix(name, "blocks/") {
			return syscall.EIO
		}
		return nil
	}}
	s, err := Open(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close() //nolint:errcheck // the disk has failed
	if err := putStep("large", text("large", 9000), Replace).do(t.Context(), s); !errors.Is(err, syscall.EIO) ||
		s.Usage().Files != 0 {
		t.Errorf("%v, with %d files", err, s.Usage().Files)
	}
}
