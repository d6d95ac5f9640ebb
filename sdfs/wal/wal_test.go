package wal

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/rainsql/rainsql/test/disks"
)

// memo collects the entries of a log.
type memo struct{ entries []string }

func (m *memo) Restore(r io.Reader) error {
	data, err := io.ReadAll(r)
	if err == nil {
		m.entries = strings.Split(string(data), ",")
	}
	return err
}

func (m *memo) Apply(index uint64, payload []byte) error {
	m.entries = append(m.entries, fmt.Sprint(index, payload[0]))
	return nil
}

func newLog(t testing.TB, disk *disks.Disk) Options {
	t.Helper()
	opts := Options{FS: disk, Dir: "log", FileBytes: 300}
	if err := errors.Join(disk.Mkdir("log"), Create(opts), disk.SyncDir("")); err != nil {
		t.Fatal(err)
	}
	return opts
}

func open(t testing.TB, opts Options) (*Log, *memo) {
	t.Helper()
	m := &memo{}
	l, err := Open(context.Background(), opts, m)
	if err != nil {
		t.Fatal(err)
	}
	return l, m
}

func appendAll(t testing.TB, l *Log, n int) {
	t.Helper()
	for range n {
		if err := l.Append(bytes.Repeat([]byte{byte(l.Last() + 1)}, 40)); err != nil {
			t.Fatal(err)
		}
	}
}

func entries(n int) []string {
	var list []string
	for i := range n {
		list = append(list, fmt.Sprint(i+1, i+1))
	}
	return list
}

func TestReopenAndSnapshot(t *testing.T) {
	disk := disks.New()
	opts := newLog(t, disk)
	l, _ := open(t, opts)
	appendAll(t, l, 20)
	if err := l.Append([]byte{21}, []byte{22}); err != nil {
		t.Fatal(err)
	}
	if err := l.Close(true); err != nil {
		t.Fatal(err)
	}
	l, m := open(t, opts)
	if !slices.Equal(m.entries, entries(22)) || !l.WasClean() {
		t.Errorf("read %v", m.entries)
	}
	before := len(disk.Files())
	if err := l.Snapshot(22, func(w io.Writer) error {
		_, err := io.WriteString(w, strings.Join(m.entries, ","))
		return err
	}); err != nil {
		t.Fatal(err)
	}
	if after := len(disk.Files()); after >= before {
		t.Errorf("%d files before the snapshot, %d after: %v", before, after, disk.Files())
	}
	appendAll(t, l, 9)
	if faults, _, err := l.Check(t.Context()); err != nil || len(faults) > 0 {
		t.Error(faults, err)
	}
	disk = disk.Restart(false, 0)
	opts.FS = disk
	l, m = open(t, opts)
	if !slices.Equal(m.entries, entries(31)) || l.WasClean() {
		t.Errorf("after the snapshot: read %v", m.entries)
	}
	if err := l.Close(false); err != nil {
		t.Fatal(err)
	}
}

// TestCheckOpenLog checks that Check finds a flipped bit in any file of an open log, even if there
// is only one file.
func TestCheckOpenLog(t *testing.T) {
	for _, n := range []int{1, 20} {
		disk := disks.New()
		l, _ := open(t, newLog(t, disk))
		appendAll(t, l, n)
		for _, name := range disk.Files() {
			if !strings.HasSuffix(name, walSuffix) {
				continue
			}
			const bit = 8 * (fileHeader + recordHeader + 5) // Flip a bit in the first record's payload.
			if err := disk.FlipBit(name, bit); err != nil {
				t.Fatal(err)
			}
			if faults, _, err := l.Check(t.Context()); err != nil || len(faults) != 1 || faults[0].Path != name ||
				faults[0].Offset != fileHeader {
				t.Errorf("%d records, %s: %v, %v", n, name, faults, err)
			}
			if err := disk.FlipBit(name, bit); err != nil {
				t.Fatal(err)
			}
		}
		if err := l.Close(true); err != nil {
			t.Fatal(err)
		}
	}
}

