package analyze

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/partition"
	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/internal/secrets"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/setting"
)

// defaultRoll is for how long a continuous query gathers rows for one object of another system, if the option roll does not say.
const defaultRoll = "1m"

// ParseRoll reads the option roll: how long rows are gathered for one file, or how many bytes.
func ParseRoll(text string) (every time.Duration, size int64, err error) {
	if every, err = setting.ParseDuration(text); err == nil {
		return every, 0, nil
	}
	if size, err = setting.ParseSize(text); err == nil && size > 0 {
		return 0, size, nil
	}
	return 0, 0, fmt.Errorf("roll = '%s' is neither a time nor a size: write 10s, 1h or 128MB", text)
}

// bindRoll decides whether a continuous query writes a target as files that follow each other, which is what roll says, and what other systems need: their files cannot be extended.
// The path of such files ends with a slash. It returns false after an error.
func (a *Analyzer) bindRoll(t *boundTable, s *ast.Sink, where string, path *string, o *connect.Options) bool {
	target := registry.Lookup(*path)
	if t.flow.kind == bounded {
		switch {
		case o.Roll != "":
			a.errorf(s.Options, "leave it out", "roll is for queries that FOLLOW a source")
		case target.Files && !target.Appendable && strings.HasSuffix(*path, "/") && len(o.PartitionBy) == 0:
			a.errorf(s.Path, "such as result.parquet", "'%s' is a folder: name a file in it", secrets.Mask(*path))
		default:
			return true
		}
		return false
	}
	if o.Roll == "" && target.Appendable {
		return true
	}
	if where != "INTO" {
		a.errorf(s.Path, "name a file of the store", "only INTO writes to other systems, or files that roll, and this is %s", where)
		return false
	}
	if o.Roll == "" {
		o.Roll = defaultRoll
	}
	folder := strings.HasSuffix(*path, "/")
	switch {
	case !target.Files:
		return true
	case t.flow.kind == kept && folder:
		a.errorf(s.Path, "such as totals.parquet", "the query keeps a table up to date: name a file for it")
		return false
	case t.flow.kind == kept:
		return true
	case !folder:
		a.errorf(s.Path, "end its name with /", "the query writes a file after the other, and '%s' is one file", secrets.Mask(*path))
		return false
	}
	for _, name := range o.PartitionBy {
		*path += "{" + name + "}/"
	}
	if a.isFollowed(partition.Pattern(*path) + "1." + cmp.Or(o.Format, "parquet")) {
		a.errorf(s.Path, "write it elsewhere, or make the pattern narrower", "the query would follow what it writes itself, without end")
		return false
	}
	return true
}
