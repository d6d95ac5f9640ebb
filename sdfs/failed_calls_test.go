package sdfs

import (
	"context"
	"errors"
	"io"
	"strings"
	"sync"
	"testing"

	"github.com/rainsql/rainsql/sdfs/namespace"
	"github.com/rainsql/rainsql/test/disks"
)

var errCall = errors.New("this call fails")

// failingBackend fails one chosen call.
type failingBackend struct {
	Backend
	mu     sync.Mutex
	calls  int
	at     int // index of the call that fails; 0 for none
	failed string
}

func (b *failingBackend) next(name string) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.calls++; b.calls != b.at {
		return nil
	}
	b.failed = name
	return errCall
}

func (b *failingBackend) CheckWritable() error {
	return errors.Join(b.next("CheckWritable"), b.Backend.CheckWritable())
}

func (b *failingBackend) Stat(ctx context.Context, name string) (FileInfo, error) {
	if err := b.next("Stat"); err != nil {
		return FileInfo{}, err
	}
	return b.Backend.Stat(ctx, name)
}

func (b *failingBackend) List(ctx context.Context, prefix, pattern string) ([]FileInfo, error) {
	if err := b.next("List"); err != nil {
		return nil, err
	}
	return b.Backend.List(ctx, prefix, pattern)
}

func (b *failingBackend) Open(ctx context.Context, name string) (Content, error) {
	if err := b.next("Open"); err != nil {
		return Content{}, err
	}
	return b.Backend.Open(ctx, name)
}

func (b *failingBackend) OpenMany(ctx context.Context, names []string) ([]Content, error) {
	if err := b.next("OpenMany"); err != nil {
		return nil, err
	}
	return b.Backend.OpenMany(ctx, names)
}

func (b *failingBackend) Snapshot(ctx context.Context) (Snapshot, error) {
	if err := b.next("Snapshot"); err != nil {
		return Snapshot{}, err
	}
	return b.Backend.Snapshot(ctx)
}

func (b *failingBackend) NewBlock(ctx context.Context) (BlockWriter, error) {
	if err := b.next("NewBlock"); err != nil {
		return nil, err
	}
	w, err := b.Backend.NewBlock(ctx)
	return failingBlock{w, b}, err
}

func (b *failingBackend) PutSmall(ctx context.Context, data [][]byte) ([]namespace.Block, error) {
	if err := b.next("PutSmall"); err != nil {
		return nil, err
	}
	return b.Backend.PutSmall(ctx, data)
}

func (b *failingBackend) SyncBlocks(ctx context.Context) error {
	return errors.Join(b.next("SyncBlocks"), b.Backend.SyncBlocks(ctx))
}

func (b *failingBackend) Read(ctx context.Context, blk namespace.Block, off int64, p []byte, willReread bool) error {
	return errors.Join(b.next("Read"), b.Backend.Read(ctx, blk, off, p, willReread))
}

func (b *failingBackend) Propose(ctx context.Context, e namespace.Entry) error {
	if err := b.next("Propose"); err != nil {
		return err
	}
	return b.Backend.Propose(ctx, e)
}

func (b *failingBackend) Append(ctx context.Context, name string, data []byte) error {
	if err := b.next("Append"); err != nil {
		return err
	}
	return b.Backend.Append(ctx, name, data)
}

type failingBlock struct {
	BlockWriter
	b *failingBackend
}

func (w failingBlock) Write(p []byte) (int, error) {
	if err := w.b.next("Write"); err != nil {
		return 0, err
	}
	return w.BlockWriter.Write(p)
}

func (w failingBlock) Finish() (namespace.Block, error) {
	if err := w.b.next("Finish"); err != nil {
		return namespace.Block{}, errors.Join(err, w.Abort())
	}
	return w.BlockWriter.Finish()
}

