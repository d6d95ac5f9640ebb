package expr

import (
	"slices"
	"strings"
	"sync"

	"github.com/rainsql/rainsql/expr/functions"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/suggest"
)

// Function describes an entry of the function table, for SHOW FUNCTIONS, completion and the reference.
type Function = functions.Function

// table and aggEntries return the scalar and the aggregate functions by lowercase name and alias.
// Each is built on first use.
var (
	table      func() map[string]*functions.Entry
	aggEntries = sync.OnceValue(functions.Aggregates)
)

// An initializer for table would be a cycle, because bindListAggregate looks up functions.
func init() {
	table = sync.OnceValue(func() map[string]*functions.Entry { return functions.Scalars(bindListAggregate) })
}

// lookup finds a scalar function by any of its names, in any case.
func lookup(name string) (*functions.Entry, bool) {
	if e, ok := table()[name]; ok {
		return e, true
	}
	e, ok := table()[strings.ToLower(name)]
	return e, ok
}

// Functions returns the scalar and the aggregate functions, sorted by name. The caller owns the slice.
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

// IsAggregate reports whether name is an aggregate function.
func IsAggregate(name string) bool { return aggEntries()[strings.ToLower(name)] != nil }

// IsDatePart reports whether name is a date part, such as month.
func IsDatePart(name string) bool { return functions.IsDatePart(name) }

// HasField reports whether a STRUCT has a field with the name, in any case.
func HasField(t types.Type, name string) bool { return functions.HasField(t, name) }

// functionsElsewhere has the names that other engines give to functions, where ours are too far to be found by their letters.
var functionsElsewhere = map[string]string{
	"approx_percentile": "approx_quantile", "percentile": "quantile_cont", "percentile_approx": "approx_quantile",
	"charindex": "position", "locate": "position",
	"date_format": "strftime", "format_date": "strftime", "format_datetime": "strftime", "format_timestamp": "strftime", "to_char": "strftime",
	"date_parse": "strptime", "parse_date": "strptime", "parse_datetime": "strptime", "parse_timestamp": "strptime", "str_to_date": "strptime",
	"to_date": "strptime", "unix_timestamp": "epoch",
	"collect_list": "list", "collect_set": "list", "group_array": "list",
	"from_unixtime": "make_timestamp", "timestamp_seconds": "make_timestamp",
	"regexp_like": "regexp_matches", "regexp_substr": "regexp_extract", "rlike": "regexp_matches",
	"safe_divide": "nullif", "size": "length",
	"timestamp_diff": "date_diff", "datetime_diff": "date_diff", "timestamp_trunc": "date_trunc", "datetime_trunc": "date_trunc",
}

// suggestFunction returns the function that is meant by a name, or whose name is nearest to it, or "".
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
