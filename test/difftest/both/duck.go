// Package both runs a query in both engines, compares the results, and shrinks
// queries whose results differ.
package both

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"
	"io"
	"math/big"
	"slices"
	"strings"
	"time"

	"github.com/duckdb/duckdb-go/v2"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/test/difftest/gen"
	"github.com/rainsql/rainsql/test/difftest/val"
)

// An Answer holds the rows or the error that an engine returned.
type Answer struct {
	Types  []types.Type // column types; set only for rainsql
	Kinds  []string     // column type names; set only for DuckDB
	Rows   [][]any
	Orders []any // number or rank of each row; set only for DuckDB
	Err    error
}

// Duck is an in-memory DuckDB database.
type Duck struct {
	db *sql.DB
	c  *sql.Conn
}

// OpenDuck opens a single-threaded database.
func OpenDuck() (*Duck, error) {
	db, err := sql.Open("duckdb", "")
	if err != nil {
		return nil, err
	}
	c, err := db.Conn(context.Background())
	if err != nil {
		return nil, errors.Join(err, db.Close())
	}
	d := &Duck{db: db, c: c}
	for _, s := range []string{
		"SET threads = 1", "SET TimeZone = 'UTC'", "SET memory_limit = '2GB'",
		"SET order_by_non_integer_literal = true",
	} {
		if err := d.Exec(s); err != nil {
			return nil, errors.Join(err, d.Close())
		}
	}
	return d, nil
}

// Close closes the database.
func (d *Duck) Close() error { return errors.Join(d.c.Close(), d.db.Close()) }

// Exec runs a statement.
func (d *Duck) Exec(stmt string) error {
	_, err := d.c.ExecContext(context.Background(), stmt)
	return err
}

// Load creates a table in DuckDB. If the "write" flag is set, it also writes the table's rows to
// files for rainsql to read.
func (d *Duck) Load(t *gen.Table, write bool) error {
	if err := d.Exec(CreateSQL(t)); err != nil {
		return err
	}
	for i := 0; i < len(t.Rows); i += 500 {
		if err := d.Exec(InsertSQL(t, i, min(i+500, len(t.Rows)))); err != nil {
			return err
		}
	}
	if !write {
		return nil
	}
	names := make([]string, len(t.Cols))
	for i, c := range t.Cols {
		names[i] = val.Name(c.Name)
		// DuckDB's TIMESTAMP would be read as DATETIME.
		if c.T.Kind == types.Timestamp && (t.File == "parquet" || t.File == "arrow") {
			names[i] = fmt.Sprintf("CAST(%[1]s AS TIMESTAMPTZ) AS %[1]s", names[i])
		}
	}
	option := map[string]string{
		"parquet": "FORMAT parquet, ROW_GROUP_SIZE 2048", "arrow": "FORMAT parquet", "csv": "FORMAT csv, HEADER",
		"jsonl": "FORMAT json",
	}[t.File]
	file := t.Name + "." + t.File
	if t.File == "arrow" {
		file = t.Name + ".source.parquet"
	}
	cols := strings.Join(names, ", ")
	numbered := t.Name + "_numbered." + strings.Replace(t.File, "arrow", "parquet", 1)
	return errors.Join(
		d.Exec(fmt.Sprintf("COPY (SELECT %s FROM %s ORDER BY rn) TO '%s' (%s)", cols, t.Name, file, option)),
		d.Exec(fmt.Sprintf("COPY (SELECT rn, %s FROM %s ORDER BY rn) TO '%s' (%s)", cols, t.Name, numbered, option)))
}

// CreateSQL returns the DuckDB statement that creates the table. The extra column rn holds the row
// number.
func CreateSQL(t *gen.Table) string {
	parts := []string{"rn BIGINT"}
	for _, c := range t.Cols {
		parts = append(parts, val.Name(c.Name)+" "+val.SQLType(c.T))
	}
	return "CREATE OR REPLACE TABLE " + t.Name + " (" + strings.Join(parts, ", ") + ")"
}