// TestSnapshotsOfAnySize checks that snapshots of various sizes, spanning any number of frames, are
// restored.
func TestSnapshotsOfAnySize(t *testing.T) {
	for _, size := range []int{0, 1, frameSize - 1, frameSize, frameSize + 1, 3*frameSize + 7} {
		opts := newLog(t, disks.New())
		l, _ := open(t, opts)
		appendAll(t, l, 1)
		want := strings.Repeat("0123456789", size/10+1)[:size]
		if err := l.Snapshot(1, func(w io.Writer) error {
			for rest := want; len(rest) > 0; {
				n := min(len(rest), 5000)
				if _, err := io.WriteString(w, rest[:n]); err != nil {
					return err
				}
				rest = rest[n:]
			}
			return nil
		}); err != nil {
			t.Fatal(err)
		}
		if faults, _, err := l.Check(t.Context()); err != nil || len(faults) > 0 {
			t.Errorf("%d bytes: %v, %v", size, faults, err)
		}
		if err := l.Close(true); err != nil {
			t.Fatal(err)
		}
		if _, m := open(t, opts); len(m.entries) != 1 || m.entries[0] != want {
			t.Errorf("%d bytes are restored as %d", size, len(strings.Join(m.entries, "")))
		}
	}
}

// TestLastRecord corrupts the last record of a log. This must count as damage if the record was
// acknowledged, and as a torn write otherwise.
func TestLastRecord(t *testing.T) {
	changes := map[string]func(disk *disks.Disk, name string, size int64) error{
		"a bit of the payload": func(d *disks.Disk, name string, size int64) error { return d.FlipBit(name, size*8-5) },
		"a bit of the length": func(d *disks.Disk, name string, size int64) error {
			return d.FlipBit(name, (size-65)*8+1)
		},
		"cut within": func(d *disks.Disk, name string, size int64) error {
			f, err := d.OpenWrite(name)
			return errors.Join(err, f.Truncate(size-9), f.Close())
		},
		"cut away": func(d *disks.Disk, name string, size int64) error {
			f, err := d.OpenWrite(name)
			return errors.Join(err, f.Truncate(size-65), f.Close())
		},
	}
	for what, change := range changes {
		for _, acknowledged := range []bool{true, false} {
			disk := disks.New()
			opts := newLog(t, disk)
			opts.FileBytes = 1 << 20
			l, _ := open(t, opts)
			appendAll(t, l, 4)
			if !acknowledged { // crash before the fsync that would acknowledge the record
				disk.SetHook(func(op disks.Op) disks.Fault { return disks.Fault{Stop: op.Kind == "sync"} })
				if err := l.Append(bytes.Repeat([]byte{5}, 40)); !errors.Is(err, disks.ErrStopped) {
					t.Fatal(err)
				}
			} else {
				appendAll(t, l, 1)
			}
			disk = disk.Restart(true, 0)
			opts.FS = disk
			const name = "log/0000000000000001.wal"
			e, err := disk.Stat(name)
			if err != nil {
				t.Fatal(err)
			}
			if err := change(disk, name, e.Size); err != nil {
				t.Fatal(err)
			}
			m := &memo{}
			l, err = Open(t.Context(), opts, m)
			var damage *DamageError
			if acknowledged {
				if !errors.As(err, &damage) || damage.Path != name || damage.Offset != e.Size-65 {
					t.Errorf("%s, acknowledged: %v", what, err)
				}
				continue
			}
			if err != nil || !slices.Equal(m.entries, entries(4)) {
				t.Errorf("%s, not acknowledged: %v, %v", what, m.entries, err)
				continue
			}
			appendAll(t, l, 1)
			if err := l.Close(true); err != nil {
				t.Error(err)
			}
		}
	}
}

// TestMissingFiles checks that a log is readable without its state file or its mark, and that the
// missing file is reported. If both are missing, the missing mark is the one reported.
func TestMissingFiles(t *testing.T) {
	for _, missing := range [][]string{nil, {closedName}, {markName}, {markName, closedName}} {
		disk := disks.New()
		opts := newLog(t, disk)
		l, _ := open(t, opts)
		appendAll(t, l, 3)
		err := l.Close(true)
		for _, name := range missing {
			err = errors.Join(err, disk.Remove("log/"+name))
		}
		if err != nil {
			t.Fatal(err)
		}
		l, m := open(t, opts)
		damage, want := l.MarkDamage(), ""
		if len(missing) > 0 {
			want = "log/" + missing[0]
		}
		if !slices.Equal(m.entries, entries(3)) || damage == nil != (want == "") ||
			damage != nil && damage.Path != want {
			t.Errorf("without %v: %v, %v", missing, m.entries, damage)
		}
	}
}

