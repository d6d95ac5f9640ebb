package postgres

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
	textcolumn "github.com/rainsql/rainsql/connect/column"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/internal/errkind"
)

// Open implements connector.Connector.
func (c *postgresConnector) Open(_ context.Context, path string, o connect.Options) (connect.Source, error) {
	s, err := c.sourceSettings(path, o)
	if err != nil {
		return nil, err
	}
	info, err := infoOf(o)
	if err != nil {
		return nil, err
	}
	policy, err := o.ErrorPolicy()
	if err != nil {
		return nil, err
	}
	if len(o.Splits) == 0 ||
		slices.ContainsFunc(o.KnownColumns, func(f types.Field) bool { return !canParse(f.Type) }) {
		return nil, errkind.Internal.New("internal: invalid scan of a PostgreSQL table")
	}
	read := func(
		ctx context.Context, split connect.TableSplit, scan connect.Scan, stats *connect.Stats,
	) iter.Seq2[*connect.Batch, error] {
		return func(yield func(*connect.Batch, error) bool) {
			r := &reader{
				settings: s, options: o, info: info, policy: policy, name: split.Partition, scan: scan, stats: stats,
				yield: yield,
			}
			if err := c.readSplit(ctx, r, split); err != nil && !errors.Is(err, connect.ErrEnough) {
				yield(nil, s.explain(err))
			}
		}
	}
	return connector.NewSource(o.KnownColumns, o.Splits, read), nil
}

// A reader converts the rows of a split to batches.
type reader struct {
	settings *settings
	options  connect.Options
	info     sourceInfo
	policy   connect.OnError
	name     string
	scan     connect.Scan
	stats    *connect.Stats
	yield    func(*connect.Batch, error) bool

	columns  []int     // see selectedColumns
	builders []builder // one builder for each element of the columns field
	deleted  boolBuilder
	bytes    int // the size of the rows in the builders
}

// maxBatchBytes limits the total size of the rows in a batch. The last row may exceed the limit.
const maxBatchBytes = 4 << 20

func (c *postgresConnector) readSplit(ctx context.Context, r *reader, split connect.TableSplit) (err error) {
	r.columns = selectedColumns(r.scan, isChangelog(r.options))
	for _, index := range r.columns {
		f, oid := r.options.KnownColumns[index], uint32(0)
		if i := r.info.find(f.Name); i >= 0 {
			oid = r.info.Columns[i].OID
		}
		_, isDeclared, _ := r.options.Columns.Index(f.Name)
		r.builders = append(r.builders, newBuilder(f.Type, oid, isDeclared))
	}
	if isChanges(split.Data) {
		err = r.readChanges(split.Data)
	} else {
		err = c.readRange(ctx, r, split.Data)
	}
	if err != nil {
		return err
	}
	return r.flush()
}

func (c *postgresConnector) readRange(ctx context.Context, r *reader, data []byte) error {
	var blocks blockRange
	if err := json.Unmarshal(data, &blocks); err != nil || strings.Trim(blocks.Snapshot, "0123456789ABCDEF-") != "" {
		return errkind.Internal.New("internal: invalid split of a PostgreSQL table")
	}
	begin := beginReading
	if blocks.Snapshot != "" {
		begin += "SET TRANSACTION SNAPSHOT " + quoteText(blocks.Snapshot) + "; "
	}
	if isChangelog(r.options) { // replication ignores row security, so fail if row security would filter the snapshot
		begin += "SET LOCAL row_security = off; "
	}
	tx, err := c.begin(ctx, r.settings, begin)
	if hasCode(err, invalidParameterValue, undefinedObject) && blocks.Snapshot != "" {
		e := r.settings.errorf("if connections to this URL are balanced across several servers, add (parallel = false)",
			"the query's snapshot is no longer available")
		e.Err = connector.ErrChanged
		return e
	} else if err != nil {
		return err
	}
	defer tx.end()
	sql, err := r.statement(ctx, tx, blocks)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	rows := tx.ExecParams(ctx, sql, nil, nil, nil, nil)
	for err == nil && rows.NextRow() {
		err = r.add(rows.Values(), false)
	}
	if err != nil {
		cancel() // do not wait for the remaining rows
	}
	_, closeErr := rows.Close()
	return cmp.Or(err, closeErr)
}

