package postgres

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
)

// An upsert applies the rows of a temporary table to the target. The temporary table has the
// written columns, followed by a deletion flag and a row number.
type upsert struct {
	target, staging string
	names, key      []string // columns of the target
	keyColumns      []int
	keepsLast       bool // if set, later rows replace earlier ones; otherwise a duplicate key is an error

	hasDeletions, hasNullKeys bool
}

// startUpsert creates the temporary table. The table is kept for later transactions on the
// connection, because creating a table for each delivery would bloat the catalog.
func (tx *transaction) startUpsert(
	ctx context.Context, target *table, columns []column, schema types.Schema, o connect.Options,
) (*upsert, error) {
	u := &upsert{target: target.sql(), keepsLast: o.Delivery != nil}
	for _, c := range columns {
		u.names = append(u.names, c.Name)
	}
	for _, name := range o.Key {
		i := slices.Index(schema.Names(), name)
		if i < 0 {
			return nil, tx.settings.errorf("", "key column %q is missing from the rows being written", name)
		}
		u.key, u.keyColumns = append(u.key, u.names[i]), append(u.keyColumns, i)
	}
	u.staging = fmt.Sprintf("pg_temp.rainsql_%.8x", sha256.Sum256(fmt.Append(nil, target.oid, columns)))
	return u, tx.exec(ctx, fmt.Sprintf(`CREATE TEMPORARY TABLE IF NOT EXISTS %s ON COMMIT DELETE ROWS AS
		SELECT %s, true AS rainsql_deleted, 0::bigint AS rainsql_row FROM %s WITH NO DATA`,
		u.staging, quoteNames("", u.names), u.target))
}

func (u *upsert) noteRow(cols []arrow.Array, row int, isDeleted bool) {
	u.hasDeletions = u.hasDeletions || isDeleted
	for _, k := range u.keyColumns {
		u.hasNullKeys = u.hasNullKeys || isNull(cols[k], row)
	}
}

func (u *upsert) apply(ctx context.Context, tx *transaction) error {
	if !u.keepsLast {
		if err := u.checkUniqueKeys(ctx, tx); err != nil {
			return err
		}
	}
	err := tx.Exec(ctx, strings.Join(u.statements(), "; ")).Close()
	e, ok := errors.AsType[*connect.Error](tx.settings.explain(err))
	switch key := quoteNames("", u.key); {
	case !ok:
		return err
	case hasCode(err, invalidColumnReference):
		e.Msg, e.Hint = "the table has no unique index on the key", "run CREATE UNIQUE INDEX ON "+u.target+" ("+key+")"
	case hasCode(err, notNullViolation) && slices.Contains(u.key, e.Column):
		e.Hint = "use coalesce() in the key, or replace the primary key with UNIQUE (" + key + ") and allow NULL"
	}
	return e
}

func (u *upsert) checkUniqueKeys(ctx context.Context, tx *transaction) error {
	key := quoteNames("", u.key)
	results, err := tx.Exec(ctx, fmt.Sprintf(`SELECT ROW(%[1]s)::text FROM %[2]s GROUP BY %[1]s
		HAVING count(*) > 1 AND count(DISTINCT ROW(%[3]s, rainsql_deleted)::text) > 1 LIMIT 1`,
		key, u.staging, quoteNames("", u.names))).ReadAll()
	if err != nil || len(results) == 0 || len(results[0].Rows) == 0 {
		return err
	}
	return tx.settings.errorf("add LIMIT 1 BY "+strings.Join(u.key, ", ")+
		" before INTO to keep the first row for each key",
		"different rows have the same key: %.200s", results[0].Rows[0][0])
}

// statements returns the statements that apply the last row for each key to the target.
func (u *upsert) statements() (list []string) {
	key, names := quoteNames("", u.key), quoteNames("", u.names)
	latest := fmt.Sprintf("(SELECT DISTINCT ON (%[1]s) * FROM %[2]s ORDER BY %[1]s, rainsql_row DESC) AS s",
		key, u.staging)
	remove := "DELETE FROM " + u.target + " AS t USING " + latest + " WHERE "
	oldKey, newKey := "("+quoteNames("t.", u.key)+")", "("+quoteNames("s.", u.key)+")"
	if u.hasDeletions {
		list = append(list, remove+"s.rainsql_deleted AND "+oldKey+" = "+newKey)
	}
	if u.hasNullKeys { // NULL keys never conflict with each other in an ordinary unique index
		list = append(list, remove+"NOT "+newKey+" IS NOT NULL AND "+oldKey+" IS NOT DISTINCT FROM "+newKey)
	}
	var assignments []string
	for _, name := range u.names {
		if !slices.Contains(u.key, name) {
			assignments = append(assignments, quoteName(name)+" = excluded."+quoteName(name))
		}
	}
	action := "NOTHING"
	if len(assignments) > 0 {
		action = "UPDATE SET " + strings.Join(assignments, ", ")
	}
	return append(list, fmt.Sprintf("INSERT INTO %s (%s) OVERRIDING SYSTEM VALUE SELECT %[2]s FROM %s "+
		"WHERE NOT rainsql_deleted ON CONFLICT (%s) DO %s", u.target, names, latest, key, action))
}
