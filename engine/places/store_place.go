package places

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/internal/suggest"
	"github.com/rainsql/rainsql/sdfs"
)

// StorePlace is the Place for the file store.
type StorePlace struct {
	ctx   context.Context // used for all operations, because formats.Place methods take no context
	store *Store
	batch *storeTransaction
	seen  *Versions       // file versions to read; nil to read the latest
	over  *uint64         // see connect.Options.ReplacedVersion
	ahead *filePrefetcher // opens upcoming files in batches; may be nil
	life  context.Context // cancels reads of opened files; may be nil
}

func (StorePlace) Resolve(path string) (string, error) { return path, nil }

func (p StorePlace) WithContext(ctx context.Context) Place {
	p.ctx = ctx
	return p
}

// Unversioned returns a copy of the Place that always reads the latest version of a file, instead
// of the version that the query first read.
func (p StorePlace) Unversioned() Place {
	p.seen, p.batch = nil, nil
	return p
}

func (p StorePlace) Glob(pattern string) ([]string, error) {
	if names, ok := p.seen.matchedFiles(pattern); ok {
		return names, nil
	}
	found, err := p.store.List(p.ctx, pattern)
	if err != nil {
		return nil, err
	}
	names := make([]string, 0, len(found))
	for _, info := range found {
		if !connect.IsSidecar(pattern, info.Name) {
			names = append(names, info.Name)
		}
	}
	return p.seen.recordMatches(pattern, names), nil
}

func (p StorePlace) Exists(path string) bool {
	if names, ok := p.seen.matchedFiles(path); ok {
		return len(names) == 1 && names[0] == path
	}
	open, err := p.store.OpenExisting(p.ctx)
	if open == nil || err != nil {
		return false
	}
	_, err = open.Stat(p.ctx, path)
	return err == nil
}

// MissingFileError returns an error that suggests a local file or a similar name in the store.
func (p StorePlace) MissingFileError(path string) error {
	e := &connect.Error{
		Msg:  fmt.Sprintf("file %q does not exist in the file store", path),
		Hint: "for a local file, use './" + path + "'", Err: fs.ErrNotExist,
	}
	if p.store.Remote {
		e.Hint = "use SHOW FILES to list the stored files"
	}
	if path == "-" {
		e.Hint = "use FROM stdin to read standard input"
		return e
	}
	if _, err := os.Stat(path); err == nil && !p.store.confined { // a server must not reveal its local files
		e.Hint = fmt.Sprintf("did you mean './%s'?", path)
		if p.store.Remote {
			e.Hint = "a local file with this name exists; upload it first: " + putCommand("./"+path)
		}
		return e
	}
	all, err := p.store.List(p.ctx, "")
	if err != nil {
		return err // for example, another process holds the lock
	}
	names := make([]string, len(all))
	for i, info := range all {
		names[i] = info.Name
		if folder := strings.TrimSuffix(path, "/") + "/"; strings.HasPrefix(info.Name, folder) {
			e.Msg, e.Hint = fmt.Sprintf("%q is a directory in the file store",
				path), "read its files with a glob: '"+folder+"*'"
			return e
		}
	}
	if near := suggest.Nearest(path, names); near != "" {
		e.Hint = fmt.Sprintf("did you mean '%s'?", near)
	}
	return e
}

func (StorePlace) CheckTarget(path string) error {
	return ExplainError(sdfs.CheckName(path), path)
}

func (p StorePlace) CreateFolder(path string) error { return p.CheckTarget(path) }

// Open implements formats.Place. Opening a file again returns the same contents.
func (p StorePlace) Open(path, display string) (scan.Input, error) {
	if err := p.seen.checkAllowed(path); err != nil {
		return nil, err
	}
	f, err := p.open(path, display)
	if err != nil {
		return nil, p.seen.missingFileError(path, err)
	}
	if p.batch != nil {
		p.batch.recordRead(f.Info())
	}
	part, err := p.seen.CheckUnchanged(f.Info())
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	in := storeInput{
		File: f, size: part.Size, from: part.From, lines: part.Lines, stop: func() bool { return true },
		ranges: p.store.ranges,
	}
	if p.life != nil {
		in.stop = context.AfterFunc(p.life, f.Interrupt)
	}
	return in, nil
}

// open opens a file without checking its version.
func (p StorePlace) open(path, display string) (*sdfs.File, error) {
	open, err := p.store.OpenExisting(p.ctx)
	if err != nil {
		return nil, err
	}
	if open == nil {
		return nil, &connect.Error{File: display, Msg: "no such file", Err: fs.ErrNotExist}
	}
	if left, ok := p.seen.lastGeneration(path); ok {
		f, err := open.OpenLastGeneration(p.ctx, left)
		return f, ExplainError(err, display)
	}
	if f := p.seen.openCached(open, path); f != nil {
		return f, nil
	}
	f, err := p.ahead.take(p.ctx, open, path)
	if f == nil && err == nil {
		f, err = open.OpenFile(p.ctx, path)
	}
	return f, ExplainError(err, display)
}