func (r *reader) statement(ctx context.Context, tx *transaction, blocks blockRange) (string, error) {
	from, conditions := subquery(queryOf(r.options)), []string(nil)
	if r.settings.table != "" {
		t, err := tx.lookUpTable(ctx)
		if err == nil && t == nil { // the table was replaced, and the new table is not visible in the snapshot
			err = r.settings.changedError()
		}
		if err == nil {
			err = tx.checkSameStorage(ctx, t)
		}
		if err != nil {
			return "", err
		}
		from = t.sql()
	}
	if blocks.From > 0 {
		conditions = append(conditions, fmt.Sprintf("ctid >= '(%d,0)'", blocks.From))
	}
	if blocks.To > 0 {
		conditions = append(conditions, fmt.Sprintf("ctid < '(%d,0)'", blocks.To))
	}
	scan := pushableScan(r.options, r.scan)
	return selectStatement(r.info, r.options.KnownColumns, scan, r.columns, from, conditions), nil
}

// readChanges reads the rows that a follower has put in a split.
func (r *reader) readChanges(data []byte) error {
	names := make([]string, len(r.columns))
	for i, index := range r.columns {
		names[i] = r.options.KnownColumns[index].Name
	}
	return decodeChanges(data, names, r.add)
}

// add appends a row. If one of the row's values does not fit its column, it applies the error
// policy.
func (r *reader) add(values [][]byte, isDeleted bool) error {
	if len(values) != len(r.builders) {
		return fmt.Errorf("received %d columns, expected %d", len(values), len(r.builders))
	}
	isNulled := false
	for i, value := range values {
		if r.bytes += len(value); r.builders[i].add(value) {
			continue
		}
		if r.policy == connect.Nullify {
			isNulled = r.builders[i].add(nil)
			continue
		}
		for _, b := range r.builders[:i] {
			b.truncate(len(r.deleted.values))
		}
		return r.handleInvalid(values, i, isDeleted)
	}
	if isNulled {
		r.stats.Nulled++
	}
	r.deleted.values, r.deleted.nulls = append(r.deleted.values, isDeleted), append(r.deleted.nulls, false)
	if len(r.deleted.values) >= r.scan.BatchRows || r.bytes >= maxBatchBytes {
		return r.flush()
	}
	return nil
}

func (r *reader) handleInvalid(values [][]byte, invalid int, isDeleted bool) error {
	f := r.options.KnownColumns[r.columns[invalid]]
	name := textcolumn.QuoteName(f.Name)
	e := r.settings.errorf("read it as text with (columns = ("+name+" STRING))",
		"value %s cannot be represented as %s", textcolumn.Excerpt(values[invalid]), f.Type)
	if e.Column, e.Err = f.Name, errkind.OutOfRange.New(e.Msg); f.Type.Kind == types.Decimal {
		e.Hint = "declare another type, such as (columns = (" + name + " FLOAT)) or STRING"
	}
	if r.policy == connect.Fail {
		return e
	}
	if isDeleted { // ignore the deletion, because the row was already skipped when it was inserted
		return nil
	}
	if r.stats.Skipped++; r.scan.Reject != nil {
		r.scan.Reject(connect.Reject{File: r.name, Offset: -1, Text: r.rowText(values), Reason: e.Reason()})
	}
	return nil
}

// rowText returns a row as a JSON object of strings.
func (r *reader) rowText(values [][]byte) []byte {
	object := []byte{'{'}
	for i, value := range values {
		if i > 0 {
			object = append(object, ',')
		}
		object = append(text.AppendJSONString(object, r.options.KnownColumns[r.columns[i]].Name), ':')
		if value == nil {
			object = append(object, "null"...)
		} else {
			object = text.AppendJSONString(object, value)
		}
	}
	return append(object, '}')
}

// flush yields the rows in the builders. It returns connect.ErrEnough if no more rows are needed.
func (r *reader) flush() error {
	b := &connect.Batch{Rows: len(r.deleted.values), Columns: make([]arrow.Array, len(r.scan.Columns))}
	if b.Rows == 0 {
		return nil
	}
	built := make([]arrow.Array, 0, len(r.builders)+1)
	for _, builder := range r.builders {
		built = append(built, builder.finish(r.scan.Alloc))
	}
	built, r.bytes = append(built, r.deleted.finish(r.scan.Alloc)), 0
	for i, c := range r.scan.Columns {
		if at := slices.Index(r.columns, c.Index); at >= 0 {
			b.Columns[i] = built[at]
		} else if c.Index >= 0 {
			b.Columns[i] = built[len(built)-1]
		} else {
			continue
		}
		b.Columns[i].Retain()
	}
	if vec.ReleaseAll(built); !r.yield(b, nil) {
		return connect.ErrEnough
	}
	return nil
}
