package logs

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/connect/compress"
	"github.com/rainsql/rainsql/internal/grep"
)

// checkPatterns returns an error if any pattern is not a valid glob.
func checkPatterns(list []string) error {
	for _, p := range list {
		if p == "" || !doublestar.ValidatePathPattern(p) {
			return fmt.Errorf("invalid file pattern %q: check for an unclosed [ or {", p)
		}
	}
	return nil
}

// escapePattern returns a pattern that matches only the path itself.
func escapePattern(path string) string {
	return strings.NewReplacer("*", "\\*", "?", "\\?", "[", "\\[", "{", "\\{", "\\", "\\\\").Replace(path)
}

// OwnPattern returns a glob that matches the files of a server's own log in dir.
func OwnPattern(dir string) string { return filepath.Join(escapePattern(dir), "rainsql*.log") }

// CheckPattern returns an error if p is not a valid glob.
func CheckPattern(p string) error { return checkPatterns([]string{p}) }

// FindFiles returns the sorted paths of the regular files that match the given patterns. If the
// list named selected is not empty, a file's name or path must also match one of the globs in that
// list.
func FindFiles(patterns, selected []string) []string {
	var found []string
	for _, p := range patterns {
		// The patterns were validated at startup.
		paths, _ := doublestar.FilepathGlob(p, doublestar.WithFilesOnly(), doublestar.WithNoHidden())
		found = append(found, paths...)
	}
	slices.Sort(found)
	found = slices.Compact(found)
	return slices.DeleteFunc(found, func(path string) bool {
		info, err := os.Stat(path)
		return err != nil || !info.Mode().IsRegular() ||
			len(selected) > 0 && !slices.ContainsFunc(selected, func(p string) bool { return MatchesFile(p, path) })
	})
}

// MatchesFile reports whether a pattern matches the name or the path of a file.
func MatchesFile(pattern, path string) bool {
	byName, _ := doublestar.PathMatch(pattern, filepath.Base(path))
	byPath, _ := doublestar.PathMatch(pattern, path)
	return byName || byPath
}

// searchFiles searches this server's files.
func (s *Service) searchFiles(
	ctx context.Context, pattern *grep.Regexp, req *api.GrepRequest, send func(*api.GrepResponse) error,
) error {
	m := pattern.Matcher()
	for _, path := range FindFiles(s.Patterns, req.GetFiles()) {
		b := &lineGatherer{file: path, send: send, plain: !req.GetNumbers() && req.GetBefore()+req.GetAfter() == 0}
		stop := b.flushPeriodically(ctx)
		count, err := searchFile(ctx, m, req, path, b)
		stop()
		if b.err != nil {
			return b.err
		}
		last := &api.GrepResponse{File: path, Ended: true, Count: count, Lines: b.lines, Plain: b.text}
		if err != nil {
			if ctx.Err() != nil {
				return ctx.Err()
			}
			last.Error = errorWithoutPath(err)
		}
		if err := send(last); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// errorWithoutPath returns the message of err without the file path, which the caller already
// prints.
func errorWithoutPath(err error) string {
	if of := (*os.PathError)(nil); errors.As(err, &of) {
		return of.Err.Error()
	}
	return err.Error()
}

func searchFile(
	ctx context.Context, m *grep.Matcher, req *api.GrepRequest, path string, b *lineGatherer,
) (int64, error) {
	o := grep.Options{
		Invert: req.GetInvert(), Count: req.GetCount(), Only: req.GetOnly(), Numbers: req.GetNumbers(),
		Before: int(req.GetBefore()), After: int(req.GetAfter()), Max: req.GetMost(),
	}
	times := timeWindow{since: timeFromMicros(req.GetSinceMicros()), until: timeFromMicros(req.GetUntilMicros())}
	if !times.isUnbounded() {
		info, err := os.Stat(path)
		if err != nil || times.isTooOld(info) {
			return 0, err
		}
		times.near = info.ModTime()
		o.Within = times.containsLine
	}
	open := func(off int64) (io.ReadCloser, error) { return openAt(path, off) }
	in, err := open(0)
	if err != nil {
		return 0, err
	}
	defer in.Close() //nolint:errcheck // nothing was written
	return grep.Search(ctx, m, o, in, open, b.add)
}

// openAt opens a file, decompressing it if necessary, and skips to offset off in the uncompressed
// data.
func openAt(path string, off int64) (_ io.ReadCloser, err error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			_ = f.Close() // the file is read-only
		}
	}()
	head := make([]byte, 6)
	n, err := f.ReadAt(head, 0)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	kind := compress.Detect(head[:n])
	if kind == "" {
		_, err := f.Seek(off, io.SeekStart)
		return f, err
	}
	decompressed := &decompressedFile{file: f}
	if decompressed.Reader, decompressed.stop, err = compress.Reader(bufio.NewReaderSize(f, 256<<10), kind,
		1); err != nil {
		return nil, err
	}
	if _, err := io.CopyN(io.Discard, decompressed, off); err != nil {
		decompressed.stop()
		return nil, err
	}
	return decompressed, nil
}

// decompressedFile reads the uncompressed contents of a compressed file.
type decompressedFile struct {
	io.Reader
	file *os.File
	stop func()
}

func (u *decompressedFile) Close() error {
	u.stop()
	return u.file.Close()
}

// lineGatherer batches the lines of a file into messages.
type lineGatherer struct {
	file  string
	send  func(*api.GrepResponse) error
	plain bool // set if lines are sent without line numbers or context markers

	mu    sync.Mutex
	text  []byte // plain output, which is sent before the entries in the lines field
	lines []*api.LogLine
	more  bool // the next line continues the previous line
	bytes int
	err   error // error returned by the send function
}

// A batch of lines is sent when it reaches batchBytes, or after batchTime.
const (
	batchBytes = 64 << 10
	batchTime  = 100 * time.Millisecond
)

// add adds a line from the search results to the batch.
func (b *lineGatherer) add(l grep.Line) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	continues := b.more
	b.more = l.More
	if b.plain && !l.More && !continues && len(b.lines) == 0 {
		b.text = append(append(b.text, l.Text...), '\n')
		if len(b.text) >= batchBytes {
			b.flush()
		}
		return b.err
	}
	b.lines = append(b.lines, &api.LogLine{
		Number: l.Number, Text: append([]byte(nil), l.Text...), Kind: api.LineKind(l.Kind), More: l.More,
	})
	if b.bytes += len(l.Text) + 32; b.bytes >= batchBytes {
		b.flush()
	}
	return b.err
}

func (b *lineGatherer) flush() {
	if len(b.lines)+len(b.text) > 0 && b.err == nil {
		b.err = b.send(&api.GrepResponse{File: b.file, Lines: b.lines, Plain: b.text})
		b.text, b.lines, b.bytes = nil, nil, 0
	}
}

// flushPeriodically sends pending lines every batchTime until the returned stop function is called.
func (b *lineGatherer) flushPeriodically(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var loop sync.WaitGroup
	loop.Go(func() {
		for {
			select {
			case <-ctx.Done():
				return
			case <-time.After(batchTime):
				b.mu.Lock()
				b.flush()
				b.mu.Unlock()
			}
		}
	})
	return func() {
		cancel()
		loop.Wait()
	}
}
