// Package disks simulates a disk in memory that can lose unsynced data, like a real disk.
// Operations are numbered, and a hook can fail an operation, tear a write, or stop the process.
// Restart returns the disk as the next process would find it.
//
// A file's contents are durable after Sync, and its name is durable after SyncDir of its directory.
// A rename between directories needs a SyncDir of both, and either half can be lost until then.
//
// Any unsynced change can be lost independently of the others. Each directory change is kept or
// lost on its own. Each 4 KB page, or sometimes each sector, can revert to any contents that it has
// had since the last Sync, or to zeros beyond the synced size. If a Sync fails, the unwritten data
// stays in memory, and later syncs skip it unless it is modified again.
package disks

import (
	"errors"
	"io"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"
	"syscall"

	"github.com/rainsql/rainsql/internal/vfs"
)

// ErrStopped is returned by every operation after the process has been stopped.
var ErrStopped = errors.New("disks: the process was stopped")

// Op describes an operation to the hook.
type Op struct {
	N    int    // sequence number, starting at 1
	Kind string // create, open, rename, remove, mkdir, list, stat, syncdir, lock, read, write, sync, truncate
	Path string
	Len  int // length in bytes of a read or write
}

// Mutates reports whether the operation changes the disk's contents or their durability.
func (o Op) Mutates() bool {
	switch o.Kind {
	case "open", "list", "stat", "lock", "read":
		return false
	}
	return true
}

// A Fault is the hook's decision about an operation. The zero value lets the operation succeed.
type Fault struct {
	Err  error // error to return; replaced by ErrStopped if Stop is set
	Stop bool  // stop the process at this operation
	Done bool  // apply the operation even though it fails
	Tear int   // number of bytes to write before a write fails
}

// Disk is the simulated disk. It is safe for concurrent use.
type Disk struct {
	mu       sync.Mutex
	hook     func(Op) Fault
	n        int
	stopped  bool
	capacity int64
	used     int64
	now      tree // contents visible to the process
	durable  tree // contents guaranteed to survive a power failure
	pending  []change
	locks    map[string]string
}

// A tree maps paths to files and directories. A directory has a nil inode.
type tree map[string]*inode

// A change is a directory modification that is not yet durable. It is kept or lost atomically.
type change struct {
	dir  string
	set  tree // entries to add; a nil inode is a directory
	gone string
}

// New returns an empty disk with unlimited capacity.
func New() *Disk {
	root := tree{"": nil}
	return &Disk{now: root, durable: maps.Clone(root), locks: map[string]string{}}
}

// SetHook installs fn to decide the outcome of every subsequent operation. A nil fn removes the
// hook. The hook runs with the disk's lock held, so it must not use the disk.
func (d *Disk) SetHook(fn func(Op) Fault) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.hook = fn
}

// SetCapacity limits the total size of all files. Writes beyond the limit fail with ENOSPC. A
// capacity of 0 means no limit.
func (d *Disk) SetCapacity(bytes int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.capacity = bytes
}

// Used returns the total size of all files, including removed files that are still open.
func (d *Disk) Used() int64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.used
}

// Free implements vfs.FreeSpaceFS.
func (d *Disk) Free() (int64, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.capacity == 0 {
		return 0, errors.ErrUnsupported
	}
	return max(0, d.capacity-d.used), nil
}

// Ops returns the number of operations so far.
func (d *Disk) Ops() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.n
}

// Stop simulates the end of the process. All subsequent operations fail with ErrStopped.
func (d *Disk) Stop() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.stopped = true
}

// Files returns the sorted paths of all files.
func (d *Disk) Files() []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	var names []string
	for name, node := range d.now {
		if node != nil {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// FlipBit simulates corruption by inverting the bit at the given bit offset in a file.
func (d *Disk) FlipBit(name string, bit int64) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	node := d.now[name]
	if node == nil || bit/8 >= int64(len(node.data)) {
		return &fs.PathError{Op: "flip", Path: name, Err: fs.ErrNotExist}
	}
	node.data[bit/8] ^= 1 << (bit % 8)
	return nil
}

// do assigns a number to an operation, calls the hook, and applies the resulting fault. For a torn
// write, it calls the "tear" callback instead of the "run" callback.
func (d *Disk) do(op Op, run func() error, tear func(n int) error) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.stopped {
		return ErrStopped
	}
	d.n++
	op.N = d.n
	var f Fault
	if d.hook != nil {
		f = d.hook(op)
	}
	if f.Err == nil && !f.Stop {
		return run()
	}
	var err error
	switch {
	case f.Done:
		err = run()
	case f.Tear > 0 && tear != nil:
		err = tear(min(f.Tear, op.Len))
	}
	if f.Stop {
		d.stopped = true
		return ErrStopped
	}
	if err != nil {
		return err
	}
	return &fs.PathError{Op: op.Kind, Path: op.Path, Err: f.Err}
}

func dirOf(name string) string {
	if dir := path.Dir(name); dir != "." {
		return dir
	}
	return ""
}

func (d *Disk) lookup(op, name string) (*inode, error) {
	node, ok := d.now[name]
	if !ok {
		return nil, &fs.PathError{Op: op, Path: name, Err: fs.ErrNotExist}
	}
	return node, nil
}

