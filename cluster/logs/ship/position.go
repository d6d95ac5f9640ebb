package ship

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"sync"

	"github.com/rainsql/rainsql/connect/follow"
	"github.com/rainsql/rainsql/internal/shippedlogs"
	"github.com/rainsql/rainsql/sdfs"
)

// position holds the read positions of the files in a set. It is kept in a file in the store, which
// each batch replaces.
type position struct {
	Format  int    // always positionFormat
	Node    string // ID of the server that wrote the position
	Batch   uint64 // random batch ID, so the writer can recognize its own commit
	Pattern string
	Keep    Retention // retention limits, so that other servers can clean up if this server is lost
	Follow  follow.State
	Logs    map[uint64]logPosition // keyed by follow.File.ID
	// Numbers maps each log path to its last line number. Earlier releases did not record these
	// numbers. A value of -1 means that the number must be read from the store.
	Numbers map[string]int64
}

// logPosition holds the details of a file's read position that package follow does not track.
type logPosition struct {
	Log      string `json:",omitempty"` // the log that the file belongs to, as a path in the store
	Lines    int64  // number of the last shipped line
	Last     int64  `json:",omitempty"` // the most recent timestamp found in a line, in microseconds
	Unpacked int64  `json:",omitempty"` // decompressed bytes read from an unfinished compressed file
}

const positionFormat = 1

// errOtherShipper means that another server has written the position.
var errOtherShipper = errors.New("another server is shipping logs under the same name")

func (l *setShipper) positionPath() string {
	return shippedlogs.Position(l.shipper.cfg.Node, l.set().Pattern)
}

// loadPosition reads the position and its file version. The version is 0 if no position exists.
func (l *setShipper) loadPosition(ctx context.Context) (position, uint64, error) {
	p, version, err := readPosition(ctx, l.shipper.cfg.Files, l.positionPath())
	if errors.Is(err, sdfs.ErrNotFound) {
		return position{Logs: map[uint64]logPosition{}, Numbers: map[string]int64{}}, 0, nil
	}
	return p, version, err
}

func readPosition(ctx context.Context, store *sdfs.Store, path string) (p position, version uint64, err error) {
	f, err := store.OpenFile(ctx, path)
	if err != nil {
		return p, 0, err
	}
	defer f.Close() //nolint:errcheck // only read
	text, err := io.ReadAll(io.NewSectionReader(f, 0, f.Size()))
	if err != nil {
		return p, 0, err
	}
	if err := json.Unmarshal(text, &p); err != nil {
		return p, 0, fmt.Errorf("cannot read %s: %w", path, err)
	}
	if p.Format != positionFormat {
		return p, 0, fmt.Errorf("%s was written by a newer version of rainsql (format %d)", path, p.Format)
	}
	if p.Logs == nil {
		p.Logs = map[uint64]logPosition{}
	}
	if p.Numbers == nil {
		p.Numbers = map[string]int64{}
		for _, f := range p.Follow.Files {
			if at := p.Logs[f.ID]; at.Lines > 0 {
				at.Log = shippedlogs.LogPath(f.Name)
				p.Logs[f.ID], p.Numbers[at.Log] = at, -1
			}
		}
	}
	return p, f.Info().Version, nil
}

// addPosition adds the current read positions to a batch.
func (l *setShipper) addPosition(b *batch) error {
	b.number = rand.Uint64()
	p := &l.position
	p.Format, p.Node, p.Batch, p.Pattern, p.Keep = positionFormat, l.shipper.cfg.Self, b.number,
		l.set().Pattern, l.set().Keep
	p.Follow = l.follower.State()
	// It is safe to drop a log here, because its line number can be recovered from the store.
	known, numbers := make(map[uint64]logPosition, len(p.Follow.Files)), map[string]int64{}
	for _, f := range p.Follow.Files {
		if log, ok := p.Logs[f.ID]; ok {
			known[f.ID] = log
			if n, ok := p.Numbers[log.Log]; ok {
				numbers[log.Log] = n
			}
		}
	}
	p.Logs, p.Numbers = known, numbers
	var err error
	b.position, err = json.Marshal(p)
	return err
}

// commit atomically commits the pending batch and its position. After an error, the batch stays
// pending, and the next call determines whether it was committed. If the error is errOtherShipper,
// the batch can never be committed.
func (l *setShipper) commit(ctx context.Context) error {
	b, store := l.pending, l.shipper.cfg.Files
	if b.mayBeCommitted {
		now, version, err := readPosition(ctx, store, l.positionPath())
		switch {
		case errors.Is(err, sdfs.ErrNotFound) && l.version == 0:
		case err != nil:
			return err
		case now.Batch == b.number:
			l.recordCommitted(version)
			return nil
		case version != l.version:
			return errOtherShipper
		}
	}
	b.mayBeCommitted = true
	writers, err := l.writeBatch(ctx, b)
	if err == nil {
		err = store.Commit(ctx, writers...)
	}
	if err != nil {
		for _, w := range writers {
			_ = w.Abort() // does nothing for writers that were committed
		}
		return err
	}
	info, err := store.Stat(ctx, l.positionPath())
	if err != nil {
		return err
	}
	l.recordCommitted(info.Version)
	return nil
}

func (l *setShipper) recordCommitted(version uint64) {
	c := &l.shipper.counts
	c.lines.Add(l.pending.lines)
	c.bytes.Add(l.pending.read)
	l.version, l.pending = version, nil
	l.skipRemoved()
}

// writeBatch durably writes the rows and the position to the store. The caller must commit or abort
// the returned writers.
func (l *setShipper) writeBatch(ctx context.Context, b *batch) (list []*sdfs.Writer, err error) {
	w, err := l.shipper.cfg.Files.Create(ctx, l.positionPath(), sdfs.Replace)
	if err != nil {
		return nil, err
	}
	w.RequireVersion(l.version)
	list = append(list, w)
	texts := [][]byte{b.position}
	for name, rows := range b.files {
		w, err := l.shipper.cfg.Files.CreatePiece(ctx, name, 1)
		if err != nil {
			return list, err
		}
		list, texts = append(list, w), append(texts, rows)
	}
	errs := make([]error, len(list))
	var all sync.WaitGroup
	free := make(chan struct{}, parallelWrites)
	for i, w := range list {
		free <- struct{}{}
		all.Go(func() {
			defer func() { <-free }()
			if _, errs[i] = w.Write(texts[i]); errs[i] == nil {
				errs[i] = w.End()
			}
		})
	}
	all.Wait()
	return list, errors.Join(errs...)
}

// parallelWrites is the number of files in a batch that are written concurrently, so that their
// waits for the disk overlap.
const parallelWrites = 16
