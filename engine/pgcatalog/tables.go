package pgcatalog

import (
	"cmp"
	"hash/fnv"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/listing"
	"github.com/rainsql/rainsql/internal/tabledef"
)

// A Client describes a client connected through the PostgreSQL protocol.
type Client struct {
	User, Database string
	Settings       func() map[string]string
}

// otherClient is the placeholder for clients that use other protocols.
var otherClient = &Client{
	User: "rainsql", Database: "rainsql", Settings: func() map[string]string {
		return map[string]string{"server_version": "15.18"}
	},
}

// OIDs that other catalog rows refer to.
const (
	ownerOID       = 10
	catalogOID     = 11
	publicOID      = 2200
	informationOID = 13207
	databaseOID    = 16383
	heapOID        = 2
	btreeOID       = 403
	firstTableOID  = 16384
)

// A UserTable is a table or view that a session can reference by name.
type UserTable struct {
	Schema     string
	Name       string
	Definition string // view definition, or "" for a table
	Bytes      int64  // -1 if unknown
	Rows       int64  // -1 if unknown
	Columns    types.Schema
	// Materialized is set for a materialized view. The Definition of such a view is empty if the
	// definition cannot be read.
	Materialized bool
	Temporary    bool
	Constraints  tabledef.Definition // filled in together with Columns

	oid int64
}

// A Source provides the session information that the catalogs expose.
type Source interface {
	// Client returns the PostgreSQL client, or nil if the session uses another protocol.
	Client() *Client
	// UserTables returns the session's tables and views. If withColumns is set, it opens their
	// files to fill in Columns.
	UserTables(withColumns bool) ([]UserTable, error)
	// Schemas returns the names of the schemas that contain the session's tables.
	Schemas() ([]string, error)
}

// session holds the data from which catalog rows are built.
type session struct {
	*Client
	tables  []UserTable
	schemas []string
}

// A row maps column names to values. Missing columns default to 0, false or NULL.
type row map[string]any

// Table returns a catalog table, such as "pg_catalog.pg_class". The ok result is false if the table
// does not exist.
//
// Listing the keys of tables requires opening their files, so pg_class omits indexes and
// constraints. "pg_catalog.rainsql_indexed_class" is pg_class with that information.
func Table(name string, from Source) (t listing.Table, ok bool, err error) {
	schema, short, _ := strings.Cut(name, ".")
	if short == "rainsql_indexed_class" {
		short = "pg_class"
	}
	at := slices.IndexFunc(relations(), func(r Relation) bool { return r.Name == short && r.Schema == schema })
	if at < 0 {
		return t, false, nil
	}
	relation := relations()[at]
	t.Schema = relation.Columns
	var tables []UserTable
	if build := rowsOf[name]; build != nil {
		if usesTables[name] || needsColumns[name] {
			if tables, err = from.UserTables(needsColumns[name]); err != nil {
				return t, true, err
			}
			numberTables(tables)
		}
		s := &session{Client: cmp.Or(from.Client(), otherClient), tables: tables}
		if short == "pg_namespace" || short == "schemata" {
			if s.schemas, err = from.Schemas(); err != nil {
				return t, true, err
			}
		}
		for _, r := range build(s) {
			t.Add(relation.cells(r)...)
		}
	}
	return t, true, nil
}

// cells returns the values of a row in column order.
func (r *Relation) cells(values row) []any {
	cells := make([]any, len(r.Columns))
	for i, f := range r.Columns {
		v, ok := values[f.Name]
		switch {
		case ok:
			cells[i] = v
		case r.Schema != "pg_catalog":
		case f.Type.Kind == types.Bool:
			cells[i] = false
		case f.Type.IsNumeric():
			cells[i] = 0
		case f.Type.Catalog == "char":
			cells[i] = ""
		}
	}
	return cells
}

// numberTables derives each table's OID from its name, so that all servers and sessions agree on
// it.
func numberTables(tables []UserTable) {
	slices.SortFunc(tables, func(a, b UserTable) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Schema, b.Schema))
	})
	taken := make(map[int64]bool, len(tables))
	for i := range tables {
		oid := oidOf(strings.TrimPrefix(tables[i].Schema+"."+tables[i].Name, "public."))
		for taken[oid] {
			oid++
		}
		taken[oid] = true
		tables[i].oid = oid
	}
}

func oidOf(name string) int64 {
	h := fnv.New32a()
	_, _ = h.Write([]byte(name)) // never fails
	return int64(h.Sum32()>>1) | firstTableOID
}

func schemaOID(name string) int64 {
	if name == "public" {
		return publicOID
	}
	return oidOf(name + ".")
}

// usesTables lists the catalogs that describe user tables. needsColumns lists the catalogs that
// also need the columns of those tables.
var (
	usesTables = map[string]bool{
		"pg_catalog.pg_class": true, "pg_catalog.pg_attribute": true, "pg_catalog.pg_tables": true,
		"pg_catalog.pg_views": true, "pg_catalog.pg_matviews": true, "pg_catalog.pg_stat_user_tables": true,
		"pg_catalog.pg_rewrite": true, "pg_catalog.rainsql_view_texts": true, "information_schema.tables": true,
		"information_schema.columns": true, "information_schema.views": true,
	}
	needsColumns = map[string]bool{
		"pg_catalog.pg_attribute": true, "information_schema.columns": true, "pg_catalog.pg_attrdef": true,
		"pg_catalog.pg_constraint": true, "pg_catalog.pg_index": true, "information_schema.table_constraints": true,
		"information_schema.key_column_usage": true, "pg_catalog.rainsql_constraint_texts": true,
		"pg_catalog.rainsql_indexed_class": true, "pg_catalog.pg_indexes": true,
	}
)
