package analyze

import (
	"iter"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/internal/persistent"
	"github.com/rainsql/rainsql/parser/ast"
)

// definitions is an immutable map with case-insensitive keys. A nil map is empty. Each LET retains
// the version that was visible at its definition, so versions share memory.
type definitions[V any] struct{ byName persistent.Map[*V] }

func (d *definitions[V]) entries() persistent.Map[*V] {
	if d == nil {
		return persistent.Map[*V]{}
	}
	return d.byName
}

// get returns the definition of name, or nil if it is not defined.
func (d *definitions[V]) get(name string) *V {
	if d == nil {
		return nil
	}
	v, _ := d.byName.Get([]byte(strings.ToLower(name)))
	return v
}

func (d *definitions[V]) with(name string, v *V) *definitions[V] {
	return &definitions[V]{d.entries().With([]byte(strings.ToLower(name)), v)}
}

func (d *definitions[V]) without(name string) *definitions[V] {
	return &definitions[V]{d.entries().Without([]byte(strings.ToLower(name)))}
}

func (d *definitions[V]) all() iter.Seq[*V] { return d.entries().Values() }

// definitionBytes estimates the memory used by a definition and by the map nodes copied when it is
// added.
const definitionBytes = 2 << 10

func (a *Analyzer) defineLet(l *letDefinition) {
	a.reserve(definitionBytes)
	l.dialect = a.env.dialect
	a.env.lets = a.env.lets.with(l.name, l)
}

// recordDefinition saves the source text of a definition for use by CREATE JOB.
func (a *Analyzer) recordDefinition(n ast.Node, pipe *ast.Pipeline) {
	start, end := n.Extent()
	if end.Offset < start.Offset {
		return // the definition has a syntax error
	}
	// Copies of an Env share the backing array, so only the analyzer that made the most recent
	// append may append in place.
	texts := a.env.texts
	if len(texts) == 0 || &texts[len(texts)-1] != a.lastText {
		texts = slices.Clip(texts)
	}
	a.env.texts = append(texts, definitionText{a.src[start.Offset:end.Offset], pipe, a.env.dialect})
	a.lastText = &a.env.texts[len(texts)]
}
