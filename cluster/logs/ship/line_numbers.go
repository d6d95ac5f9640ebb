package ship

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/bmatcuk/doublestar/v4"
	"go.uber.org/zap"

	"github.com/rainsql/rainsql/connect/follow"
	"github.com/rainsql/rainsql/internal/shippedlogs"
	"github.com/rainsql/rainsql/sdfs"
)

// In the store, all rotations of a log share one path and one sequence of line numbers.

// logPath returns the path of the log that a file belongs to. For a rotated file, this is the path
// of the live file, provided that the live file is in the same set. Otherwise, it is the file's own
// path.
func (l *setShipper) logPath(f follow.File, at logPosition) string {
	if at.Log != "" {
		return at.Log
	}
	own, live := shippedlogs.LogPath(f.Name), follow.UnrotatedName(f.Name)
	if match, _ := doublestar.PathMatch(l.set().Pattern, live); !match || l.belongsToEarlierSet(live) {
		return own
	}
	log := shippedlogs.LogPath(live)
	if _, known := l.position.Numbers[log]; known || filepath.Ext(live) == ".log" && strings.HasPrefix(f.Name, live) {
		return log
	}
	if info, err := os.Stat(live); err == nil && info.Mode().IsRegular() {
		return log
	}
	return own
}

// A new file is not shipped until the older files of the same log have been shipped. The wait is
// needed because compressed files and partial last lines are detected late. These constants are the
// timeout and the polling interval for that wait.
const (
	maxNumberWait      = 10 * time.Second
	numberPollInterval = 100 * time.Millisecond
)

// prepareNumbering determines the last line number of a source's log. It reports whether the
// source's lines can be numbered yet, which is the case once all earlier lines of the log have been
// numbered.
func (l *setShipper) prepareNumbering(ctx context.Context, src *source, now time.Time) bool {
	n, known := l.position.Numbers[src.log]
	at := l.position.Logs[src.file.ID]
	if begun := at.Lines > 0 || at.Unpacked > 0; !begun && now.Sub(src.foundAt) < maxNumberWait &&
		slices.ContainsFunc(l.follower.Unread(), func(f follow.File) bool {
			return f.ID < src.file.ID && l.logPath(f, l.position.Logs[f.ID]) == src.log
		}) {
		return false
	}
	if known && n >= 0 {
		return true
	}
	last, err := lastNumber(ctx, l.shipper.cfg.Files, shippedlogs.LogFolder(l.shipper.cfg.Node, src.log), known)
	if err != nil {
		if ctx.Err() == nil {
			l.log.Warn("log shipping is delayed: cannot read the last line number from the store",
				zap.String("log", src.log), zap.Error(err))
		}
		return false
	}
	l.position.Numbers[src.log] = max(last, at.Lines)
	return true
}

const (
	maxScannedBytes = 1 << 30 // size of the largest log that is fully scanned for its highest line number
	minRowBytes     = 60      // minimum size of a row
	tailBytes       = 64 << 10
)

// lastNumber returns the highest line number that the store has for a log, or 0 if the log has no
// lines. The last row of each file normally has the highest number. Earlier releases restarted the
// numbering after each rotation, so all rows are scanned if the flag named restarted is set. For a
// very large log, an upper bound is returned instead.
func lastNumber(ctx context.Context, store *sdfs.Store, dir string, restarted bool) (last int64, err error) {
	files, err := store.List(ctx, dir+"*")
	if err != nil {
		return 0, err
	}
	var size int64
	for _, info := range files {
		size += info.Size
	}
	if restarted && size > maxScannedBytes {
		return size / minRowBytes, nil
	}
	for _, info := range files {
		from := int64(0)
		if !restarted {
			from = max(info.Size-tailBytes, 0)
		}
		n, err := highestNumber(ctx, store, info.Name, from)
		// the last row is longer than the range that was read
		for ; err == nil && n == 0 && from > 0; n, err = highestNumber(ctx, store, info.Name, from) {
			from = max(info.Size-8*(info.Size-from), 0)
		}
		if err != nil {
			return 0, err
		}
		last = max(last, n)
	}
	return last, nil
}

// highestNumber scans the rows of a file that start after the given offset, or all rows if the
// offset is 0, and returns the highest line number. It returns 0 if there are no such rows.
func highestNumber(ctx context.Context, store *sdfs.Store, name string, from int64) (highest int64, err error) {
	f, err := store.OpenFile(ctx, name)
	if err != nil {
		return 0, err
	}
	defer f.Close() //nolint:errcheck // only read
	in := bufio.NewReaderSize(io.NewSectionReader(f, from, f.Size()-from), tailBytes)
	for begins := from == 0; ; { // at a nonzero offset, skip the partial first row
		part, err := in.ReadSlice('\n')
		if begins {
			highest = max(highest, lineNumber(part))
		}
		begins = err == nil
		if errors.Is(err, io.EOF) {
			return highest, nil
		}
		if err != nil && !errors.Is(err, bufio.ErrBufferFull) {
			return 0, err
		}
	}
}

// lineNumber extracts the line number from a row.
func lineNumber(row []byte) int64 {
	_, rest, _ := bytes.Cut(row, []byte(`"line":`)) // in a row, this key comes before any text from the log line
	digits := len(rest) - len(bytes.TrimLeft(rest, "0123456789"))
	n, _ := strconv.ParseInt(string(rest[:digits]), 10, 64) // 0 if there is no number
	return n
}
