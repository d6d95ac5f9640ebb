package sdfs

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/rainsql/rainsql/test/disks"
)

// backedUp opens the backup on the given disk and returns its contents.
func backedUp(t *testing.T, disk *disks.Disk) contents {
	t.Helper()
	s, err := Open(t.Context(), tiny(disk))
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	c, err := readAllFiles(s)
	if err != nil {
		t.Fatal(err)
	}
	report, err := s.Check(t.Context(), nil)
	if err != nil || len(report.Faults) > 0 {
		t.Fatal(report.Faults, err)
	}
	delete(c, incomingName)
	return c
}

// versions returns a store, its contents, and a function that modifies the store and returns the
// new contents.
func versions(t *testing.T) (*EmbeddedStore, contents, func() contents) {
	t.Helper()
	s, err := Open(t.Context(), tiny(disks.New()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	c := contents{}
	run := func(steps []step) contents {
		for _, st := range steps {
			if err := st.do(t.Context(), s); err != nil {
				t.Fatal(st.name, err)
			}
			st.then(c)
		}
		return maps.Clone(c)
	}
	half := len(workload()) / 2
	return s, run(workload()[:half]), func() contents { return run(workload()[half:]) }
}

func TestBackup(t *testing.T) {
	ctx := t.Context()
	s, first, change := versions(t)
	disk := disks.New()
	report, err := Backup(ctx, s.Store, tiny(disk), BackupOptions{})
	if err != nil || report.Files != len(first) || report.Copied != report.Bytes {
		t.Fatal(report, err)
	}
	if got := backedUp(t, disk); !maps.Equal(got, first) {
		t.Fatal(sizes(got))
	}
	if report, err = Backup(ctx, s.Store, tiny(disk), BackupOptions{}); err != nil || report.Copied != 0 {
		t.Fatal(report, err)
	}
	used := disk.Used()
	second := change()
	putStep("one more", text("one more", 5000), Replace).then(second)
	if err := putStep("one more", text("one more", 5000), Replace).do(ctx, s); err != nil {
		t.Fatal(err)
	}
	if report, err = Backup(ctx, s.Store, tiny(disk), BackupOptions{}); err != nil || report.Copied == 0 ||
		report.Copied == report.Bytes {
		t.Fatal(report, err)
	}
	if got := backedUp(t, disk); !maps.Equal(got, second) {
		t.Fatal(sizes(got))
	}
	if now := disk.Used(); now > used+report.Copied*3/2 {
		t.Errorf("the backup took %d bytes, and takes %d", used, now)
	}

	back, err := Open(ctx, tiny(disk))
	if err != nil {
		t.Fatal(err)
	}
	defer back.Close()
	if err := back.Append(ctx, "log", []byte("x")); !errors.Is(err, ErrBackup) {
		t.Error("a backup takes changes:", err)
	}
	if err := back.Remove(ctx, "log"); !errors.Is(err, ErrBackup) {
		t.Error("a backup takes changes:", err)
	}
	target, err := Open(ctx, tiny(disks.New()))
	if err != nil {
		t.Fatal(err)
	}
	defer target.Close()
	restored, err := target.Restore(ctx, back.Store, RestoreOptions{})
	if got, rerr := readAllFiles(target); err != nil || rerr != nil || !maps.Equal(got, second) ||
		restored.Files != len(second) {
		t.Fatal(restored, err, rerr, sizes(got))
	}
	if again, err := target.Restore(ctx, back.Store, RestoreOptions{}); err != nil || again.Unchanged != len(second) ||
		again.Files != 0 {
		t.Error(again, err)
	}
	if err := target.Append(ctx, "log", []byte("x")); err != nil {
		t.Fatal(err)
	}
	// Only the file named "log" differs.
	if _, err := target.Restore(ctx, back.Store, RestoreOptions{}); !errors.Is(err, ErrExists) ||
		!strings.HasPrefix(err.Error(), `"log": `) {
		t.Error(err)
	}
	if again, err := target.Restore(ctx, back.Store, RestoreOptions{Pattern: "l*", Replace: true}); err != nil ||
		again.Files != 1 {
		t.Error(again, err)
	}
}

// A store that contains its own files must not be turned into a backup.
func TestBackupIntoStore(t *testing.T) {
	s, first, _ := versions(t)
	disk := disks.New()
	other, err := Open(t.Context(), tiny(disk))
	if err != nil {
		t.Fatal(err)
	}
	if err := other.Append(t.Context(), "mine", []byte("x")); err != nil {
		t.Fatal(err)
	}
	if err := other.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := Backup(t.Context(), s.Store, tiny(disk), BackupOptions{}); err == nil ||
		!strings.Contains(err.Error(), "non-empty file store, not a backup") {
		t.Error(err)
	}
	if got := backedUp(t, disk); got["mine"] != "x" || len(got) == len(first) {
		t.Error(sizes(got))
	}
	if _, err := disk.Stat(backupName); !errors.Is(err, fs.ErrNotExist) {
		t.Error("the store is marked as a backup")
	}
}

// Files that are damaged in the backup are reported, and the others are restored.
func TestRestoreDamaged(t *testing.T) {
	ctx := t.Context()
	s, first, _ := versions(t)
	disk := disks.New()
	if _, err := Backup(ctx, s.Store, tiny(disk), BackupOptions{}); err != nil {
		t.Fatal(err)
	}
	f, err := s.OpenFile(ctx, "big")
	if err != nil {
		t.Fatal(err)
	}
	for _, b := range f.Blocks() {
		if err := disk.FlipBit("blocks/"+b.ID.String(), 12345); err != nil {
			t.Fatal(err)
		}
		break
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	back, err := Open(ctx, tiny(disk))
	if err != nil {
		t.Fatal(err)
	}
	defer back.Close()
	target, err := Open(ctx, tiny(disks.New()))
	if err != nil {
		t.Fatal(err)
	}
	defer target.Close()
	report, err := target.Restore(ctx, back.Store, RestoreOptions{})
	if err != nil || len(report.Damaged) != 1 || report.Damaged[0].File != "big" {
		t.Fatal(report, err)
	}
	delete(first, "big")
	if got, err := readAllFiles(target); err != nil || !maps.Equal(got, first) {
		t.Error(sizes(got), err)
	}
}

// TestBackupCrash crashes a second backup at various disk operations. The directory must hold
// either the first or the second backup, and a retry must complete the second.
func TestBackupCrash(t *testing.T) {
	s, first, change := versions(t)
	begun := disks.New()
	if _, err := Backup(t.Context(), s.Store, tiny(begun), BackupOptions{}); err != nil {
		t.Fatal(err)
	}
	second := change()
	stride := 5
	if testing.Short() {
		stride = 17
	}
	if long {
		stride = 1
	}
	for n, kinds := 1, []string{"before", "after", "torn", "end"}; ; n += stride {
		disk := begun.Restart(true, 0)
		disk.SetHook(at(n, faultKinds[kinds[n%len(kinds)]]))
		_, err := Backup(context.Background(), s.Store, tiny(disk), BackupOptions{})
		if err == nil {
			break // the backup needed fewer than n operations
		}
		disk.Stop()
		left := disk.Restart(n%2 == 0, uint64(n))
		if got := backedUp(t, left); !maps.Equal(got, first) && !maps.Equal(got, second) {
			t.Fatalf("stopped at %d: %s", n, sizes(got))
		}
		if _, err := Backup(t.Context(), s.Store, tiny(left), BackupOptions{}); err != nil {
			t.Fatalf("stopped at %d, second try: %v", n, err)
		}
		if got := backedUp(t, left); !maps.Equal(got, second) {
			t.Fatalf("stopped at %d, after the second try: %s", n, sizes(got))
		}
	}
}

// smallStore returns a store with one file in a large block and one in a small block.
func smallStore(t *testing.T, disk *disks.Disk) (*EmbeddedStore, contents) {
	t.Helper()
	s, err := Open(t.Context(), tiny(disk))
	if err != nil {
		t.Fatal(err)
	}
	c := contents{}
	for _, st := range []step{
		putStep("large", text("large", 9000), Replace), putStep("small", text("small", 300), Replace),
	} {
		if err := st.do(t.Context(), s); err != nil {
			t.Fatal(err)
		}
		st.then(c)
	}
	return s, c
}

// failEach calls the given function repeatedly with a hook that fails the first disk operation,
// then the second, and so on. Each error must include its cause.
func failEach(t *testing.T, run func(hook func(disks.Op) disks.Fault) error) {
	t.Helper()
	for n := 1; !t.Failed(); n++ {
		var mu sync.Mutex // each disk calls the hook under its own lock
		count := 0
		var struck disks.Op
		err := run(func(op disks.Op) disks.Fault {
			mu.Lock()
			defer mu.Unlock()
			if count++; count != n {
				return disks.Fault{}
			}
			struck = op
			return disks.Fault{Err: syscall.EIO, Tear: 5}
		})
		if err != nil && !strings.Contains(err.Error(), syscall.EIO.Error()) || t.Failed() {
			t.Errorf("operation %d (%+v): %v", n, struck, err)
		}
		if struck.N == 0 {
			t.Logf("%d operations", count)
			return
		}
	}
}

// TestBackupIOErrors fails each operation on both disks in turn. Backup must either return an error
// or save everything, and a retry must succeed.
func TestBackupIOErrors(t *testing.T) {
	from := disks.New()
	s, want := smallStore(t, from)
	defer s.Close()
	failEach(t, func(hook func(disks.Op) disks.Fault) error {
		disk := disks.New()
		disk.SetHook(hook)
		from.SetHook(hook)
		steps := []int64{}
		_, err := Backup(t.Context(), s.Store, tiny(disk), BackupOptions{
			Progress: func(done, total int64) { steps = append(steps, done, total) },
		})
		if err == nil && !slices.Equal(steps, []int64{9000, 9300, 9300, 9300}) &&
			!slices.Equal(steps, []int64{300, 9300, 9300, 9300}) {
			t.Error("the progress is", steps)
		}
		from.SetHook(nil)
		disk = disk.Restart(true, 0)
		if err != nil {
			if _, err := Backup(t.Context(), s.Store, tiny(disk), BackupOptions{}); err != nil {
				t.Error("second try:", err)
			}
		}
		if got := backedUp(t, disk); !maps.Equal(got, want) {
			t.Errorf("the backup holds %s", sizes(got))
		}
		return err
	})
}

// TestRestoreIOErrors fails each operation on both disks in turn. Restore must return an error,
// report a damaged file, or restore everything.
func TestRestoreIOErrors(t *testing.T) {
	s, want := smallStore(t, disks.New())
	defer s.Close()
	saved := disks.New()
	if _, err := Backup(t.Context(), s.Store, tiny(saved), BackupOptions{}); err != nil {
		t.Fatal(err)
	}
	failEach(t, func(hook func(disks.Op) disks.Fault) error {
		from, to := saved.Restart(true, 0), disks.New()
		back, err := Open(t.Context(), tiny(from))
		if err != nil {
			t.Fatal(err)
		}
		defer back.Close()
		target, err := Open(t.Context(), tiny(to))
		if err != nil {
			t.Fatal(err)
		}
		defer target.Close()
		from.SetHook(hook)
		to.SetHook(hook)
		report, err := target.Restore(t.Context(), back.Store, RestoreOptions{})
		from.SetHook(nil)
		to.SetHook(nil)
		if got, rerr := readAllFiles(target); rerr != nil || err == nil && len(got)+len(report.Damaged) != len(want) {
			t.Errorf("%+v, and the store holds %s: %v", report, sizes(got), rerr)
		}
		return err
	})
}

// TestRestoreOptions checks that Restore honors Pattern and Skip, reports progress, and skips only
// files with identical bytes.
func TestRestoreOptions(t *testing.T) {
	ctx := t.Context()
	saved, _ := smallStore(t, disks.New())
	defer saved.Close()
	s, err := Open(ctx, tiny(disks.New()))
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if _, err := s.Restore(ctx, saved.Store, RestoreOptions{Pattern: "[a"}); err == nil {
		t.Error("a pattern without an end is taken")
	}
	if report, err := s.Restore(ctx, saved.Store, RestoreOptions{
		Pattern: "l*", Skip: func(name string) bool { return name == "large" },
	}); err != nil || report.Files != 0 {
		t.Error(report, err)
	}
	var done, total int64
	o := RestoreOptions{Pattern: "s*", Progress: func(d, all int64) { done, total = d, all }}
	if report, err := s.Restore(ctx, saved.Store, o); err != nil || report.Files != 1 || done != 300 || total != 300 {
		t.Error(report, err, done, total)
	}
	if err := putStep("small", text("other", 300), Replace).do(ctx, s); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Restore(ctx, saved.Store, RestoreOptions{}); !errors.Is(err, ErrExists) {
		t.Error("other content of the same length:", err)
	}
	closed, _ := smallStore(t, disks.New())
	if err := closed.Close(); err != nil {
		t.Fatal(err)
	}
	if report, err := s.Restore(ctx, closed.Store, RestoreOptions{}); !errors.Is(err, ErrClosed) {
		t.Error("from a closed store:", report, err)
	}
	if report, err := closed.Restore(ctx, s.Store, RestoreOptions{}); !errors.Is(err, ErrClosed) {
		t.Error("into a closed store:", report, err)
	}
	if report, err := Backup(ctx, closed.Store, tiny(disks.New()), BackupOptions{}); !errors.Is(err, ErrClosed) {
		t.Error("a backup of a closed store:", report, err)
	}
}

// TestBackupAgain checks that Backup overwrites another store's backup only with Replace, and that
// it recopies damaged and missing blocks.
func TestBackupAgain(t *testing.T) {
	ctx := t.Context()
	s, first, _ := versions(t)
	disk := disks.New()
	if _, err := Backup(ctx, s.Store, tiny(disk), BackupOptions{}); err != nil {
		t.Fatal(err)
	}
	empty, err := Open(ctx, tiny(disks.New()))
	if err != nil {
		t.Fatal(err)
	}
	defer empty.Close()
	if _, err := Backup(ctx, empty.Store, tiny(disk), BackupOptions{}); err == nil ||
		!strings.Contains(err.Error(), "no files in common with this store") {
		t.Error("an empty store replaces the backup:", err)
	}
	large := ""
	for _, name := range disk.Files() {
		if strings.HasPrefix(name, "blocks/") {
			large = name
		}
	}
	if err := disk.FlipBit(large, 999); err != nil {
		t.Fatal(err)
	}
	if report, err := Backup(ctx, s.Store, tiny(disk), BackupOptions{Check: true}); err != nil || report.Copied == 0 {
		t.Error(report, err)
	}
	if got := backedUp(t, disk); !maps.Equal(got, first) {
		t.Error(sizes(got))
	}
	if err := disk.Remove(large); err != nil {
		t.Fatal(err)
	}
	if report, err := Backup(ctx, s.Store, tiny(disk), BackupOptions{}); err != nil || report.Copied == 0 {
		t.Error(report, err)
	}
	if got := backedUp(t, disk); !maps.Equal(got, first) {
		t.Error(sizes(got))
	}
	if _, err := Backup(ctx, empty.Store, tiny(disk), BackupOptions{Replace: true}); err != nil ||
		len(backedUp(t, disk)) != 0 {
		t.Error(err)
	}
}

// A file with a missing block is restored, even though its checksum matches that of the backup.
func TestRestoreLost(t *testing.T) {
	ctx := t.Context()
	s, first, _ := versions(t)
	disk, target := disks.New(), disks.New()
	if _, err := Backup(ctx, s.Store, tiny(disk), BackupOptions{}); err != nil {
		t.Fatal(err)
	}
	back, err := Open(ctx, tiny(disk))
	if err != nil {
		t.Fatal(err)
	}
	defer back.Close()
	own, err := Open(ctx, tiny(target))
	if err == nil {
		_, err = own.Restore(ctx, back.Store, RestoreOptions{})
	}
	if err == nil {
		err = own.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range target.Files() {
		if strings.HasPrefix(name, "blocks/") {
			if err := target.Remove(name); err != nil {
				t.Fatal(err)
			}
		}
	}
	if own, err = Open(ctx, tiny(target)); err != nil {
		t.Fatal(err)
	}
	defer own.Close()
	// Two of the files are large enough to have their own disk files.
	if report, err := own.Restore(ctx, back.Store, RestoreOptions{}); err != nil || report.Files != 2 ||
		report.Unchanged == 0 {
		t.Error(report, err)
	}
	if got, err := readAllFiles(own); err != nil || !maps.Equal(got, first) {
		t.Error(sizes(got), err)
	}
}

// TestBackupPassesOverLostFile checks that a file with missing blocks does not prevent backing up
// the others, and that the backup keeps its previous version of that file.
func TestBackupPassesOverLostFile(t *testing.T) {
	ctx := t.Context()
	disk, target := disks.New(), disks.New()
	s, err := Open(ctx, tiny(disk))
	if err != nil {
		t.Fatal(err)
	}
	write := func(s *EmbeddedStore, name, content string) {
		t.Helper()
		w, err := s.Create(ctx, name, Replace)
		if err := fill(t, w, err, content).Commit(ctx); err != nil {
			t.Fatal(err)
		}
	}
	write(s, "lost", text("first", 50_000))
	write(s, "kept", text("kept", 50_000))
	if report, err := Backup(ctx, s.Store, tiny(target), BackupOptions{}); err != nil || len(report.Damaged) > 0 {
		t.Fatal(report, err)
	}
	before := disk.Files()
	write(s, "lost", text("second", 60_000))
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	for _, name := range disk.Files() {
		if strings.HasPrefix(name, "blocks/") && !slices.Contains(before, name) {
			if err := disk.Remove(name); err != nil {
				t.Fatal(err)
			}
		}
	}
	if s, err = Open(ctx, tiny(disk)); err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	write(s, "new", "small")
	for range 2 {
		report, err := Backup(ctx, s.Store, tiny(target), BackupOptions{})
		if err != nil || len(report.Damaged) != 1 || report.Damaged[0].File != "lost" || report.Files != 3 {
			t.Fatal(report, err)
		}
		if got, want := backedUp(t, target), (contents{
			"lost": text("first", 50_000), "kept": text("kept", 50_000), "new": "small",
		}); !maps.Equal(got, want) {
			t.Fatal(sizes(got))
		}
	}
}

// TestIncompleteBackup checks that a directory holding only an incomplete backup can be completed
// but not restored. If the directory also holds other files, it counts as a regular store.
func TestIncompleteBackup(t *testing.T) {
	for _, names := range [][]string{{incomingName}, {incomingName, "own"}} {
		disk, incomplete := disks.New(), len(names) == 1
		begun, err := Open(t.Context(), tiny(disk))
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range names {
			if err := putStep(name, "", Replace).do(t.Context(), begun); err != nil {
				t.Fatal(err)
			}
		}
		s := openTiny(t)
		if _, err := s.Restore(t.Context(), begun.Store, RestoreOptions{}); (err != nil) != incomplete ||
			err != nil && !strings.Contains(err.Error(), "never completed") {
			t.Errorf("a restore of %q: %v", names, err)
		}
		if err := begun.Close(); err != nil {
			t.Fatal(err)
		}
		_, err = Backup(t.Context(), s.Store, tiny(disk), BackupOptions{})
		if (err == nil) != incomplete ||
			err != nil && !strings.Contains(err.Error(), "non-empty file store, not a backup") {
			t.Errorf("a backup to %q: %v", names, err)
		}
	}
}

// TestDamagedFilesInOrder checks that unreadable files are reported in name order.
func TestDamagedFilesInOrder(t *testing.T) {
	disk, names := disks.New(), []string{"a", "b", "c"}
	s, err := Open(t.Context(), tiny(disk))
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close() //nolint:errcheck // the blocks were removed
	for _, name := range names {
		if err := putStep(name, text(name, 9000), Replace).do(t.Context(), s); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range disk.Files() {
		if strings.HasPrefix(name, "blocks/") {
			if err := disk.Remove(name); err != nil {
				t.Fatal(err)
			}
		}
	}
	report, err := Backup(t.Context(), s.Store, tiny(disks.New()), BackupOptions{})
	if err != nil ||
		!slices.EqualFunc(report.Damaged, names, func(e *CorruptError, name string) bool { return e.File == name }) {
		t.Errorf("%v, %v", report.Damaged, err)
	}
}

// TestBlocksOfIncompleteBackup checks that blocks left by an interrupted backup are verified before
// reuse, and recopied if damaged.
func TestBlocksOfIncompleteBackup(t *testing.T) {
	s, disk := openTiny(t), disks.New()
	want := contents{"a": strings.Repeat("x", 70_000)}
	if err := putStep("a", want["a"], Replace).do(t.Context(), s); err != nil {
		t.Fatal(err)
	}
	cfg := tiny(disk)
	cfg.isBackup = true
	if _, _, err := copyMissingBlocks(t.Context(), s.Store, cfg.withDefaults(), BackupOptions{}); err != nil {
		t.Fatal(err)
	}
	files := disk.Files()
	if err := disk.FlipBit(files[slices.IndexFunc(files, func(name string) bool {
		return strings.HasPrefix(name, "blocks/")
	})], 100); err != nil {
		t.Fatal(err)
	}
	if _, err := Backup(t.Context(), s.Store, tiny(disk), BackupOptions{}); err == nil ||
		!strings.Contains(err.Error(), "differs from what was written") {
		t.Fatalf("the damaged block: %v", err)
	}
	if _, err := Backup(t.Context(), s.Store, tiny(disk), BackupOptions{}); err != nil {
		t.Fatal(err)
	}
	if got := backedUp(t, disk); !maps.Equal(got, want) {
		t.Error(sizes(got))
	}
}
