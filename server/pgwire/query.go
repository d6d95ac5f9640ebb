package pgwire

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"
	"github.com/apache/arrow-go/v18/arrow"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/server/session"
)

// An action executes a statement with bound parameters.
type action interface {
	// describe returns the result columns. The boolean result is false if the statement returns no
	// result.
	describe(ctx context.Context) (columns types.Schema, rows bool, err error)
	// execute starts or resumes the statement. It also reports whether the row limit was reached,
	// even if no rows remain.
	execute(ctx context.Context, to delivery) (tag string, more bool, err error)
	// close stops the statement if it has started.
	close()
}

// delivery specifies how to send rows.
type delivery struct {
	formats   []int16 // format code of each column
	limit     int64   // maximum number of rows; 0 means no limit
	described bool    // the client already has the row description
}

// query is a statement that the engine runs.
type query struct {
	client           *client
	text             *engineText
	params           []parameter
	kind             kind
	describedColumns types.Schema // columns described for the prepared statement; nil if none
	result           *result      // nil until the query starts
}

// kind holds the properties of an engine statement that can be derived from its syntax.
type kind struct {
	tag     string // tag for CommandComplete
	counted bool   // the tag includes the row count
	rows    bool
	pure    bool // the statement has no side effects, so it can start before Execute
	writes  bool // the statement changes files, tables, views or jobs
	defines bool // the statement changes session state that later statements use
}

// kindOf parses an engine statement and returns its kind, or its syntax errors.
func (c *client) kindOf(w *words, q *engineText) (kind, error) {
	memory := c.budget.Reserve("parsing")
	defer memory.Release()
	script, err := parser.ParseContext(c.ctx, lexer.Position{Filename: "query", Line: 1, Column: 1}, q.sql,
		parser.Options{
			PackRows: true,
			Reserve: func(bytes int64) error {
				if bytes < 0 {
					memory.Shrink(-bytes)
					return nil
				}
				return memory.Grow(bytes)
			},
		})
	if err != nil || len(script.Statements) != 1 {
		return kind{}, err
	}
	k := kind{tag: commandTag(w)}
	switch body := script.Statements[0].Body.(type) {
	case *ast.Pipeline:
		k.rows, k.pure, k.counted = true, true, true
		inserts := false
		for _, v := range body.Verbs {
			switch v := v.(type) {
			case *ast.Into:
				k.rows, k.pure, k.writes = false, false, true
				if v.Table != nil {
					k.tag, k.counted = "CREATE TABLE", v.Table.Columns == nil
				}
			case *ast.Insert:
				k.rows, k.pure, k.writes, inserts = len(v.Returning) > 0, false, true, true
			case *ast.Tee:
				k.pure, k.writes = false, true
			}
		}
		switch {
		case w.is("COPY"), !k.counted:
		case k.rows && !inserts, w.is("CREATE"): // SELECT is also PostgreSQL's tag for CREATE TABLE AS
			k.tag = "SELECT"
		default:
			k.tag = "INSERT 0"
		}
	case *ast.Modify:
		k.tag, k.counted, k.rows, k.writes = body.Verb, true, len(body.Returning) > 0, true
		if body.Verb == "TRUNCATE" {
			k.tag, k.counted = "TRUNCATE TABLE", false
		}
	case *ast.Alter:
		k.tag, k.writes = "ALTER "+body.Object, true
	case *ast.Refresh:
		k.tag, k.writes = "REFRESH MATERIALIZED VIEW", true
	case *ast.CreateIndex:
		k.tag, k.writes = "CREATE INDEX", body.Unique
	case *ast.CreateSchema:
		k.writes = !strings.EqualFold(body.Name.Text, "public")
	case *ast.Explain:
		k.rows, k.pure = true, !body.Analyze
	case *ast.Describe, *ast.Show, *ast.Summarize:
		k.rows, k.pure = true, true
	case *ast.Let, *ast.CreateFunction, *ast.Setting:
		k.defines = true
	default:
		k.defines, k.writes = true, k.tag != "DROP FUNCTION"
	}
	return k, nil
}