// Create implements formats.Place.
func (p StorePlace) Create(path, display string, mode connect.WriteMode) (formats.Target, error) {
	open, err := p.store.Open(p.ctx)
	if err != nil {
		return nil, err
	}
	w, err := open.Create(p.ctx, path, storeModes[mode])
	if err != nil {
		return nil, ExplainError(err, display)
	}
	if p.over != nil {
		w.RequireVersion(*p.over)
	}
	if err := p.seen.guardReplacement(w, mode); err != nil {
		return nil, errors.Join(err, w.Abort())
	}
	return &storeTarget{
		Writer: w, place: p, path: path, display: display, tail: mode == connect.Append,
		replaces: mode == connect.Replace && (p.over == nil || *p.over == 0),
	}, nil
}

var storeModes = map[connect.WriteMode]sdfs.Mode{
	connect.Replace: sdfs.Replace, connect.Append: sdfs.Append, connect.MustFail: sdfs.MustNotExist,
}

// A storeInput reads a stored file, or a slice of one, up to a fixed size. It ignores any data
// appended beyond that size.
type storeInput struct {
	*sdfs.File
	size        int64
	from, lines int64       // the offset at which the rows start and, if known, the number of lines before that offset
	stop        func() bool // unregisters the cancellation callback
	ranges      *connect.SplitRanges
}

// Close implements scan.Input.
func (in storeInput) Close() error {
	in.stop()
	return in.File.Close()
}

// Size implements scan.Input.
func (in storeInput) Size() int64 { return in.size }

// From implements scan.Slice.
func (in storeInput) From() int64 { return in.from }

// LinesBefore implements scan.NumberedSlice.
func (in storeInput) LinesBefore() int64 { return in.lines }

// ReadAt implements scan.Input.
func (in storeInput) ReadAt(p []byte, off int64) (int, error) {
	if left := in.size - off; int64(len(p)) > left {
		n := 0
		var err error
		if left > 0 {
			n, err = in.File.ReadAt(p[:left], off)
		}
		if err == nil {
			err = io.EOF
		}
		return n, err
	}
	return in.File.ReadAt(p, off)
}

// IdentifyHead implements connect.HeadIdentifier. A file is append-only within a generation.
func (in storeInput) IdentifyHead(n int64) (id string, ok bool) {
	info := in.Info()
	return fmt.Sprint(info.ID, " ", info.Generation), in.from == 0 && n <= in.size
}

// SplitRanges implements connect.RangedInput.
func (in storeInput) SplitRanges() (r *connect.SplitRanges, fileID string) {
	fileID, ok := in.IdentifyHead(in.size)
	if !ok {
		return nil, ""
	}
	return in.ranges, fileID
}

// Forget does nothing, because any part of the file can be read again.
func (storeInput) Forget(int64) {}

// A storeTarget is a stored file that is being written.
type storeTarget struct {
	*sdfs.Writer
	place         StorePlace
	path, display string
	tail          bool // rows are appended to the file
	replaces      bool // rows replace the file's contents, and the writer does not require a version yet
}

// Write implements io.Writer.
func (t *storeTarget) Write(p []byte) (int, error) {
	n, err := t.Writer.Write(p)
	return n, ExplainError(err, t.display)
}

// Commit implements write.Output. The file becomes visible together with the query's other files.
func (t *storeTarget) Commit() error {
	t.place.batch.add(t.Writer, t.display, t.replaces)
	return nil
}

// Existing implements formats.Target.
func (t *storeTarget) Existing() (scan.Input, error) {
	if !t.tail {
		return nil, nil
	}
	f, err := t.place.open(t.path, t.display)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, nil
	case err != nil:
		return nil, err
	case f.Size() == 0:
		return nil, f.Close()
	}
	return storeInput{File: f, size: f.Size(), stop: func() bool { return true }}, nil
}

// RequireEmptyTarget implements formats.Target.
func (t *storeTarget) RequireEmptyTarget() {
	if t.tail {
		t.RequireUnchanged()
	}
}

// EndLine implements formats.Target.
func (t *storeTarget) EndLine() error {
	in, err := t.Existing()
	if in == nil || err != nil {
		return err
	}
	defer in.Close() //nolint:errcheck // read-only
	var last [1]byte
	if _, err := in.ReadAt(last[:], in.Size()-1); err != nil || last[0] == '\n' {
		return err
	}
	t.RequireUnchanged() // another writer may also be adding the newline
	_, err = t.Write([]byte{'\n'})
	return err
}
