package dag

import "fmt"

// OperatorDescriptions are the operators and the exchanges of a graph, each on one line, with
// the names of columns where they are known in place of their positions.
type OperatorDescriptions struct {
	Ops   [][]string // by stage, then as in its Ops
	Edges [][]string // by stage, then as in its Outputs
}

// DescribeOperators describes a graph to people. It is as Describe says, which is shorter
// and tells columns of one name apart.
func DescribeOperators(g *Graph) OperatorDescriptions {
	l := OperatorDescriptions{Ops: make([][]string, len(g.Stages)), Edges: make([][]string, len(g.Stages))}
	sent := map[int][]string{} // names of the columns that an edge carries
	from := map[int]int{}      // the stage at its beginning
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

// inputNames holds the column names of an operator's inputs, as far as they are known. A name may be
// empty, and a list may end early.
type inputNames struct{ first, second []string }

// columnLabel is the name of a column, or its position if it has none.
func columnLabel(names []string, c int) string {
	if c < len(names) && names[c] != "" {
		return names[c]
	}
	return fmt.Sprintf("#%d", c)
}
