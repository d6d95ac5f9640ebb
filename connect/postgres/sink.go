package postgres

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/internal/errkind"
)

// maxNameBytes is the length at which PostgreSQL silently truncates a name.
const maxNameBytes = 63

// CheckTarget implements connector.Writer. It does not connect, so that a job can start while the
// database is down.
func (c *postgresConnector) CheckTarget(path string, o connect.Options, columns types.Schema) (connect.Options, error) {
	s, err := newSettings(path, c.access)
	if err != nil {
		return o, err
	}
	if o.Format = formatName; s.table == "" {
		return o, s.errorf("add /TABLE to the URL", "names no table")
	}
	if o.Mode == "error" {
		return o, s.errorf("use 'append' or 'replace'", "mode = 'error' is not supported for a PostgreSQL table")
	}
	if _, err := connector.SkipsRows(path, o); err != nil {
		return o, err
	}
	for _, f := range columns {
		if len(f.Name) > maxNameBytes || f.Name == "" {
			return o, s.errorf("rename it with AS", "column name %q must have 1 to %d bytes", f.Name, maxNameBytes)
		}
	}
	return o, connector.CheckColumnNames(path, columns, o)
}

// A sink copies rows into a table, or into a temporary table from which they are upserted.
type sink struct {
	ctx    context.Context
	tx     *transaction
	target *table
	upsert *upsert // nil if the rows are appended

	columns    []column // for each column of the rows, the corresponding column of the target
	formatters []formatter
	copy       string // the COPY statement

	buffer, field []byte
	rows, bytes   int64

	skipsRows   bool
	refused     int64
	lastRefusal error
}

// copyBytes is the amount of data that one COPY statement sends.
const copyBytes = 1 << 20

// NewSink implements connector.Writer.
func (c *postgresConnector) NewSink(
	ctx context.Context, path string, schema types.Schema, o connect.Options,
) (connect.Sink, error) {
	s, err := newSettings(path, c.access)
	if err != nil {
		return nil, err
	}
	// An acknowledged transaction must survive a crash, even if the server disables synchronous
	// commit by default.
	begin := beginWriting + "SELECT set_config('synchronous_commit', 'on', true) " +
		"WHERE current_setting('synchronous_commit') = 'off'; "
	if o.Delivery != nil { // a writer that has lost its job must not block the job's next writer
		begin += "SET LOCAL idle_in_transaction_session_timeout = '50s'; "
	}
	out := &sink{ctx: ctx, skipsRows: o.OnError == "skip"}
	if out.tx, err = c.begin(ctx, s, begin); err != nil {
		return nil, s.explain(err)
	}
	if err := out.prepare(schema, o); err != nil {
		out.tx.end()
		return nil, s.explain(err)
	}
	return out, nil
}

func (s *sink) prepare(schema types.Schema, o connect.Options) (err error) {
	if len(o.Key) > 0 {
		schema = schema[:len(schema)-1]
	}
	if s.target, err = s.tx.lookUpTable(s.ctx); err != nil {
		return err
	}
	if s.target == nil {
		if s.target, err = s.tx.createTarget(s.ctx, schema, o.Key); err == nil && o.Delivery != nil &&
			o.Mode != "replace" {
			err = s.tx.checkNotDropped(s.ctx, s.target, *o.Delivery)
		}
	}
	if err == nil { // column defaults and triggers must use the database's time zone
		err = s.tx.exec(s.ctx, "SET LOCAL TimeZone TO DEFAULT")
	}
	if err != nil {
		return err
	}
	if o.Delivery != nil {
		if err := s.tx.recordDelivery(s.ctx, s.target, *o.Delivery); err != nil {
			return err
		}
	}
	if s.columns, err = s.tx.matchColumns(s.ctx, s.target, schema); err != nil {
		return err
	}
	names, zone := make([]string, len(schema)), text.ZoneOf(cmp.Or(o.TimeZone, "UTC"))
	for i, f := range schema {
		names[i], s.formatters = s.columns[i].Name, append(s.formatters, newFormatter(f.Type, s.columns[i].Type, zone))
	}
	s.copy = fmt.Sprintf("COPY %s (%s) FROM STDIN", s.target.sql(), quoteNames("", names))
	if len(o.Key) > 0 {
		if s.upsert, err = s.tx.startUpsert(s.ctx, s.target, s.columns, schema, o); err != nil {
			return err
		}
		s.copy = "COPY " + s.upsert.staging + " FROM STDIN"
	}
	if o.Mode == "replace" {
		return s.tx.deleteAll(s.ctx, s.target)
	}
	return nil
}

