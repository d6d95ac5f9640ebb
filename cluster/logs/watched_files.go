package logs

import (
	"bufio"
	"context"
	"errors"
	"io"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/connect/follow"
	"github.com/rainsql/rainsql/internal/grep"
	"github.com/rainsql/rainsql/internal/logline"
)

func newSelection(req *api.OwnRequest) (entryFilter, error) {
	own, err := newLineFilter(req)
	if err != nil {
		return entryFilter{}, err
	}
	sel := entryFilter{
		timeWindow: timeWindow{
			since: timeFromMicros(req.GetSinceMicros()), until: timeFromMicros(req.GetUntilMicros()),
		}, pattern: own.pattern,
		before: int(req.GetBefore()), after: int(req.GetAfter()),
	}
	if req.GetLevel() != "" {
		sel.level = max(slices.Index(levelOrder, own.level.String()), slices.Index(levelOrder, "trace"))
		if own.level.String() == "dpanic" || own.level.String() == "panic" {
			sel.level = slices.Index(levelOrder, "fatal")
		}
	}
	if sel.search = sel.pattern; sel.search == nil && sel.level >= slices.Index(levelOrder, "warn") {
		r, err := grep.Compile(grep.Pattern{Text: logline.SeverePattern, Dialect: grep.Extended, IgnoreCase: true})
		if err != nil {
			return sel, err
		}
		sel.search = r.Matcher()
	}
	return sel, nil
}

// patternsMatchingHere returns the patterns that match a file of this server.
func (s *Service) patternsMatchingHere(patterns []string) (list []string) {
	files := FindFiles(s.allPatterns(), nil)
	for _, p := range patterns {
		if slices.ContainsFunc(files, func(path string) bool { return matchesAny([]string{p}, path) }) {
			list = append(list, p)
		}
	}
	return list
}

// sendWatched sends the lines of this server's own log and its watched files in time order. If the
// request sets Follow, it then sends new lines as they are appended.
func (s *Service) sendWatched(ctx context.Context, req *api.OwnRequest, send func(*api.OwnResponse) error) error {
	sel, err := newSelection(req)
	if err != nil {
		return err
	}
	if err := send(&api.OwnResponse{Watched: true, Fits: s.patternsMatchingHere(req.GetFiles())}); err != nil {
		return err
	}
	failed := func(path string, err error) error {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		return send(&api.OwnResponse{Node: s.Name, Error: path + ": " + errorWithoutPath(err)})
	}
	if !req.GetFollow() {
		return sendMerged(ctx, groupByLog(s.logFiles(req.GetFiles())), sel, failed, send)
	}
	tails, err := s.openTails(ctx, req.GetFiles(), !req.GetAdded(), failed)
	defer func() {
		for _, t := range tails {
			_ = t.follower.Close() // the files are read-only
		}
	}()
	if err != nil {
		return err
	}
	var files []logFile
	if !req.GetAdded() {
		files = slices.DeleteFunc(s.logFiles(req.GetFiles()), func(f logFile) bool { return !isCompressed(f.path) })
	}
	for _, t := range tails {
		files = append(files, t.before...)
	}
	if err := sendMerged(ctx, groupByLog(files), sel, failed, send); err != nil {
		return err
	}
	if err := send(&api.OwnResponse{Now: true}); err != nil {
		return err
	}
	sel.timeWindow = timeWindow{} // send all new lines, regardless of their timestamps
	var work sync.WaitGroup
	var one sync.Mutex // guards the send function and the matcher
	errs := make([]error, len(tails))
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for i, t := range tails {
		work.Go(func() {
			defer cancel()
			errs[i] = t.run(ctx, &one, sel, send)
		})
	}
	work.Wait()
	return errors.Join(errs...)
}

// A logTail follows the files that match one pattern.
type logTail struct {
	own      bool // the files are the server's own log
	follower *follow.Follower
	wanted   func(path string) bool
	before   []logFile // the data that the files already contained when tailing started
	readers  map[uint64]*entrySelector
	failed   func(path string, err error) error
}

func isCompressed(path string) bool {
	ext := filepath.Ext(path)
	return ext == ".gz" || ext == ".zst"
}

// maxOpenFiles is the maximum number of files that a logTail keeps open.
const maxOpenFiles = 256

