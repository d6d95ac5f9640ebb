package infer

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
)

// OverrideTypes applies the types in the columns option to a schema. Names are matched exactly, or
// else case-insensitively. The option need not list every column.
func OverrideTypes(schema types.Schema, o connect.Options) error {
	named := map[int]bool{}
	for _, g := range o.Columns {
		i, ok, ambiguous := schema.Index(g.Name)
		switch {
		case !ok && o.PartialColumns:
			continue
		case !ok:
			return &connect.Error{
				Msg:  fmt.Sprintf("column %q in columns = (…) does not exist", g.Name),
				Hint: connect.Suggest(g.Name, schema.Names()), Err: errkind.UndefinedColumn.New(g.Name),
			}
		case ambiguous:
			return &connect.Error{
				Msg:  fmt.Sprintf("column %q in columns = (…) is ambiguous", g.Name),
				Hint: "write the name exactly as it appears in the file",
			}
		case named[i]:
			return &connect.Error{Msg: fmt.Sprintf("column %q appears twice in columns = (…)", g.Name)}
		}
		named[i] = true
		schema[i].Type = g.Type
	}
	return nil
}

// UsableNames returns unique, non-empty column names for a header. An empty name is replaced by a
// positional one such as column0, and duplicates get the suffixes _1, _2 and so on.
func UsableNames(header []string) []string {
	out := slices.Clone(header)
	taken := make(map[string]bool, len(out))
	for _, n := range out {
		taken[n] = true
	}
	given := make(map[string]bool, len(out))
	// remembers the last suffix tried for each base name, so that the loop takes linear time
	suffixes := map[string]int{}
	for i, original := range header {
		stem := original
		if stem == "" {
			stem = "column" + strconv.Itoa(i)
		}
		name := stem
		for given[name] || name != original && taken[name] {
			suffixes[stem]++
			name = stem + "_" + strconv.Itoa(suffixes[stem])
		}
		given[name], out[i] = true, name
	}
	return out
}
