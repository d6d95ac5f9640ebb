package postgres

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
)

// sourceNote is the name of the custom option that holds the encoded sourceInfo.
const sourceNote = "_source"

// sourceInfo holds the information that planning has collected about a source.
type sourceInfo struct {
	Columns []column
	IsUTF8  bool // whether the database uses UTF-8 and can therefore store any string
}

func infoOf(o connect.Options) (info sourceInfo, _ error) {
	if json.Unmarshal([]byte(o.Custom[sourceNote]), &info) != nil {
		return info, errkind.Internal.New("internal: the plan does not describe the columns in PostgreSQL")
	}
	return info, nil
}

// find returns the index of the named column, or -1.
func (info sourceInfo) find(name string) int {
	return slices.IndexFunc(info.Columns, func(c column) bool { return c.Name == name })
}

// sourceSettings is like newSettings, but also checks the options of a source.
func (c *postgresConnector) sourceSettings(path string, o connect.Options) (*settings, error) {
	s, err := newSettings(path, c.access)
	switch parallel := strings.ToLower(o.Custom["parallel"]); {
	case err != nil:
		return nil, err
	case s.table == "" && queryOf(o) == "":
		return nil, s.errorf("add /TABLE to the URL, or add (query = 'SELECT …')", "names no table")
	case s.table != "" && queryOf(o) != "": // reject the query, because --allow-places may allow only the named table
		return nil, s.errorf("remove the table name from the URL",
			"the query option cannot be used with a URL that names a table")
	case parallel != "" && parallel != "true" && parallel != "false":
		return nil, s.errorf("write true or false", "invalid value: parallel = %s", parallel)
	}
	return s, nil
}

func queryOf(o connect.Options) string { return strings.TrimRight(o.Custom["query"], "; \t\r\n") }

// subquery wraps a query so that it can be used in a FROM clause. A newline is added to end any
// trailing comment.
func subquery(query string) string { return "(" + query + "\n) AS q" }

// Describe implements connector.Connector.
func (c *postgresConnector) Describe(ctx context.Context, path string, o connect.Options) (*connector.Table, error) {
	s, err := c.sourceSettings(path, o)
	if err != nil {
		return nil, err
	}
	t := &connector.Table{Size: -1, Name: "query"}
	var info sourceInfo
	err = c.inTransaction(ctx, s, beginReading, func(tx *transaction) (err error) {
		from := subquery(queryOf(o))
		if s.table != "" {
			found, err := tx.findTable(ctx)
			if err != nil {
				return err
			}
			size, err := tx.measure(ctx, found)
			if from, t.Name = found.sql(), found.name; err != nil {
				return err
			} else if size.isStored {
				t.Size = max(1, size.bytes)
			}
		}
		info.IsUTF8 = tx.ParameterStatus("server_encoding") == "UTF8"
		info.Columns, err = tx.describeColumns(ctx, "SELECT * FROM "+from)
		return err
	})
	if err == nil {
		t.Schema, err = schemaOf(s, info, o.Columns)
	}
	if err != nil {
		return nil, err
	}
	note, err := json.Marshal(info)
	custom := map[string]string{sourceNote: string(note)}
	maps.Copy(custom, o.Custom)
	o.Format, o.Samples, o.Custom = formatName, nil, custom
	t.Options = o
	return t, err
}

func schemaOf(s *settings, info sourceInfo, declared types.Schema) (schema types.Schema, _ error) {
	for i, c := range info.Columns {
		if info.find(c.Name) != i {
			return nil, s.errorf("rename one of them with AS", "the query has two columns named %q", c.Name)
		}
		schema = append(schema, types.Field{Name: c.Name, Type: c.Type})
	}
	if len(schema) == 0 {
		return nil, s.errorf("", "has no columns")
	}
	for _, d := range declared {
		i, ok, _ := schema.Index(d.Name)
		if !ok {
			return nil, s.errorf(connect.Suggest(d.Name, schema.Names()), "column %q does not exist", d.Name)
		}
		if !canParse(d.Type) {
			return nil, s.errorf("use CAST in the query", "column %q cannot be read as %s", d.Name, d.Type)
		}
		schema[i].Type = d.Type
	}
	return schema, nil
}

// DescribeStream implements connector.StreamDescriber. The first column marks deletions.
func (c *postgresConnector) DescribeStream(
	ctx context.Context, path string, o connect.Options, earlier connector.Resumed,
) (*connector.Table, error) {
	if queryOf(o) != "" {
		return nil, &connect.Error{
			File: path, Msg: "FOLLOW cannot be used with the query option",
			Hint: "use FOLLOW on each table instead, and run the query itself in rainsql",
		}
	}
	t, err := c.Describe(ctx, path, o)
	if err != nil {
		return nil, err
	}
	flag := types.Field{Name: connector.DeletedColumn, Type: types.BOOL}
	for slices.ContainsFunc(t.Schema, func(f types.Field) bool { return strings.EqualFold(f.Name, flag.Name) }) {
		flag.Name = "_" + flag.Name
	}
	if t.Schema = append(types.Schema{flag}, t.Schema...); len(earlier.Columns) > 0 && !earlier.Edited {
		t.Schema = earlier.Columns
	}
	t.IsChangelog, t.Deleted, t.Hidden = true, t.Schema[0].Name, []string{t.Schema[0].Name}
	t.Options.Custom[changelogNote] = "true"
	s, err := newSettings(path, c.access)
	if err == nil { // fail when the job is created rather than when it starts
		err = c.inTransaction(ctx, s, beginReading, func(tx *transaction) error {
			_, err := tx.findFollowableTable(ctx)
			return err
		})
	}
	return t, err
}

// changelogNote is the name of a custom option that is set if the table is read as a stream.
const changelogNote = "_changelog"

func isChangelog(o connect.Options) bool { return o.Custom[changelogNote] != "" }