// openTails starts following each selected file from its current end. If fromStart is true, it also
// records their existing contents in logTail.before. The existing contents of the server's own log
// are always recorded.
func (s *Service) openTails(
	ctx context.Context, selected []string, fromStart bool, failed func(string, error) error,
) (list []*logTail, err error) {
	patterns := s.allPatterns()
	for i, pattern := range patterns {
		t := &logTail{
			own: i == 0, failed: failed, readers: map[uint64]*entrySelector{}, wanted: func(path string) bool {
				return !isCompressed(path) && matchesAny(selected, path) &&
					!slices.ContainsFunc(patterns[:i], func(p string) bool {
						ok, _ := doublestar.PathMatch(p, path)
						return ok
					})
			},
		}
		if t.follower, err = follow.New(pattern, follow.Options{Whole: isCompressed, Open: maxOpenFiles}); err != nil {
			return list, err
		}
		list = append(list, t)
		found, err := t.follower.FindChanges(ctx)
		if err != nil {
			return list, err
		}
		for _, f := range found {
			end := f.Size
			if in, err := f.Open(); err == nil && t.wanted(f.Name) {
				end = lastLineEnd(in, f.Size)
				if fromStart || t.own {
					t.before = append(t.before, logFile{
						path: f.Name, own: t.own, written: time.Now(), open: func() (io.ReadCloser, error) {
							return io.NopCloser(io.NewSectionReader(in, 0, end)), nil
						},
					})
				}
			}
			t.follower.Read(f.ID, end)
		}
	}
	return list, nil
}

// lastLineEnd returns the offset just past the last complete line of a file.
func lastLineEnd(in io.ReaderAt, size int64) int64 {
	buf := make([]byte, 64<<10)
	for end := size; end > 0; {
		from := max(end-int64(len(buf)), 0)
		n, err := in.ReadAt(buf[:end-from], from)
		if err != nil && !errors.Is(err, io.EOF) {
			return size
		}
		for i := n - 1; i >= 0; i-- {
			if buf[i] == '\n' {
				return from + int64(i) + 1
			}
		}
		end = from
	}
	return 0
}

// run sends newly appended lines until ctx is canceled.
func (t *logTail) run(
	ctx context.Context, sending *sync.Mutex, sel entryFilter, send func(*api.OwnResponse) error,
) error {
	for {
		found, err := t.follower.FindChanges(ctx)
		if err != nil {
			return err
		}
		for _, f := range found {
			if !t.wanted(f.Name) {
				t.follower.Read(f.ID, f.Size)
				continue
			}
			if err := t.read(f, sending, sel, send); err != nil {
				return err
			}
		}
		if err := t.follower.Wait(ctx, time.Minute); err != nil {
			return err
		}
	}
}

// read sends the new lines of a file.
func (t *logTail) read(f follow.File, sending *sync.Mutex, sel entryFilter, send func(*api.OwnResponse) error) error {
	sending.Lock()
	defer sending.Unlock()
	out := &lineBatch{send: send}
	r := t.readers[f.ID]
	if r == nil {
		r = &entrySelector{entryFilter: sel}
		if !t.own {
			r.file = f.Name
		}
		t.readers[f.ID] = r
	}
	r.send, r.near = out.add, time.Now()
	in, err := f.Open()
	if err == nil {
		defer in.Close() //nolint:errcheck // nothing was written
		text := bufio.NewReaderSize(io.NewSectionReader(in, f.From, f.Size-f.From), 64<<10)
		at := f.From
		var long []byte
		for {
			line, size, cut, missing := readLine(text, &long)
			if missing != nil && (len(line) == 0 || !f.Ended) {
				if !errors.Is(missing, io.EOF) {
					err = missing
				}
				break
			}
			at += size
			if err := r.add(line, cut); err != nil {
				return err
			}
			if missing != nil {
				break
			}
		}
		if f.Ended {
			at = f.Size
			delete(t.readers, f.ID)
		}
		t.follower.Read(f.ID, min(at, f.Size))
	}
	if err != nil && !errors.Is(err, follow.ErrTruncated) {
		if err := t.failed(f.Name, err); err != nil {
			return err
		}
	}
	return errors.Join(r.flush(), out.flush())
}
