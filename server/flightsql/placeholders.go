package flightsql

import (
	"encoding/hex"
	"strconv"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"
	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/parser/lex"
	"github.com/rainsql/rainsql/server/session"
)

// A template is a query with placeholders: ?, $1 or $name.
type template struct {
	parts        []string // query text between the placeholders
	placeholders []placeholder
	values       int // number of values that the client must supply
}

// A placeholder is one occurrence of a parameter in a template.
type placeholder struct {
	index int    // index of the parameter value
	name  string // "" if unnamed
	// startsKey is set if the placeholder starts a key after BY. An integer would then be read as
	// the position of a column.
	startsKey bool
}

// text returns the text that replaces the placeholder.
func (p placeholder) text(literals []string) string {
	text := literals[p.index]
	if _, err := strconv.ParseInt(text, 10, 64); p.startsKey && err == nil {
		return "CAST(" + text + " AS BIGINT)"
	}
	return text
}

// A keyFinder finds the tokens that start the keys of GROUP BY and ORDER BY.
type keyFinder struct {
	depth  int   // number of open parentheses
	lists  []int // depths of the enclosing key lists
	isNext bool
}

// startsKey must be called for each token in order.
func (f *keyFinder) startsKey(t lexer.Token) bool {
	starts, inList := f.isNext, len(f.lists) > 0 && f.lists[len(f.lists)-1] == f.depth
	f.isNext = lex.WordOf(t) == "BY" || inList && t.Value == ","
	switch {
	case f.isNext && !inList:
		f.lists = append(f.lists, f.depth)
	case t.Value == "(":
		f.depth++
	case t.Value == ")":
		if f.depth--; inList {
			f.lists = f.lists[:len(f.lists)-1]
		}
	}
	return starts
}

// maxParameterNumber is the largest n allowed in $n.
const maxParameterNumber = 10_000

// maxPlaceholders limits the number of placeholders in a statement.
const maxPlaceholders = 200_000

// maxBoundBytes limits the size of a statement after substitution, since one long value can fill
// many placeholders.
const maxBoundBytes = 4 * maxRequestBytes

// parseTemplate finds the placeholders in a query.
func parseTemplate(text string) (template, error) {
	var t template
	named := map[string]int{}
	from := 0
	var keys keyFinder
	for token := range session.Tokens(text) {
		at := token.Pos.Offset
		startsKey := keys.startsKey(token)
		if token.Type != lex.Param || text[at] != '?' && text[at] != '$' {
			continue
		}
		if len(t.placeholders) == maxPlaceholders {
			return t, invalid("a statement can have at most %d placeholders", maxPlaceholders)
		}
		p := placeholder{index: t.values, startsKey: startsKey}
		end := at + 1
		if text[at] == '$' {
			for end < len(text) && (text[end] == '_' || text[end]|0x20 >= 'a' && text[end]|0x20 <= 'z' ||
				text[end] >= '0' && text[end] <= '9') {
				end++
			}
			p.name = text[at+1 : end]
			if n, err := strconv.Atoi(p.name); err == nil {
				if n < 1 || n > maxParameterNumber {
					return t, invalid("parameter numbers must be between 1 and %d, found $%s",
						maxParameterNumber, p.name)
				}
				p.index, p.name = n-1, ""
			} else if known, ok := named[p.name]; ok {
				p.index = known
			} else {
				named[p.name] = p.index
			}
		}
		t.values = max(t.values, p.index+1)
		t.parts = append(t.parts, text[from:at])
		t.placeholders = append(t.placeholders, p)
		from = end
	}
	t.parts = append(t.parts, text[from:])
	return t, nil
}

// boundSize returns the length of the text that withLiterals would return.
func (t template) boundSize(literals []string) (n int64) {
	for _, part := range t.parts {
		n += int64(len(part))
	}
	for _, p := range t.placeholders {
		n += int64(len(p.text(literals)))
	}
	return n
}

// withLiterals returns the query with each placeholder replaced by its literal.
func (t template) withLiterals(literals []string) string {
	var b strings.Builder
	for i, p := range t.placeholders {
		b.WriteString(t.parts[i])
		b.WriteString(p.text(literals))
	}
	b.WriteString(t.parts[len(t.placeholders)])
	return b.String()
}

// withParameters returns the query with its placeholders replaced by named parameters, along with
// their names. This form is planned before any values are bound.
func (t template) withParameters() (text string, names []string) {
	literals := make([]string, t.values)
	for i := range literals {
		names = append(names, "_"+strconv.Itoa(i+1))
		literals[i] = "$" + names[i]
	}
	return t.withLiterals(literals), names
}

// names returns the parameter names. An unnamed parameter is named by its number.
func (t template) names() []string {
	names := make([]string, t.values)
	for i := range names {
		names[i] = strconv.Itoa(i + 1)
	}
	for _, p := range t.placeholders {
		if p.name != "" {
			names[p.index] = p.name
		}
	}
	return names
}

// literal formats a value as a SQL literal.
func literal(a arrow.Array, row int) (string, error) {
	if a.IsNull(row) {
		return "NULL", nil
	}
	cast := func(to string) (string, error) { return "CAST(" + quote(a.ValueStr(row)) + " AS " + to + ")", nil }
	switch a := a.(type) {
	case *array.Null:
		return "NULL", nil
	case *array.Boolean:
		return strings.ToUpper(a.ValueStr(row)), nil
	case *array.Int8, *array.Int16, *array.Int32, *array.Int64, *array.Uint8, *array.Uint16, *array.Uint32,
		*array.Uint64:
		if text := a.ValueStr(row); text[0] != '-' {
			return text, nil
		}
		return cast("INT") // use a cast, because two adjacent minus signs would start a comment
	case *array.Float32:
		return cast("FLOAT32")
	case *array.Float64, *array.Float16:
		return cast("DOUBLE")
	case *array.String:
		return quote(a.Value(row)), nil
	case *array.LargeString:
		return quote(a.Value(row)), nil
	case *array.StringView:
		return quote(a.Value(row)), nil
	case *array.Binary:
		return hexLiteral(a.Value(row)), nil
	case *array.LargeBinary:
		return hexLiteral(a.Value(row)), nil
	case *array.BinaryView:
		return hexLiteral(a.Value(row)), nil
	case *array.Date32, *array.Date64:
		return cast("DATE")
	case *array.Timestamp:
		dt := a.DataType().(*arrow.TimestampType)
		text, to := a.Value(row).ToTime(dt.Unit).Format("2006-01-02T15:04:05.999999999"), "DATETIME"
		if dt.TimeZone != "" {
			text, to = text+"Z", "TIMESTAMP"
		}
		return "CAST(" + quote(text) + " AS " + to + ")", nil
	case *array.Decimal32, *array.Decimal64, *array.Decimal128:
		dt := a.DataType().(arrow.DecimalType)
		return cast("DECIMAL(" + strconv.Itoa(int(dt.GetPrecision())) + "," + strconv.Itoa(int(dt.GetScale())) + ")")
	}
	return "", invalid("parameters of type %s are not supported; pass the value as a string", a.DataType())
}

func quote(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }

func hexLiteral(b []byte) string { return "unhex('" + hex.EncodeToString(b) + "')" }
