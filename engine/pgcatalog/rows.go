package pgcatalog

import (
	"fmt"

	"github.com/rainsql/rainsql/expr/types"
)

// rowsOf maps each non-empty catalog to the function that builds its rows.
var rowsOf = map[string]func(*session) []row{
	"pg_catalog.pg_class":                  classRows,
	"pg_catalog.pg_attribute":              attributeRows,
	"pg_catalog.pg_type":                   func(*session) []row { return typeRows() },
	"pg_catalog.pg_proc":                   func(*session) []row { return functionRows() },
	"pg_catalog.pg_namespace":              namespaceRows,
	"pg_catalog.pg_database":               databaseRows,
	"pg_catalog.pg_roles":                  roleRows,
	"pg_catalog.pg_user":                   userRows,
	"pg_catalog.pg_am":                     accessMethodRows,
	"pg_catalog.pg_collation":              collationRows,
	"pg_catalog.pg_tablespace":             tablespaceRows,
	"pg_catalog.pg_settings":               settingRows,
	"pg_catalog.pg_tables":                 tableRows,
	"pg_catalog.pg_matviews":               materializedViewRows,
	"pg_catalog.pg_views":                  viewRows,
	"pg_catalog.pg_stat_user_tables":       tableStatisticsRows,
	"pg_catalog.pg_rewrite":                ruleRows,
	"pg_catalog.pg_get_keywords":           keywordRows,
	"pg_catalog.rainsql_type_names":        typeNameRows,
	"pg_catalog.rainsql_view_texts":        viewTextRows,
	"information_schema.character_sets":    characterSetRows,
	"information_schema.schemata":          schemaRows,
	"information_schema.tables":            informationTableRows,
	"information_schema.columns":           informationColumnRows,
	"pg_catalog.pg_attrdef":                defaultRows,
	"pg_catalog.pg_constraint":             constraintRows,
	"pg_catalog.rainsql_constraint_texts":  constraintTextRows,
	"pg_catalog.pg_index":                  indexRows,
	"pg_catalog.pg_indexes":                indexDefinitionRows,
	"pg_catalog.rainsql_indexed_class":     classRows,
	"information_schema.table_constraints": tableConstraintRows,
	"information_schema.key_column_usage":  keyColumnRows,
	"information_schema.views":             informationViewRows,
}

func characterSetRows(*session) []row {
	return []row{{"character_set_name": "UTF8", "character_repertoire": "UCS", "form_of_use": "UTF8"}}
}

func namespaceRows(s *session) []row {
	rows := []row{
		{"oid": catalogOID, "nspname": "pg_catalog", "nspowner": ownerOID},
		{"oid": informationOID, "nspname": "information_schema", "nspowner": ownerOID},
	}
	for _, name := range s.schemas {
		rows = append(rows, row{"oid": schemaOID(name), "nspname": name, "nspowner": ownerOID})
	}
	return rows
}

func databaseRows(s *session) []row {
	return []row{{
		"oid": databaseOID, "datname": s.Database, "datdba": ownerOID, "encoding": 6, "datlocprovider": "c",
		"datallowconn": true, "datconnlimit": -1,
		"dattablespace": 1663, "datcollate": "C", "datctype": "C.UTF-8",
	}}
}

func roleRows(s *session) []row {
	return []row{
		{
			"oid": ownerOID, "rolname": s.User, "rolinherit": true, "rolcanlogin": true, "rolconnlimit": -1,
			"rolpassword": "********",
		},
	}
}

func userRows(s *session) []row {
	return []row{{"usesysid": ownerOID, "usename": s.User, "passwd": "********"}}
}

func accessMethodRows(*session) []row {
	return []row{
		{"oid": heapOID, "amname": "heap", "amhandler": 3, "amtype": "t"},
		{"oid": btreeOID, "amname": "btree", "amhandler": 330, "amtype": "i"},
	}
}

func collationRows(*session) []row {
	return []row{
		{
			"oid": 100, "collname": "default", "collnamespace": catalogOID, "collowner": ownerOID, "collprovider": "d",
			"collisdeterministic": true, "collencoding": -1,
		},
		{
			"oid": 950, "collname": "C", "collnamespace": catalogOID, "collowner": ownerOID, "collprovider": "c",
			"collisdeterministic": true, "collencoding": -1, "collcollate": "C", "collctype": "C",
		},
	}
}

func tablespaceRows(*session) []row {
	return []row{{"oid": 1663, "spcname": "pg_default", "spcowner": ownerOID}}
}

func (t *UserTable) kind() string {
	switch {
	case t.Materialized:
		return "m"
	case t.Definition != "":
		return "v"
	}
	return "r"
}

