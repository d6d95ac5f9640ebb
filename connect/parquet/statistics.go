package parquet

import (
	"math"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/parquet/internal/meta"
	"github.com/rainsql/rainsql/expr/types"
)

// valueExtent summarizes the footer statistics of a leaf.
type valueExtent struct {
	least, most float64 // unknown if least > most
	texts       float64 // distinct count estimated from the largest dictionary; 0 if unknown
}

// Rows implements connect.Statistics.
func (s *Source) Rows() (n int64) {
	for _, g := range s.groups {
		n += g.Rows
	}
	return n
}

// ValueRange implements connect.Statistics.
func (s *Source) ValueRange(column int) (least, most float64, ok bool) {
	found, ok := s.extentOf(column)
	return found.least, found.most, ok && found.least <= found.most
}

// DistinctTexts implements connect.Statistics.
func (s *Source) DistinctTexts(column int) (float64, bool) {
	found, ok := s.extentOf(column)
	return found.texts, ok && found.texts > 0
}

// SplitRange implements connect.SplitStatistics.
func (s *Source) SplitRange(split connect.Split, c connect.Column) (least, most float64, ok bool) {
	least, most = math.Inf(1), math.Inf(-1)
	add := func(from, to float64) { least, most = min(least, from), max(most, to) }
	for _, g := range s.groupsOf(split) {
		switch {
		case c.Pseudo == connect.PseudoOffset:
			add(float64(g.first), float64(g.first+g.Rows-1))
		case c.Pseudo == connect.PseudoLine:
			add(float64(g.first+1), float64(g.first+g.Rows))
		case c.Pseudo != "" || c.Index >= len(s.cols) || s.recast[c.Index] || s.cols[c.Index].leaf == nil ||
			s.cols[c.Index].leaf.nested:
			return 0, 0, false
		default:
			l := s.cols[c.Index].leaf
			known := true
			err := g.Chunks(func(k int, m *meta.Chunk) error {
				if k != l.index || m.Stats.Nulls == m.Values {
					return nil
				}
				from, ok1 := l.number(m.Stats.Min, m.Stats.OldMin)
				to, ok2 := l.number(m.Stats.Max, m.Stats.OldMax)
				known = ok1 && ok2
				add(from, to)
				return nil
			})
			if err != nil || !known {
				return 0, 0, false
			}
		}
	}
	return least, most, least <= most
}

func (s *Source) extentOf(column int) (valueExtent, bool) {
	if column < 0 || column >= len(s.cols) || s.recast[column] {
		return valueExtent{}, false
	}
	n := s.cols[column]
	if n.leaf == nil || n.leaf.nested || n.unsupported != "" {
		return valueExtent{}, false
	}
	s.spread.Do(s.readValueRanges)
	return s.spreads[n.leaf.index], true
}

// maxGroupsForStatistics limits the number of column chunks whose statistics are read. Reading that
// many takes about a millisecond. For larger files, the row groups are sampled, always including
// the last one.
const maxGroupsForStatistics = 5000

func (s *Source) readValueRanges() {
	s.spreads = make([]valueExtent, len(s.leaves))
	for i := range s.spreads {
		s.spreads[i] = valueExtent{least: math.Inf(1), most: math.Inf(-1)}
	}
	unknown := make([]bool, len(s.leaves))
	n := min(len(s.groups), max(1, maxGroupsForStatistics/max(1, len(s.leaves))))
	for i := range n {
		g := s.groups[len(s.groups)-1-i*len(s.groups)/n]
		err := g.Chunks(func(k int, c *meta.Chunk) error {
			if c.Stats.Nulls == c.Values {
				return nil
			}
			if isText(s.leaves[k].typ) {
				s.spreads[k].texts = max(s.spreads[k].texts, estimateTexts(c))
				return nil
			}
			least, ok1 := s.leaves[k].number(c.Stats.Min, c.Stats.OldMin)
			most, ok2 := s.leaves[k].number(c.Stats.Max, c.Stats.OldMax)
			unknown[k] = unknown[k] || !ok1 || !ok2
			s.spreads[k].least, s.spreads[k].most = min(s.spreads[k].least, least), max(s.spreads[k].most, most)
			return nil
		})
		if err != nil {
			return
		}
	}
	for k := range unknown {
		if unknown[k] {
			s.spreads[k] = valueExtent{least: 1}
		}
	}
}

// number decodes a min or max statistic as a number, falling back to the deprecated statistics of
// old writers.
func (l *leaf) number(b, old []byte) (float64, bool) {
	if b == nil && l.hasSignedStatistics() {
		b = old
	}
	switch {
	case b == nil:
		return 0, false
	case l.typ.Kind == types.Decimal:
		v, ok := l.decimal(b)
		return v.ToFloat64(int32(l.typ.Scale)), ok
	case l.typ.IsFloat():
		return l.float(b)
	case l.typ.IsInt() || l.typ.IsTemporal():
		v, ok := l.integer(b)
		return float64(v), ok
	}
	return 0, false
}

// estimateTexts estimates the number of strings in a chunk's dictionary from the dictionary's size
// and the lengths of the minimum and maximum values. It assumes that large dictionaries compress to
// half their size, which is typical.
func estimateTexts(c *meta.Chunk) float64 {
	const header, long = 25, 200
	size := c.DataPage - c.Dictionary - header
	if c.Dictionary <= 0 || size <= 0 || c.Stats.Min == nil || c.Stats.Max == nil {
		return 0
	}
	if size > long {
		size *= 2
	}
	return max(1, float64(size)/(4+float64(float64(len(c.Stats.Min)+len(c.Stats.Max))/2)))
}

// BytesOf implements connect.ColumnSizes.
func (s *Source) BytesOf(columns []int) (sum int64) {
	wanted := map[int]bool{}
	for _, i := range columns {
		for _, l := range leavesOf(s.cols[i], nil) {
			wanted[l.index] = true
		}
	}
	for _, g := range s.groups {
		_ = g.Chunks(func(k int, c *meta.Chunk) error { // the metadata was validated when the file was opened
			if wanted[k] {
				sum += c.Compressed
			}
			return nil
		})
	}
	return sum
}
