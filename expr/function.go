package expr

import (
	"slices"
	"strings"
	"sync"

	"github.com/rainsql/rainsql/expr/functions"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/suggest"
)

// Function describes an entry of the function table, for SHOW FUNCTIONS, completion and the
// reference.
type Function = functions.Function

// The table and aggEntries functions return the scalar and aggregate function tables, respectively,
// keyed by lowercase name and alias. Each map is built on first use.
var (
	table      func() map[string]*functions.Entry
	aggEntries = sync.OnceValue(functions.Aggregates)
)

// The table variable is assigned in init to avoid an initialization cycle, because
// bindListAggregate looks up functions.
func init() {
	table = sync.OnceValue(func() map[string]*functions.Entry { return functions.Scalars(bindListAggregate) })
}

// lookup finds a scalar function by name or alias, ignoring case.
func lookup(name string) (*functions.Entry, bool) {
	if e, ok := table()[name]; ok {
		return e, true
	}
	e, ok := table()[strings.ToLower(name)]
	return e, ok
}

// Functions returns the scalar and the aggregate functions, sorted by name. The caller owns the
// slice.
func Functions() []Function {
	var out []Function
	for _, entries := range []map[string]*functions.Entry{table(), aggEntries()} {
		for name, e := range entries {
			if name == e.Name {
				out = append(out, e.Function)
			}
		}
	}
	slices.SortFunc(out, func(a, b Function) int { return strings.Compare(a.Name, b.Name) })
	return out
}

// IsFunction reports whether name is a scalar function or operator.
func IsFunction(name string) bool {
	_, ok := lookup(name)
	return ok
}

// IsReplaceable reports whether name is a built-in function that CREATE FUNCTION may replace.
func IsReplaceable(name string) bool {
	e, ok := lookup(name)
	if !ok {
		e = aggEntries()[strings.ToLower(name)]
	}
	return e != nil && e.IsReplaceableAs(strings.ToLower(name))
}

// IsAggregate reports whether name is an aggregate function.
func IsAggregate(name string) bool { return aggEntries()[strings.ToLower(name)] != nil }

// IsDatePart reports whether name is a date part, such as month.
func IsDatePart(name string) bool { return functions.IsDatePart(name) }

// HasField reports whether the STRUCT type t has a field with the given name, ignoring case.
func HasField(t types.Type, name string) bool { return functions.HasField(t, name) }

// functionsElsewhere maps function names used by other engines to their rainsql equivalents. It
// covers names that are too different to be suggested by edit distance.
var functionsElsewhere = map[string]string{
	"approx_percentile": "approx_quantile", "percentile": "quantile_cont", "percentile_approx": "approx_quantile",
	"charindex": "position", "locate": "position",
	"date_format": "strftime", "format_date": "strftime", "format_datetime": "strftime", "format_timestamp": "strftime",
	"date_parse": "strptime", "parse_date": "strptime", "parse_datetime": "strptime", "parse_timestamp": "strptime",
	"str_to_date":    "strptime",
	"unix_timestamp": "epoch",
	"collect_list":   "list", "collect_set": "list", "group_array": "list",
	"from_unixtime": "make_timestamp", "timestamp_seconds": "make_timestamp",
	"rlike":       "regexp_matches",
	"safe_divide": "nullif", "size": "length",
	"timestamp_diff": "date_diff", "datetime_diff": "date_diff", "timestamp_trunc": "date_trunc",
	"datetime_trunc": "date_trunc",
}

// suggestFunction returns the equivalent or most similarly named function for an unknown name, or
// "" if there is no good match.
func suggestFunction(name string) string {
	if f := functionsElsewhere[strings.ToLower(name)]; f != "" {
		return f
	}
	var names []string
	for have := range table() {
		names = append(names, have)
	}
	for have := range aggEntries() {
		names = append(names, have)
	}
	slices.Sort(names)
	return suggest.Nearest(name, names)
}
