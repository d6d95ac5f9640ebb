package ast

import (
	"github.com/alecthomas/participle/v2"
	"github.com/alecthomas/participle/v2/lexer"
)

// Productions holds the hand-written parts of the grammar. The parser package sets them once,
// before any parsing.
var Productions struct {
	Expr     func(*lexer.PeekingLexer) (Expr, error)
	Pipeline func(*lexer.PeekingLexer, *Pipeline) error
	TypeName func(*lexer.PeekingLexer, *TypeName) error
	Name     func(*lexer.PeekingLexer, *Name) error
	Text     func(*lexer.PeekingLexer, *Text) error
	Event    func(*lexer.PeekingLexer, *EventTime) error
	Star     func(*lexer.PeekingLexer, *Star) error
}

// Parse implements participle.Parseable.
func (p *Pipeline) Parse(l *lexer.PeekingLexer) error { return Productions.Pipeline(l, p) }

// Parse implements participle.Parseable.
func (t *TypeName) Parse(l *lexer.PeekingLexer) error { return Productions.TypeName(l, t) }

// Parse implements participle.Parseable.
func (n *Name) Parse(l *lexer.PeekingLexer) error { return Productions.Name(l, n) }

// Parse implements participle.Parseable.
func (t *Text) Parse(l *lexer.PeekingLexer) error { return Productions.Text(l, t) }

// Parse implements participle.Parseable.
func (e *EventTime) Parse(l *lexer.PeekingLexer) error { return Productions.Event(l, e) }

// Parse implements participle.Parseable.
func (s *Star) Parse(l *lexer.PeekingLexer) error { return Productions.Star(l, s) }

// SoftVerb is an entry of SoftVerbs.
type SoftVerb struct {
	Word    string // uppercase keyword
	Summary string // shown by completion
	// Grammar builds a parser from the verb's struct tags. It is nil if package parser defines the
	// rule itself.
	Grammar func(...participle.Option) func(*lexer.PeekingLexer) (Verb, error)
}

// SimpleVerb is a verb that is formatted on one line.
type SimpleVerb interface {
	Verb
	// Parts returns the canonical form as a list of strings and Exprs.
	Parts() []any
}

func grammar[G any, P interface {
	*G
	SimpleVerb
}](options ...participle.Option) func(*lexer.PeekingLexer) (Verb, error) {
	p := participle.MustBuild[G](options...)
	return func(l *lexer.PeekingLexer) (Verb, error) {
		v, err := p.ParseFromLexer(l, participle.AllowTrailing(true))
		return P(v), err
	}
}
