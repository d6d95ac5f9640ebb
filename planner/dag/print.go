package dag

import (
	"fmt"
	"strings"

	"github.com/rainsql/rainsql/internal/human"
	"github.com/rainsql/rainsql/internal/tree"
)

// String prints the graph stage by stage, each as its operators from the last
// to the first, as EXPLAIN shows it and tests compare it.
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

// Title names a stage, and how many tasks run it.
func (st *Stage) Title() string {
	return fmt.Sprintf("stage %d: %s", st.ID, human.Count(int64(st.Tasks), "task"))
}

// Walk visits the operators of a stage as a tree, from the last to the first,
// with the text that stands before each on its line.
func (st *Stage) Walk(visit func(before string, op int)) {
	tree.Walk(len(st.Ops)-1, func(op int) []int { return st.Ops[op].Inputs }, visit)
}

// Describe is an edge on one line: how rows move, and where to.
func (e Edge) Describe() string { return e.describe(nil) }

func (e Edge) describe(names []string) string {
	s := "=> " + string(e.Kind)
	switch e.Kind {
	case Hash:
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

// Describe is an operator on one line, with columns as positions in its input.
func Describe(s Spec) string { return s.describe(inputNames{}) }
