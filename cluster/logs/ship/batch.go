package ship

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/rainsql/rainsql/connect/follow"
	"github.com/rainsql/rainsql/internal/logline"
	"github.com/rainsql/rainsql/internal/shippedlogs"
)

// batch is a set of lines to be written to the store, together with the positions at which reading
// resumes after those lines.
type batch struct {
	files          map[string][]byte // rows by destination file
	position       []byte            // encoded contents of the position file
	number         uint64            // same as position.Batch
	mayBeCommitted bool              // a commit was attempted, and its outcome is unknown

	lines, read int64 // number of lines, and bytes read from the logs
}

// A batch is full when it reaches either of these limits.
const (
	batchBytes = 4 << 20
	batchFiles = 1000
)

func (b *batch) isFull() bool { return b.read >= batchBytes || len(b.files) >= batchFiles }

// fileBytes is the size at which a stored file is full. Later lines go to a file that covers a
// shorter time span, so that a search over a few minutes reads little unrelated data.
const fileBytes = 16 << 20

// targetFile caches the destination of the previous line, since most lines go to the same file.
type targetFile struct {
	file shippedlogs.File
	name string
}

// nextBatch builds a batch from new lines. It returns nil if there is no complete line.
func (l *setShipper) nextBatch(ctx context.Context) (*batch, error) {
	b := &batch{files: map[string][]byte{}}
	now := time.Now()
	l.waiting = false
	logs := map[string]bool{} // logs that have an unfinished file; their later files must wait
	for _, src := range l.sources {
		if b.isFull() {
			break
		}
		if logs[src.log] {
			continue
		}
		if !l.prepareNumbering(ctx, src, now) {
			l.waiting, logs[src.log] = true, true
			continue
		}
		err := l.addLines(ctx, src, b, now)
		var damaged *damagedFileError
		switch {
		case err == nil:
		case errors.Is(err, follow.ErrTruncated), errors.Is(err, fs.ErrNotExist), errors.Is(err, fs.ErrPermission):
			src.close()
			src.file.Size = src.offset // the follower reports the file again if it has more data
		case errors.As(err, &damaged):
			l.log.Warn("a compressed log is damaged; skipping the rest of it", zap.String("file", src.file.Name),
				zap.Error(err))
			src.skipRest()
		default:
			return nil, err
		}
		logs[src.log] = src.offset < src.file.Size
		l.follower.Read(src.file.ID, src.offset)
	}
	l.sources = slices.DeleteFunc(l.sources, func(src *source) bool { return src.offset >= src.file.Size })
	if b.read == 0 {
		return nil, nil
	}
	return b, l.addPosition(b)
}

// addLines adds complete lines from src to batch b, until there are no more or the batch is full.
func (l *setShipper) addLines(ctx context.Context, src *source, b *batch, now time.Time) error {
	at := l.position.Logs[src.file.ID]
	defer func() { l.position.Logs[src.file.ID] = at }()
	if src.offset >= src.file.Size {
		return nil
	}
	if err := src.open(at.Unpacked); err != nil {
		return err
	}
	packed, number := compressionSuffix(src.file.Name) != "", l.position.Numbers[src.log]
	defer func() { l.position.Numbers[src.log] = number }()
	near := src.writtenAt(now)
	var to targetFile
	keep := l.set().Keep.Age
	oldest := l.shipper.cfg.Now().Add(-keep)
	for !b.isFull() {
		line, size, err := src.nextLine()
		if errors.Is(err, io.EOF) {
			if packed {
				src.skipRest()
			} else {
				src.close()
				src.file.Size = src.offset // partial line; it is read again when the file grows
			}
			return nil
		}
		if err != nil {
			return err
		}
		number++
		at.Lines = number
		row := shippedlogs.Row{Number: number, Arrived: now, Line: logline.Parse(line, near)}
		row.Time = at.lineTime(row.Time, now)
		if packed {
			at.Unpacked += size
		} else {
			src.offset += size
		}
		b.lines, b.read = b.lines+1, b.read+size
		if keep > 0 && shippedlogs.NewFile("", "", row.Time, shippedlogs.Day).End().Before(oldest) {
			l.shipper.counts.expired.Add(1)
			continue
		}
		if to.name == "" || row.Time.Before(to.file.From) || !row.Time.Before(to.file.End()) ||
			l.sizes[to.name] >= fileBytes && to.file.Span != shippedlogs.Minutes {
			to = l.targetFor(ctx, src.log, row.Time)
		}
		text := b.files[to.name]
		before := len(text)
		text = row.Append(text)
		b.files[to.name] = text
		l.sizes[to.name] += int64(len(text) - before)
	}
	return nil
}

// lineTime returns a line's own timestamp if that timestamp is plausible. Otherwise it returns the
// timestamp of the previous line.
func (p *logPosition) lineTime(written, now time.Time) time.Time {
	if written.After(now.Add(24*time.Hour)) || written.Year() < 1990 {
		written = time.Time{}
	}
	if written.IsZero() && p.Last != 0 {
		return time.UnixMicro(p.Last).UTC()
	}
	if written.IsZero() {
		written = now
	}
	written = shippedlogs.TruncateTime(written)
	p.Last = written.UnixMicro()
	return written
}

// targetFor returns the destination file for a line. It uses the daily file until that file is
// full, then the hourly file, and then the ten-minute file.
func (l *setShipper) targetFor(ctx context.Context, log string, at time.Time) (t targetFile) {
	l.loadSizes(ctx, shippedlogs.LogFolder(l.shipper.cfg.Node, log))
	for _, span := range shippedlogs.Spans {
		t.file = shippedlogs.NewFile(l.shipper.cfg.Node, log, at, span)
		t.name = t.file.Name()
		if l.sizes[t.name] < fileBytes {
			break
		}
	}
	return t
}

// maxKnownSizes limits the number of cached file sizes.
const maxKnownSizes = 100_000

// loadSizes caches the sizes of a log's stored files. If the store does not respond, the files are
// treated as empty and may grow beyond fileBytes.
func (l *setShipper) loadSizes(ctx context.Context, dir string) {
	if _, known := l.sizes[dir]; known {
		return
	}
	if len(l.sizes) > maxKnownSizes {
		clear(l.sizes)
	}
	found, err := l.shipper.cfg.Files.List(ctx, dir+"*")
	if err != nil {
		return
	}
	l.sizes[dir] = 0
	for _, info := range found {
		l.sizes[info.Name] = info.Size
	}
}
