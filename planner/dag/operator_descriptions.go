package dag

import "fmt"

// OperatorDescriptions holds a one-line description of each operator and exchange in a graph.
// Columns are shown by name where known, and otherwise by position.
type OperatorDescriptions struct {
	Ops   [][]string // indexed by stage, then by position in Stage.Ops
	Edges [][]string // indexed by stage, then by position in Stage.Outputs
}

// DescribeOperators describes a graph for human readers. It is like Describe, but shows column
// names. The positions that Describe shows are shorter and distinguish columns with the same name.
func DescribeOperators(g *Graph) OperatorDescriptions {
	l := OperatorDescriptions{Ops: make([][]string, len(g.Stages)), Edges: make([][]string, len(g.Stages))}
	sent := map[int][]string{} // column names, by edge ID
	from := map[int]int{}      // producing stage, by edge ID
	for i, st := range g.Stages {
		out := make([][]string, len(st.Ops))
		for j, o := range st.Ops {
			var in inputNames
			if len(o.Inputs) > 0 {
				in.first = out[o.Inputs[0]]
			}
			if len(o.Inputs) > 1 {
				in.second = out[o.Inputs[1]]
			}
			text := o.Spec.describe(in)
			switch s := o.Spec.(type) {
			case *Receive:
				out[j], text = sent[s.Edge], fmt.Sprintf("receive from stage %d", from[s.Edge])
			case interface{ columnNames(inputNames) []string }:
				out[j] = s.columnNames(in)
			default:
				out[j] = in.first
			}
			l.Ops[i] = append(l.Ops[i], text)
		}
		for _, e := range st.Outputs {
			sent[e.ID], from[e.ID] = out[len(out)-1], st.ID
			l.Edges[i] = append(l.Edges[i], e.describe(sent[e.ID]))
		}
	}
	return l
}

// inputNames holds the known column names of an operator's inputs. A name may be empty, and a list
// may be shorter than the input.
type inputNames struct{ first, second []string }

// columnLabel returns the name of column c, or its position if it has no name.
func columnLabel(names []string, c int) string {
	if c < len(names) && names[c] != "" {
		return names[c]
	}
	return fmt.Sprintf("#%d", c)
}