// commandTag returns the first words of a statement, such as DROP TABLE.
func commandTag(w *words) string {
	ahead := *w
	first := strings.ToUpper(ahead.tokens[ahead.at].Value)
	ahead.at++
	if first != "CREATE" && first != "DROP" {
		return first
	}
	for ahead.accept("OR", "REPLACE", "TEMP", "TEMPORARY") {
	}
	if ahead.accept("MATERIALIZED") {
		first += " MATERIALIZED"
	}
	if ahead.done() {
		return first
	}
	return first + " " + strings.ToUpper(ahead.tokens[ahead.at].Value)
}

// describe implements action.
func (q *query) describe(ctx context.Context) (types.Schema, bool, error) {
	if !q.kind.rows {
		return nil, false, nil
	}
	if !q.kind.pure && q.result == nil {
		columns, _, err := q.client.inspect(ctx, q.text, q.params, nil)
		return columns, true, err
	}
	return q.start(ctx)
}

// start starts the query if necessary and waits for its columns.
func (q *query) start(ctx context.Context) (types.Schema, bool, error) {
	if q.result == nil {
		q.result = q.client.run(q.text, q.params)
	}
	defer q.result.CancelWith(ctx)()
	columns, hasRows, err := q.result.Schema()
	if hasRows {
		q.result.Pause()
	}
	return columns, hasRows, q.result.explain(err)
}

// execute implements action.
func (q *query) execute(ctx context.Context, to delivery) (string, bool, error) {
	columns, rows, err := q.start(ctx)
	if err != nil {
		return "", false, err
	}
	if !rows {
		return q.finish(0)
	}
	if q.describedColumns != nil && !sameTypes(q.describedColumns, columns) {
		if len(q.client.actualColumns) >= maxStatements {
			clear(q.client.actualColumns)
		}
		q.client.actualColumns[q.text.sql] = columns
		return "", false, newError(featureNotSupported, "prepare the statement again",
			"cached plan must not change result type")
	}
	if !to.described {
		q.client.send(describeColumns(columns, to.formats))
	}
	n, more, err := q.client.sendRows(ctx, q.result, to.limit, rowWriter(to.formats))
	if err != nil || more {
		return fmt.Sprint(q.kind.tag, " ", n), more, err
	}
	return q.finish(n)
}

// finish sends the statement's notices, saves its session state, and returns its command tag.
func (q *query) finish(rows int64) (string, bool, error) {
	q.client.sendNotices(q.result)
	if q.kind.writes {
		q.client.writes++
	}
	if q.kind.defines {
		if err := q.client.definitions.Grow(session.DefinitionMemory(q.text.sql)); err != nil {
			return "", false, err
		}
		q.client.state = q.result.state
	}
	if !q.kind.rows {
		rows = q.result.RowsWritten()
	}
	if q.kind.counted {
		return fmt.Sprint(q.kind.tag, " ", rows), false, nil
	}
	return q.kind.tag, false, nil
}

// close implements action.
func (q *query) close() {
	if q.result != nil {
		q.result.Close(errCanceled)
	}
}

func sameTypes(a, b types.Schema) bool {
	if len(a) != len(b) {
		return false
	}
	for i := range a {
		if typeOf(a[i].Type).oid != typeOf(b[i].Type).oid {
			return false
		}
	}
	return true
}

// A writer appends the message for one row to dst.
type writer func(dst []byte, columns []columnValues, row int) ([]byte, error)

// columnValues pairs a column with its encoder.
type columnValues struct {
	arrow.Array
	append  encoder
	noNulls bool
}

