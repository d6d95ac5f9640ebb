package flightsql

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/connect/arrowipc"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/engine/pgcatalog"
	"github.com/rainsql/rainsql/server/flightsql/messages"
)

// catalogName is the name of the single catalog, which contains all schemas.
const catalogName = "rainsql"

// Table types.
const (
	tableType = "BASE TABLE"
	viewType  = "VIEW"
)

// A listing is the result of a metadata command.
type listing struct {
	schema *arrow.Schema
	fill   func(ctx context.Context, s *engine.Session, b *array.RecordBuilder) error // nil if there are no rows
}

// listing returns the result of the metadata command c.
func (c command) listing() (listing, error) {
	text, optional := arrow.BinaryTypes.String, true
	switch c.name {
	case "CommandGetSqlInfo":
		return c.serverInfo()
	case "CommandGetCatalogs":
		return listing{
			newSchema(column("catalog_name", text)),
			func(_ context.Context, _ *engine.Session, b *array.RecordBuilder) error {
				appendTexts(b, catalogName)
				return nil
			},
		}, nil
	case "CommandGetDbSchemas":
		var q messages.GetTables
		err := c.decode(&q)
		return listing{
			newSchema(column("catalog_name", text, optional), column("db_schema_name", text)),
			func(ctx context.Context, s *engine.Session, b *array.RecordBuilder) error {
				schemas, err := s.Schemas(ctx)
				for _, name := range schemas {
					if isCatalog(q.Catalog) && matches(q.SchemaPattern, name) {
						appendTexts(b, catalogName, name)
					}
				}
				return err
			},
		}, err
	case "CommandGetTableTypes":
		return listing{
			newSchema(column("table_type", text)),
			func(_ context.Context, _ *engine.Session, b *array.RecordBuilder) error {
				appendTexts(b, tableType)
				appendTexts(b, viewType)
				return nil
			},
		}, nil
	case "CommandGetTables":
		return c.tables()
	case "CommandGetPrimaryKeys":
		return listing{schema: newSchema(
			column("catalog_name", text, optional), column("db_schema_name", text, optional),
			column("table_name", text), column("column_name", text),
			column("key_sequence", arrow.PrimitiveTypes.Int32), column("key_name", text, optional),
		)}, nil
	case "CommandGetImportedKeys", "CommandGetExportedKeys", "CommandGetCrossReference":
		return listing{schema: newSchema(
			column("pk_catalog_name", text, optional), column("pk_db_schema_name", text, optional),
			column("pk_table_name", text), column("pk_column_name", text),
			column("fk_catalog_name", text, optional), column("fk_db_schema_name", text, optional),
			column("fk_table_name", text), column("fk_column_name", text),
			column("key_sequence", arrow.PrimitiveTypes.Int32), column("fk_key_name", text, optional),
			column("pk_key_name", text, optional),
			column("update_rule", arrow.PrimitiveTypes.Uint8), column("delete_rule", arrow.PrimitiveTypes.Uint8),
		)}, nil
	case "CommandGetXdbcTypeInfo":
		return c.typeInfo()
	}
	return listing{}, status.Errorf(codes.Unimplemented, "%s is not supported", c.name)
}

func newSchema(fields ...arrow.Field) *arrow.Schema { return arrow.NewSchema(fields, nil) }

func column(name string, t arrow.DataType, optional ...bool) arrow.Field {
	return arrow.Field{Name: name, Type: t, Nullable: len(optional) > 0}
}

// tables lists the tables that queries can refer to by name, including their schemas if requested.
func (c command) tables() (listing, error) {
	var q messages.GetTables
	if err := c.decode(&q); err != nil {
		return listing{}, err
	}
	text := arrow.BinaryTypes.String
	fields := []arrow.Field{
		column("catalog_name", text, true), column("db_schema_name", text, true), column("table_name", text),
		column("table_type", text),
	}
	if q.IncludeSchema {
		fields = append(fields, column("table_schema", arrow.BinaryTypes.Binary))
	}
	return listing{newSchema(fields...), func(ctx context.Context, s *engine.Session, b *array.RecordBuilder) error {
		if !isCatalog(q.Catalog) {
			return nil
		}
		found, err := s.UserTables(ctx, q.IncludeSchema)
		if err != nil {
			return err
		}
		slices.SortFunc(found, func(a, b pgcatalog.UserTable) int {
			return cmp.Or(strings.Compare(a.Schema, b.Schema), strings.Compare(a.Name, b.Name))
		})
		for _, t := range found {
			typ := tableType
			if t.Definition != "" || t.Materialized {
				typ = viewType
			}
			if !matches(q.SchemaPattern, t.Schema) || !matches(q.NamePattern, t.Name) || !hasType(q.Types, typ) {
				continue
			}
			appendTexts(b, catalogName, t.Schema, t.Name, typ)
			if q.IncludeSchema {
				b.Field(4).(*array.BinaryBuilder).Append(schemaBytes(arrowipc.PlainSchema(t.Columns)))
			}
		}
		return nil
	}}, nil
}

// appendTexts appends strings to the leading columns of a row.
func appendTexts(b *array.RecordBuilder, row ...string) {
	for i, v := range row {
		b.Field(i).(*array.StringBuilder).Append(v)
	}
}

// hasType reports whether a filter on table types selects typ. Many clients ask for TABLE without
// reading the list of types first.
func hasType(filter []string, typ string) bool {
	return len(filter) == 0 || slices.Contains(filter, typ) || typ == tableType && slices.Contains(filter, "TABLE")
}

func isCatalog(name *string) bool { return name == nil || *name == catalogName || *name == "" }

// matches reports whether name matches a LIKE pattern, in which a backslash escapes the next
// character. A nil or empty pattern matches everything.
func matches(pattern *string, name string) bool {
	if pattern == nil || *pattern == "" {
		return true
	}
	return matchesRunes([]rune(*pattern), []rune(name))
}

func matchesRunes(pattern, name []rune) bool {
	resumeAt, from := -1, 0 // backtracking positions in the pattern and the name, just after the last %
	p, n := 0, 0
	for n < len(name) {
		switch {
		case p < len(pattern) && pattern[p] == '%':
			resumeAt, from = p+1, n
			p++
		case p+1 < len(pattern) && pattern[p] == '\\' && pattern[p+1] == name[n]:
			p += 2
			n++
		case p < len(pattern) && (pattern[p] == '_' || pattern[p] == name[n]):
			p++
			n++
		case resumeAt >= 0:
			from++
			p, n = resumeAt, from
		default:
			return false
		}
	}
	for p < len(pattern) && pattern[p] == '%' {
		p++
	}
	return p == len(pattern)
}

// sendListing sends the result of a metadata command.
func (s *server) sendListing(c caller, stream grpc.ServerStream, cmd command) error {
	l, err := cmd.listing()
	if err != nil {
		return err
	}
	b := array.NewRecordBuilder(memory.DefaultAllocator, l.schema)
	defer b.Release()
	if l.fill != nil {
		session, done, err := s.open(stream.Context(), c)
		if err != nil {
			return err
		}
		if err := done(l.fill(stream.Context(), session, b)); err != nil {
			return err
		}
	}
	batch := b.NewRecordBatch()
	defer batch.Release()
	out := output{stream: stream}
	if err := out.send(encodeSchema(l.schema)); err != nil {
		return err
	}
	e := encoder{schema: l.schema}
	if err := e.encodePlain(batch.Columns(), int(batch.NumRows()), out.send); err != nil {
		return err
	}
	return out.wait()
}