// TestFailedCalls fails each backend call in turn, for every store operation, and checks that the
// error is returned.
func TestFailedCalls(t *testing.T) {
	put := func(size int, mode Mode) func(context.Context, *Store, string) error {
		return func(ctx context.Context, s *Store, name string) error {
			w, err := s.Create(ctx, name, mode)
			if err != nil {
				return err
			}
			if _, err := io.WriteString(w, text(name, size)); err != nil {
				return errors.Join(err, w.Abort())
			}
			return errors.Join(w.End(), w.Commit(ctx))
		}
	}
	appendBytes := func(size int) func(context.Context, *Store, string) error {
		return func(ctx context.Context, s *Store, name string) error {
			return s.Append(ctx, name, []byte(text(name, size)))
		}
	}
	other, err := Open(t.Context(), tiny(disks.New()))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = other.Close() }() // the store was only read from
	for name, size := range map[string]int{"new": 100, "large": 5000, "a": 3000} {
		if err := other.Append(t.Context(), name, []byte(text(name, size))); err != nil {
			t.Fatal(err)
		}
	}
	for what, do := range map[string]func(ctx context.Context, s *Store, name string) error{
		"a small file": put(100, Replace), "a large file": put(300_000, Replace), "a new file": put(100, MustNotExist),
		"more of a file": put(5000, Append),
		"a small append": appendBytes(10), "a large append": appendBytes(300_000), "an empty append": appendBytes(0),
		"a merge":  func(ctx context.Context, s *Store, _ string) error { return s.Merge(ctx, "a") },
		"removing": func(ctx context.Context, s *Store, _ string) error { return s.Remove(ctx, "a", "b") },
		"renaming": func(ctx context.Context, s *Store, _ string) error {
			return s.RenameAll(ctx, []Renaming{{"a", "c"}, {"b", "a"}})
		},
		"a look": func(ctx context.Context, s *Store, _ string) error {
			_, err := s.Stat(ctx, "a")
			_, lerr := s.List(ctx, "*")
			_, oerr := s.OpenFiles(ctx, []string{"a", "none"})
			return errors.Join(err, lerr, oerr)
		},
		"a copy": func(ctx context.Context, s *Store, _ string) error {
			f, err := s.OpenFile(ctx, "a")
			if err != nil {
				return err
			}
			defer func() { _ = f.Close() }() // the file was only read from
			return f.CopyTo(ctx, func([]byte) error { return nil })
		},
		"restoring": func(ctx context.Context, s *Store, _ string) error {
			_, err := s.Restore(ctx, other.Store, RestoreOptions{Replace: true})
			return err
		},
		"being restored": func(ctx context.Context, s *Store, _ string) error {
			to, err := Open(ctx, tiny(disks.New()))
			if err != nil {
				return err
			}
			_, err = to.Restore(ctx, s, RestoreOptions{})
			return errors.Join(err, to.Close())
		},
		"a backup": func(ctx context.Context, s *Store, _ string) error {
			_, err := Backup(ctx, s, tiny(disks.New()), BackupOptions{})
			return err
		},
	} {
		t.Run(what, func(t *testing.T) {
			ignored := map[string]int{}
			for at, calls := 0, 1; at <= calls; at++ {
				cfg := tiny(disks.New())
				cfg.MergeBlocks = -1
				disk, err := Open(t.Context(), cfg)
				if err != nil {
					t.Fatal(err)
				}
				for _, name := range []string{"a", "a", "a", "b"} {
					if err := disk.Append(t.Context(), name, []byte(text(name, 1000))); err != nil {
						t.Fatal(err)
					}
				}
				b := &failingBackend{Backend: disk.local, at: at}
				s := NewStore(b, BlockSizes{Block: cfg.BlockBytes, Small: cfg.SmallBytes, MergeRun: -1})
				err = do(t.Context(), s, "new")
				switch {
				case at == 0 && err != nil:
					t.Fatal(err)
				case at == 0:
					calls = b.calls
				case err == nil:
					ignored[b.failed]++
				case !errors.Is(err, errCall) && !strings.Contains(err.Error(), errCall.Error()):
					t.Errorf("%s fails, and the error is %v", b.failed, err)
				}
				if err := s.Close(); err != nil {
					t.Error(err)
				}
			}
			if len(ignored) > 0 {
				t.Errorf("these errors are passed over: %v", ignored)
			}
		})
	}
}
