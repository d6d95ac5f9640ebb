package analyze

import (
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// A Name describes a column that is in scope, for completion.
type Name struct {
	Table  string // table qualifier; may be empty
	Name   string
	Type   types.Type // NULL if unknown
	Hidden bool       // a pseudo-column or other column that * omits
	Twice  bool       // the unqualified name is ambiguous
}

// Names returns, in order, the columns that are in scope at the end of the last pipeline in pipes.
// The earlier elements of pipes are the pipelines that enclose it, outermost first. Their columns
// are listed after the last pipeline's columns. Verbs with errors are skipped where possible.
func (a *Analyzer) Names(pipes []*ast.Pipeline) (names []Name) {
	a.guard(func() { names = a.bindNames(pipes) })
	return names
}

func (a *Analyzer) bindNames(pipes []*ast.Pipeline) []Name {
	a.resetStatement()
	var names []Name
	for _, p := range pipes {
		a.statement = p
		a.allowText(p)
		s := a.bindPrefix(p)
		own := make([]Name, 0, len(s.entries))
		ids, twice := map[string]int{}, map[string]bool{}
		for _, e := range s.entries {
			if id, ok := ids[e.name]; ok && id != e.col.ID && !e.hidden {
				twice[e.name] = true
			}
			if !e.hidden {
				ids[e.name] = e.col.ID
			}
		}
		for _, e := range s.entries {
			n := Name{
				Table: e.table, Name: e.name, Type: e.col.Type, Hidden: e.hidden, Twice: twice[e.name] && !e.hidden,
			}
			if e.poison {
				n.Type = types.NULL
			}
			own = append(own, n)
		}
		names = append(own, names...)
		a.outer = append(a.outer, &outerTable{scope: s})
	}
	a.outer = nil
	return names
}

// bindPrefix binds as much of p as possible. It skips any verb whose errors would leave the columns
// unknown.
func (a *Analyzer) bindPrefix(p *ast.Pipeline) *scope {
	t := &boundTable{node: &logical.Values{Rows: 1}, scope: &scope{}}
	if p.From != nil {
		t = a.bindSource(p.From)
	}
	if t.scope.poison {
		return &scope{}
	}
	for _, v := range p.Verbs {
		if a.ctx.Err() != nil {
			break
		}
		next := *t
		next.scope = t.scope.clone()
		if a.bindVerb(&next, v); !next.scope.poison {
			t = &next
		}
		a.reservePlan(t.node)
	}
	return t.scope
}

// Lets returns the sorted names of all LET definitions.
func (e *Env) Lets() []string {
	names := make([]string, 0, e.lets.entries().Len())
	for l := range e.lets.all() {
		names = append(names, l.name)
	}
	slices.Sort(names)
	return names
}

// Functions returns the signatures, in the form f(x TYPE, …), of all functions defined by CREATE
// FUNCTION, sorted by name.
func (e *Env) Functions() []string {
	list := make([]string, 0, e.macros.entries().Len())
	for m := range e.macros.all() {
		list = append(list, m.signature())
	}
	slices.Sort(list)
	return list
}

// A Usage describes a function that the analyzer implements itself and that is therefore not in the
// function registry.
type Usage struct{ Name, Usage string }

// WindowFunctions returns the functions that require OVER, sorted by name.
func WindowFunctions() []Usage {
	var list []Usage
	for name, f := range windowFunctions {
		list = append(list, Usage{name, f.usage})
	}
	return sortUsages(list)
}

// EventWindows returns the event-time window functions allowed in BY, such as tumble.
func EventWindows() []Usage {
	var list []Usage
	for name, usage := range eventWindows {
		list = append(list, Usage{name, usage})
	}
	return sortUsages(list)
}

func sortUsages(list []Usage) []Usage {
	slices.SortFunc(list, func(a, b Usage) int { return strings.Compare(a.Name, b.Name) })
	return list
}

// SourceOptions returns the names of the options that a source accepts.
func SourceOptions() []string { return slices.Clone(optionNames[forSource]) }

// SinkOptions returns the names of the options that INTO accepts.
func SinkOptions() []string { return slices.Clone(optionNames[forSink]) }

// OptionsOf returns the names of the options for a source or sink with the given path.
func OptionsOf(path string, isSink bool) []string {
	if isSink {
		return slices.Clone(acceptedOptions(path, forSink))
	}
	return slices.Clone(acceptedOptions(path, forSource))
}

// ProgramOptions returns the names of the options that an external program accepts.
func ProgramOptions() []string { return slices.Clone(optionNames[forProgram]) }
