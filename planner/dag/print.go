package dag

import (
	"fmt"
	"strings"

	"github.com/rainsql/rainsql/internal/human"
	"github.com/rainsql/rainsql/internal/tree"
)

// String formats the graph as shown by EXPLAIN. It lists each stage with its operators from last to
// first.
func (g *Graph) String() string {
	var sb strings.Builder
	for _, st := range g.Stages {
		sb.WriteString(st.Title() + "\n")
		for _, e := range st.Outputs {
			sb.WriteString("  " + e.Describe() + "\n")
		}
		st.Walk(func(before string, op int) { sb.WriteString("  " + before + Describe(st.Ops[op].Spec) + "\n") })
	}
	return sb.String()
}

// Title returns a heading with the stage's ID and number of tasks.
func (st *Stage) Title() string {
	return fmt.Sprintf("stage %d: %s", st.ID, human.Count(int64(st.Tasks), "task"))
}

// Walk visits the operators of a stage as a tree, starting at the root. The callback also receives
// the prefix that draws the tree on the operator's line.
func (st *Stage) Walk(visit func(before string, op int)) {
	tree.Walk(len(st.Ops)-1, func(op int) []int { return st.Ops[op].Inputs }, visit)
}

// Describe returns a one-line description of the edge's kind and destination.
func (e Edge) Describe() string { return e.describe(nil) }

func (e Edge) describe(names []string) string {
	s := "=> " + string(e.Kind)
	switch e.Kind {
	case Hash, KeyGroup:
		s += " on " + positions(e.Keys, names)
	case Merge:
		s += " by " + sortText(e.Sort, names)
	}
	if e.Spool {
		s += ", spooled,"
	}
	return fmt.Sprintf("%s to stage %d", s, e.To)
}

func positions(cols []int, names []string) string {
	list := make([]string, len(cols))
	for i, c := range cols {
		list[i] = columnLabel(names, c)
	}
	return strings.Join(list, ", ")
}

func sortText(keys []SortKey, names []string) string {
	list := make([]string, len(keys))
	for i, k := range keys {
		list[i] = columnLabel(names, k.Column)
		if k.Desc {
			list[i] += " DESC"
		}
		if k.NullsFirst {
			list[i] += " NULLS FIRST"
		}
	}
	return strings.Join(list, ", ")
}

// Describe returns a one-line description of an operator, with columns shown as input positions.
func Describe(s Spec) string { return s.describe(inputNames{}) }
