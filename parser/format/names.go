package format

import (
	"strings"

	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/lex"
)

// contextual lists the unreserved words that have a special meaning in some positions. If such a
// name is quoted in the source, the quotes are preserved.
var contextual = map[string]bool{
	"DATE": true, "TIMESTAMP": true, "DATETIME": true, "INTERVAL": true, "TRY_CAST": true, "EXTRACT": true,
	"UNBOUNDED": true,
	"CURRENT":   true, "ALL": true, "OUTER": true, "EVENT": true, "REPLACE": true, "AT": true,
}

// Name formats text as an identifier, quoting it if it is a reserved word or not a plain
// identifier.
func Name(text string) string { return name(&ast.Name{Text: text}) }

// IsPlain reports whether name has the syntax of an unquoted identifier. It does not check for
// reserved words.
func IsPlain(name string) bool { return plain(name) }

// name formats an identifier, quoting it if necessary.
func name(n *ast.Name) string {
	up := strings.ToUpper(n.Text)
	if !plain(n.Text) || lex.Word(up) != lex.Ident || n.Quoted && contextual[up] {
		return quoteName(n.Text)
	}
	return n.Text
}

func column(c *ast.Column) string {
	if c.Table == nil {
		return name(c.Name)
	}
	return name(c.Table) + "." + fieldName(c.Name)
}

// fieldName formats a name after a dot, where reserved words need no quotes.
func fieldName(n *ast.Name) string {
	if plain(n.Text) && !n.Quoted {
		return n.Text
	}
	return name(n)
}

// structName formats a field name in a STRUCT literal. This is the only kind of name that may be
// empty.
func structName(n *ast.Name) string {
	if n.Text == "" {
		return "''"
	}
	return fieldName(n)
}

// optionName formats an option name. The options null and group need no quotes, although those
// words are reserved.
func optionName(n *ast.Name) string {
	if strings.EqualFold(n.Text, "null") || strings.EqualFold(n.Text, "group") {
		return n.Text
	}
	return name(n)
}

// callName formats a function name, in lowercase unless it is quoted.
func callName(n ast.Name) string {
	if !n.Quoted {
		return strings.ToLower(n.Text)
	}
	if n.Text != strings.ToLower(n.Text) {
		return quoteName(n.Text)
	}
	return name(&n)
}

// plain reports whether s has the syntax of an unquoted identifier. It does not check for reserved
// words.
func plain(s string) bool {
	for i := range len(s) {
		c := s[i]
		if c != '_' && (c|0x20 < 'a' || c|0x20 > 'z') && (i == 0 || c < '0' || c > '9') {
			return false
		}
	}
	return s != ""
}

func quoteName(s string) string   { return `"` + strings.ReplaceAll(s, `"`, `""`) + `"` }
func quoteString(s string) string { return "'" + strings.ReplaceAll(s, "'", "''") + "'" }
