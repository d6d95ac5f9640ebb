package infer

import (
	"fmt"
	"strings"

	"github.com/rainsql/rainsql/expr/types"
)

// ParsingAdvice is advice on a column of text that holds numbers or dates.
type ParsingAdvice struct {
	Holds   string     // what they are
	Example string     // one of them
	Reads   string     // the expression that reads them, with itself for the column; "": there is none
	Type    types.Type // of the expression
	If      string     // what that takes for granted; "": nothing
	Plain   bool       // a CAST alone reads them
	Null    string     // a value that it makes NULL, as others that are no numbers or dates; "": there is none
}

// isPartlyDates reports a column of dates or times some of which are text.
func (g *ColumnGuess) isPartlyDates() bool {
	const dates = isSpelled | isSpelledTime | isShort | isWorded | isForeign
	return g.seen&dates != 0 && g.seen&^(dates|isDate|isTimestamp|isString) == 0
}

// Expression returns the expression for a column that a query writes in some way; "": there is none.
func (c *ParsingAdvice) Expression(column string) string {
	return strings.ReplaceAll(c.Reads, itself, column)
}

// ExpressionWithNotes is As with what it takes for granted.
func (c *ParsingAdvice) ExpressionWithNotes(column string) string {
	if c.If == "" {
		return c.Expression(column)
	}
	return c.Expression(column) + " if " + c.If
}

// itself stands in an expression for the column.
const itself = "\x02"

// ParsingAdviceFor returns the advice on those columns of a file whose values are read by an expression; nil for the others.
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
			list[i] = &ParsingAdvice{Holds: "numbers and other text", Reads: "TRY_CAST(" + itself + " AS " + t.String() + ")", Type: t}
		case comma && g.Grouped():
			list[i] = &ParsingAdvice{Holds: "numbers with points, which part thousands where others have decimal commas", Reads: "replace(" + itself + ", '.', '')::FLOAT", Type: types.FLOAT}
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
		c.Holds = "numbers some of which have a decimal comma and some a decimal point"
		return c
	case own, g.notation&points != 0:
	case g.notation&(commaEither|pointEither) == commaEither|pointEither:
		c.Holds = "numbers with commas and points that may be decimal signs"
		return c
	case g.notation&commaEither != 0:
		if own = comma; !comma && !point {
			c.If = "commas part thousands"
		}
	case g.notation&pointEither != 0:
		if own = comma; !comma && !point {
			c.If = "points are decimal signs"
		}
	}
	if own && g.typed&fractionCell != 0 { // removing the points would multiply these numbers
		c.Holds, c.If = "number cells and text with a decimal comma", ""
		return c
	}
	if g.notation != 0 && g.notation&(affixed|accounted|otherGroups|longMinus|wideDigits) == 0 {
		switch c.Example = ""; {
		case own && g.notation&(decimalComma|commaEither) == 0:
			c.Holds = "numbers with points between thousands"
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
	name, try := itself, ""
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
			c.Holds, c.Example, c.If = fmt.Sprintf("dates that could be %s or %s", forms[0], written(other)[0]), "", map[bool]string{true: "the day comes first", false: "the month comes first"}[strings.HasPrefix(first, "%d")]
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

// readForeign returns the expression that reads dates such as 3. März 2026.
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
		month := fmt.Sprintf(`list_position(['%s'], left(lower(regexp_extract(%s, '\pL{3,}')), %d))`, strings.Join(list, "', '"), name, len([]rune(list[0])))
		return "make_date(" + number(`\d{4}`) + ", " + month + ", " + number(`\d+`) + ")"
	}
	return ""
}
