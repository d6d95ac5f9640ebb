package parquet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/arrowipc/recast"
	"github.com/rainsql/rainsql/connect/infer"
	"github.com/rainsql/rainsql/connect/parquet/internal/meta"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec/recycle"
)

// Source reads one Parquet file. It implements connect.Source.
type Source struct {
	*fileLayout
	in        scan.Input
	display   string
	cols      []*node
	leaves    []*leaf
	schema    types.Schema
	recast    []bool // columns that are cast to a different type
	values    sync.Once
	hasValues []bool // indexed by leaf; initialized by values.Do
	sifted    filterPayoff
	pools     recycle.Pools // buffer pools shared by the readers
	readers   atomic.Int64  // number of open readers
}

// A fileLayout holds everything that depends only on a file's footer and size. Sources share it
// through connect.SampleCache, so it must not be modified after the file is opened.
type fileLayout struct {
	elements  []meta.Element
	groups    []group
	orders    []bool
	createdBy string
	table     string // the table definition in the footer
	unused    int64  // bytes that belong to neither a row group nor the footer
	spread    sync.Once
	spreads   []valueExtent // indexed by leaf; initialized by spread.Do
}

// filterPayoff tracks, across all readers, whether evaluating conditions before reading the other
// columns has recently saved work.
type filterPayoff struct {
	// increases by 1 for each attempt that saved nothing; decreases by 8 for each that saved a
	// batch
	misses atomic.Int64
	left   atomic.Int64 // batches read while filtering was suspended
}

// isWorthwhile reports whether to filter the next batch. If filtering rarely helps, it is still
// tried occasionally, because a connect.Bound in the conditions may have tightened.
func (s *filterPayoff) isWorthwhile() bool { return s.misses.Load() < 16 || s.left.Add(1)%32 == 0 }

// record updates the statistics after an attempt. The argument named saved indicates that filtering
// avoided reading a batch.
func (s *filterPayoff) record(saved bool) {
	switch misses := s.misses.Load(); {
	case !saved:
		s.misses.Store(min(misses+1, 16))
	default:
		s.misses.Store(max(misses-8, -64))
	}
}

// group is a non-empty row group.
type group struct {
	meta.Group
	first          int64 // 0-based number of the group's first row in the file
	offset, length int64 // byte range in the file
}

// Schema returns the columns of the file.
func (s *Source) Schema() types.Schema { return slices.Clone(s.schema) }

// Size returns the length of the file.
func (s *Source) Size() int64 { return s.in.Size() }

// Close closes the file. Batches remain valid afterward.
func (s *Source) Close() error {
	s.pools.Close()
	return s.in.Close()
}

// Planning and scanning read the metadata of each column chunk several times, so the decoded
// metadata is cached, up to a size of about 1 MB. It is not cached if the file has so few row
// groups that caching would save little.
const (
	minDecodedGroups = 8
	maxDecodedChunks = 4096
)

// listGroups validates the row groups against the schema and the file size, and records their byte
// ranges.
func (s *Source) listGroups(f *meta.File) error {
	first := int64(0)
	for i, g := range f.Groups {
		if len(f.Groups) >= minDecodedGroups && (i+1)*len(s.leaves) <= maxDecodedChunks {
			g.KeepDecoded(len(s.leaves))
		}
		own := group{Group: g, first: first, offset: math.MaxInt64}
		end, columns := int64(0), 0
		err := g.Chunks(func(k int, c *meta.Chunk) error {
			columns++
			if k >= len(s.leaves) {
				return fmt.Errorf("it has more than the %d columns in the schema", len(s.leaves))
			}
			if g.Rows == 0 {
				return nil // writers disagree about the offsets of empty chunks
			}
			if err := s.checkChunk(s.leaves[k], g.Rows, c); err != nil {
				return err
			}
			from, to := c.Extent()
			own.offset, end = min(own.offset, from), max(end, to)
			return nil
		})
		switch {
		case errors.Is(err, errEncrypted):
			return encrypted(s.display)
		case err == nil && columns != len(s.leaves):
			err = fmt.Errorf("it has %d columns, but the schema has %d", columns, len(s.leaves))
		case g.Rows > math.MaxInt64-first:
			err = errors.New("the row count overflows")
		}
		if err != nil {
			return damaged(s.display, fmt.Sprintf("the metadata of row group %d is damaged: %v", i, err))
		}
		if g.Rows == 0 {
			continue
		}
		own.length = end - own.offset
		first += g.Rows
		if columns == 0 {
			own.offset, own.length = int64(len(s.groups)), 1 // the offset only needs to be unique
		}
		s.groups = append(s.groups, own)
	}
	if first != f.Rows {
		return damaged(s.display, fmt.Sprintf("the row groups have %d rows, but the footer declares %d", first, f.Rows))
	}
	return s.checkOverlap()
}

// leastPage is the minimum size of a data page in bytes, which is the size of the smallest page
// header: seven numbers in two structs. Such a page can declare up to math.MaxInt32 values, because
// values take almost no space if they are all equal or NULL.
const leastPage = 16

