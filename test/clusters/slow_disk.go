package clusters

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"time"

	"github.com/rainsql/rainsql/cluster/queryjobs"
	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/exec/state"
	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/internal/vfs"
)

// SlowSync delays every subsequent fsync of small blocks by d. Other disk operations are
// unaffected.
func (s *Server) SlowSync(d time.Duration) { s.syncDelay.Store(int64(d)) }

// SlowList delays every subsequent listing of the directory of large blocks by d, as if it held
// millions of blocks.
func (s *Server) SlowList(d time.Duration) { s.listDelay.Store(int64(d)) }

// A slowFS is a file system that adds latency to some operations.
type slowFS struct {
	vfs.FS
	sync *atomic.Int64 // latency of an fsync of small blocks
	list *atomic.Int64 // latency of listing the large blocks
}

// Free implements vfs.FreeSpaceFS.
func (d slowFS) Free() (int64, error) {
	if free := vfs.Free(d.FS); free >= 0 {
		return free, nil
	}
	return 0, errors.ErrUnsupported
}

func (d slowFS) List(dir string) ([]vfs.Entry, error) {
	if dir == "blocks" {
		time.Sleep(time.Duration(d.list.Load()))
	}
	return d.FS.List(dir)
}

func (d slowFS) wrap(name string, f vfs.File, err error) (vfs.File, error) {
	if err != nil || !strings.HasPrefix(name, "segments/") {
		return f, err
	}
	return slowFile{f, d.sync}, nil
}

func (d slowFS) Create(name string) (vfs.File, error) {
	f, err := d.FS.Create(name)
	return d.wrap(name, f, err)
}

func (d slowFS) OpenWrite(name string) (vfs.File, error) {
	f, err := d.FS.OpenWrite(name)
	return d.wrap(name, f, err)
}

type slowFile struct {
	vfs.File
	sync *atomic.Int64
}

func (f slowFile) Sync() error {
	if d := f.sync.Load(); d > 0 {
		time.Sleep(time.Duration(d))
	}
	return f.File.Sync()
}

// SlowScan delays every subsequent batch that a query reads on this server by d.
func (s *Server) SlowScan(d time.Duration) { s.scanDelay.Store(int64(d)) }

// SlowOpen makes queries on this server wait for d before opening a source, as if it had thousands
// of files.
func (s *Server) SlowOpen(d time.Duration) { s.openDelay.Store(int64(d)) }

// A slowOpener adds latency to opening and reading sources.
type slowOpener struct {
	queryjobs.Opener
	scan *atomic.Int64 // delay per batch
	open *atomic.Int64 // delay per opened source
}

// OpenSource implements task.Opener.
func (o slowOpener) OpenSource(ctx context.Context, path string, opts connect.Options) (connect.Source, error) {
	time.Sleep(time.Duration(o.open.Load()))
	src, err := o.Opener.OpenSource(ctx, path, opts)
	if err != nil {
		return nil, err
	}
	slow := slowSource{src, o.scan}
	if counting, ok := src.(connect.CountingSource); ok {
		return slowCounting{counting, slow}, nil
	}
	return slow, nil
}

// States implements task.StateOpener.
func (o slowOpener) States() *state.Store { return o.Opener.(task.StateOpener).States() }

// slowCounting is a slowSource that supports counting splits. Counting a split has the same delay
// as reading a batch.
type slowCounting struct {
	connect.CountingSource
	slowSource
}

// CountSplit implements connect.CountingSource.
func (s slowCounting) CountSplit(ctx context.Context, sp connect.Split, scan connect.Scan, keepBytes bool) {
	select {
	case <-time.After(time.Duration(s.scan.Load())):
	case <-ctx.Done():
	}
	s.CountingSource.CountSplit(ctx, sp, scan, keepBytes)
}

// Abort implements queryjobs.Opener.
func (o slowOpener) Abort() error {
	if o.scan.Load() == faulty {
		panic("a fault of the server")
	}
	return o.Opener.Abort()
}

// faulty is a sentinel value for the scan delay that makes each part of a query panic during
// cleanup.
const faulty = -1

type slowSource struct {
	connect.Source
	scan *atomic.Int64
}

func (s slowSource) Open(ctx context.Context, sp connect.Split, scan connect.Scan) (connect.Reader, error) {
	r, err := s.Source.Open(ctx, sp, scan)
	if err != nil {
		return nil, err
	}
	return slowReader{r, ctx, s.scan}, nil
}

type slowReader struct {
	connect.Reader
	ctx  context.Context // context passed to Open
	scan *atomic.Int64
}

func (r slowReader) Next() (*connect.Batch, error) {
	if d := time.Duration(r.scan.Load()); d > 0 {
		select {
		case <-time.After(d):
		case <-r.ctx.Done():
			return nil, context.Cause(r.ctx)
		}
	}
	return r.Reader.Next()
}