func classRows(s *session) []row {
	var rows []row
	for _, r := range relations() {
		schema := catalogOID
		if r.Schema != "pg_catalog" {
			schema = informationOID
		}
		rows = append(rows, newClassRow(r.OID, r.Name, schema, r.Kind, row{"relnatts": len(r.Columns)}))
	}
	for i := range s.tables {
		t := &s.tables[i]
		more := row{"reltuples": t.Rows, "relnatts": nil}
		if t.Temporary {
			more["relpersistence"] = "t"
		}
		if t.Bytes >= 0 {
			more["relpages"] = (t.Bytes + pageBytes - 1) / pageBytes
		}
		more["relhasindex"], more["relchecks"] = len(t.Constraints.Keys) > 0, len(t.Constraints.Checks)
		schema := int(schemaOID(t.Schema))
		rows = append(rows, newClassRow(t.oid, t.Name, schema, t.kind(), more))
		for _, k := range t.Constraints.Keys {
			index := row{"relam": btreeOID, "relnatts": len(k.Columns), "relreplident": "n"}
			rows = append(rows, newClassRow(t.objectOID("index", k.Name), k.Name, schema, "i", index))
		}
	}
	return rows
}

// pageBytes is PostgreSQL's page size.
const pageBytes = 8192

func newClassRow(oid int64, name string, schema int, kind string, more row) row {
	r := row{
		"oid": oid, "relname": name, "relnamespace": schema, "relowner": ownerOID, "relkind": kind,
		"relpersistence": "p", "relreplident": "n",
		"relispopulated": true, "reltuples": -1, "relfrozenxid": 0, "relminmxid": 0,
	}
	if kind == "v" {
		r["relhasrules"] = true
	} else {
		r["relam"], r["relfilenode"], r["relreplident"] = heapOID, oid, "d"
	}
	for k, v := range more {
		r[k] = v
	}
	return r
}

func attributeRows(s *session) []row {
	var rows []row
	for _, r := range relations() {
		for i, f := range r.Columns {
			rows = append(rows, newAttributeRow(r.OID, i, f))
		}
	}
	for _, t := range s.tables {
		for i, f := range t.Columns {
			r, column := newAttributeRow(t.oid, i, f), t.Constraints.Columns[f.Name]
			if r["attnotnull"], r["atthasdef"] = column.NotNull, column.Default != nil; column.Identity {
				r["attidentity"] = "d"
			}
			rows = append(rows, r)
		}
	}
	return rows
}

func newAttributeRow(table int64, i int, f types.Field) row {
	oid, length, modifier := TypeOID(f.Type)
	r := row{
		"attrelid": table, "attname": f.Name, "atttypid": oid, "attlen": length, "attnum": i + 1, "atttypmod": modifier,
		"attcacheoff":   -1,
		"attstattarget": -1, "attislocal": true, "attbyval": length > 0 && length <= 8, "attalign": "i",
		"attstorage": "p",
	}
	switch length {
	case 1:
		r["attalign"] = "c"
	case 2:
		r["attalign"] = "s"
	case 8, 16:
		r["attalign"] = "d"
	case -1:
		r["attstorage"] = "x"
	}
	switch f.Type.Kind {
	case types.List:
		r["attndims"] = 1
	case types.Decimal:
		r["attstorage"] = "m"
	}
	if elem := innermost(f.Type); elem.IsPlainString() {
		r["attcollation"] = 100
	}
	return r
}

// innermost strips all list levels from type t.
func innermost(t types.Type) types.Type {
	for t.Kind == types.List {
		t = *t.Elem
	}
	return t
}

func tableRows(s *session) (rows []row) {
	for _, t := range s.tables {
		if t.kind() == "r" {
			rows = append(rows, row{"schemaname": t.Schema, "tablename": t.Name, "tableowner": s.User})
		}
	}
	return rows
}

func viewRows(s *session) (rows []row) {
	for _, t := range s.tables {
		if t.kind() == "v" {
			rows = append(rows, row{
				"schemaname": t.Schema, "viewname": t.Name, "viewowner": s.User, "definition": t.Definition,
			})
		}
	}
	return rows
}

func materializedViewRows(s *session) (rows []row) {
	for _, t := range s.tables {
		if t.Materialized {
			rows = append(rows, row{
				"schemaname": t.Schema, "matviewname": t.Name, "matviewowner": s.User, "ispopulated": true,
				"definition": t.Definition,
			})
		}
	}
	return rows
}

func tableStatisticsRows(s *session) (rows []row) {
	for _, t := range s.tables {
		if t.kind() != "v" {
			rows = append(rows, row{
				"relid": t.oid, "schemaname": t.Schema, "relname": t.Name, "n_live_tup": max(t.Rows, 0),
			})
		}
	}
	return rows
}

