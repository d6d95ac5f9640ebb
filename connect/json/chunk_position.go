package json

import (
	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/column"
	"github.com/rainsql/rainsql/connect/scan"
)

// chunkPosition tracks a position in a chunk. All the walkers over JSON values use it.
type chunkPosition struct {
	frames valueFinder
	data   []byte
	last   bool
	pos    int // offset at which to look for the next value
	from   int // offset of the current value
}

// Begin starts walking a chunk.
func (w *chunkPosition) Begin(c scan.Chunk) (b scan.ChunkSummary) {
	w.data, w.last = c.Data, c.Last
	b, w.pos = scan.FindFirstLineOnly(c)
	return b
}

// At returns the offset of the next row.
func (w *chunkPosition) At() int { return w.pos }

// Close does nothing.
func (w *chunkPosition) Close() {}

// nextValue consumes and returns the next value, which is empty for a blank line. The result named
// more is false if the chunk has no more values.
func (w *chunkPosition) nextValue(limit int) (value []byte, more bool, err error) {
	f, fault := w.frames.next(w.data, w.pos, limit, w.last)
	w.pos = f.next
	if fault != nil {
		return nil, false, &scan.Fault{At: fault.at, Err: connect.Error{Msg: "invalid JSON: " + fault.msg}}
	}
	if !f.whole {
		return nil, false, nil
	}
	w.from = f.start
	value = w.data[f.start:f.end]
	if skipSpace(value, 0) == len(value) {
		return nil, true, nil
	}
	return value, true, nil
}

// rawWalker returns the raw text of each value in a single column. It is used for sampling.
type rawWalker struct{ chunkPosition }

// Rows locates at most the given number of values.
func (w *rawWalker) Rows(out *column.Spans, max, limit int) (more bool, err error) {
	out.Rows = 0
	for out.Rows < max {
		value, more, err := w.nextValue(limit)
		if !more || err != nil {
			return false, err
		}
		if len(value) == 0 {
			continue
		}
		out.Starts[out.Rows] = uint32(w.from)
		out.Cols[0][out.Rows] = column.NewSpan(w.from, w.from+len(value), column.Quoted)
		out.Rows++
	}
	return true, nil
}

// Count is never called, because sampling always reads the values.
func (w *rawWalker) Count(*column.Spans, int) (rows int, err error) { return 0, nil }
