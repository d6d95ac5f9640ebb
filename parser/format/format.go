// Package format formats RQL in canonical style: one verb per line, canonical verb names and
// uppercase reserved words. Formatting preserves the syntax tree and all comments, and is
// idempotent.
package format

import (
	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/parser/ast"
)

// Width is the line width beyond which lists are broken into one item per line.
const Width = 100

// Source formats a script. The result ends in a newline unless the script is empty. The file
// argument is the name used in error messages. If the script has syntax errors, Source returns a
// *parser.Diagnostics. It is safe for concurrent use.
func Source(file, src string) (string, error) {
	script, err := parser.Parse(file, src)
	if err != nil {
		return "", err
	}
	b := &builder{toks: indexTokens(src), comments: script.Comments}
	p := &printer{src: src, toks: b.toks, comments: script.Comments}
	for i, st := range script.Statements {
		p.start(st.Pos.Offset, i > 0)
		p.doc(b.statement(st))
	}
	p.finish()
	return string(p.out), nil
}

// Expr formats an expression without comments. It uses a single line unless a string or subquery
// requires more. The result is used as the column name of an item without an alias, so formatting a
// query does not change its column names.
func Expr(e ast.Expr) string {
	p := &printer{flat: true}
	p.doc((&builder{}).expr(e))
	return string(p.out)
}
