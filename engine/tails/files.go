package tails

import (
	"context"
	"errors"
	"slices"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/engine/places"
)

// Files implements FOLLOW for the file connectors of one script.
type Files struct {
	// CanWait indicates that the caller can wait for an empty source to receive rows. If it is set,
	// DescribeStream records each such source, and TakeAwaited returns them.
	CanWait bool
	// SuspendPlanning stops the planning timer while waiting for a pipe.
	SuspendPlanning func() (resume func())
	// Watch corresponds to engine.Job.Watch and may be nil.
	Watch func() func(context.Context) error
	// NewTail overrides the tails of local files, for tests.
	NewTail func(path string, o connect.Options, from Positions) Tail

	opener   *places.SessionOpener
	pipes    map[string]*PipeTail // keyed by path
	awaited  []awaitedSource
	begun    []string
	replaced replacedFiles
}

// Attach adds FOLLOW support to the file connectors of an opener. The caller must close the result.
func Attach(opener *places.SessionOpener) *Files {
	f := &Files{opener: opener, pipes: map[string]*PipeTail{}}
	opener.Streams = f
	return f
}

// Close stops reading pipes.
func (f *Files) Close() {
	for _, p := range f.pipes {
		_ = p.Close() // the pipe was only read
	}
}

// Follow implements connector.Followable.
func (f *Files) Follow(ctx context.Context, r connector.FollowRequest) (connector.Follower, error) {
	from, err := decodePosition(r.Path, r.From)
	if err != nil {
		return nil, err
	}
	fl := &follower{files: f, path: r.Path, notice: r.Notice}
	f.replaced = replacedFiles{}
	driver := registry.Lookup(r.Path)
	switch pipe := f.pipes[r.Path]; {
	case f.NewTail != nil:
		fl.tail = f.NewTail(r.Path, r.Table.Options, from)
	case pipe != nil:
		pipe.SetReading(r.Table.Options, r.Table.Schema, r.Notice)
		fl.tail = pipe
	case driver == registry.Disk:
		if fl.tail, err = NewLocalTail(r.Path, r.Table, r.Checkpointed, from, r.Notice); err != nil {
			return nil, err
		}
	case driver == registry.Store:
		fl.tail = NewStoreTail(f.opener.Store, r.Path, r.Table, from, f.Watch, r.Notice)
	default:
		fl.tail = NewExternalTail(f.opener.Store, r.Path, r.Table, from, r.Notice)
	}
	if r.FromEnd {
		if err := fl.tail.SkipPresent(ctx); err != nil {
			return nil, errors.Join(err, fl.Close())
		}
	}
	if driver == registry.Disk {
		f.opener.Followed[r.Path] = FileRangePlace{List: &fl.ranges}
	}
	return fl, nil
}

// A follower adapts a Tail to connector.Follower. Its splits carry no data. Instead, the follower's
// Pin method records the file ranges of the splits in the opener.
type follower struct {
	tail   Tail
	files  *Files
	path   string
	notice func(string)
	ranges []FileRange // non-empty ranges from the latest call to Next
}

func (f *follower) Next(ctx context.Context) ([]connect.TableSplit, error) {
	found, err := f.tail.FindNewRanges(ctx)
	splits := make([]connect.TableSplit, len(found))
	for i, r := range found {
		splits[i] = connect.TableSplit{Partition: r.Name, Bytes: r.To - r.From, Last: r.Last}
	}
	f.ranges = slices.DeleteFunc(slices.Clone(found), FileRange.Empty)
	return splits, err
}

func (f *follower) Pin() {
	if opener := f.files.opener; opener.Followed[f.path] == nil {
		var parts []connector.InputFile
		for _, r := range f.ranges {
			parts = append(parts, r.Input())
		}
		opener.Seen.SetParts(f.path, parts)
	}
}

func (f *follower) Advance() {
	f.tail.MarkRead()
	for _, r := range f.ranges {
		if r.From > 0 || r.Open == nil {
			continue
		}
		if text := f.files.replaced.recordRead(r.Name); text != "" {
			f.notice(text)
		}
	}
}

func (f *follower) Drain() bool {
	switch t := f.tail.(type) {
	case *StoreTail:
		return t.EndFiles()
	case *LocalTail:
		return t.Drain()
	}
	return false
}

func (f *follower) Position() (connector.Position, error) { return encodePosition(f.path, f.tail) }
func (f *follower) Wait(ctx context.Context) error        { return f.tail.WaitForChange(ctx) }
func (f *follower) Lag() (bytes int64, files int)         { return f.tail.Lag() }

func (f *follower) Close() error {
	delete(f.files.opener.Followed, f.path)
	return f.tail.Close()
}
