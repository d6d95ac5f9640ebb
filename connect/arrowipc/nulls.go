package arrowipc

import "github.com/rainsql/rainsql/expr/types"

// AllNull reports whether a column is known to contain only NULLs. The type of such a column is not
// meaningful, because writers choose it arbitrarily. The record batches of a stream are not
// examined.
func (s *Source) AllNull(column int) bool {
	if s.cols[column].typ.Kind == types.Null || s.cols[column].layout == noValues {
		return true
	}
	s.nulls.Do(s.countNulls)
	return s.allNull[column]
}

// countNulls reads record batch headers until it has seen a non-NULL value in every column.
func (s *Source) countNulls() {
	s.allNull = make([]bool, len(s.cols))
	if !s.isFile {
		return
	}
	candidates := make([]bool, len(s.cols))
	for i := range candidates {
		candidates[i] = true
	}
	left := len(candidates)
	for _, b := range s.blocks {
		var read int64
		h, err := s.batchHead(b.off, &read)
		if err != nil {
			return
		}
		var at bufferCounts
		for i, f := range s.cols {
			if at.nodes >= h.nodes.Len() {
				return
			}
			if nulls := h.nodes.Int64(at.nodes, 8); candidates[i] && nulls != h.nodes.Int64(at.nodes, 0) {
				candidates[i] = false
				left--
			}
			if at, err = h.skip(f, at); err != nil {
				return
			}
		}
		if left == 0 {
			return
		}
	}
	s.allNull = candidates
}
