package postgres

import (
	"context"
	"fmt"
	"io/fs"
	"strconv"
	"strings"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/suggest"
)

// A table is a table or view in the database.
type table struct {
	oid          string
	schema, name string
}

func (t *table) sql() string { return quoteName(t.schema) + "." + quoteName(t.name) }

// lookUpTable returns the table that the URL names, or nil if it does not exist. The name follows
// SQL's identifier rules, except that a name with uppercase letters or hyphens does not have to be
// quoted.
func (tx *transaction) lookUpTable(ctx context.Context) (*table, error) {
	const sql = `SELECT c.oid, n.nspname, c.relname FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
		WHERE c.oid = coalesce(to_regclass($1), to_regclass($2))`
	written, folded := tx.settings.tableNames()
	row, err := tx.queryRow(ctx, sql, written, folded)
	if row == nil {
		return nil, err
	}
	return &table{row[0], row[1], row[2]}, nil
}

// tableNames returns two SQL forms of the table's name: one with its case preserved, and one in
// lowercase.
func (s *settings) tableNames() (written, folded string) {
	if strings.Contains(s.table, `"`) {
		return s.table, s.table
	}
	quote := func(name string) string { return strings.ReplaceAll(quoteName(name), ".", `"."`) }
	return quote(s.table), quote(strings.ToLower(s.table))
}

// findTable is like lookUpTable, but returns an error if the table does not exist.
func (tx *transaction) findTable(ctx context.Context) (*table, error) {
	s := tx.settings
	if t, err := tx.lookUpTable(ctx); t != nil || err != nil {
		return t, err
	}
	e := s.errorf("", "table %s does not exist", s.table)
	e.Err = fs.ErrNotExist
	const sql = `SELECT array_agg(name) FROM (SELECT CASE WHEN $1 LIKE '%.%' OR NOT pg_table_is_visible(c.oid)
		THEN n.nspname || '.' || c.relname ELSE c.relname::text END FROM pg_class c
		JOIN pg_namespace n ON n.oid = c.relnamespace WHERE c.relkind IN ('r', 'p', 'v', 'm', 'f') LIMIT 10000) t(name)`
	var list string
	if tx.queryValues(ctx, sql, []string{s.table}, &list) == nil {
		if near := suggest.Nearest(s.table, parseNames(list)); near != "" {
			e.Hint = fmt.Sprintf("did you mean %s?", near)
		}
	}
	return nil, e
}

// parseNames parses an array of names.
func parseNames(array string) (names []string) {
	items, _ := text.ParseArray(array)
	for _, item := range items {
		if item != nil {
			names = append(names, *item)
		}
	}
	return names
}

// A column describes a column of a table or of a query's result. It is part of a plan.
type column struct {
	Name string
	Type types.Type // the column's default type, which applies unless the query declares another type
	// OID is the PostgreSQL type of the column or, for a LIST, of its elements. A domain is
	// replaced by its base type.
	OID      uint32
	Modifier int32
}

// These are the OIDs of the built-in types that get special treatment. Other types are read as
// text.
const (
	oidBool        = 16
	oidBytea       = 17
	oidInt8        = 20
	oidInt2        = 21
	oidInt4        = 23
	oidText        = 25
	oidOID         = 26
	oidJSON        = 114
	oidFloat4      = 700
	oidFloat8      = 701
	oidBpchar      = 1042
	oidVarchar     = 1043
	oidDate        = 1082
	oidTime        = 1083
	oidTimestamp   = 1114
	oidTimestamptz = 1184
	oidInterval    = 1186
	oidNumeric     = 1700
	oidUUID        = 2950
	oidJSONB       = 3802
)

// builtInType returns the column type for a PostgreSQL type, if this package knows the type.
func builtInType(oid uint32, modifier int32) (types.Type, bool) {
	if oid == oidNumeric {
		return numericType(modifier), true
	}
	t, ok := map[uint32]types.Type{
		oidBool: types.BOOL, oidBytea: types.BYTES, oidInt2: types.INT16, oidInt4: types.INT32, oidInt8: types.INT,
		oidOID: types.INT, oidFloat4: types.FLOAT32, oidFloat8: types.FLOAT, oidJSON: types.JSON, oidJSONB: types.JSON,
		oidText: types.STRING, oidBpchar: types.STRING, oidVarchar: types.STRING, oidUUID: types.UUID,
		oidTime: types.TIME,
		oidDate: types.DATE, oidTimestamp: types.DATETIME, oidTimestamptz: types.TIMESTAMP, oidInterval: types.INTERVAL,
	}[oid]
	return t, ok
}

// unconstrainedScale is the scale for a numeric column that has no declared precision. The scale is
// small enough that two such values can be multiplied.
const unconstrainedScale = 9

func numericType(modifier int32) types.Type {
	const headerBytes = 4
	if modifier < headerBytes {
		return types.DecimalOf(types.MaxPrecision, unconstrainedScale)
	}
	modifier -= headerBytes
	precision, scale := int(modifier>>16), int((modifier&0x7ff)^0x400)-0x400 // the scale is a signed 11-bit number
	if scale < 0 {
		precision, scale = precision-scale, 0
	}
	if max(precision, scale) > types.MaxPrecision {
		return types.STRING
	}
	return types.DecimalOf(max(precision, scale), scale)
}

// describeColumns returns the columns of a table or subquery, without reading it.
func (tx *transaction) describeColumns(ctx context.Context, sql string) ([]column, error) {
	timed, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	statement, err := tx.Prepare(timed, "", sql, nil)
	if err != nil {
		return nil, err
	}
	if len(statement.ParamOIDs) > 0 {
		return nil, tx.settings.errorf("", "the query must not have parameters")
	}
	columns := make([]column, len(statement.Fields))
	for i, f := range statement.Fields {
		columns[i] = column{Name: f.Name, OID: f.DataTypeOID, Modifier: f.TypeModifier}
		if err := tx.resolveType(ctx, &columns[i]); err != nil {
			return nil, err
		}
	}
	return columns, nil
}

// resolveType sets the type of a column. It resolves domains to their base types and supports one
// level of arrays.
func (tx *transaction) resolveType(ctx context.Context, c *column) error {
	const sql = `SELECT t.typbasetype, t.typtypmod, coalesce(e.oid, 0)
		FROM pg_type t LEFT JOIN pg_type e ON e.typarray = t.oid AND e.typdelim = ',' WHERE t.oid = $1`
	const maxDomainDepth = 100
	isArray, isKnown := false, false
	for range maxDomainDepth {
		if c.Type, isKnown = builtInType(c.OID, c.Modifier); isKnown {
			break
		}
		var base, modifier, element string
		if err := tx.queryValues(ctx, sql, []string{fmt.Sprint(c.OID)}, &base, &modifier, &element); err != nil {
			return err
		}
		if c.Type = types.STRING; base != "0" {
			c.OID, c.Modifier = uint32(parseNumber(base)), int32(parseNumber(modifier))
		} else if element != "0" && !isArray {
			c.OID, isArray = uint32(parseNumber(element)), true
		} else {
			break
		}
	}
	if isArray {
		c.Type = types.ListOf(c.Type)
	}
	return nil
}

// parseNumber parses an integer from the catalog. NULL becomes 0.
func parseNumber(s string) int64 {
	n, _ := strconv.ParseInt(s, 10, 64)
	return n
}

// majorVersion returns the major version of the server.
func (tx *transaction) majorVersion() int64 {
	version := tx.ParameterStatus("server_version")
	return parseNumber(version[:len(version)-len(strings.TrimLeft(version, "0123456789"))])
}
