package pgwire

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/server/session"
)

// copyIn is the action for COPY table FROM STDIN. Rows are staged in a file in the store and then
// inserted by a single statement.
type copyIn struct {
	client  *client
	source  copySource
	options copyOptions
}

// describe implements action.
func (*copyIn) describe(context.Context) (types.Schema, bool, error) { return nil, false, nil }

// close implements action.
func (*copyIn) close() {}

// execute implements action.
func (q *copyIn) execute(ctx context.Context, _ delivery) (string, bool, error) {
	c := q.client
	if c.isReadOnly() {
		return "", false, errReadOnly
	}
	if err := session.RequireWriter(ctx); err != nil {
		return "", false, err
	}
	release, err := c.budget.ReserveQueued(ctx, "upload", session.UploadMemory(-1))
	if err != nil {
		return "", false, err
	}
	defer release()
	columns, _, err := c.inspect(ctx, q.source.selection(), nil, nil)
	if err != nil {
		return "", false, err
	}
	s, done, err := c.server.access.Open(ctx)
	if err != nil {
		return "", false, explain(err, nil)
	}
	name := "unfinished-copies/" + rand.Text() + ".parquet"
	n, err := q.receive(ctx, columns, func() (connect.Sink, error) { return s.StoreRows(ctx, name, columns) })
	if err == nil && n > 0 {
		err = q.insert(ctx, name)
		err = errors.Join(err, s.RemoveStored(context.WithoutCancel(ctx), name))
	}
	if err = done(err); err != nil {
		return "", false, explain(err, nil)
	}
	if n > 0 {
		c.writes++
	}
	return fmt.Sprint("COPY ", n), false, nil
}

// insert inserts the rows of the staged file into the table.
func (q *copyIn) insert(ctx context.Context, name string) error {
	defer q.client.watchAgain()()
	into := "INSERT INTO " + q.source.table
	if q.source.columns != "*" {
		into += " (" + q.source.columns + ")"
	}
	r := q.client.run(&engineText{
		sql: into + " SELECT * FROM '" + name + "'", sent: q.source.sent, from: q.source.at, replaced: true,
	}, nil)
	defer r.Close(errCanceled)
	defer r.CancelWith(ctx)()
	return r.explain(r.Wait())
}

// maxCopyBatchBytes limits the size of a batch of long rows. A parsed list can be 12 times as large
// as its text.
const maxCopyBatchBytes = 512 << 10

// copiesOfRow is the number of in-memory copies of a row while it is being written: its fields, its
// Arrow arrays, and its page before and after compression.
const copiesOfRow = 5

// receive requests the rows from the client and writes them to the sink returned by the "open"
// callback.
func (q *copyIn) receive(
	ctx context.Context, columns types.Schema, open func() (connect.Sink, error),
) (n int64, err error) {
	c := q.client
	hello := &pgproto3.CopyInResponse{ColumnFormatCodes: make([]uint16, len(columns))}
	if q.options.format == "binary" {
		hello.OverallFormat = 1
		for i := range columns {
			hello.ColumnFormatCodes[i] = 1
		}
	}
	var batch []*copyColumn
	defer func() {
		for _, column := range batch {
			column.close()
		}
	}()
	for _, f := range columns {
		column, err := newCopyColumn(f, q.options.format == "binary", c.zoneName())
		if err != nil {
			return 0, err
		}
		batch = append(batch, column)
	}
	c.stopWatch() // stop watching, because this goroutine reads the following messages
	c.send(hello)
	if err := c.flush(); err != nil {
		return 0, err
	}
	read := q.options.reader(&copyData{ctx: ctx, client: c})
	var to connect.Sink
	fail := func(err error) (int64, error) {
		if to != nil {
			err = errors.Join(err, to.Abort())
		}
		return 0, err
	}
	longRows, longestRow := c.budget.Reserve("COPY row"), maxCopyBatchBytes
	defer longRows.Release()
	batchRows := vec.RowsPerBatch(types.StructOf(columns...).ValuesPerRow() - 1)
	for held, heldBytes := 0, 0; ; {
		fields, err := read()
		isEnd := errors.Is(err, io.EOF)
		rowBytes := 0
		for _, field := range fields {
			rowBytes += len(field)
		}
		if err == nil && rowBytes > longestRow {
			err = longRows.Grow(int64(rowBytes-longestRow) * copiesOfRow)
			longestRow = rowBytes
		}
		if err == nil {
			err = addRow(batch, fields)
		}
		if err != nil && !isEnd {
			return fail(inCopy(err, n+1))
		}
		if !isEnd {
			n, held = n+1, held+1
		}
		heldBytes += rowBytes
		if held == batchRows || heldBytes >= maxCopyBatchBytes || isEnd && held > 0 {
			if to == nil {
				if to, err = open(); err != nil {
					return 0, err
				}
			}
			if err := writeRows(to, batch, held); err != nil {
				var wrong *expr.RowError
				if errors.As(err, &wrong) {
					err = inCopy(err, n-int64(held-wrong.Row)+1)
				}
				return fail(err)
			}
			held, heldBytes = 0, 0
		}
		if isEnd && to == nil {
			return 0, nil
		}
		if isEnd {
			return n, to.Commit()
		}
	}
}

// inCopy adds the row number to an error in the COPY data.
func inCopy(err error, row int64) error {
	var known *sqlError
	if errors.As(err, new(*lostError)) || errors.As(err, &known) && known.code == queryCanceled {
		return err
	}
	if known == nil {
		known = explain(err, nil)
		if errkind.Of(err) == errkind.Unknown {
			known.code = "22P04"
		}
	}
	located := *known
	located.message = err.Error()
	located.detail = fmt.Sprintf("The error is in row %d of the COPY data.", row)
	return &located
}

func addRow(batch []*copyColumn, fields [][]byte) error {
	if err := checkCount(fields, len(batch)); err != nil {
		return err
	}
	for i, data := range fields {
		if err := batch[i].add(data); err != nil {
			return err
		}
	}
	return nil
}

// writeRows writes the accumulated rows and resets the columns.
func writeRows(to connect.Sink, batch []*copyColumn, rows int) error {
	columns := make([]arrow.Array, 0, len(batch))
	defer func() { vec.ReleaseAll(columns) }()
	for _, c := range batch {
		values, err := c.take()
		if err != nil {
			return err
		}
		columns = append(columns, values)
	}
	return to.Write(columns, rows)
}