// apply makes a change visible and records it as pending until its directory is synced.
func (d *Disk) apply(c change) {
	for _, node := range c.set {
		if node != nil {
			node.links++
		}
	}
	if node := d.now[c.gone]; node != nil {
		node.drop(d)
	}
	for name := range c.set {
		if old := d.now[name]; old != nil {
			old.drop(d)
		}
	}
	c.to(d.now)
	d.pending = append(d.pending, c)
}

func (c change) to(t tree) {
	if c.gone != "" {
		delete(t, c.gone)
	}
	maps.Copy(t, c.set)
}

// Create implements vfs.FS.
func (d *Disk) Create(name string) (vfs.File, error) {
	var f *file
	err := d.do(Op{Kind: "create", Path: name}, func() error {
		if _, ok := d.now[name]; ok {
			return &fs.PathError{Op: "create", Path: name, Err: fs.ErrExist}
		}
		if _, err := d.lookup("create", dirOf(name)); err != nil {
			return err
		}
		node := newInode()
		d.apply(change{dir: dirOf(name), set: tree{name: node}})
		f = newFile(d, node, name, true)
		return nil
	}, nil)
	if err != nil {
		return nil, err
	}
	return f, nil
}

// Open implements vfs.FS.
func (d *Disk) Open(name string) (vfs.File, error) { return d.open(name, false) }

// OpenWrite implements vfs.FS.
func (d *Disk) OpenWrite(name string) (vfs.File, error) { return d.open(name, true) }

func (d *Disk) open(name string, write bool) (vfs.File, error) {
	var f *file
	err := d.do(Op{Kind: "open", Path: name}, func() error {
		node, err := d.lookup("open", name)
		if err != nil {
			return err
		}
		if node == nil {
			return &fs.PathError{Op: "open", Path: name, Err: syscall.EISDIR}
		}
		f = newFile(d, node, name, write)
		return nil
	}, nil)
	if err != nil {
		return nil, err
	}
	return f, nil
}

// Rename implements vfs.FS.
func (d *Disk) Rename(from, to string) error {
	return d.do(Op{Kind: "rename", Path: from}, func() error {
		node, err := d.lookup("rename", from)
		if err != nil {
			return err
		}
		if _, err := d.lookup("rename", dirOf(to)); err != nil {
			return err
		}
		if dirOf(from) == dirOf(to) {
			d.apply(change{dir: dirOf(to), gone: from, set: tree{to: node}})
			return nil
		}
		d.apply(change{dir: dirOf(to), set: tree{to: node}})
		d.apply(change{dir: dirOf(from), gone: from})
		return nil
	}, nil)
}

// Remove implements vfs.FS.
func (d *Disk) Remove(name string) error {
	return d.do(Op{Kind: "remove", Path: name}, func() error {
		if _, err := d.lookup("remove", name); err != nil {
			return err
		}
		d.apply(change{dir: dirOf(name), gone: name})
		return nil
	}, nil)
}

// Mkdir implements vfs.FS. The root directory always exists.
func (d *Disk) Mkdir(name string) error {
	return d.do(Op{Kind: "mkdir", Path: name}, func() error {
		if node, ok := d.now[name]; ok {
			if node != nil {
				return &fs.PathError{Op: "mkdir", Path: name, Err: fs.ErrExist}
			}
			return nil
		}
		if _, err := d.lookup("mkdir", dirOf(name)); err != nil {
			return err
		}
		d.apply(change{dir: dirOf(name), set: tree{name: nil}})
		return nil
	}, nil)
}

// List implements vfs.FS.
func (d *Disk) List(dir string) ([]vfs.Entry, error) {
	var list []vfs.Entry
	err := d.do(Op{Kind: "list", Path: dir}, func() error {
		if _, err := d.lookup("list", dir); err != nil {
			return err
		}
		for name, node := range d.now {
			if name != "" && dirOf(name) == dir {
				list = append(list, node.entry(name))
			}
		}
		return nil
	}, nil)
	slices.SortFunc(list, func(a, b vfs.Entry) int { return strings.Compare(a.Name, b.Name) })
	return list, err
}

// Stat implements vfs.FS.
func (d *Disk) Stat(name string) (vfs.Entry, error) {
	var e vfs.Entry
	err := d.do(Op{Kind: "stat", Path: name}, func() error {
		node, err := d.lookup("stat", name)
		if err == nil {
			e = node.entry(name)
		}
		return err
	}, nil)
	return e, err
}

// SyncDir implements vfs.FS.
func (d *Disk) SyncDir(dir string) error {
	return d.do(Op{Kind: "syncdir", Path: dir}, func() error {
		if _, err := d.lookup("syncdir", dir); err != nil {
			return err
		}
		d.pending = slices.DeleteFunc(d.pending, func(c change) bool {
			if c.dir == dir {
				c.to(d.durable)
			}
			return c.dir == dir
		})
		return nil
	}, nil)
}

// Lock implements vfs.FS. It does not create a lock file.
func (d *Disk) Lock(name, holder string) (io.Closer, error) {
	err := d.do(Op{Kind: "lock", Path: name}, func() error {
		if by, held := d.locks[name]; held {
			return &vfs.LockedError{Path: name, Holder: by}
		}
		d.locks[name] = holder
		return nil
	}, nil)
	if err != nil {
		return nil, err
	}
	return unlocker(func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		delete(d.locks, name)
	}), nil
}

type unlocker func()

func (u unlocker) Close() error {
	u()
	return nil
}

// Path implements vfs.FS.
func (d *Disk) Path(name string) string { return name }
