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

// StorePlace is the store as a Place.
type StorePlace struct {
	ctx   context.Context // of all that is done by way of it: a formats.Place takes none
	store *Store
	batch *storeTransaction
	seen  *Versions       // what files are read as; nil: as they are
	over  *uint64         // as connect.Options has it
	ahead *filePrefetcher // has files open that are asked for next; nil: none does
	life  context.Context // its end ends all reads of the opened files; nil: they are not bounded
}

func (StorePlace) Resolve(path string) (string, error) { return path, nil }

func (p StorePlace) WithContext(ctx context.Context) Place {
	p.ctx = ctx
	return p
}

// Unversioned returns the place with its files as they are at each look, and not as the query has read them first.
func (p StorePlace) Unversioned() Place {
	p.seen, p.batch = nil, nil
	return p
}

func (p StorePlace) Glob(pattern string) ([]string, error) {
	if names, ok := p.seen.filesBehind(pattern); ok {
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
	if names, ok := p.seen.filesBehind(path); ok {
		return len(names) == 1 && names[0] == path
	}
	open, err := p.store.OpenExisting(p.ctx)
	if open == nil || err != nil {
		return false
	}
	_, err = open.Stat(p.ctx, path)
	return err == nil
}

// MissingFileError hints at a local file, or at a name of the store that is near.
func (p StorePlace) MissingFileError(path string) error {
	e := &connect.Error{Msg: fmt.Sprintf("no file %q in SDFS", path), Hint: "a local file is written './" + path + "'", Err: fs.ErrNotExist}
	if p.store.Remote {
		e.Hint = "SHOW FILES lists what is there"
	}
	if path == "-" {
		e.Hint = "standard input is FROM stdin"
		return e
	}
	if _, err := os.Stat(path); err == nil && !p.store.confined { // a server does not reveal its own files
		e.Hint = fmt.Sprintf("did you mean './%s'?", path)
		if p.store.Remote {
			e.Hint = "there is one on this machine's disk; put it into SDFS first: " + putCommand("./"+path)
		}
		return e
	}
	all, err := p.store.List(p.ctx, "")
	if err != nil {
		return err // such as the lock of another process
	}
	names := make([]string, len(all))
	for i, info := range all {
		names[i] = info.Name
		if folder := strings.TrimSuffix(path, "/") + "/"; strings.HasPrefix(info.Name, folder) {
			e.Msg, e.Hint = fmt.Sprintf("%q is a folder of SDFS", path), "read its files by a pattern: '"+folder+"*'"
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

// Open implements formats.Place. A file that has been read once has the same content when it is read again.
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
	in := storeInput{File: f, size: part.Size, from: part.From, lines: part.Lines, stop: func() bool { return true }, ranges: p.store.ranges}
	if p.life != nil {
		in.stop = context.AfterFunc(p.life, f.Interrupt)
	}
	return in, nil
}

// open opens a file as it is.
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
	return &storeTarget{Writer: w, place: p, path: path, display: display, tail: mode == connect.Append, replaces: mode == connect.Replace}, nil
}

var storeModes = map[connect.WriteMode]sdfs.Mode{connect.Replace: sdfs.Replace, connect.Append: sdfs.Append, connect.MustFail: sdfs.MustNotExist}

// storeInput is a file of the store to read up to size, or a slice of it. It
// is no longer than that, however much was appended since.
type storeInput struct {
	*sdfs.File
	size        int64
	from, lines int64       // where its rows begin, and how many lines end before, if that is known
	stop        func() bool // looking for the end of the place's life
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

// IdentifyHead implements connect.HeadIdentifier: within a generation, bytes are only added at the end.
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

// Forget does nothing: any part of the file can be read again.
func (storeInput) Forget(int64) {}

// storeTarget is a file of the store that is being written.
type storeTarget struct {
	*sdfs.Writer
	place         StorePlace
	path, display string
	tail          bool // the rows go to the end of the file
	replaces      bool // they take the place of what it has
}

// Write implements io.Writer.
func (t *storeTarget) Write(p []byte) (int, error) {
	n, err := t.Writer.Write(p)
	return n, ExplainError(err, t.display)
}

// Commit implements write.Output. The file appears with the others of its query.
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
	defer in.Close() //nolint:errcheck // only read
	var last [1]byte
	if _, err := in.ReadAt(last[:], in.Size()-1); err != nil || last[0] == '\n' {
		return err
	}
	t.RequireUnchanged() // another may be about to end it, too
	_, err = t.Write([]byte{'\n'})
	return err
}