// TestForeignFiles checks that unrelated files in the log directory are ignored and kept.
func TestForeignFiles(t *testing.T) {
	disk := disks.New()
	opts := newLog(t, disk)
	l, _ := open(t, opts)
	appendAll(t, l, 3)
	err := l.Close(true)
	names := []string{"log/copy of 1.wal", "log/.snap", "log/notes"}
	for _, name := range names {
		f, createErr := disk.Create(name)
		err = errors.Join(err, createErr, f.Close())
	}
	if err != nil {
		t.Fatal(err)
	}
	if l, m := open(t, opts); !slices.Equal(m.entries, entries(3)) || l.MarkDamage() != nil {
		t.Errorf("%v, %v", m.entries, l.MarkDamage())
	}
	for _, name := range names {
		if _, err := disk.Stat(name); err != nil {
			t.Error(err)
		}
	}
}

// TestLaterProof checks that even with a stale mark after a power loss, a later valid record proves
// that a damaged record was acknowledged.
func TestLaterProof(t *testing.T) {
	disk := disks.New()
	opts := newLog(t, disk)
	opts.FileBytes = 1 << 20
	l, _ := open(t, opts)
	appendAll(t, l, 3)
	disk = disk.Restart(false, 0)
	opts.FS = disk
	if err := disk.FlipBit("log/0000000000000001.wal", (fileHeader+65+60)*8); err != nil {
		t.Fatal(err)
	}
	var damage *DamageError
	if _, err := Open(t.Context(), opts, &memo{}); !errors.As(err, &damage) || damage.Offset != fileHeader+65 {
		t.Errorf("opening: %v", err)
	}
}

func TestFailedSync(t *testing.T) {
	disk := disks.New()
	l, _ := open(t, newLog(t, disk))
	disk.SetHook(func(op disks.Op) disks.Fault {
		if op.Kind == "sync" {
			return disks.Fault{Err: syscall.EIO}
		}
		return disks.Fault{}
	})
	if err := l.Append([]byte{1}); !errors.Is(err, syscall.EIO) {
		t.Error(err)
	}
	disk.SetHook(nil)
	if err := l.Append([]byte{2}); !errors.Is(err, syscall.EIO) {
		t.Errorf("a log goes on after a failed fsync: %v", err)
	}
	if l.Err() == nil {
		t.Error("no reason is kept")
	}
}

// TestSeenEntryStays covers an entry whose fsync failed. Once the next process has read that entry,
// it must survive a power loss.
func TestSeenEntryStays(t *testing.T) {
	disk := disks.New()
	opts := newLog(t, disk)
	l, _ := open(t, opts)
	appendAll(t, l, 2)
	disk.SetHook(func(op disks.Op) disks.Fault {
		if op.Kind == "sync" {
			return disks.Fault{Err: syscall.EIO}
		}
		return disks.Fault{}
	})
	if err := l.Append(bytes.Repeat([]byte{3}, 40)); !errors.Is(err, syscall.EIO) {
		t.Fatal(err)
	}
	disk.Stop()
	killed := disk.Restart(true, 0)
	opts.FS = killed
	if _, m := open(t, opts); !slices.Equal(m.entries, entries(3)) {
		t.Fatalf("after the process ended: %v", m.entries)
	}
	killed.Stop()
	for seed := range uint64(20) {
		opts.FS = killed.Restart(false, seed)
		if _, m := open(t, opts); !slices.Equal(m.entries, entries(3)) {
			t.Errorf("seed %d, after a loss of power: %v", seed, m.entries)
		}
	}
}

