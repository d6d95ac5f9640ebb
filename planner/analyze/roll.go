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
	"github.com/rainsql/rainsql/planner/incremental"
	"github.com/rainsql/rainsql/planner/setting"
)

// defaultRoll is how long a continuous query collects rows before it starts a new object in remote
// storage, unless the roll option is set.
const defaultRoll = "1m"

// ParseRoll parses the roll option, which is either the duration or the size in bytes after which a
// new file is started.
func ParseRoll(text string) (every time.Duration, size int64, err error) {
	if every, err = setting.ParseDuration(text); err == nil {
		return every, 0, nil
	}
	if size, err = setting.ParseSize(text); err == nil && size > 0 {
		return 0, size, nil
	}
	return 0, 0, fmt.Errorf("roll = '%s' is not a valid duration or size: use a value such as 10s, 1h or 128MB", text)
}

// bindRoll determines whether a continuous query writes its target as a sequence of files. It does
// so if the roll option is set or if the storage does not support appends. The target path must
// then end with a slash. It returns false after an error.
func (a *Analyzer) bindRoll(t *boundTable, s *ast.Sink, where string, path *string, o *connect.Options) bool {
	target := registry.Lookup(*path)
	if t.flow.kind == bounded {
		switch {
		case o.Roll != "":
			a.errorf(s.Options, "remove the roll option",
				"the roll option is only supported in queries that FOLLOW a source")
		case target.Files && !target.Appendable && strings.HasSuffix(*path, "/") && len(o.PartitionBy) == 0:
			a.errorf(s.Path, "add a file name such as result.parquet", "'%s' is a directory, not a file",
				secrets.Mask(*path))
		default:
			return true
		}
		return false
	}
	if !target.Files {
		if where != "INTO" {
			a.errorf(s.Path, "write to a file in the store, and follow that file with a second job",
				"in a continuous query, only INTO can write to '%s', not %s", secrets.Mask(*path), where)
		}
		return where == "INTO"
	}
	if len(o.Key) > 0 && (o.Roll != "" || !target.Appendable) {
		a.errorf(s.Options, "upsert into a file on disk or in the file store, without the roll option",
			"a continuous query cannot upsert into remote storage or rolling files")
		return false
	}
	if o.Roll == "" && target.Appendable {
		return true
	}
	if where != "INTO" {
		a.errorf(s.Path, "write to a file in the store",
			"only INTO can write to remote storage or rolling files, not %s", where)
		return false
	}
	if o.Roll == "" {
		o.Roll = defaultRoll
	}
	if !strings.HasSuffix(*path, "/") {
		return true
	}
	for _, name := range o.PartitionBy {
		*path += "{" + name + "}/"
	}
	if a.isFollowed(partition.Pattern(*path) + "1." + cmp.Or(o.Format, "parquet")) {
		a.errorf(s.Path, "write to a different location, or narrow the source's glob",
			"the query would read its own output in an endless loop")
		return false
	}
	return true
}

// checkRolledTarget checks that an updating result is written to a single file, and that any other
// result is written to a directory. It returns false after an error.
func (a *Analyzer) checkRolledTarget(s *ast.Sink, t incremental.Target) bool {
	switch isDir := strings.HasSuffix(t.Path, "/"); {
	case t.Updating != isDir:
		return true
	case isDir:
		a.errorf(s.Path, "add a file name such as totals.parquet, or write its changes with EMIT CHANGES",
			"an updating result must be written to a single file, not a directory")
	default:
		a.errorf(s.Path, "end the path with /", "the query writes a sequence of files, so '%s' must be a directory",
			secrets.Mask(t.Path))
	}
	return false
}