// Write implements connect.Sink.
func (s *sink) Write(cols []arrow.Array, rows int) error {
	for i := range rows {
		for k, format := range s.formatters {
			if k > 0 {
				s.buffer = append(s.buffer, '\t')
			}
			if isNull(cols[k], i) {
				s.buffer = append(s.buffer, `\N`...)
				continue
			}
			if s.field = format(s.field[:0], cols[k], i); bytes.IndexByte(s.field, 0) >= 0 && !s.skipsRows {
				e := s.tx.settings.errorf("remove it with replace(), or cast the column to BYTES",
					"PostgreSQL cannot store text that contains the character U+0000")
				e.Column, e.Err = s.columns[k].Name, connector.ErrRowRefused
				return e
			}
			s.buffer = appendCopyField(s.buffer, s.field)
		}
		if s.rows++; s.upsert != nil {
			isDeleted := vec.BoolsOf(cols[len(cols)-1]).At(i)
			s.upsert.noteRow(cols, i, isDeleted)
			s.buffer = strconv.AppendBool(append(s.buffer, '\t'), isDeleted)
			s.buffer = strconv.AppendInt(append(s.buffer, '\t'), s.rows, 10)
		}
		if s.buffer = append(s.buffer, '\n'); len(s.buffer) >= copyBytes {
			if err := s.flush(); err != nil {
				return s.tx.settings.explain(err)
			}
		}
	}
	return nil
}

func (s *sink) flush() error {
	if len(s.buffer) == 0 {
		return nil
	}
	lines := s.buffer
	s.bytes, s.buffer = s.bytes+int64(len(lines)), lines[:0]
	if s.skipsRows {
		return s.writeAcceptedRows(lines)
	}
	_, err := s.tx.CopyFrom(s.ctx, bytes.NewReader(lines), s.copy)
	return err
}

// writeAcceptedRows writes some lines of COPY data to the target. If PostgreSQL rejects the lines,
// this function bisects them to find the rows that must be skipped.
func (s *sink) writeAcceptedRows(lines []byte) error {
	err := s.tx.exec(s.ctx, "SAVEPOINT attempt")
	if err == nil {
		_, err = s.tx.CopyFrom(s.ctx, bytes.NewReader(lines), s.copy)
	}
	if err == nil && s.upsert != nil {
		if err = s.upsert.apply(s.ctx, s.tx); err == nil {
			err = s.tx.exec(s.ctx, "DELETE FROM "+s.upsert.staging)
		}
	}
	if err == nil {
		return s.tx.exec(s.ctx, "RELEASE attempt")
	}
	if err = s.tx.settings.explain(err); !errors.Is(err, connector.ErrRowRefused) {
		return err
	}
	if err := s.tx.exec(s.ctx, "ROLLBACK TO attempt; RELEASE attempt"); err != nil {
		return err
	}
	middle := bytes.LastIndexByte(lines[:len(lines)/2], '\n') + 1
	if middle == 0 {
		middle = bytes.IndexByte(lines, '\n') + 1
	}
	if middle == len(lines) {
		s.refused, s.lastRefusal = s.refused+1, err
		return nil
	}
	if err := s.writeAcceptedRows(lines[:middle]); err != nil {
		return err
	}
	return s.writeAcceptedRows(lines[middle:])
}

// SkippedRows implements connector.RowSkipper.
func (s *sink) SkippedRows() (int64, error) { return s.refused, s.lastRefusal }

// Commit implements connect.Sink.
func (s *sink) Commit() error {
	defer s.tx.end()
	err := s.flush()
	if err == nil && s.upsert != nil && !s.skipsRows {
		err = s.upsert.apply(s.ctx, s.tx)
	}
	if err != nil {
		return s.tx.settings.explain(err)
	}
	err = s.tx.Exec(s.ctx, "COMMIT").Close()
	if err != nil && !errors.As(err, new(*pgconn.PgError)) {
		e := s.tx.settings.errorf("", "the transaction may or may not have been committed: %v", err)
		e.Err = errkind.OutcomeUnknown.Wrap(err)
		return e
	}
	return s.tx.settings.explain(err)
}

// Abort implements connect.Sink.
func (s *sink) Abort() error {
	s.tx.end()
	return nil
}

// Bytes implements connect.Sink.
func (s *sink) Bytes() int64 { return s.bytes }
