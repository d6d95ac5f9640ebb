package parser

import (
	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser/ast"
)

// unreadRejects undoes the parsing of REJECTS INTO if the source is not a path. After such a
// source, "rejects" is an alias and INTO ends the query. The start argument is the position of the
// source.
func unreadRejects(c *cursor, s *ast.Source, start lexer.Checkpoint) {
	if s.Rejects == nil || s.Path != nil || s.Stdin != nil {
		return
	}
	c.lex.LoadCheckpoint(start)
	for c.peek().Pos.Offset < s.Rejects.Pos.Offset {
		c.next()
	}
	if s.Event != nil && s.Event.Pos.Offset > s.Rejects.Pos.Offset {
		s.Event = nil
	}
	s.Rejects, s.Alias, s.Columns, s.EndPos = nil, nil, nil, c.end
}
