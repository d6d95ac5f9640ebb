package both

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/rainsql/rainsql/planner/optimize"
	"github.com/rainsql/rainsql/test/difftest/gen"
	"github.com/rainsql/rainsql/test/difftest/val"
)

// A Known is an expected difference between the engines.
type Known struct {
	Name   string
	Reason string
	is     func(q *gen.Query, d *Difference, rain, duck Answer) bool
}

// breaks is the name of a known difference that may leave the DuckDB database unusable.
const breaks = "DuckDB breaks"

// Knowns returns the expected differences. Most dialect differences are handled when the SQL is
// generated; these are the ones that cannot be.
func Knowns() []*Known { return knowns }

// optimizerBug is recognized by running the query again, not by its text.
var optimizerBug = &Known{
	Name:   "DuckDB's optimizer changes the result",
	Reason: "with its optimizer disabled, DuckDB returns the same rows as rainsql",
	is:     func(*gen.Query, *Difference, Answer, Answer) bool { return false },
}

var knowns = []*Known{
	optimizerBug,
	{
		Name:   "the sign of NaN",
		Reason: "DuckDB prints a negated NaN as -nan, but rainsql has only one NaN",
		is: func(_ *gen.Query, d *Difference, _, _ Answer) bool {
			_, values, _ := strings.Cut(strings.ReplaceAll(d.Detail, "-nan", "nan"), "rainsql:")
			here, there, ok := strings.Cut(values, "\nDuckDB:")
			return ok && d.Kind == "value" && strings.Contains(d.Detail, "-nan") &&
				strings.TrimSpace(here) == strings.TrimSpace(there)
		},
	},
	{
		Name:   "the digits of a FLOAT32 as a string",
		Reason: "rainsql prints the shortest text that identifies the value, but DuckDB sometimes prints more digits",
		is: func(_ *gen.Query, d *Difference, _, _ Answer) bool {
			return differsOnlyIn(d, func(here, there string) bool {
				x, errHere := strconv.ParseFloat(strings.Trim(here, `"`), 32)
				y, errThere := strconv.ParseFloat(strings.Trim(there, `"`), 32)
				return here[0] == '"' && errHere == nil && errThere == nil && x == y && len(here) < len(there)
			})
		},
	},
	{
		Name:   "the quotient of a DECIMAL is rounded once",
		Reason: "rainsql divides the exact values, even after a cast to FLOAT, but DuckDB rounds the operands first",
		is: func(q *gen.Query, d *Difference, _, _ Answer) bool {
			return strings.Contains(q.SQL(), " AS DOUBLE) / ") && differsOnlyIn(d, func(here, there string) bool {
				x, errHere := strconv.ParseFloat(here, 64)
				y, errThere := strconv.ParseFloat(there, 64)
				return errHere == nil && errThere == nil && math.Nextafter(x, y) == y
			})
		},
	},
	{
		Name:   "DuckDB loses the type of a NULL",
		Reason: "DuckDB folds CAST(NULL AS T) || … to an untyped NULL and then finds no matching function",
		is: func(q *gen.Query, d *Difference, _, _ Answer) bool {
			if d.Kind == "duckdb refuses" &&
				(strings.Contains(d.Detail, "Cannot mix values of type") ||
					strings.Contains(d.Detail, "Cannot compare values of type") ||
					strings.Contains(d.Detail, "Cannot concatenate lists of types") ||
					strings.Contains(d.Detail, "No matching aggregate function")) &&
				strings.Contains(q.SQL(), "CAST(NULL AS") {
				return true
			}
			return (d.Kind == "duckdb refuses" || strings.Contains(d.Detail, "Unimplemented type for cast")) &&
				strings.Contains(d.Detail, `"NULL"`)
		},
	},
	{
		Name:   "DuckDB cannot flatten a subquery",
		Reason: "DuckDB does not implement some joins inside correlated subqueries",
		is: func(_ *gen.Query, d *Difference, _, _ Answer) bool {
			return strings.Contains(d.Detail,
				"Not implemented Error: Unsupported join type for flattening correlated subquery")
		},
	},
	{
		Name:   "DuckDB does not support BETWEEN on lists",
		Reason: "DuckDB can compare lists only with operators such as < and >",
		is: func(_ *gen.Query, d *Difference, _, _ Answer) bool {
			return strings.Contains(d.Detail, "Invalid type for BETWEEN")
		},
	},
	{
		Name:   "the variance of infinite values",
		Reason: "rainsql returns NaN, even for a single value, but DuckDB returns 0 or fails",
		is: func(q *gen.Query, d *Difference, _, _ Answer) bool {
			if d.Kind == "missing error" &&
				(strings.Contains(d.Detail, "VAR") || strings.Contains(d.Detail, "STDDEV") ||
					strings.Contains(d.Detail, "CO")) && strings.Contains(d.Detail, "is out of range!") {
				return true
			}
			text := q.RQL()
			return d.Kind == "value" && strings.Contains(d.Detail, "NaN") &&
				(strings.Contains(text, "stddev_") || strings.Contains(text, "var_") ||
					strings.Contains(text, "covar_") || strings.Contains(text, "corr("))
		},
	},
	{
		Name: "DuckDB drops the sign of zero when sorting",
		Reason: "DuckDB turns -0.0 into 0.0 in a sorted column, which also changes the sign of a division " +
			"by that value",
		is: func(q *gen.Query, d *Difference, rain, duck Answer) bool {
			if d.Kind == "value" && strings.Contains(q.SQL(), "ORDER BY") && differOnlyInSignOfZero(q, rain, duck) {
				return true
			}
			signs := []string{"-0.0", "0.0"}
			if strings.Contains(q.SQL(), " / ") {
				signs = append(signs, "-Inf", "+Inf")
			}
			_, values, _ := strings.Cut(strings.NewReplacer(signs...).Replace(d.Detail), "rainsql:")
			here, there, ok := strings.Cut(values, "\nDuckDB:")
			return ok && d.Kind == "value" && strings.Contains(q.SQL(), "ORDER BY") &&
				strings.TrimSpace(here) == strings.TrimSpace(there)
		},
	},
	{
		Name: breaks,
		Reason: "an internal DuckDB assertion fails, DuckDB has no mark join for the type, or a function that is " +
			"translated to a list comprehension has a subquery argument",
		is: func(_ *gen.Query, d *Difference, _, _ Answer) bool {
			return d.Kind == "missing error" && (strings.Contains(d.Detail, "INTERNAL Error") ||
				strings.Contains(d.Detail, "FATAL Error") ||
				strings.Contains(d.Detail, "Unimplemented type for mark join")) ||
				strings.Contains(d.Detail, "subqueries in lambda expressions")
		},
	},
	{
		Name: "DECIMAL results are wider in rainsql",
		Reason: "DuckDB computes with the precision of the operands and fails on overflow, " +
			"but rainsql widens the result to up to 38 digits",
		is: func(_ *gen.Query, d *Difference, _, _ Answer) bool {
			return d.Kind == "missing error" && strings.Contains(d.Detail, "Overflow in") &&
				strings.Contains(d.Detail, "of DECIMAL(18)")
		},
	},
	{
		Name:   "an error that the optimizer removes",
		Reason: "the optimizer may remove unused expressions; with that rule disabled, the query also fails in rainsql",
		is: func(q *gen.Query, d *Difference, _, _ Answer) bool {
			if d.Kind != "missing error" {
				return false
			}
			for _, r := range optimize.Rules() {
				if Rain(Setup{Parallelism: 1, Off: r.Name}, q.RQL()).Err != nil {
					return true
				}
			}
			return false
		},
	},
}