// TestOneFailure fails each disk operation once, with ENOSPC or a permanent error, and then crashes
// a few operations later. Every entry that was acknowledged or replayed must survive both a process
// crash and a power loss.
func TestOneFailure(t *testing.T) {
	use := func(l *Log) {
		for range 3 {
			for range 5 {
				_ = l.Append(bytes.Repeat([]byte{byte(l.Last() + 1)}, 40))
			}
			_ = l.Snapshot(l.Last(), func(w io.Writer) error {
				_, err := io.WriteString(w, strings.Join(entries(int(l.Last())), ","))
				return err
			})
		}
		_ = l.Append(bytes.Repeat([]byte{byte(l.Last() + 1)}, 40))
	}
	disk := disks.New()
	l, _ := open(t, newLog(t, disk))
	begun := disk.Ops()
	use(l)
	for n := begun + 1; n <= disk.Ops(); n++ {
		for i, fault := range []disks.Fault{{Err: syscall.EIO}, {Err: syscall.EIO, Done: true}, {Err: syscall.ENOSPC}} {
			for _, later := range []int{4, 1000} {
				disk := disks.New()
				opts := newLog(t, disk)
				l, _ := open(t, opts)
				failed := ""
				disk.SetHook(func(op disks.Op) disks.Fault {
					if op.N == n {
						failed = fmt.Sprintf("%s of %s fails (%v), and the process ends %d operations later",
							op.Kind, op.Path, fault, later)
						return fault
					}
					return disks.Fault{Stop: op.N == n+later}
				})
				use(l)
				for seed := range uint64(10) {
					opts.FS = disk.Restart(seed == 9, seed*uint64(n+i))
					m := &memo{}
					again, err := Open(t.Context(), opts, m)
					if err != nil || len(m.entries) < int(l.Last()) ||
						!slices.Equal(m.entries, entries(len(m.entries))) {
						t.Errorf("%s: %d entries were acknowledged, read %v, %v", failed, l.Last(), m.entries, err)
						continue
					}
					opts.FS = opts.FS.(*disks.Disk).Restart(false, seed)
					if _, m := open(t, opts); !slices.Equal(m.entries, entries(int(again.Last()))) {
						t.Errorf("%s: %d entries were read, then %v", failed, again.Last(), m.entries)
					}
				}
			}
		}
	}
}

func TestFullDisk(t *testing.T) {
	disk := disks.New()
	opts := newLog(t, disk)
	l, _ := open(t, opts)
	appendAll(t, l, 2)
	disk.SetCapacity(disk.Used() + 30)
	if err := l.Append(make([]byte, 40)); !errors.Is(err, syscall.ENOSPC) {
		t.Error(err)
	}
	disk.SetCapacity(0)
	appendAll(t, l, 1)
	if err := l.Close(true); err != nil {
		t.Fatal(err)
	}
	if l, m := open(t, opts); !slices.Equal(m.entries, entries(3)) {
		t.Errorf("read %v", m.entries)
	} else {
		l.Close(true)
	}
}

func FuzzParseFile(f *testing.F) {
	data := appendFileHeader(nil, fileMagic, 1)
	data = appendRecord(data, record{index: 1, payload: []byte("one")})
	data = appendRecord(data, record{index: 2, durable: 1, payload: nil})
	f.Add(data)
	f.Fuzz(func(t *testing.T, data []byte) {
		var again []byte
		end := parseFile(data, func(off int64, r record) bool {
			again = appendRecord(again, r)
			return true
		})
		if start := min(fileHeader, len(data)); !bytes.Equal(again, data[start:end]) {
			t.Fatal("a record does not read back as it was written")
		}
		provesDurable(data[end:], 1)
	})
}

func FuzzSnapshotFile(f *testing.F) {
	disk := disks.New()
	opts := newLog(f, disk)
	l, _ := open(f, opts)
	if err := l.Snapshot(1, func(w io.Writer) error {
		_, err := w.Write(make([]byte, 70<<10))
		return err
	}); err != nil {
		f.Fatal(err)
	}
	data, err := readAll(disk, "log/0000000000000001.snap")
	if err != nil {
		f.Fatal(err)
	}
	f.Add(data)
	f.Fuzz(func(t *testing.T, data []byte) {
		disk := disks.New()
		file, err := disk.Create("x.snap")
		if err != nil {
			t.Fatal(err)
		}
		if _, err := file.WriteAt(data, 0); err != nil {
			t.Fatal(err)
		}
		if _, _, err := checkSnapshot(disk, "x.snap", 1); err != nil {
			t.Fatal(err)
		}
	})
}
