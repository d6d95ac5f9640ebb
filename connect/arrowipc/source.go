package arrowipc

import (
	"context"
	"errors"
	"io"
	"math"
	"slices"
	"sync"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/expr/types"
)

// splitBytes is the default split size. A larger record batch forms a split by itself.
const splitBytes = 8 << 20

// Source reads one Arrow file or stream. It implements connect.Source.
type Source struct {
	in      scan.Input
	display string
	cols    []*field
	schema  types.Schema
	recast  []bool // columns that are cast to a different type
	isFile  bool
	start   int64 // for a stream, the offset of the first message after the schema
	dicts   []block
	blocks  []block // for a file, the record batches

	nulls   sync.Once
	allNull []bool // indexed by column; initialized by nulls.Do

	mu    sync.Mutex
	first []int64 // first row number of each block, for the blocks computed so far
}

// Schema returns the columns of the file.
func (s *Source) Schema() types.Schema { return slices.Clone(s.schema) }

// Size returns the length of the file, or -1 if it is unknown.
func (s *Source) Size() int64 { return s.in.Size() }

// Close closes the file. Batches remain valid afterward.
func (s *Source) Close() error { return s.in.Close() }

func isEnd(err error) bool { return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) }

// Splits groups consecutive record batches into splits of about the target size in bytes, or 8 MB
// if the target is 0. A stream is a single split.
func (s *Source) Splits(target int64) ([]connect.Split, error) {
	if !s.isFile {
		size := s.in.Size()
		return []connect.Split{{File: s.display, Length: max(size, -1)}}, nil
	}
	if target <= 0 {
		target = splitBytes
	}
	splits := []connect.Split{}
	for i, b := range s.blocks {
		if i > 0 {
			last := &splits[len(splits)-1]
			if together := b.off + b.size - last.Offset; together <= target {
				last.Length = together
				continue
			}
		}
		splits = append(splits, connect.Split{Ordinal: len(splits), File: s.display, Offset: b.off, Length: b.size})
	}
	return splits, nil
}

// Open returns a reader for a split.
func (s *Source) Open(ctx context.Context, split connect.Split, sc connect.Scan) (connect.Reader, error) {
	r, err := newReader(ctx, s, sc)
	if err != nil {
		return nil, err
	}
	if !s.isFile {
		if in, ok := s.in.(interface{ Interrupt() }); ok && s.in.Size() < 0 {
			// without this, a read from an idle pipe would still block after the query has ended
			context.AfterFunc(ctx, in.Interrupt)
		}
		r.pos, r.end = s.start, math.MaxInt64
		return r, nil
	}
	from := slices.IndexFunc(s.blocks, func(b block) bool { return b.off == split.Offset })
	to := max(from, 0)
	for to < len(s.blocks) && s.blocks[to].off+s.blocks[to].size <= split.Offset+split.Length {
		to++
	}
	if from < 0 || to == from {
		return nil, &connect.Error{
			File: s.display, Msg: "the file has changed since it was opened", Hint: "run the query again",
		}
	}
	r.block, r.lastBlock = from, to
	return r, nil
}

// firstRow returns the 0-based row number of the first row in a block. It reads the headers of the
// preceding blocks and caches the results.
func (s *Source) firstRow(block int, read *int64) (int64, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.first == nil {
		s.first = []int64{0}
	}
	for len(s.first) <= block {
		k := len(s.first) - 1
		h, err := s.batchHead(s.blocks[k].off, read)
		if err != nil {
			return 0, err
		}
		s.first = append(s.first, s.first[k]+h.rows)
	}
	return s.first[block], nil
}

// batchHead reads the header of the record batch at off.
func (s *Source) batchHead(off int64, read *int64) (*batchHead, error) {
	m, err := readMessage(input{in: s.in, read: read}, off)
	if err != nil {
		return nil, err
	}
	if m == nil || m.kind != batchMessage {
		return nil, errors.New("the index points to a message that is not a record batch")
	}
	return newBatchHead(m, m.header)
}
