package logs

import (
	"bufio"
	"bytes"
	"cmp"
	"container/heap"
	"context"
	"errors"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/connect/follow"
)

// A logFile is one file of a log.
type logFile struct {
	path    string
	own     bool // the file is part of the server's own log
	written time.Time
	open    func() (io.ReadCloser, error)
}

// A rotatedLog reads the live and rotated files of one log, oldest first. It sorts the entries by
// time, as far as the size of its buffer allows.
type rotatedLog struct {
	path  string // path of the live file
	own   bool   // this is the server's own log
	files []logFile

	selector  entrySelector
	in        io.ReadCloser
	text      *bufio.Reader
	longLine  []byte
	skipAfter int64  // number of bytes to read before trying to skip lines again
	matches   bool   // whether the last line in the next skipAfter bytes matches the search
	buffered  byTime // entries held back in case an older entry follows
	bytes     int
	maxBytes  int
	number    int
	onError   func(path string, err error) error
}

// groupByLog groups files by the log that they belong to.
func groupByLog(files []logFile) []*rotatedLog {
	slices.SortStableFunc(files, func(a, b logFile) int { return follow.ByAge(a.path, b.path) })
	there := map[string]bool{}
	for _, f := range files {
		there[f.path] = true
	}
	of := map[string]*rotatedLog{}
	var list []*rotatedLog
	for _, f := range files {
		live := follow.UnrotatedName(f.path)
		if !there[live] {
			live = f.path
		}
		c := of[live]
		if c == nil {
			c = &rotatedLog{path: live, own: f.own}
			of[live] = c
			list = append(list, c)
		}
		c.files = append(c.files, f)
	}
	return list
}

// logFiles returns the files of the server's own log and the files that it watches.
func (s *Service) logFiles(selected []string) (list []logFile) {
	for _, path := range FindFiles(s.allPatterns(), nil) {
		if !matchesAny(selected, path) {
			continue
		}
		info, err := os.Stat(path)
		if err != nil {
			continue // the file was just removed
		}
		list = append(list, logFile{
			path: path, own: s.belongsToOwnLog(path), written: info.ModTime(), open: func() (io.ReadCloser, error) {
				return openAt(path, 0)
			},
		})
	}
	return list
}

// matchesAny reports whether any pattern matches the file itself or, for a rotated file, the
// current file of the same log. An empty list of patterns matches every file.
func matchesAny(patterns []string, path string) bool {
	return len(patterns) == 0 || slices.ContainsFunc(patterns, func(p string) bool {
		return MatchesFile(p, path) || MatchesFile(p, follow.UnrotatedName(path))
	})
}

// allPatterns returns the patterns for the server's own log and for the files that it watches.
func (s *Service) allPatterns() []string {
	own := OwnPattern(s.OwnLog)
	return append([]string{own},
		slices.DeleteFunc(slices.Clone(s.Patterns), func(p string) bool { return p == own })...)
}

// belongsToOwnLog reports whether a file belongs to the server's own log.
func (s *Service) belongsToOwnLog(path string) bool {
	own, _ := filepath.Match(OwnPattern(s.OwnLog), path)
	return own
}

// Limits for one request on one server: total buffer size, minimum buffer size per log, and number
// of logs.
const (
	totalBufferBytes = 32 << 20
	minBufferBytes   = 64 << 10
	maxLogs          = 2000
)

// sendMerged sends the entries of several logs in time order.
func sendMerged(
	ctx context.Context, chains []*rotatedLog, sel entryFilter, failed func(path string, err error) error,
	send func(*api.OwnResponse) error,
) error {
	if len(chains) > maxLogs {
		return errors.New("too many logs (more than 2000); specify which files to read")
	}
	var next byFirstEntry
	defer func() {
		for _, c := range chains {
			c.close()
		}
	}()
	for _, c := range chains {
		c.maxBytes, c.onError = max(totalBufferBytes/len(chains), minBufferBytes), failed
		c.selector = entrySelector{entryFilter: sel, file: c.path, send: c.bufferEntry}
		if c.own {
			c.selector.file = ""
		}
		if err := c.fillBuffer(ctx); err != nil {
			return err
		}
		if len(c.buffered) > 0 {
			next = append(next, c)
		}
	}
	heap.Init(&next)
	out := &lineBatch{send: send}
	for len(next) > 0 {
		c := next[0]
		w := heap.Pop(&c.buffered).(bufferedEntry)
		c.bytes -= w.size()
		if err := out.add(w.line); err != nil {
			return err
		}
		if err := c.fillBuffer(ctx); err != nil {
			return err
		}
		if len(c.buffered) == 0 {
			heap.Pop(&next)
		} else {
			heap.Fix(&next, 0)
		}
	}
	return out.flush()
}

// lineBatch collects lines so that they can be sent in one message.
type lineBatch struct {
	send  func(*api.OwnResponse) error
	lines []*api.OwnLine
	bytes int
}

func (b *lineBatch) add(l *api.OwnLine) error {
	b.lines = append(b.lines, l)
	if b.bytes += len(l.GetText()); len(b.lines) < 256 && b.bytes < batchBytes {
		return nil
	}
	return b.flush()
}

func (b *lineBatch) flush() error {
	if len(b.lines) == 0 {
		return nil
	}
	resp := &api.OwnResponse{Lines: b.lines}
	b.lines, b.bytes = nil, 0
	return b.send(resp)
}

