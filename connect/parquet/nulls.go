package parquet

import "github.com/rainsql/rainsql/connect/parquet/internal/meta"

// AllNull reports whether the footer shows that a column contains only NULLs. The type of such a
// column is not meaningful, because writers choose it arbitrarily.
func (s *Source) AllNull(column int) bool {
	s.values.Do(s.findValues)
	n := s.cols[column]
	return n.leaf != nil && !n.leaf.nested && !s.hasValues[n.leaf.index]
}

// findValues determines which leaves may have non-NULL values.
func (s *Source) findValues() {
	s.hasValues = make([]bool, len(s.leaves))
	left := len(s.leaves)
	for _, g := range s.groups {
		err := g.Chunks(func(k int, c *meta.Chunk) error {
			if !s.hasValues[k] && c.Stats.Nulls != c.Values && s.leaves[k].elem.Logical != meta.Unknown {
				s.hasValues[k] = true
				left--
			}
			return nil
		})
		if err != nil {
			for k := range s.hasValues {
				s.hasValues[k] = true // if the metadata is unreadable, assume the leaf has values
			}
		}
		if left == 0 || err != nil {
			return
		}
	}
}