func ruleRows(s *session) (rows []row) {
	for _, t := range s.tables {
		if t.Definition != "" {
			rows = append(rows, row{
				"oid": t.oid + 1, "rulename": "_RETURN", "ev_class": t.oid, "ev_type": "1", "ev_enabled": "O",
				"is_instead": true, "ev_action": t.Definition,
			})
		}
	}
	return rows
}

func schemaRows(s *session) (rows []row) {
	for _, name := range append([]string{"pg_catalog", "information_schema"}, s.schemas...) {
		rows = append(rows, row{"catalog_name": s.Database, "schema_name": name, "schema_owner": s.User})
	}
	return rows
}

func informationTableRows(s *session) (rows []row) {
	add := func(schema, name, kind, insertable string) {
		typ := "BASE TABLE"
		if kind == "v" || kind == "m" { // PostgreSQL omits materialized views here, which hides them from many tools
			typ = "VIEW"
		}
		rows = append(rows, row{
			"table_catalog": s.Database, "table_schema": schema, "table_name": name, "table_type": typ,
			"is_insertable_into": insertable, "is_typed": "NO",
		})
	}
	for _, r := range relations() {
		add(r.Schema, r.Name, r.Kind, "NO")
	}
	for _, t := range s.tables {
		insertable := "YES"
		if t.kind() != "r" {
			insertable = "NO"
		}
		if add(t.Schema, t.Name, t.kind(), insertable); t.Temporary {
			rows[len(rows)-1]["table_type"] = "LOCAL TEMPORARY"
		}
	}
	return rows
}

func informationColumnRows(s *session) (rows []row) {
	for _, r := range relations() {
		for i, f := range r.Columns {
			rows = append(rows, s.newColumnRow(r.Schema, r.Name, i, f))
		}
	}
	for _, t := range s.tables {
		for i, f := range t.Columns {
			r, column := s.newColumnRow(t.Schema, t.Name, i, f), t.Constraints.Columns[f.Name]
			if column.NotNull {
				r["is_nullable"] = "NO"
			}
			if column.Default != nil {
				r["column_default"] = column.Default.Text
			}
			if column.Identity {
				r["is_identity"], r["identity_generation"] = "YES", "BY DEFAULT"
			}
			rows = append(rows, r)
		}
	}
	return rows
}

func (s *session) newColumnRow(schema, table string, i int, f types.Field) row {
	oid, _, _ := TypeOID(f.Type)
	r := row{
		"table_catalog": s.Database, "table_schema": schema, "table_name": table, "column_name": f.Name,
		"ordinal_position": i + 1, "is_nullable": "YES",
		"data_type": sqlNames[oid], "udt_catalog": s.Database, "udt_schema": "pg_catalog", "udt_name": typeNames()[oid],
		"dtd_identifier":      fmt.Sprint(i + 1),
		"is_self_referencing": "NO", "is_identity": "NO", "identity_cycle": "NO", "is_generated": "NEVER",
		"is_updatable": "YES",
	}
	if r["data_type"] == "" {
		r["data_type"] = "ARRAY"
	}
	switch f.Type.Kind {
	case types.Decimal:
		r["numeric_precision"], r["numeric_precision_radix"], r["numeric_scale"] = f.Type.Precision, 10, f.Type.Scale
	case types.Int8, types.Int16, types.Int32, types.Int64:
		r["numeric_precision"], r["numeric_precision_radix"], r["numeric_scale"] = map[types.Kind]int{
			types.Int8: 16, types.Int16: 16, types.Int32: 32, types.Int64: 64,
		}[f.Type.Kind], 2, 0
	case types.Float32:
		r["numeric_precision"], r["numeric_precision_radix"] = 24, 2
	case types.Float64:
		r["numeric_precision"], r["numeric_precision_radix"] = 53, 2
	case types.Timestamp, types.Datetime:
		r["datetime_precision"] = 6
	case types.Date:
		r["datetime_precision"] = 0
	}
	return r
}

func informationViewRows(s *session) (rows []row) {
	for _, t := range s.tables {
		if t.Definition != "" {
			rows = append(rows, row{
				"table_catalog": s.Database, "table_schema": t.Schema, "table_name": t.Name,
				"view_definition": t.Definition, "check_option": "NONE", "is_updatable": "NO",
				"is_insertable_into": "NO",
			})
		}
	}
	return rows
}

func typeNameRows(*session) (rows []row) {
	for oid := range typeNames() {
		rows = append(rows, row{"oid": oid, "name": TypeName(oid)})
	}
	return rows
}

func viewTextRows(s *session) (rows []row) {
	for _, t := range s.tables {
		if t.Definition != "" {
			rows = append(rows, row{"oid": t.oid, "definition": t.Definition})
		}
	}
	return rows
}
