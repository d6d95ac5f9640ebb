package dag

import (
	"fmt"

	"github.com/rainsql/rainsql/expr/types"
)

// Sort is a stable sort of all rows.
type Sort struct {
	Keys []SortKey `json:"keys"`
}

func (s *Sort) check(_ *graphChecker, in []types.Type) ([]types.Type, error) {
	if len(s.Keys) == 0 {
		return nil, fmt.Errorf("sort has no keys")
	}
	return in, checkSortKeys(s.Keys, in)
}

func (s *Sort) describe(in inputNames) string { return "sort " + sortText(s.Keys, in.first) }

// TopK outputs the first Count rows of a stable sort by Keys.
type TopK struct {
	Keys  []SortKey `json:"keys"`
	Count int64     `json:"count"`
}

func (s *TopK) check(_ *graphChecker, in []types.Type) ([]types.Type, error) {
	if s.Count < 0 || len(s.Keys) == 0 {
		return nil, fmt.Errorf("invalid top-k of %d rows with %d sort keys", s.Count, len(s.Keys))
	}
	return in, checkSortKeys(s.Keys, in)
}

func (s *TopK) describe(in inputNames) string {
	return fmt.Sprintf("top %d by %s", s.Count, sortText(s.Keys, in.first))
}