// newColumnValues prepares one column of a batch for encoding.
func newColumnValues(a arrow.Array, t types.Type, format int16, zone *text.Zone) columnValues {
	c := columnValues{Array: a, noNulls: a.DataType().ID() != arrow.NULL && a.NullN() == 0}
	if format == 1 {
		c.append = binaryEncoder(a, t)
	} else {
		c.append = textEncoder(a, t, zone)
	}
	return c
}

func (c *columnValues) isNull(row int) bool { return !c.noNulls && isNull(c.Array, row) }

// rowFormat holds the column format codes and the function that appends a row.
type rowFormat struct {
	formats []int16
	write   writer
}

// maxRowBytes limits the size of a row, since a message length must fit in 31 bits.
const maxRowBytes = 1 << 30

func rowWriter(formats []int16) rowFormat { return rowFormat{formats, appendDataRow} }

// appendDataRow appends a row as a DataRow message.
func appendDataRow(dst []byte, columns []columnValues, row int) ([]byte, error) {
	start := len(dst)
	dst = append(dst, 'D', 0, 0, 0, 0)
	return finishRow(appendValues(dst, columns, row), start)
}

// appendValues appends the column count followed by each length-prefixed value.
func appendValues(dst []byte, columns []columnValues, row int) []byte {
	dst = network.AppendUint16(dst, uint16(len(columns)))
	for i := range columns {
		if columns[i].isNull(row) {
			dst = append(dst, 0xff, 0xff, 0xff, 0xff)
			continue
		}
		at := len(dst)
		dst = columns[i].append(append(dst, 0, 0, 0, 0), row)
		network.PutUint32(dst[at:], uint32(len(dst)-at-4))
	}
	return dst
}

// finishRow fills in the length of the message that starts at dst[start].
func finishRow(dst []byte, start int) ([]byte, error) {
	if len(dst)-start > maxRowBytes {
		return dst[:start], newError("54000", "", "row exceeds the limit of %d MB", maxRowBytes>>20)
	}
	network.PutUint32(dst[start+1:], uint32(len(dst)-start-1))
	return dst, nil
}

// sendRows sends up to limit rows of r, or all rows if limit is 0. It reports whether the limit was
// reached.
func (c *client) sendRows(
	ctx context.Context, r *result, limit int64, format rowFormat,
) (n int64, more bool, err error) {
	defer r.CancelWith(ctx)()
	r.Resume()
	defer r.Pause()
	schema, _, _ := r.Schema() // the schema is already known
	zone := c.zone()
	for limit == 0 || n < limit {
		ok, err := r.Next(func() error {
			c.sendNotices(r)
			return c.flush()
		})
		if !ok {
			return n, false, r.explain(err)
		}
		columns := make([]columnValues, len(r.Batch.Columns))
		for i, a := range r.Batch.Columns {
			columns[i] = newColumnValues(a, schema[i].Type, formatOf(format.formats, i), zone)
		}
		for ; r.Row < r.Batch.Rows && (limit == 0 || n < limit); r.Row++ {
			if c.out, err = format.write(c.out, columns, r.Row); err != nil {
				return n, false, err
			}
			n++
			if len(c.out) >= flushBytes {
				if err := c.flush(); err != nil {
					return n, false, err
				}
			}
		}
	}
	return n, true, nil
}

func (c *client) sendNotices(r *result) {
	level, _ := c.setting("client_min_messages")
	for _, text := range r.TakeNotices() {
		warning, isWarning := strings.CutPrefix(text, "warning: ")
		switch {
		case level == "error":
		case isWarning:
			c.warn(warningCode, warning)
		case level != "warning":
			notice := &sqlError{code: successfulCompletionCode, message: text}
			c.send((*pgproto3.NoticeResponse)(notice.response("NOTICE")))
		}
	}
}

// zone returns the time zone in which timestamps are printed.
func (c *client) zone() *text.Zone { return text.ZoneOf(c.zoneName()) }

func (c *client) zoneName() string {
	name, _ := expr.ZoneName(cmp.Or(c.state.Setting("timezone"), "UTC")) // validated when it was set
	return name
}
