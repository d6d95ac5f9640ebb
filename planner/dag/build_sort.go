package dag

import (
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/logical"
)

// buildSort sorts in every task and merges the results. If count >= 0, it keeps only the first
// count rows after skipping the offset.
func (b *builder) buildSort(s *stageOutput, by []logical.SortKey, count, offset int64) *stageOutput {
	keys := b.sortKeys(s, by)
	parallel := s.stage.Tasks > 1
	width := len(s.cols)
	switch {
	case s.hasPosition:
		width--
		keys = append(keys, SortKey{Column: width})
	case parallel && s.inFile:
		s.addOperator(&Position{})
		s.cols = append(append([]logical.Column(nil), s.cols...),
			logical.Column{ID: -1, Name: "position", Type: types.INT})
		keys = append(keys, SortKey{Column: width})
	}
	if count >= 0 {
		s.addOperator(&TopK{Keys: keys, Count: count + offset})
	} else {
		s.addOperator(&Sort{Keys: keys})
	}
	s.inFile, s.hasPosition = false, false
	if parallel {
		s = b.addExchange(s, 1, Edge{Kind: Merge, Sort: keys})
	}
	if count >= 0 && (parallel || offset > 0) {
		s.addOperator(&Limit{Count: count, Offset: offset})
	}
	if len(s.cols) > width {
		s.cols = s.cols[:width]
		s.addOperator(identityProject(s.cols))
	}
	return s
}

func (b *builder) buildLimit(n *logical.Limit) *stageOutput {
	s := b.buildWithPosition(n.Input)
	if s.stage.Tasks > 1 {
		if n.Count >= 0 && n.Count+n.Offset >= 0 {
			s.addOperator(&Limit{Count: n.Count + n.Offset})
		}
		s = b.gatherInOneTask(s)
	}
	return s.addOperator(&Limit{Count: n.Count, Offset: n.Offset})
}
