package infer

import (
	"fmt"
	"strings"

	"github.com/rainsql/rainsql/expr/types"
)

// ParsingAdvice explains how to parse a string column that contains numbers or dates.
type ParsingAdvice struct {
	Holds   string     // description of the values
	Example string     // an example value
	Reads   string     // parsing expression, in which columnPlaceholder represents the column; may be empty
	Type    types.Type // result type of the expression
	If      string     // assumption that the expression makes, if any
	Plain   bool       // a plain CAST is enough
	Null    string     // an example of a value that cannot be parsed and becomes NULL, if there is one
}

// isPartlyDates reports whether the column contains dates or times, some of which are not ISO 8601.
func (g *ColumnGuess) isPartlyDates() bool {
	const dates = isSpelled | isSpelledTime | isShort | isWorded | isForeign
	return g.seen&dates != 0 && g.seen&^(dates|isDate|isTimestamp|isString) == 0
}

// Expression returns the parsing expression for the given column reference, or "" if there is none.
func (c *ParsingAdvice) Expression(column string) string {
	return strings.ReplaceAll(c.Reads, columnPlaceholder, column)
}

// ExpressionWithNotes is like Expression but appends a note about the assumption that the
// expression makes.
func (c *ParsingAdvice) ExpressionWithNotes(column string) string {
	if c.If == "" {
		return c.Expression(column)
	}
	return c.Expression(column) + " if " + c.If
}

// columnPlaceholder marks the position of the column in an expression.
const columnPlaceholder = "\x02"

// ParsingAdviceFor returns the advice for each column of a file. The entry is nil for columns that
// need no advice.
func ParsingAdviceFor(columns []ColumnGuess) []*ParsingAdvice {
	comma, point := decimalSigns(columns)
	list := make([]*ParsingAdvice, len(columns))
	for i, g := range columns {
		rest, few := g.withoutExceptions()
		if !few && g.seen&isString != 0 {
			continue
		}
		switch t := rest.Type(); {
		case few && g.isPartlyNumbers(t):
			list[i] = &ParsingAdvice{
				Holds: "numbers and other text",
				Reads: "TRY_CAST(" + columnPlaceholder + " AS " + t.String() + ")", Type: t,
			}
		case comma && g.Grouped():
			list[i] = &ParsingAdvice{
				Holds: "numbers with periods that may be thousands separators (other columns use decimal commas)",
				Reads: "replace(" + columnPlaceholder + ", '.', '')::FLOAT", Type: types.FLOAT,
			}
		case g.keepsText():
			list[i] = g.storedTextAdvice()
		case g.isPartlyNumeric():
			list[i] = g.numberAdvice(comma, point)
		case g.isPartlyDates() && !g.Spelling().IsSingle():
			list[i] = g.dateAdvice()
		}
		if list[i] != nil && g.seen&isString != 0 {
			list[i].Null = g.words.first
		}
	}
	return list
}

func (g *ColumnGuess) numberAdvice(comma, point bool) *ParsingAdvice {
	c := &ParsingAdvice{Holds: "numbers", Example: g.example, Type: types.FLOAT}
	own := g.notation&commas != 0
	switch {
	case own && g.notation&points != 0:
		c.Holds = "numbers with a mix of decimal commas and decimal points"
		return c
	case own, g.notation&points != 0:
	case g.notation&(commaEither|pointEither) == commaEither|pointEither:
		c.Holds = "numbers with ambiguous commas and periods"
		return c
	case g.notation&commaEither != 0:
		if own = comma; !comma && !point {
			c.If = "the commas are thousands separators"
		}
	case g.notation&pointEither != 0:
		if own = comma; !comma && !point {
			c.If = "the periods are decimal points"
		}
	}
	if own && g.typed&fractionCell != 0 { // removing the periods would change the values of the number cells
		c.Holds, c.If = "a mix of numeric cells and text with decimal commas", ""
		return c
	}
	if g.notation != 0 && g.notation&(affixed|accounted|otherGroups|longMinus|wideDigits) == 0 {
		switch c.Example = ""; {
		case own && g.notation&(decimalComma|commaEither) == 0:
			c.Holds = "numbers with periods as thousands separators"
		case own:
			c.Holds = "numbers with a decimal comma"
		default:
			c.Holds = "numbers with commas"
		}
	}
	c.Reads = g.readNumber(own)
	return c
}

