package postgres

import (
	"context"
	"fmt"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
)

// createTarget creates the table that the URL names.
func (tx *transaction) createTarget(ctx context.Context, schema types.Schema, key []string) (*table, error) {
	var parts string
	_, folded := tx.settings.tableNames()
	if err := tx.queryValues(ctx, "SELECT parse_ident($1)", []string{folded}, &parts); err != nil {
		return nil, err
	}
	definitions := make([]string, len(schema))
	for i, f := range schema {
		definitions[i] = quoteName(f.Name) + " " + sqlType(f.Type)
	}
	if len(key) > 0 {
		definitions = append(definitions, "PRIMARY KEY ("+quoteNames("", key)+")")
	}
	names := parseNames(parts)
	for i, name := range names {
		if names[i] = quoteName(name); len(name) > maxNameBytes {
			return nil, tx.settings.errorf("", "the name %q is longer than %d bytes", name, maxNameBytes)
		}
	}
	if err := tx.createTable(ctx, strings.Join(names, "."), strings.Join(definitions, ", ")); err != nil {
		return nil, err
	}
	return tx.findTable(ctx)
}

func (tx *transaction) createTable(ctx context.Context, name, definitions string) error {
	err := tx.exec(ctx, "CREATE TABLE "+name+" ("+definitions+")")
	if hasCode(err, uniqueViolation, duplicateTable) {
		return errkind.Conflict.Errorf("another writer has just created table %s", name)
	}
	return err
}

// deleteAll empties a table. Unlike TRUNCATE, it keeps the old rows visible to running queries.
func (tx *transaction) deleteAll(ctx context.Context, t *table) error {
	const sql = `SELECT min(conrelid::regclass::text) FROM pg_constraint
		WHERE confrelid = $1 AND conrelid <> $1 AND confdeltype IN ('c', 'n', 'd')`
	var dependent string
	if err := tx.queryValues(ctx, sql, []string{t.oid}, &dependent); err != nil {
		return err
	}
	if dependent != "" {
		return tx.settings.errorf("use the key option instead",
			"replacing the rows would also change table %s, which has a foreign key with an ON DELETE action",
			dependent)
	}
	return tx.Exec(ctx, "DELETE FROM "+t.sql()).Close()
}

// matchColumns returns the column of a table for each column of a schema.
func (tx *transaction) matchColumns(ctx context.Context, t *table, schema types.Schema) ([]column, error) {
	all, err := tx.describeColumns(ctx, "SELECT * FROM "+t.sql())
	if err != nil {
		return nil, err
	}
	names := make(types.Schema, len(all))
	for i, c := range all {
		names[i].Name = c.Name
	}
	matched := make([]column, len(schema))
	for i, f := range schema {
		at, ok, isAmbiguous := names.Index(f.Name)
		if !ok || isAmbiguous {
			return nil, tx.settings.errorf(connect.Suggest(f.Name, names.Names()), "the table has no column %q", f.Name)
		}
		matched[i] = all[at]
	}
	return matched, nil
}

// deliveriesTable returns the name of the table that records the last delivered epoch for each
// stream. There is one such table per schema.
func deliveriesTable(target *table) string { return quoteName(target.schema) + ".rainsql_deliveries" }

func (tx *transaction) hasDeliveriesTable(ctx context.Context, target *table) (bool, error) {
	var oid string
	err := tx.queryValues(ctx, "SELECT to_regclass($1)", []string{deliveriesTable(target)}, &oid)
	return oid != "", err
}

// checkNotDropped returns an error if the target table is new, but the stream has already delivered
// rows to an earlier table with the same name.
func (tx *transaction) checkNotDropped(ctx context.Context, target *table, d connect.Delivery) error {
	if d.Previous == 0 {
		return nil
	}
	row, err := tx.queryRow(ctx, "SELECT epoch FROM "+deliveriesTable(target)+" WHERE stream = $1 AND target = $2",
		d.Stream, target.name)
	if row == nil {
		return err
	}
	return tx.settings.errorf("recreate the table to continue without those rows, or start over with a new job",
		"the table has been dropped, along with the rows that were already delivered")
}

// recordDelivery records a delivery before its rows are written. The updated row stays locked. If
// two writers have the same delivery, the second one therefore waits and then fails.
func (tx *transaction) recordDelivery(ctx context.Context, target *table, d connect.Delivery) error {
	name := deliveriesTable(target)
	exists, err := tx.hasDeliveriesTable(ctx, target)
	if err == nil && !exists {
		err = tx.createTable(ctx, name,
			"stream text PRIMARY KEY, target text NOT NULL, epoch bigint NOT NULL, delivered_at timestamptz NOT NULL")
	}
	if err != nil {
		return err
	}
	sql := `UPDATE ` + name + ` SET target = $2, epoch = $3, delivered_at = now()
		WHERE stream = $1 AND epoch = $4 RETURNING epoch`
	args := []string{d.Stream, target.name, fmt.Sprint(d.Sequence), fmt.Sprint(d.Previous)}
	if d.Previous == 0 {
		sql, args = `INSERT INTO `+name+` VALUES ($1, $2, $3, now()) ON CONFLICT DO NOTHING RETURNING epoch`, args[:3]
	}
	row, err := tx.queryRow(ctx, sql, args...)
	if err == nil && row == nil {
		return errkind.Conflict.New("another instance of this query has written to the table")
	}
	return err
}

// LastDelivery implements connector.StreamWriter.
func (c *postgresConnector) LastDelivery(
	ctx context.Context, path string, _ connect.Options, stream string,
) (epoch int64, _ error) {
	s, err := newSettings(path, c.access)
	if err != nil {
		return 0, err
	}
	// Use a write transaction so that the query fails on a standby, whose data may be out of date.
	err = c.inTransaction(ctx, s, beginWriting, func(tx *transaction) error {
		target, err := tx.lookUpTable(ctx)
		if err == nil && target == nil { // the table may have been dropped after some deliveries
			target, err = tx.schemaOfNewTable(ctx)
		}
		if err != nil {
			return err
		}
		if exists, err := tx.hasDeliveriesTable(ctx, target); !exists {
			return err
		}
		row, err := tx.queryRow(ctx, "SELECT epoch FROM "+deliveriesTable(target)+" WHERE stream = $1", stream)
		if row != nil {
			epoch = parseNumber(row[0])
		}
		return err
	})
	return epoch, err
}

// schemaOfNewTable returns a table value in which only the schema is set. That is the schema in
// which createTarget would create the table.
func (tx *transaction) schemaOfNewTable(ctx context.Context) (*table, error) {
	_, folded := tx.settings.tableNames()
	t := &table{}
	return t, tx.queryValues(ctx, "SELECT coalesce(p[cardinality(p) - 1], current_schema(), 'public') "+
		"FROM parse_ident($1) p", []string{folded}, &t.schema)
}
