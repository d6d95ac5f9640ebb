package analyze

import (
	"strconv"
	"strings"
	"time"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/parser/ast"

	"github.com/apache/arrow-go/v18/arrow"
)

// postgresFunctions defines the PostgreSQL functions that clients call to inspect tables and the
// session. Each is an expression in which $1 is the first argument and omitted arguments are NULL.
// Tables have no triggers or comments, so the functions that describe those return NULL.
var postgresFunctions = map[string]string{
	"version":        "'PostgreSQL ' || current_setting('server_version') || ' (rainsql)'",
	"current_schema": "'public'",
	"localtimestamp": "now()::DATETIME",
	"localtime":      "now()::TIME", "current_time": "now()::TIME",
	"current_schemas":  "CASE WHEN $1 THEN ['pg_catalog', 'public'] ELSE ['public'] END",
	"current_database": "current_setting('rainsql.database')", "current_catalog": "current_setting('rainsql.database')",
	"current_user": "current_setting('rainsql.user')", "session_user": "current_setting('rainsql.user')",
	"current_role": "current_setting('rainsql.user')", "user": "current_setting('rainsql.user')",
	"pg_get_userbyid": "CASE WHEN $1 = 10 THEN current_setting('rainsql.user') ELSE 'unknown (OID=' || $1 || ')' END",

	"pg_table_is_visible": "regexp_matches(pg_catalog.lookup('pg_namespace', " +
		"pg_catalog.lookup('pg_class.relnamespace', " +
		"$1)::BIGINT), '^(public|pg_catalog|pg_temp.*)$')",
	"pg_type_is_visible": "$1 IS NOT NULL", "pg_function_is_visible": "$1 IS NOT NULL",
	"pg_collation_is_visible":    "$1 IS NOT NULL",
	"pg_relation_is_publishable": "false", "pg_is_in_recovery": "false", "pg_my_temp_schema": "0",
	"pg_backend_pid": "1", "pg_is_other_temp_schema": "CASE WHEN $1 IS NOT NULL THEN false END",
	// Other sessions cannot be signaled, which these functions report by returning false.
	"pg_terminate_backend": "CASE WHEN $1 IS NOT NULL THEN false END",
	"pg_cancel_backend":    "CASE WHEN $1 IS NOT NULL THEN false END",
	"pg_indexes_size":      "CASE WHEN $1 IS NOT NULL THEN 0 END", "pg_client_encoding": "'UTF8'",
	"getdatabaseencoding": "'UTF8'", "quote_nullable": "coalesce(quote_literal($1), 'NULL')",

	"pg_get_expr": "$1::STRING",
	"pg_get_indexdef": "pg_catalog.lookup('pg_constraint.definition', " +
		"$1::BIGINT + (coalesce($2, 0)::BIGINT << 32))",
	"pg_get_constraintdef": "pg_catalog.lookup('pg_constraint.definition', $1)",
	"pg_get_ruledef":       "NULL::STRING",
	"pg_get_triggerdef":    "NULL::STRING", "pg_get_partkeydef": "NULL::STRING",
	"pg_get_statisticsobjdef_columns": "NULL::STRING",
	"pg_get_function_result": "pg_catalog.lookup('pg_type', pg_catalog.lookup('pg_proc.prorettype', " +
		"$1)::BIGINT)",
	"pg_get_function_arguments":          "NULL::STRING",
	"pg_get_function_identity_arguments": "NULL::STRING",
	"pg_get_functiondef":                 "NULL::STRING", "pg_get_serial_sequence": "NULL::STRING",
	"pg_tablespace_location": "''",
	"pg_stat_get_numscans":   "0",
	"obj_description":        "NULL::STRING", "col_description": "NULL::STRING", "shobj_description": "NULL::STRING",

	"pg_encoding_to_char":    "CASE WHEN $1 = 6 THEN 'UTF8' ELSE '' END",
	"pg_relation_size":       "coalesce(try_cast(pg_catalog.lookup('pg_class.relpages', $1) AS INT), 0) * 8192",
	"pg_table_size":          "pg_relation_size($1)",
	"pg_total_relation_size": "pg_relation_size($1)",
	"pg_size_pretty": `CASE WHEN $1 < 10240 THEN $1 || ' bytes' WHEN $1 < 10485760 THEN round($1 / 1024.0)::INT || ' kB'
		WHEN $1 < 10737418240 THEN round($1 / 1048576.0)::INT || ' MB' ELSE round($1 / 1073741824.0)::INT || ' GB' END`,

	"format_type": `CASE WHEN $1 IS NULL THEN NULL WHEN $1 = 1700 AND $2 >= 4 THEN 'numeric(' || ($2 - 4) // 65536 || ',' || ($2 - 4) % 65536 || ')'
		ELSE coalesce(pg_catalog.lookup('pg_type', $1), '???') END`,
	"to_regtype":          "TRY_CAST($1 AS REGTYPE)",
	"to_regclass":         "TRY_CAST($1 AS REGCLASS)",
	"pg_get_viewdef":      "pg_catalog.lookup('pg_views.definition', $1)",
	"set_config":          "$2::STRING",
	"array_upper":         "CASE WHEN $2 = 1 AND len($1) > 0 THEN len($1) END",
	"array_lower":         "CASE WHEN $2 = 1 AND len($1) > 0 THEN 1 END",
	"array_remove":        "list_filter($1, x -> x IS DISTINCT FROM $2)",
	"parse_ident":         `string_split(replace($1, '"', ''), '.')`,
	"quote_ident":         quoteIdent,
	"quote_literal":       "'''' || replace($1::STRING, '''', '''''') || ''''",
	"txid_current":        "1",
	"pg_char_to_encoding": "CASE WHEN upper($1) IN ('UTF8', 'UTF-8') THEN 6 ELSE -1 END",

	"has_table_privilege": "true", "has_schema_privilege": "true", "has_any_column_privilege": "true",
	"has_column_privilege": "true", "has_database_privilege": "true",
	"has_function_privilege": "true", "has_sequence_privilege": "true", "pg_has_role": "true",
	"pg_advisory_unlock_all": "''", // advisory locks are never taken
}