func (g *ColumnGuess) dateAdvice() *ParsingAdvice {
	c := &ParsingAdvice{Holds: "dates", Example: g.example, Type: types.TIMESTAMP}
	name, try := columnPlaceholder, ""
	if g.seen&isString != 0 {
		try = "try_"
	} else if g.blank {
		name = "nullif(" + name + ", '')"
	}
	if g.seen&isForeign != 0 {
		if g.seen&^(isForeign|isString) == 0 {
			c.Reads, c.Type = g.readForeign(name), types.DATE
		}
		return c
	}
	ways := g.possibleSpellings()
	first, other := ways.Pattern(), (ways & (ways - 1)).Pattern()
	written := func(order string) (forms []string) {
		for _, f := range g.forms {
			f = strings.Replace(f, longDate, order, 1)
			forms = append(forms, strings.Replace(f, shortDate, strings.Replace(order, "%Y", "%y", 1), 1))
		}
		return forms
	}
	forms := written(first)
	if g.seen&isDate != 0 {
		forms = append(forms, "%Y-%m-%d")
	}
	if strings.ContainsAny(strings.Join(g.forms, ""), longDate+shortDate) {
		if first == "" || len(g.forms) > maxDateForms {
			return nil
		}
		if other != "" {
			c.Holds, c.Example, c.If = fmt.Sprintf("dates that could be %s or %s", forms[0], written(other)[0]), "",
				map[bool]string{
					true: "the day comes first", false: "the month comes first",
				}[strings.HasPrefix(first, "%d")]
		}
	}
	if len(forms) > maxDateForms {
		return nil
	}
	form := "'" + strings.Join(forms, "', '") + "'"
	if len(forms) > 1 {
		form = "[" + form + "]"
	}
	if c.Reads = try + "strptime(" + name + ", " + form + ")"; g.seen&isTimestamp != 0 {
		c.Reads = "coalesce(TRY_CAST(" + name + " AS TIMESTAMP), try_strptime(" + name + ", " + form + "))"
	}
	if only := forms[0]; len(forms) == 1 && !strings.Contains(only, "%d") { // a time without a date
		c.Holds, c.Type = "times", types.INTERVAL
		c.Reads, c.Plain = name+"::INTERVAL", true
		if strings.Contains(only, ",") {
			c.Plain = false
			c.Reads = "replace(" + name + ", ',', '.')::INTERVAL"
		}
		if strings.Contains(only, "%p") {
			return nil
		}
		if try != "" {
			c.Reads = "TRY_CAST(" + strings.TrimSuffix(c.Reads, "::INTERVAL") + " AS INTERVAL)"
		}
	}
	return c
}

// readForeign returns an expression that parses dates such as 3. März 2026.
func (g *ColumnGuess) readForeign(name string) string {
	for i, names := range languages {
		if g.months&(1<<i) != 0 {
			continue
		}
		list := strings.Fields(names)
		number := func(pattern string) string {
			if g.seen&isString != 0 {
				return "TRY_CAST(regexp_extract(" + name + ", '" + pattern + "') AS INT)"
			}
			return "regexp_extract(" + name + ", '" + pattern + "')::INT"
		}
		month := fmt.Sprintf(`list_position(['%s'], left(lower(regexp_extract(%s, '\pL{3,}')), %d))`,
			strings.Join(list, "', '"), name, len([]rune(list[0])))
		return "make_date(" + number(`\d{4}`) + ", " + month + ", " + number(`\d+`) + ")"
	}
	return ""
}