// differsOnlyIn reports whether d is a difference in values, and the function accepts every pair of
// values that differ.
func differsOnlyIn(d *Difference, accepts func(here, there string) bool) bool {
	_, values, _ := strings.Cut(d.Detail, "rainsql:")
	here, there, ok := strings.Cut(values, "\nDuckDB:")
	cells := func(row string) []string { return strings.Split(strings.TrimSpace(row), " | ") }
	return ok && d.Kind == "value" && slices.EqualFunc(cells(here), cells(there), func(a, b string) bool {
		return a == b || a != "" && accepts(a, b)
	})
}

func known(q *gen.Query, d *Difference, rain, duck Answer) *Known {
	for _, k := range knowns {
		if k.is(q, d, rain, duck) {
			return k
		}
	}
	return nil
}

// differOnlyInSignOfZero compares whole results, because the sign also changes which rows the
// comparison pairs up.
func differOnlyInSignOfZero(q *gen.Query, rain, duck Answer) bool {
	var here, there [][]any
	for i := range rain.Rows {
		here, there = append(here, withUnsignedZeros(rain.Rows[i])), append(there, withUnsignedZeros(duck.Rows[i]))
	}
	extra, missing := q.Main.Shape().CompareBags(here, there)
	return extra == nil && missing == nil
}

func withUnsignedZeros(values []any) []any {
	out := slices.Clone(values)
	for i, v := range values {
		switch v := v.(type) {
		case float64:
			if v == 0 {
				out[i] = 0.0
			}
		case []any:
			out[i] = withUnsignedZeros(v)
		case val.Row:
			out[i] = val.Row{Names: v.Names, Values: withUnsignedZeros(v.Values)}
		}
	}
	return out
}
