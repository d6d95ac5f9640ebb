package places

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/internal/logline"
)

// derivedColumns are the columns of system.logs that are computed from the message and fields
// columns.
var derivedColumns = []string{"text", "service", "address", "method", "path", "status", "bytes", "duration"}

func isDerivedColumn(column string) bool { return slices.Contains(derivedColumns, column) }

// A logColumnBuilder computes the derived columns of a scan.
type logColumnBuilder struct {
	from   []connect.Column // the two stored columns, named message and fields
	wanted []string         // for each scan column, the name of the derived column, or "" if it is not derived
	log    string           // default service name
	access bool             // set if any requested column requires parsing the line as an access log
}

// newLogColumnBuilder returns a builder for a scan, or nil if the scan has no derived columns.
func newLogColumnBuilder(schema types.Schema, scan connect.Scan, log string) *logColumnBuilder {
	m := &logColumnBuilder{log: serviceOf(log), wanted: make([]string, len(scan.Columns))}
	found := false
	for i, c := range scan.Columns {
		if name := schema[c.Index].Name; c.Pseudo == "" && isDerivedColumn(name) {
			m.wanted[i], found = name, true
			m.access = m.access || slices.Index(derivedColumns, name) >= slices.Index(derivedColumns, "address")
		}
	}
	if !found {
		return nil
	}
	for _, name := range []string{"message", "fields"} {
		m.from = append(m.from, connect.Column{
			Index: slices.IndexFunc(schema, func(f types.Field) bool { return f.Name == name }),
		})
	}
	return m
}

// containerLogName matches the name of a Kubernetes container log: POD_NAMESPACE_CONTAINER-ID.
var containerLogName = regexp.MustCompile(`^[^_]+_[^_]+_(.+)-[0-9a-f]{64}$`)

// serviceOf derives a service name from a log's path: the container name, or the base name without
// its extension.
func serviceOf(log string) string {
	name := path.Base(log)
	if short := strings.TrimSuffix(name, path.Ext(name)); short != "" {
		name = short
	}
	if c := containerLogName.FindStringSubmatch(name); c != nil {
		return c[1]
	}
	return name
}

// fill computes the derived columns and stores them in the slice named all. The slice named have
// holds the columns that were read. Its last two elements are the columns named message and fields.
// The method releases those two columns and returns the others.
func (m *logColumnBuilder) fill(alloc memory.Allocator, rows int, have, all []arrow.Array) []arrow.Array {
	last := len(have) - len(m.from)
	message, fields := vec.Strings(have[last]), vec.Strings(have[last+1])
	defer have[last].Release()
	defer have[last+1].Release()
	var put []func(row int, message, fields []byte, a *logline.Access)
	var finish []func()
	for i, name := range m.wanted {
		switch name {
		case "":
		case "status", "bytes":
			b := array.NewInt64Builder(alloc)
			b.Reserve(rows)
			put = append(put, func(_ int, _, _ []byte, a *logline.Access) {
				n := a.Status
				if name == "bytes" {
					n = a.Bytes
				}
				if n < 0 {
					b.AppendNull()
				} else {
					b.Append(n)
				}
			})
			finish = append(finish, func() { all[i] = b.NewArray(); b.Release() })
		case "duration":
			b := array.NewFloat64Builder(alloc)
			b.Reserve(rows)
			put = append(put, func(_ int, _, _ []byte, a *logline.Access) {
				if a.Seconds < 0 {
					b.AppendNull()
				} else {
					b.Append(a.Seconds)
				}
			})
			finish = append(finish, func() { all[i] = b.NewArray(); b.Release() })
		default:
			b := vec.NewViewBuilder(alloc, types.STRING.Arrow(), rows)
			text := m.textOf(name)
			put = append(put, func(_ int, message, fields []byte, a *logline.Access) {
				if s := text(message, fields, a); s == nil {
					b.AppendNull()
				} else {
					b.Append(s)
				}
			})
			finish = append(finish, func() { all[i] = b.Finish() })
		}
	}
	var a logline.Access
	for row := range rows {
		var value, rest []byte
		if !message.Null(row) {
			value = message.At(row)
		}
		if !fields.Null(row) {
			rest = fields.At(row)
		}
		if m.access {
			a = logline.ParseAccess(value, rest)
		}
		for _, p := range put {
			p(row, value, rest, &a)
		}
	}
	for _, f := range finish {
		f()
	}
	return have[:last]
}

// textOf returns the function that computes the named string column.
func (m *logColumnBuilder) textOf(name string) func(message, fields []byte, a *logline.Access) []byte {
	switch name {
	case "text":
		return func(message, fields []byte, _ *logline.Access) []byte {
			if text := logline.MessageText(message, fields); text != nil {
				return text
			}
			return []byte{}
		}
	case "service":
		file := []byte(m.log)
		return func(message, fields []byte, _ *logline.Access) []byte {
			if value := logline.ServiceName(message, fields); value != nil {
				return value
			}
			return file
		}
	case "address":
		return func(_, _ []byte, a *logline.Access) []byte { return a.Address }
	case "method":
		return func(_, _ []byte, a *logline.Access) []byte { return a.Method }
	}
	return func(_, _ []byte, a *logline.Access) []byte { return a.Path }
}