// bufferEntry adds an entry from the selector to the sort buffer.
func (c *rotatedLog) bufferEntry(l *api.OwnLine) error {
	c.number++
	w := bufferedEntry{line: l, number: c.number}
	heap.Push(&c.buffered, w)
	c.bytes += w.size()
	return nil
}

// fillBuffer reads entries until the buffer is full or all files have been read.
func (c *rotatedLog) fillBuffer(ctx context.Context) error {
	for lines := 0; c.bytes < c.maxBytes && (c.text != nil || len(c.files) > 0); lines++ {
		if lines%1024 == 0 && ctx.Err() != nil {
			return ctx.Err()
		}
		if c.text == nil {
			f := c.files[0]
			c.files = c.files[1:]
			if c.selector.near = f.written; f.written.Add(maxClockSkew).Before(c.selector.since) {
				continue
			}
			var err error
			if c.in, err = f.open(); err != nil {
				if err = c.onError(f.path, err); err != nil {
					return err
				}
				continue
			}
			c.text, c.skipAfter = bufio.NewReaderSize(c.in, 256<<10), 0
		}
		if c.skipAfter <= 0 {
			_, _ = c.text.Peek(1) // any error is returned again by the next read
			ahead, _ := c.text.Peek(c.text.Buffered())
			if whole := bytes.LastIndexByte(ahead, '\n') + 1; whole > 0 {
				out, in, matches := c.selector.findSkippable(ahead[:whole])
				c.skipAfter, c.matches = int64(in), matches
				_, _ = c.text.Discard(out)
			}
		}
		line, size, cut, err := readLine(c.text, &c.longLine)
		c.skipAfter -= size
		if err == nil || len(line) > 0 && errors.Is(err, io.EOF) {
			if err := c.selector.add(line, cut); err != nil {
				return err
			}
		}
		if c.skipAfter <= 0 {
			c.selector.matched = c.matches
		}
		if err == nil {
			continue
		}
		c.close()
		if !errors.Is(err, io.EOF) {
			if err = c.onError(c.path, err); err != nil {
				return err
			}
		}
	}
	if c.text == nil && len(c.files) == 0 {
		return c.selector.endEntry()
	}
	return nil
}

func (c *rotatedLog) close() {
	if c.in != nil {
		_ = c.in.Close() // the file is read-only
	}
	c.in, c.text = nil, nil
}

// readLine reads a line and strips its line ending. It also returns the size of the line in the
// file and the number of bytes that were truncated. A line that exceeds the reader's buffer is
// assembled in the scratch buffer named long.
func readLine(in *bufio.Reader, long *[]byte) (line []byte, size int64, omitted int, err error) {
	*long = (*long)[:0]
	for {
		part, err := in.ReadSlice('\n')
		size += int64(len(part))
		if err == nil {
			part = part[:len(part)-1]
		}
		if !errors.Is(err, bufio.ErrBufferFull) && len(*long) == 0 {
			return trimCR(part), size, 0, err
		}
		keep := min(len(part), maxLineBytes-len(*long))
		*long, omitted = append(*long, part[:keep]...), omitted+len(part)-keep
		if !errors.Is(err, bufio.ErrBufferFull) {
			return trimCR(*long), size, omitted, err
		}
	}
}

func trimCR(line []byte) []byte {
	if len(line) > 0 && line[len(line)-1] == '\r' {
		return line[:len(line)-1]
	}
	return line
}

// A bufferedEntry is an entry in the sort buffer.
type bufferedEntry struct {
	line   *api.OwnLine
	number int // sequence number; keeps the sort stable
}

func (w bufferedEntry) size() int { return len(w.line.GetText()) + 200 }

type byTime []bufferedEntry

func (b byTime) Len() int { return len(b) }
func (b byTime) Less(i, j int) bool {
	return cmp.Or(cmp.Compare(b[i].line.GetTimeMicros(), b[j].line.GetTimeMicros()),
		cmp.Compare(b[i].number, b[j].number)) < 0
}
func (b byTime) Swap(i, j int) { b[i], b[j] = b[j], b[i] }
func (b *byTime) Push(x any)   { *b = append(*b, x.(bufferedEntry)) }
func (b *byTime) Pop() any {
	old := *b
	last := old[len(old)-1]
	old[len(old)-1] = bufferedEntry{}
	*b = old[:len(old)-1]
	return last
}

// byFirstEntry is a heap of logs, ordered by the time of their earliest buffered entry.
type byFirstEntry []*rotatedLog

func (b byFirstEntry) time(i int) int64 {
	if len(b[i].buffered) == 0 {
		return math.MaxInt64
	}
	return b[i].buffered[0].line.GetTimeMicros()
}
func (b byFirstEntry) Len() int { return len(b) }
func (b byFirstEntry) Less(i, j int) bool {
	return cmp.Or(cmp.Compare(b.time(i), b.time(j)), cmp.Compare(b[i].path, b[j].path)) < 0
}
func (b byFirstEntry) Swap(i, j int) { b[i], b[j] = b[j], b[i] }
func (b *byFirstEntry) Push(x any)   { *b = append(*b, x.(*rotatedLog)) }
func (b *byFirstEntry) Pop() any {
	old := *b
	last := old[len(old)-1]
	*b = old[:len(old)-1]
	return last
}
