package both

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/test/difftest/gen"
	"github.com/rainsql/rainsql/test/difftest/val"
)

// A Difference describes a mismatch between the results of the two engines.
type Difference struct {
	// Kind is "value", "count", "order", "type", "error" (only rainsql failed), "missing error"
	// (only DuckDB failed), "internal error", "duckdb refuses" or "leak".
	Kind   string
	Detail string
}

// class returns a key that roughly groups differences by cause. Errors are grouped by their
// message, without its variable parts.
func (d *Difference) class() string {
	if d == nil {
		return ""
	}
	if strings.Contains(d.Kind, "error") || d.Kind == "type" {
		return d.Kind + ": " + classOf(d.Detail)
	}
	return d.Kind
}

var variable = regexp.MustCompile(`'[^']*'|"[^"]*"|\./[^ ]*|[0-9][^ ]*|x[0-9]+`)

func classOf(message string) string {
	line, _, _ := strings.Cut(message, "\n")
	return variable.ReplaceAllString(line, "…")
}

// Compare compares rainsql's result with DuckDB's and returns nil if they agree. The "skip" result
// is true if the comparison is meaningless because both engines failed and at least one rejected
// the query itself.
func Compare(shape gen.Shape, rain, duck Answer, wide bool) (d *Difference, skip bool) {
	if rain.Err != nil || duck.Err != nil {
		return compareErrors(rain.Err, duck.Err)
	}
	if len(rain.Types) != len(shape.Cols) || len(duck.Kinds) != len(shape.Cols) {
		return &Difference{
			"type", fmt.Sprintf("%d columns, DuckDB %d, expected %d",
				len(rain.Types), len(duck.Kinds), len(shape.Cols)),
		}, false
	}
	for i, c := range shape.Cols {
		if !sameType(rain.Types[i], c.T, wide) {
			return &Difference{
				"type", fmt.Sprintf("column %s is %s, expected %s (DuckDB: %s)",
					c.Name, rain.Types[i], c.T, duck.Kinds[i]),
			}, false
		}
	}
	if len(rain.Rows) != len(duck.Rows) {
		return &Difference{"count", fmt.Sprintf("%d rows, DuckDB %d", len(rain.Rows), len(duck.Rows))}, false
	}
	if shape.Order == gen.NoOrder {
		if i, j := shape.CompareBags(rain.Rows, duck.Rows); i != nil || j != nil {
			return &Difference{"value", fmt.Sprintf("rainsql: %s\nDuckDB:  %s", val.ShowRow(i), val.ShowRow(j))}, false
		}
		return nil, false
	}
	for from := 0; from < len(duck.Rows); {
		to := from + 1
		for to < len(duck.Rows) && val.Order(duck.Orders[to], duck.Orders[from]) == 0 {
			to++
		}
		if i, j := shape.CompareBags(rain.Rows[from:to], duck.Rows[from:to]); i != nil || j != nil {
			kind := "order"
			if a, b := shape.CompareBags(rain.Rows, duck.Rows); a != nil || b != nil {
				kind = "value"
			}
			return &Difference{
				kind, fmt.Sprintf("row %d:\nrainsql: %s\nDuckDB:  %s", from, val.ShowRow(i), val.ShowRow(j)),
			}, false
		}
		from = to
	}
	return nil, false
}

func compareErrors(rain, duck error) (*Difference, bool) {
	if rain != nil && strings.HasPrefix(rain.Error(), "leak:") {
		return &Difference{"leak", rain.Error()}, false
	}
	if rain != nil && (strings.Contains(rain.Error(), "internal") || strings.Contains(rain.Error(), "deadline")) {
		return &Difference{"internal error", rain.Error()}, false
	}
	switch {
	case rain != nil && duck != nil:
		return nil, !failedRunning(rain, duck)
	case rain != nil:
		return &Difference{"error", rain.Error()}, false
	}
	if strings.Contains(duck.Error(), "Binder Error") || strings.Contains(duck.Error(), "Parser Error") ||
		strings.Contains(duck.Error(), "Catalog Error") {
		return &Difference{"duckdb refuses", duck.Error()}, false
	}
	return &Difference{"missing error", duck.Error()}, false
}

// isUnimplemented reports whether rainsql rejected a query because it lacks a feature. Many errors
// for invalid queries also contain "not supported", so that phrase alone would hide differences.
func isUnimplemented(err error) bool {
	return err != nil && (strings.Contains(err.Error(), "not supported yet") ||
		strings.Contains(err.Error(), "not supported in a correlated"))
}

// failedRunning reports whether both engines failed on the data at run time, rather than rejecting
// the query.
func failedRunning(rain, duck error) bool {
	return !isUnimplemented(rain) && !strings.Contains(duck.Error(), "Binder Error") &&
		!strings.Contains(duck.Error(), "Parser Error") && !strings.Contains(duck.Error(), "Catalog Error")
}

// sameType reports whether two types are equivalent. For DECIMAL, only the scale is compared,
// because the engines derive result precision differently. DuckDB's TIMESTAMP has no time zone and
// is read from a file as DATETIME, so those types match. If the "wide" flag is set, all integer
// types match each other, as do all floating-point types, because INTEGER and FLOAT are narrower in
// DuckDB.
func sameType(a, b types.Type, wide bool) bool {
	switch {
	case a.HasClock() && b.HasClock():
		return true
	case a.Kind != b.Kind:
		return wide && (a.IsInt() && b.IsInt() || a.IsFloat() && b.IsFloat())
	case a.Kind == types.Decimal:
		return a.Scale == b.Scale
	case a.Kind == types.List:
		return sameType(*a.Elem, *b.Elem, wide) || a.Elem.Kind == types.Null
	case a.Kind == types.Struct:
		return slices.EqualFunc(a.Fields, b.Fields, func(f, g types.Field) bool {
			return sameType(f.Type, g.Type, wide)
		})
	}
	return true
}
