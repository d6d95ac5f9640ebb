// Package ast defines the syntax tree of RQL. The tree records the source text and its positions,
// without semantic information. Verbs and statements carry grammar tags for participle. Expressions
// have no tags because they are parsed by precedence climbing.
//
// Every node records its extent. Pos is the node's first byte and EndPos is the start of the next
// token, so the extent includes trailing whitespace and comments.
package ast

import "github.com/alecthomas/participle/v2/lexer"

// A Node is any element of the syntax tree that has a source extent.
type Node interface {
	Extent() (start, end lexer.Position)
}

// A Span is the source extent of a node. Participle fills it in.
type Span struct {
	Pos    lexer.Position
	EndPos lexer.Position
}

// Extent implements Node.
func (s Span) Extent() (start, end lexer.Position) { return s.Pos, s.EndPos }

// A Script is a parsed sequence of statements.
type Script struct {
	Statements []*Statement
	Comments   []Comment // in source order; used by the formatter
}

// A Comment is a source comment, including its delimiters but not the terminating newline.
type Comment struct {
	Text  string
	Start int  // byte offset
	Line  int  // 1-based line on which the comment starts
	Own   bool // the comment is the first token on its line
}

// Statement is one statement of a script.
type Statement struct {
	Span
	Body   Body // nil if nothing could be parsed
	Broken bool // the statement has a syntax error that was already reported; Body may be partial
}

// Body is the content of a statement: a *Pipeline or one of this package's statement types.
type Body interface{ body() }

// A Name is an identifier with its quotes removed and its case preserved.
type Name struct {
	Span
	Text   string
	Quoted bool
	// Schema is the qualifier of a table name, or nil. Source has its own field for the qualifier.
	Schema *Name
}

// A Pipeline is a source followed by the verbs applied to it, in order. If From is nil, the input
// is a single empty row and the pipeline starts with TRANSFORM. An SQL query is represented as its
// FROM and joins, followed by a Select.
type Pipeline struct {
	Span
	With  []*CommonTable
	From  *Source
	Verbs []Verb
}

// Verb is one step of a pipeline.
type Verb interface {
	Node
	verb()
}

func (*Pipeline) body() {}
