package partition

import (
	"fmt"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
)

// emptyName stands in a name for a value that is NULL or empty, as in Hive's folders.
const emptyName = "__HIVE_DEFAULT_PARTITION__"

// pathTemplate is a path with the places of columns in it: text[0], column keys[0], text[1], …
type pathTemplate struct {
	text []string
	keys []int
}

// parse reads a path such as out/{country}.csv, in which each of the columns has its place.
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
		i, _, _ := schema.Index(name) // -1 if there is none
		if i < 0 {
			return t, &connect.Error{File: path, Msg: fmt.Sprintf("there is no column %q for its name", name), Err: errkind.UndefinedColumn.New(name)}
		}
		known := false
		for _, k := range columns {
			known = known || strings.EqualFold(k, name)
		}
		if !known {
			return t, &connect.Error{File: path, Msg: fmt.Sprintf("{%s} is in its name and not in partition_by", name), Hint: fmt.Sprintf("write partition_by = (%s)", strings.Join(append(columns, name), ", "))}
		}
		delete(left, strings.ToLower(name))
		t.text, t.keys, rest = append(t.text, before), append(t.keys, i), behind
	}
	t.text = append(t.text, rest)
	for _, name := range columns {
		if left[strings.ToLower(name)] {
			return t, &connect.Error{File: path, Msg: fmt.Sprintf("partition_by has %s, and the name of the files does not", name), Hint: fmt.Sprintf("write it as {%s}, as in 'out/{%[1]s}.csv'", name)}
		}
	}
	return t, nil
}

// Names are the columns that a path names, as in out/{country}.csv.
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

// InFolder names the files for each value of some columns in a folder: out/{country}.parquet for out/, if no format is said.
func InFolder(folder string, keyColumns []string, format string) string {
	if format == "" {
		format = "parquet"
	}
	return folder + "{" + strings.Join(keyColumns, "}/{") + "}." + strings.Replace(format, "text", "txt", 1)
}

// Pattern matches the files that a path with names of columns makes: out/*.csv for out/{country}.csv.
func Pattern(path string) string {
	for _, name := range Names(path) {
		path = strings.Replace(path, "{"+name+"}", "*", 1)
	}
	return path
}

// CheckPath reports what is wrong with a path and its partition_by.
func CheckPath(path string, columns []string, schema types.Schema) error {
	_, err := parse(path, columns, schema)
	return err
}

// Folder is the part of a path before the first column: the folder below which all files are.
func Folder(path string) string {
	path, _, _ = strings.Cut(path, "{")
	return path[:strings.LastIndexByte(path, '/')+1]
}

// appendName writes a value as a part of a file's name: what has a meaning there
// is written as %XX, so that no value leads to another folder.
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