// InsertSQL returns the statement that inserts a range of the table's rows.
func InsertSQL(t *gen.Table, from, to int) string {
	var rows []string
	for i, r := range t.Rows[from:to] {
		parts := []string{fmt.Sprint(from + i)}
		for j, c := range t.Cols {
			if r[j] == nil {
				parts = append(parts, "NULL")
				continue
			}
			parts = append(parts, val.SQL(r[j], c.T))
		}
		rows = append(rows, "("+strings.Join(parts, ", ")+")")
	}
	return "INSERT INTO " + t.Name + " VALUES " + strings.Join(rows, ", ")
}

// Drop removes a table.
func (d *Duck) Drop(t *gen.Table) error { return d.Exec("DROP TABLE IF EXISTS " + t.Name) }

// Query runs a query. If ordered is true, the last column holds the row order and is returned in
// Answer.Orders.
func (d *Duck) Query(text string, ordered bool) (a Answer) {
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	a.Err = d.c.Raw(func(conn any) error {
		stmt, err := conn.(driver.ConnPrepareContext).PrepareContext(ctx, text)
		if err != nil {
			return err
		}
		defer stmt.Close() //nolint:errcheck // read-only
		rows, err := stmt.(driver.StmtQueryContext).QueryContext(ctx, nil)
		if err != nil {
			return err
		}
		defer rows.Close() //nolint:errcheck // read-only
		n := len(rows.Columns())
		named := rows.(driver.RowsColumnTypeDatabaseTypeName)
		for i := range n {
			a.Kinds = append(a.Kinds, named.ColumnTypeDatabaseTypeName(i))
		}
		for {
			vals := make([]driver.Value, n)
			err := rows.Next(vals)
			if errors.Is(err, io.EOF) {
				break
			}
			if err != nil {
				return err
			}
			row := make([]any, n)
			for i, v := range vals {
				row[i] = fromDuck(v, a.Kinds[i])
			}
			if ordered {
				a.Orders = append(a.Orders, row[n-1])
				row = row[:n-1]
			}
			a.Rows = append(a.Rows, row)
		}
		if ordered {
			a.Kinds = a.Kinds[:n-1]
		}
		return nil
	})
	return a
}

// fromDuck converts a value returned by the DuckDB driver. The kind argument, a type name, is
// needed to distinguish dates from timestamps.
func fromDuck(v any, kind string) any {
	switch v := v.(type) {
	case nil, bool, int64, float64, string:
		return v
	case int8:
		return int64(v)
	case int16:
		return int64(v)
	case int32:
		return int64(v)
	case float32:
		return float64(v)
	case []byte:
		return val.Bytes(v)
	case *big.Int:
		return val.Dec{Unscaled: v}
	case duckdb.Decimal:
		return val.Dec{Unscaled: v.Value, Scale: int(v.Scale)}
	case duckdb.Interval:
		return val.Span{Months: v.Months, Days: v.Days, Micros: v.Micros}
	case time.Time:
		if kind == "DATE" {
			return val.Date(v.Unix() / 86400)
		}
		return val.Time(v.UnixMicro())
	case []any:
		elem := strings.TrimSuffix(kind, "[]")
		out := make([]any, len(v))
		for i, x := range v {
			out[i] = fromDuck(x, elem)
		}
		return out
	case map[string]any:
		r := val.Row{}
		for k := range v {
			r.Names = append(r.Names, k)
		}
		slices.Sort(r.Names)
		fields := structFields(kind)
		for _, k := range r.Names {
			r.Values = append(r.Values, fromDuck(v[k], fields[k]))
		}
		return r
	}
	return fmt.Sprintf("%T %v", v, v)
}

// structFields parses a type such as STRUCT(a T, b U) and returns the field types by name.
func structFields(kind string) map[string]string {
	out := map[string]string{}
	inner := strings.TrimSuffix(strings.TrimPrefix(kind, "STRUCT("), ")")
	depth, from := 0, 0
	add := func(part string) {
		name, t, _ := strings.Cut(strings.TrimSpace(part), " ")
		out[strings.Trim(name, `"`)] = t
	}
	for i, c := range inner {
		switch c {
		case '(':
			depth++
		case ')':
			depth--
		case ',':
			if depth == 0 {
				add(inner[from:i])
				from = i + 1
			}
		}
	}
	add(inner[from:])
	return out
}