var errEncrypted = errors.New("encrypted")

func (s *Source) checkChunk(l *leaf, rows int64, c *meta.Chunk) error {
	switch {
	case c.Encrypted || !c.HasMeta:
		return errEncrypted
	case c.Elsewhere:
		return fmt.Errorf("column %q is stored in another file", l.elem.Name)
	case c.Physical != l.elem.Physical:
		return fmt.Errorf("the type of column %q does not match the schema", l.elem.Name)
	case c.Values < 0 || l.maxRep == 0 && c.Values != rows || c.Values < rows:
		return fmt.Errorf("column %q declares %d values for %d rows", l.elem.Name, c.Values, rows)
	}
	size := s.in.Size()
	if from, _ := c.Extent(); from < 0 || c.Compressed < 0 || from > size || c.Compressed > size-from {
		return fmt.Errorf("the data of column %q is not within the file", l.elem.Name)
	}
	if c.Values/math.MaxInt32 > c.Compressed/leastPage {
		return fmt.Errorf("column %q declares %d values, which cannot fit in %d bytes",
			l.elem.Name, c.Values, c.Compressed)
	}
	return nil
}

// checkOverlap verifies that the row groups do not overlap, so that each can be identified by its
// offset.
func (s *Source) checkOverlap() error {
	sorted := slices.Clone(s.groups)
	slices.SortFunc(sorted, func(a, b group) int { return cmp.Compare(a.offset, b.offset) })
	for i := 1; i < len(sorted); i++ {
		if sorted[i].offset < sorted[i-1].offset+sorted[i-1].length || sorted[i].offset == sorted[i-1].offset {
			return damaged(s.display, "the row groups overlap")
		}
	}
	return nil
}

// override applies the types in the columns option.
func (s *Source) override(o connect.Options) error {
	s.recast = make([]bool, len(s.schema))
	natural := slices.Clone(s.schema)
	if err := infer.OverrideTypes(s.schema, o); err != nil {
		return err
	}
	for i, f := range s.schema {
		n := s.cols[i]
		if f.Type.Equal(natural[i].Type) || n.unsupported != "" {
			s.schema[i].Type = natural[i].Type
			continue
		}
		if n.leaf != nil && n.leaf.finish == nil && isText(f.Type) && isText(n.typ) {
			n.leaf.leafReading = texts(f.Type,
				int(n.leaf.elem.Length)*boolToInt(n.leaf.elem.Physical == meta.FixedByteArray))
			n.typ = f.Type
			continue
		}
		if !recast.CanCast(n.typ, f.Type) {
			return &connect.Error{
				Column: f.Name, Msg: fmt.Sprintf("stored as %s and cannot be read as %s", n.typ, f.Type),
				Hint: "remove it from the columns option and use CAST in the query",
			}
		}
		s.recast[i] = true
	}
	return nil
}

func isText(t types.Type) bool { return t.Kind == types.String || t.Kind == types.Bytes }

// Splits returns one split per row group. Adjacent row groups are merged if their total size is at
// most the target size in bytes.
func (s *Source) Splits(target int64) ([]connect.Split, error) {
	splits := make([]connect.Split, 0, len(s.groups))
	for i, g := range s.groups {
		if i > 0 {
			last := &splits[len(splits)-1]
			together := g.offset + g.length - last.Offset
			if target > 0 && g.offset >= last.Offset+last.Length && together <= target {
				last.Length = together
				continue
			}
		}
		splits = append(splits, connect.Split{
			Ordinal: len(splits), File: s.display, Offset: g.offset, Length: g.length,
		})
	}
	return splits, nil
}

// Open returns a reader for a split.
func (s *Source) Open(ctx context.Context, split connect.Split, sc connect.Scan) (connect.Reader, error) {
	from, to := s.findGroups(split)
	if from == to {
		return nil, &connect.Error{
			File: s.display, Msg: "the file has changed since it was opened", Hint: "run the query again",
		}
	}
	return newReader(ctx, s, from, to, sc)
}

// findGroups returns the range [from, to) of the row groups in a split. The range is empty if the
// file has no such split.
func (s *Source) findGroups(split connect.Split) (from, to int) {
	from = slices.IndexFunc(s.groups, func(g group) bool { return g.offset == split.Offset })
	if from < 0 {
		return 0, 0
	}
	// The row groups of a split have ascending offsets. Another group may be stored between them in
	// the file. If it appears later in the footer, it belongs to another split.
	to, reached, end := from, split.Offset, split.Offset+split.Length
	for to < len(s.groups) && s.groups[to].offset >= reached && s.groups[to].offset+s.groups[to].length <= end {
		reached = s.groups[to].offset + s.groups[to].length
		to++
	}
	if to == from || reached != end {
		return 0, 0
	}
	return from, to
}

func (s *Source) groupsOf(split connect.Split) []group {
	from, to := s.findGroups(split)
	return s.groups[from:to]
}
