package dag

// Targets returns the paths that the graph writes, in stage order. The prefix of its state files
// comes last.
func (g *Graph) Targets() []string {
	var list []string
	for _, st := range g.Stages {
		if s, ok := st.lastOperator().(*Sink); ok {
			list = append(list, s.Path)
		}
	}
	if g.State != nil {
		list = append(list, g.State.Prefix)
	}
	return list
}

// ReturnsRows reports whether the graph returns rows to its caller.
func (g *Graph) ReturnsRows() bool {
	for _, st := range g.Stages {
		if st.ReturnsRows() {
			return true
		}
	}
	return false
}

// ReturnsRows reports whether the stage's rows go to the caller.
func (st *Stage) ReturnsRows() bool {
	_, ok := st.lastOperator().(*Result)
	return ok
}

func (st *Stage) lastOperator() Spec { return st.Ops[len(st.Ops)-1].Spec }
