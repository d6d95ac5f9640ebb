// Package pgcatalog emulates the PostgreSQL catalogs pg_catalog and information_schema, presenting
// a session's files as tables.
package pgcatalog

import (
	_ "embed"
	"strconv"
	"strings"
	"sync"

	"github.com/rainsql/rainsql/expr/types"
)

// A Relation is a catalog table or view.
type Relation struct {
	Schema, Name, Kind string // Kind is "r" for a table and "v" for a view
	OID                int64
	Columns            types.Schema
}

//go:embed relations.txt
var relationsText string

// relations lists all catalog tables and views.
var relations = sync.OnceValue(func() (list []Relation) {
	for f := range records(relationsText) {
		schema, name, _ := strings.Cut(f[0], ".")
		r := Relation{Schema: schema, Name: name, Kind: f[2], OID: number(f[1])}
		for _, column := range f[3:] {
			name, typ, _ := strings.Cut(column, ":")
			r.Columns = append(r.Columns, types.Field{Name: name, Type: typeOfCatalogColumn(typ)})
		}
		list = append(list, r)
	}
	return list
})

// records yields the fields of each line of an embedded table.
func records(text string) func(func([]string) bool) {
	return func(yield func([]string) bool) {
		for line := range strings.Lines(text) {
			if line = strings.TrimSpace(line); line != "" && line[0] != '#' && !yield(strings.Split(line, " ")) {
				return
			}
		}
	}
}

// number parses an integer from an embedded table.
func number(text string) int64 {
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		panic("embedded catalog table is damaged: " + err.Error())
	}
	return n
}

// typeOfCatalogColumn returns the rainsql type for a PostgreSQL type name.
func typeOfCatalogColumn(name string) types.Type {
	if elem, isList := strings.CutPrefix(name, "_"); isList {
		return types.ListOf(typeOfCatalogColumn(elem))
	}
	t := types.STRING
	switch name {
	case "bool":
		return types.BOOL
	case "int2":
		return types.INT16
	case "int4", "cardinal_number":
		return types.INT32
	case "int8":
		return types.INT
	case "float4":
		return types.FLOAT32
	case "float8", "numeric":
		return types.FLOAT
	case "timestamptz", "time_stamp":
		return types.TIMESTAMP
	case "text", "character_data", "yes_or_no", "bytea", "interval":
		return types.STRING
	case "oid", "regproc", "regtype", "xid":
		t = types.INT
	case "int2vector":
		t = types.ListOf(types.INT16)
	case "oidvector":
		t = types.ListOf(types.INT)
	case "sql_identifier":
		name = "name"
	case "name", "char":
	default: // other types are presented as text
		return t
	}
	t.Catalog = name
	return t
}
