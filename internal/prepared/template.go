// Package prepared finds the placeholders of a statement and binds typed values to them. It serves
// the interfaces that accept ?, $1 and $name: Flight SQL and the database/sql driver.
package prepared

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser/lex"
)

const (
	maxParameterNumber = 10_000 // the largest n in $n
	maxPlaceholders    = 200_000
)

// A Template is a script with placeholders.
type Template struct {
	parts   []string // the text between the placeholders
	indexes []int    // the parameter of each placeholder
	names   []string // the name of each parameter; "" if it is positional

	// defines is set if the script stores a part of its text, for example in a view. That text is
	// bound again later, when the parameters no longer exist.
	defines bool
}

// Parse finds the placeholders in a script. It fails only if the script exceeds a limit.
func Parse(text string) (*Template, error) {
	t := &Template{}
	named := map[string]int{}
	from := 0
	var kind statementKind
	for token := range lex.Scan(text) {
		t.defines = kind.next(token) || t.defines
		at := token.Pos.Offset
		if token.Type != lex.Param || text[at] != '?' && text[at] != '$' {
			continue
		}
		if len(t.indexes) == maxPlaceholders {
			return nil, fmt.Errorf("a statement can have at most %d placeholders", maxPlaceholders)
		}
		index, name := len(t.names), ""
		if text[at] == '$' {
			name = leadingName(text[at+1:])
		}
		t.parts = append(t.parts, text[from:at])
		from = at + 1 + len(name)
		if n, err := strconv.Atoi(name); err == nil {
			if n < 1 || n > maxParameterNumber {
				return nil, fmt.Errorf("parameter numbers must be between 1 and %d, found $%s",
					maxParameterNumber, name)
			}
			index, name = n-1, ""
		} else if known, ok := named[name]; ok {
			index = known
		}
		for len(t.names) <= index {
			t.names = append(t.names, "")
		}
		if name != "" {
			t.names[index], named[name] = name, index
		}
		t.indexes = append(t.indexes, index)
	}
	t.parts = append(t.parts, text[from:])
	return t, nil
}

func leadingName(text string) string {
	end := strings.IndexFunc(text, func(r rune) bool {
		return r != '_' && (r|0x20 < 'a' || r|0x20 > 'z') && (r < '0' || r > '9')
	})
	if end < 0 {
		return text
	}
	return text[:end]
}

// A statementKind reads the leading words of each statement in a script.
type statementKind struct {
	inCreate bool // the statement starts with CREATE, and the kind of object has not been seen yet
	started  bool
}

// next takes the next token, and reports whether it shows that the statement stores its own text.
func (k *statementKind) next(token lexer.Token) bool {
	word, first := strings.ToUpper(token.Value), !k.started
	k.started = token.Type != lex.Op || token.Value != ";"
	if first {
		k.inCreate = word == "CREATE"
		return word == "LET"
	}
	if !k.inCreate {
		return false
	}
	switch word {
	case "VIEW", "FUNCTION", "MACRO", "JOB":
		return true
	case "TABLE", "SCHEMA", "INDEX":
		k.inCreate = false
	}
	return false
}

// Len returns the number of values that the template needs.
func (t *Template) Len() int { return len(t.names) }

// Names returns the names of the parameters. A positional parameter is named by its number.
func (t *Template) Names() []string {
	names := make([]string, len(t.names))
	for i, name := range t.names {
		if names[i] = name; name == "" {
			names[i] = strconv.Itoa(i + 1)
		}
	}
	return names
}

// Unbound returns the script with each placeholder replaced by an engine parameter, and the names
// of those parameters.
func (t *Template) Unbound() (text string, names []string) {
	references := make([]string, len(t.names))
	for i := range references {
		names = append(names, "_"+strconv.Itoa(i+1))
		references[i] = "$" + names[i]
	}
	return t.substitute(references), names
}

func (t *Template) substitute(texts []string) string {
	var b strings.Builder
	for i, index := range t.indexes {
		b.WriteString(t.parts[i])
		b.WriteString(texts[index])
		if after := t.parts[i+1]; leadingName(after) != "" { // as in ?AND
			b.WriteByte(' ')
		}
	}
	b.WriteString(t.parts[len(t.indexes)])
	return b.String()
}
