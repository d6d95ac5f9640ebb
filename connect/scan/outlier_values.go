package scan

import (
	"fmt"
	"strings"

	"github.com/rainsql/rainsql/connect/column"
	"github.com/rainsql/rainsql/connect/infer"
	"github.com/rainsql/rainsql/expr/types"
)

// outlierColumns describes the columns that were inferred as STRING only because of a few outlier
// values.
type outlierColumns struct {
	value string // one of the outlier values
	one   bool   // there is only one distinct outlier value
	at    []int
	names []string
	types []types.Type
}

// exceptionsOf finds the columns whose outliers could be turned into NULL by a source option. If a
// column has several distinct outliers, the fix requires declaring the column's type. That does not
// work for non-ISO 8601 dates, so such columns are excluded.
func exceptionsOf(guesses []infer.ColumnGuess, names []string) *outlierColumns {
	e := &outlierColumns{one: true}
	for _, all := range []bool{true, false} {
		for i, g := range guesses {
			value, t, alone, ok := g.Exception()
			if !ok || !all && g.HasUnusualDates() {
				continue
			}
			if e.value == "" {
				e.value = value
			}
			e.one = e.one && alone && value == e.value && len(value) < maxWordLength
			e.at, e.names, e.types = append(e.at, i), append(e.names, names[i]), append(e.types, t)
		}
		if e.one {
			break
		}
		if all {
			*e = outlierColumns{one: true}
		}
	}
	return e
}

func (e *outlierColumns) has(i int) bool {
	for _, at := range e.at {
		if at == i {
			return true
		}
	}
	return false
}

// maxWordLength is the maximum length of a marker for missing values.
const maxWordLength = 40

// maxNamedColumns is the maximum number of columns listed in a notice.
const maxNamedColumns = 8

// notices returns a single notice for all the columns, with the options that would give them their
// proper types.
func (e *outlierColumns) notices() []string {
	if len(e.at) == 0 {
		return nil
	}
	value := column.Excerpt([]byte(e.value))
	if e.one {
		named := e.names
		if len(named) > maxNamedColumns {
			named = append(named[:maxNamedColumns:maxNamedColumns], "…")
		}
		return []string{
			fmt.Sprintf("the value %s causes %s to be read as text; use (null = '%s') to read it as NULL",
				value, strings.Join(named, ", "), strings.ReplaceAll(e.value, "'", "''")),
		}
	}
	columns := make([]string, len(e.at))
	for i, name := range e.names {
		columns[i] = name + " " + e.types[i].String()
	}
	if len(columns) > maxNamedColumns {
		columns = append(columns[:maxNamedColumns], "…")
	}
	return []string{
		fmt.Sprintf("a few values such as %s cause columns to be read as text; use (columns = (%s), "+
			"on_error = 'null') to read those values as NULL", value, strings.Join(columns, ", ")),
	}
}
