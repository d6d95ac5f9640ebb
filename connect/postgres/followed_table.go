package postgres

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/rainsql/rainsql/connect"
	textcolumn "github.com/rainsql/rainsql/connect/column"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/expr/types"
)

// findFollowableTable returns the table that the URL names, or an error if logical replication
// would not report all of its changes.
func (tx *transaction) findFollowableTable(ctx context.Context) (*table, error) {
	s := tx.settings
	t, err := tx.findTable(ctx)
	if err != nil {
		return nil, err
	}
	const sql = descendants + `SELECT current_setting('wal_level'),
		min(oid::regclass::text) FILTER (WHERE relkind NOT IN ('r', 'p') OR relpersistence <> 'p'),
		min(oid::regclass::text) FILTER (WHERE oid <> $1 AND NOT relispartition),
		string_agg(format('ALTER TABLE %s REPLICA IDENTITY FULL', oid::regclass), '; ') FILTER (WHERE relreplident <> 'f')
		FROM tree JOIN pg_class USING (oid)`
	var level, unlogged, child, fix string
	switch err := tx.queryValues(ctx, sql, []string{t.oid}, &level, &unlogged, &child, &fix); {
	case err != nil:
		return nil, err
	case tx.majorVersion() < 13:
		return nil, s.errorf("", "FOLLOW requires PostgreSQL 13 or later")
	case level != "logical":
		return nil, s.errorf("run ALTER SYSTEM SET wal_level = logical, and restart PostgreSQL",
			"FOLLOW requires wal_level = logical, but it is %s", level)
	case unlogged != "":
		return nil, s.errorf("views, foreign tables and unlogged tables can be read only without FOLLOW",
			"%s cannot be followed, because its changes are not in the write-ahead log", unlogged)
	case child != "":
		return nil, s.errorf("follow the child tables, and combine them with UNION ALL",
			"the table cannot be followed, because %s inherits from it", child)
	case fix != "":
		return nil, s.errorf(fmt.Sprintf("run %.2000s", fix), "FOLLOW needs the old values of updated and deleted rows")
	}
	return t, nil
}

// A tableVersion changes whenever a table changes in a way that replication does not report.
type tableVersion struct {
	Identity string // identifies the table and its membership in the publication
	// Contents covers the definitions of the columns, the labels of their enum types, and the
	// partitions. A change to any of these can change the table's rows.
	Contents string
}

// A followedTable is the state of a table at the time of a check.
type followedTable struct {
	*table
	publication string
	version     tableVersion
}

// checkFollowedTable checks that a stream can still read a table.
func (tx *transaction) checkFollowedTable(ctx context.Context, r connector.FollowRequest) (*followedTable, error) {
	t, err := tx.findFollowableTable(ctx)
	if err != nil {
		return nil, err
	}
	if err := tx.checkColumnTypes(ctx, t, r); err != nil {
		return nil, err
	}
	found := &followedTable{table: t, publication: cmp.Or(r.Table.Options.Custom["publication"], "rainsql_"+t.oid)}
	const sql = descendants + `, used AS (
			SELECT attname, attnum, xmin, attgenerated, atttypid FROM pg_attribute
			WHERE attrelid = $1 AND attname = ANY (SELECT json_array_elements_text($2)))
		SELECT (SELECT min(attname::text) FROM used WHERE attgenerated <> ''), md5(concat(
			(SELECT string_agg(concat(attnum, ':', xmin), ' ' ORDER BY attnum) FROM used), '/',
			(SELECT string_agg(concat(e.oid, ':', enumlabel), ' ' ORDER BY e.oid) FROM pg_enum e WHERE enumtypid IN (
				SELECT unnest(ARRAY[t.oid, typelem, typbasetype]) FROM used JOIN pg_type t ON t.oid = atttypid)), '/',
			(SELECT string_agg(concat(oid, ':', relfilenode), ' ' ORDER BY oid) FROM tree JOIN pg_class USING (oid)
				WHERE oid <> $1)))`
	names, _ := json.Marshal(append([]string{}, neededColumns(r)...)) // cannot fail for strings
	var generated string
	if err := tx.queryValues(ctx, sql, []string{t.oid, string(names)}, &generated,
		&found.version.Contents); err != nil {
		return nil, err
	}
	if generated != "" {
		e := tx.settings.errorf("omit the column, or compute its value in the query",
			"PostgreSQL does not replicate generated columns")
		e.Column = generated
		return nil, e
	}
	found.version.Identity, err = tx.checkPublication(ctx, found)
	return found, err
}