// quoteIdent is the body of quote_ident. The keywords are those that PostgreSQL 15 quotes:
// SELECT word FROM pg_get_keywords() WHERE catcode <> 'U'.
const quoteIdent = `CASE WHEN $1 ~ '^[a-z_][a-z0-9_]*$' AND NOT contains(' ` +
	"all analyse analyze and any array as asc asymmetric authorization between bigint binary bit boolean both " +
	"case cast char character check coalesce collate collation column concurrently constraint create cross " +
	"current_catalog current_date current_role current_schema current_time current_timestamp current_user dec " +
	"decimal default deferrable desc distinct do else end except exists extract false fetch float for foreign " +
	"freeze from full grant greatest group grouping having ilike in initially inner inout int integer intersect " +
	"interval into is isnull join lateral leading least left like limit localtime localtimestamp national natural " +
	"nchar none normalize not notnull null nullif numeric offset on only or order out outer overlaps overlay " +
	"placing position precision primary real references returning right row select session_user setof similar " +
	"smallint some substring symmetric table tablesample then time timestamp to trailing treat trim true union " +
	"unique user using values varchar variadic verbose when where window with xmlattributes xmlconcat xmlelement " +
	"xmlexists xmlforest xmlnamespaces xmlparse xmlpi xmlroot xmlserialize xmltable " +
	`', ' ' || $1 || ' ') THEN $1 ELSE '"' || replace($1, '"', '""') || '"' END`

// postgresValues lists the functions that are called without parentheses.
var postgresValues = map[string]bool{
	"current_user": true, "session_user": true, "current_role": true, "current_catalog": true,
	"current_schema": true, "user": true,
	"current_date": true, "current_timestamp": true, "localtimestamp": true, "localtime": true, "current_time": true,
}

// bindPostgresFunction binds a call of a PostgreSQL-only function. ok is false if name is not such
// a function.
func (b *exprBinder) bindPostgresFunction(c *ast.Call, name string) (x expr.Expr, ok bool) {
	switch {
	case name == "current_setting":
		return b.bindCurrentSetting(c), true
	case name == "json_build_object", name == "jsonb_build_object":
		return b.bindCall(c, "json_object", c.Args...), true
	case name == "json_build_array", name == "jsonb_build_array":
		return b.bindCall(c, "json_array", c.Args...), true
	case name == "to_jsonb":
		return b.bindCall(c, "to_json", c.Args...), true
	case name == "pg_postmaster_start_time":
		return expr.Constant(arrow.Timestamp(processStart.UnixMicro())), true
	case name == "pg_database_size":
		return b.bindDatabaseSize(c), true
	case name == "lookup" && c.Schema != nil:
		return b.bindCatalogLookup(c), true
	}
	text, ok := postgresFunctions[name]
	if !ok {
		return nil, false
	}
	args, ok := b.bindAll(c.Args)
	if !ok {
		return nil, true
	}
	return b.bindBuiltinBody(c, text, args), true
}

// bindPostgresOverload binds a call of a function that has a different signature in PostgreSQL. ok
// is false for all other calls.
func (b *exprBinder) bindPostgresOverload(c *ast.Call, name string) (x expr.Expr, ok bool) {
	if name == "format" && len(c.Args) > 0 {
		if _, isLiteral := c.Args[0].(*ast.StringLit); isLiteral {
			return b.bindFormat(c), true
		}
	}
	if len(c.Args) > 2 && (name == "json_extract_path" || name == "json_extract_path_text") {
		return b.bindCall(c, "jsonb"+strings.TrimPrefix(name, "json"), c.Args...), true
	}
	if len(c.Args) != 2 {
		return nil, false
	}
	switch name {
	case "array_length":
		return b.bindPostgresFunction(c, "array_upper")
	case "to_char", "to_date", "to_timestamp":
		return b.bindDateFormat(c, name), true
	}
	return nil, false
}

// processStart is the result of pg_postmaster_start_time.
var processStart = time.Now()

// bindDatabaseSize binds pg_database_size as the sum of pg_relation_size over all tables.
func (b *exprBinder) bindDatabaseSize(c *ast.Call) expr.Expr {
	const pageBytes = 8192
	_, sizes, ok := b.a.catalogColumns(c, "pg_class.relpages")
	if !ok {
		return nil
	}
	total := int64(0)
	for _, size := range sizes {
		pages, _ := strconv.ParseInt(size, 10, 64)
		total += pages * pageBytes
	}
	return expr.Constant(total)
}
