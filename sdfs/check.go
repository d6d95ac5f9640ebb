package sdfs

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"

	"github.com/rainsql/rainsql/internal/vfs"
	"github.com/rainsql/rainsql/sdfs/block"
	"github.com/rainsql/rainsql/sdfs/namespace"
	"github.com/rainsql/rainsql/sdfs/wal"
)

// Report is the result of a check.
type Report struct {
	Files  int     // number of files in the namespace
	Blocks int64   // number of blocks in those files
	Bytes  int64   // number of bytes read
	Faults []Fault // problems found; empty if the store is healthy
	// Orphans lists unreferenced disk files. They are not faults, since a crash can leave them
	// behind and the next Open removes them.
	Orphans []string
}

// Check reads all of the store's data from disk, bypassing caches, and reports all faults,
// including those found when the store was opened. The store may be used concurrently. If progress
// is not nil, it is called with the bytes read and an estimated total. Check returns an error only
// if it could not finish.
func (e *EmbeddedStore) Check(ctx context.Context, progress func(done, total int64)) (Report, error) {
	if err := e.beginCall(); err != nil {
		return Report{}, err
	}
	defer e.endCall()
	l := e.local
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(e.ctx, cancel)()
	c := checker{disk: l.cfg.FS, blocks: l.blocks, progress: progress}
	c.report.Faults = slices.Clone(l.openFaults)
	state := l.currentState()
	usage := l.blocks.Usage()
	c.total = usage.DiskBytes + l.log.Bytes()
	c.checkFormat()
	if !l.isReserveSpent() {
		c.checkReserve(l.cfg.ReserveBytes)
	}
	damage, n, err := l.log.Check(ctx)
	for _, d := range damage {
		c.addFault(newLogFault(d))
	}
	c.addBytesRead(n)
	if err != nil {
		return c.report, err
	}
	for name := range state.Files("") {
		f, err := l.Open(ctx, name)
		if errors.Is(err, ErrNotFound) {
			continue // the file was removed after the check started
		}
		if err != nil {
			return c.report, err
		}
		err = c.checkFile(ctx, name, f.File)
		f.Release()
		if err != nil {
			return c.report, err
		}
	}
	err = c.checkRest(ctx, true)
	return c.report, err
}

// CheckDir checks a store that is not open and may be too damaged to open. It does not modify the
// store.
func CheckDir(ctx context.Context, cfg Config) (Report, error) {
	cfg = cfg.withDefaults()
	if _, err := cfg.FS.Stat(logDir); err != nil {
		return Report{}, fmt.Errorf("%s is not a file store: %w", cfg.FS.Path(""), err)
	}
	lock, err := acquireLock(cfg)
	if err != nil {
		return Report{}, err
	}
	defer func() { _ = lock.Close() }() // nothing was written
	l := &diskBackend{cfg: cfg, state: namespace.New()}
	c := checker{disk: cfg.FS}
	c.checkFormat()
	c.checkReserve(cfg.ReserveBytes)
	found, err := wal.InspectLog(ctx, logOptions(cfg), (*logReplayer)(l))
	if err != nil {
		return c.report, err
	}
	for _, d := range found.Faults {
		c.addFault(newLogFault(d))
	}
	whole := len(found.Faults) == 0
	c.addBytesRead(found.Bytes)
	if l.blocks, err = block.Open(ctx, l.blockOptions(found.Clean)); err != nil {
		return c.report, err
	}
	defer func() { _ = l.blocks.Close() }() // nothing was written
	c.blocks = l.blocks
	l.claimBlocks()
	l.blocks.FindDamagedSegments()
	for _, d := range l.blocks.Faults() {
		c.addFault(newBlockFault(d))
	}
	for name, f := range l.state.Files("") {
		if err := c.checkFile(ctx, name, f); err != nil {
			return c.report, err
		}
	}
	err = c.checkRest(ctx, whole)
	return c.report, err
}

// A checker collects the faults found by a check.
type checker struct {
	disk     vfs.FS
	blocks   *block.Store
	progress func(done, total int64)
	total    int64
	report   Report
}

// addFault records a fault unless it is a duplicate. Faults found during Open are found again by
// reading.
func (c *checker) addFault(f Fault) {
	if f.Block != "" && f.File == "" &&
		slices.ContainsFunc(c.report.Faults, func(k Fault) bool { return k.Block == f.Block }) {
		return // the fault was already reported along with its file
	}
	same := func(k Fault) bool { return k.Path == f.Path && k.Offset == f.Offset && k.Block == f.Block }
	if !slices.ContainsFunc(c.report.Faults, same) {
		c.report.Faults = append(c.report.Faults, f)
	}
}

func (c *checker) addBytesRead(n int64) {
	c.report.Bytes += n
	if c.progress != nil {
		c.progress(c.report.Bytes, max(c.total, c.report.Bytes))
	}
}

func (c *checker) checkFormat() {
	data, err := vfs.ReadFile(c.disk, formatName, 4096)
	switch {
	case err != nil:
		c.addFault(Fault{Path: c.disk.Path(formatName), Reason: err.Error()})
	case !isFormat(data):
		c.addFault(Fault{Path: c.disk.Path(formatName), Reason: "unexpected content for this store format"})
	}
	c.addBytesRead(int64(len(data)))
}

// checkReserve checks the reserve file. A missing file is not a fault, because it is removed when
// the disk is full.
func (c *checker) checkReserve(size int64) {
	f, err := c.disk.Open(reserveName)
	if errors.Is(err, fs.ErrNotExist) {
		return
	}
	reason := ""
	if err == nil {
		data := make([]byte, size+1)
		n, rerr := f.ReadAt(data, 0)
		if rerr != nil && !errors.Is(rerr, io.EOF) {
			err = rerr
		} else if want := reserveContent(int64(n)); !bytes.Equal(data[:n], want) {
			reason = "unexpected content in the reserve file (remove it and it will be recreated)"
		}
		c.addBytesRead(int64(n))
		err = errors.Join(err, f.Close())
	}
	if err != nil {
		reason = err.Error()
	}
	if reason != "" {
		c.addFault(Fault{Path: c.disk.Path(reserveName), Reason: reason})
	}
}

func (c *checker) checkFile(ctx context.Context, name string, f *namespace.File) error {
	c.report.Files++
	for _, b := range f.Blocks.All() {
		if err := ctx.Err(); err != nil {
			return err
		}
		c.report.Blocks++
		err := c.blocks.Verify(ctx, b)
		var corrupt *CorruptError
		switch {
		case errors.As(err, &corrupt):
			corrupt.File = name
			c.addFault(newBlockFault(corrupt))
		case err != nil && ctx.Err() != nil:
			return err
		case err != nil: // I/O error
			c.addFault(Fault{File: name, Block: b.ID.String(), Reason: err.Error()})
		}
		if b.Length > block.MaxSmall {
			c.addBytesRead(int64(b.Length))
		}
	}
	return nil
}

// checkRest checks the segments, including their unreferenced blocks. If the namespace is complete,
// it also lists orphaned files.
func (c *checker) checkRest(ctx context.Context, allNamesKnown bool) error {
	err := c.blocks.CheckSegments(ctx, func(e *CorruptError) { c.addFault(newBlockFault(e)) }, c.addBytesRead)
	if err != nil || !allNamesKnown {
		return err
	}
	c.report.Orphans, err = c.blocks.StrayFiles()
	return err
}