// neededColumns returns the PostgreSQL columns that a stream reads.
func neededColumns(r connector.FollowRequest) []string {
	return slices.DeleteFunc(slices.Clone(r.Needed), func(name string) bool { return name == r.Table.Deleted })
}

// checkColumnTypes checks that the columns that a stream reads still exist, and that their values
// still fit the stream's types. Other columns may change freely.
func (tx *transaction) checkColumnTypes(ctx context.Context, t *table, r connector.FollowRequest) error {
	columns, err := tx.describeColumns(ctx, "SELECT * FROM "+t.sql())
	if err != nil {
		return err
	}
	for _, name := range neededColumns(r) {
		i, _, _ := r.Table.Schema.Index(name)
		at, used := sourceInfo{Columns: columns}.find(name), r.Table.Schema[i].Type
		if at < 0 {
			return tx.settings.errorf("restore the column, or remove it from the query",
				"column %q has been dropped or renamed", name)
		}
		now := columns[at].Type
		common, ok := types.CommonType(now, used)
		_, isDeclared, _ := r.Table.Options.Columns.Index(name)
		if !isDeclared && !now.Equal(used) && !(ok && common.Equal(used) && used.IsNumeric()) {
			return tx.settings.errorf(
				fmt.Sprintf("declare the new type with (columns = (%s %s))", textcolumn.QuoteName(name), now),
				"the type of column %q has changed from %s to %s", name, used, now)
		}
	}
	return nil
}

// checkPublication checks that a publication includes all changes of a table. It returns a string
// that changes if the table is removed from the publication, or "" if the publication does not
// exist.
func (tx *transaction) checkPublication(ctx context.Context, t *followedTable) (identity string, _ error) {
	// Row filters and column lists were added in PostgreSQL 15. Reading the catalog as JSON also
	// works on earlier versions, which lack those columns.
	const sql = `SELECT concat($1::oid, ' ', p.oid, ' ', r.oid),
			pubinsert AND pubupdate AND pubdelete AND pubtruncate AND EXISTS (SELECT FROM pg_publication_tables t
				WHERE t.pubname = p.pubname AND schemaname = $3 AND tablename = $4)
			AND to_jsonb(r)->>'prqual' IS NULL AND to_jsonb(r)->>'prattrs' IS NULL
		FROM pg_publication p LEFT JOIN pg_publication_rel r ON prpubid = p.oid AND prrelid = $1 WHERE pubname = $2`
	row, err := tx.queryRow(ctx, sql, t.oid, t.publication, t.schema, t.name)
	switch {
	case row == nil:
		return "", err
	case row[1] != "t":
		return "",
			tx.settings.errorf("the publication must include the table without a row filter or a column list, publish "+
				"all operations, and set publish_via_partition_root if the table is partitioned",
				"publication %s does not publish all changes to the table", t.publication)
	}
	return row[0], nil
}

// createPublication creates the publication that all streams of a table share. The publication is
// not dropped when a job is dropped, because other streams may be using it.
func (c *postgresConnector) createPublication(ctx context.Context, s *settings, t *followedTable) error {
	sql := fmt.Sprintf("CREATE PUBLICATION %s FOR TABLE %s WITH (publish_via_partition_root = true)",
		quoteName(t.publication), t.sql())
	err := c.inTransaction(ctx, s, beginWriting, func(tx *transaction) error { return tx.exec(ctx, sql) })
	if e, ok := errors.AsType[*connect.Error](err); ok && hasCode(err, insufficientPrivilege) {
		e.Hint = "ask the table's owner to run " + sql
	}
	if hasCode(err, duplicateObject, uniqueViolation) { // another stream has just created the publication
		return nil
	}
	return err
}
