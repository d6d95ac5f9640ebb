package infer

import (
	"bytes"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
)

// cellKinds is the set of kinds of spreadsheet cells in a column. Unlike a CSV field, a cell
// declares whether it is a number or text.
type cellKinds uint8

const (
	numberCell    cellKinds = 1 << iota
	fractionCell            // a number cell that is not an integer
	wholeTextCell           // a text cell such as 12, which a FLOAT column would print as 12.0
	exactTextCell           // a text cell such as 1.10 or 3E5, which only STRING would preserve
)

// AddNumberCell records a spreadsheet cell that is stored as a number. A period in such a cell is
// always a decimal point, regardless of the notation of the text cells.
func (g *ColumnGuess) AddNumberCell(b []byte) {
	notation := g.notation
	g.Add(b)
	g.notation = notation
	if g.typed |= numberCell; !text.IsWhole(b) {
		g.typed |= fractionCell
	}
}

// AddTextCell records a spreadsheet cell that is stored as text. The column can still be inferred
// as a number or a BOOL, but only if that type prints the cell exactly as it is written.
func (g *ColumnGuess) AddTextCell(b []byte) {
	if g.plainText {
		return
	}
	g.Add(b)
	var printed []byte
	var buffer [32]byte
	switch formsOf(b) { //nolint:exhaustive // the other forms are dates or strings
	case isInt, isWide, isBig:
		if g.typed |= wholeTextCell; string(b) != "-0" {
			return
		}
	case isFloat:
		v, _ := text.ParseFloat(b)
		printed = text.AppendFloat(buffer[:0], v)
	case isBool:
		v, _ := text.ParseBool(b)
		printed = text.AppendBool(buffer[:0], v)
	case isPlus:
	default:
		return
	}
	if !bytes.Equal(printed, b) {
		g.typed |= exactTextCell
	}
}

// keepsText reports whether the column must be STRING to preserve its text cells.
func (g *ColumnGuess) keepsText() bool {
	return g.typed&exactTextCell != 0 && g.seen&^(isBool|isInt|isWide|isBig|isPlus|isFloat) == 0 ||
		g.typed == wholeTextCell && g.seen&^isInt == isFloat
}

// storedTextAdvice returns a suggested cast if the column is STRING only in order to preserve its
// text cells (see keepsText). It returns nil for any other column.
func (g *ColumnGuess) storedTextAdvice() *ParsingAdvice {
	untyped := *g
	untyped.typed = 0
	t, holds, column := untyped.Type(), "numbers stored as text", columnPlaceholder
	if t.Kind == types.String {
		return nil
	}
	if t.Kind == types.Bool {
		holds = "booleans stored as text"
	}
	if g.blank {
		column = "nullif(" + column + ", '')"
	}
	return &ParsingAdvice{Holds: holds, Reads: column + "::" + t.String(), Type: t}
}
