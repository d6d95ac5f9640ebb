package dag

import (
	"fmt"
	"testing"

	"github.com/rainsql/rainsql/planner/logical"
)

// TestFind checks column lookups in a wide output, including after the column list changes.
func TestFind(t *testing.T) {
	s := &stageOutput{}
	for n := range 5 * fewColumns {
		if n == 3*fewColumns {
			s.cols = s.cols[:fewColumns+1]
		}
		s.cols = append(s.cols, logical.Column{ID: 1000 + n, Name: fmt.Sprint(n)}, logical.Column{ID: -1})
		if got := s.position(1000 + n); got != len(s.cols)-2 {
			t.Fatalf("column %d of %d is found at %d", len(s.cols)-2, len(s.cols), got)
		}
		if s.position(7) != -1 || s.position(-1) != 1 {
			t.Fatal("a column that is not there, or not the first of two")
		}
	}
}
