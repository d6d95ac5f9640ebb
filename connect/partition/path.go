package partition

import (
	"fmt"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
)

// emptyName represents a NULL or empty value in a path, as in Hive partitioning.
const emptyName = "__HIVE_DEFAULT_PARTITION__"

// A pathTemplate is a path with column placeholders. It expands to text[0], the value of column
// keys[0], text[1], and so on.
type pathTemplate struct {
	text []string
	keys []int
}

// parse parses a path such as out/{country}.csv, which must contain a placeholder for each of the
// given columns.
func parse(path string, columns []string, schema types.Schema) (pathTemplate, error) {
	var t pathTemplate
	left := map[string]bool{}
	for _, name := range columns {
		left[strings.ToLower(name)] = true
	}
	rest := path
	for {
		before, after, opens := strings.Cut(rest, "{")
		name, behind, closes := strings.Cut(after, "}")
		if !opens || !closes {
			break
		}
		i, _, _ := schema.Index(name) // the index is -1 if the column is not found
		if i < 0 {
			return t, &connect.Error{
				File: path, Msg: fmt.Sprintf("column %q in the path does not exist", name),
				Err: errkind.UndefinedColumn.New(name),
			}
		}
		known := false
		for _, k := range columns {
			known = known || strings.EqualFold(k, name)
		}
		if !known {
			return t, &connect.Error{
				File: path, Msg: fmt.Sprintf("{%s} appears in the path but not in partition_by", name),
				Hint: fmt.Sprintf("use partition_by = (%s)", strings.Join(append(columns, name), ", ")),
			}
		}
		delete(left, strings.ToLower(name))
		t.text, t.keys, rest = append(t.text, before), append(t.keys, i), behind
	}
	t.text = append(t.text, rest)
	for _, name := range columns {
		if left[strings.ToLower(name)] {
			return t, &connect.Error{
				File: path, Msg: fmt.Sprintf("partition_by column %s does not appear in the path", name),
				Hint: fmt.Sprintf("add {%s} to the path, as in 'out/{%[1]s}.csv'", name),
			}
		}
	}
	return t, nil
}

// Names returns the names of the column placeholders in a path such as out/{country}.csv.
func Names(path string) (names []string) {
	for {
		_, after, opens := strings.Cut(path, "{")
		name, behind, closes := strings.Cut(after, "}")
		if !opens || !closes {
			return names
		}
		names, path = append(names, name), behind
	}
}

// InFolder returns the default path template for partitioned output in a directory, such as
// out/{country}.parquet for out/. The format defaults to Parquet.
func InFolder(dir string, keyColumns []string, format string) string {
	if format == "" {
		format = "parquet"
	}
	return dir + "{" + strings.Join(keyColumns, "}/{") + "}." + strings.Replace(format, "text", "txt", 1)
}

// Pattern returns a glob that matches the files produced by a path template, such as out/*.csv for
// out/{country}.csv.
func Pattern(path string) string {
	for _, name := range Names(path) {
		path = strings.Replace(path, "{"+name+"}", "*", 1)
	}
	return path
}

// CheckPath returns an error if a path template does not match its partition_by columns.
func CheckPath(path string, columns []string, schema types.Schema) error {
	_, err := parse(path, columns, schema)
	return err
}

// Folder returns the directory that precedes the first placeholder in path. All output files are
// under this directory.
func Folder(path string) string {
	path, _, _ = strings.Cut(path, "{")
	return path[:strings.LastIndexByte(path, '/')+1]
}

// appendName appends a value to a file name. It escapes special characters as %XX, so that a value
// cannot refer to another directory.
func appendName(dst, value []byte) []byte {
	if len(value) == 0 {
		return append(dst, emptyName...)
	}
	for i, c := range value {
		if c < ' ' || c == 0x7f || strings.IndexByte(`/\%:*?"<>|{}`, c) >= 0 || i == 0 && c == '.' {
			dst = fmt.Appendf(dst, "%%%02X", c)
		} else {
			dst = append(dst, c)
		}
	}
	return dst
}
