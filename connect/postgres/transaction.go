package postgres

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/internal/errkind"
)

// requestTimeout limits a statement whose duration does not depend on the size of a table.
const requestTimeout = 30 * time.Second

// textSettings are the settings that determine the text format of values. They are applied for each
// transaction rather than for the session, so that they work through connection poolers.
const textSettings = "SET LOCAL TimeZone = 'UTC'; SET LOCAL DateStyle = 'ISO, YMD'; " +
	"SET LOCAL IntervalStyle = 'postgres'; SET LOCAL bytea_output = 'hex'; SET LOCAL extra_float_digits = 3; " +
	"SET LOCAL standard_conforming_strings = on; "

// Statements that start a transaction.
const (
	beginReading = "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; "
	beginWriting = "BEGIN ISOLATION LEVEL READ COMMITTED READ WRITE; "
)

// A transaction is an open PostgreSQL transaction. It owns its connection until it ends.
type transaction struct {
	*pgconn.PgConn
	settings  *settings
	connector *postgresConnector
	hasEnded  bool
}

// begin starts a transaction with the given statements. The caller must call the end method.
func (c *postgresConnector) begin(ctx context.Context, s *settings, statements string) (*transaction, error) {
	for {
		conn, wasIdle := c.idle.Take(s.database)
		if !wasIdle {
			cfg, err := s.config()
			if err == nil {
				conn, err = pgconn.ConnectConfig(ctx, cfg)
			}
			if err != nil {
				return nil, err
			}
		}
		tx := &transaction{PgConn: conn, settings: s, connector: c}
		err := tx.exec(ctx, statements+textSettings+"SET LOCAL lock_timeout = '60s'")
		if err == nil {
			return tx, nil
		}
		isBroken := conn.IsClosed()
		// retry if an idle connection was broken, since the server may have restarted
		if closeConnection(conn); !wasIdle || !isBroken || ctx.Err() != nil {
			return nil, err
		}
	}
}

// inTransaction calls a function in a transaction, and commits unless the function fails.
func (c *postgresConnector) inTransaction(
	ctx context.Context, s *settings, begin string, work func(*transaction) error,
) error {
	tx, err := c.begin(ctx, s, begin)
	if err != nil {
		return s.explain(err)
	}
	defer tx.end()
	if err = work(tx); err == nil {
		err = tx.exec(ctx, "COMMIT")
	}
	return s.explain(err)
}

// closeTimeout limits the time spent on ending a transaction or a connection cleanly.
const closeTimeout = 2 * time.Second

// end rolls back the transaction unless it has been committed, and releases its connection. It is
// idempotent.
func (tx *transaction) end() {
	if tx.hasEnded {
		return
	}
	tx.hasEnded = true
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	if tx.IsClosed() || tx.IsBusy() || tx.TxStatus() != 'I' && tx.exec(ctx, "ROLLBACK") != nil {
		closeConnection(tx.PgConn)
		return
	}
	tx.connector.idle.Put(tx.settings.database, tx.PgConn)
}

func closeConnection(conn *pgconn.PgConn) {
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	_ = conn.Close(ctx) // the server rolls back any open transaction
	select {
	case <-conn.CleanupDone(): // after an error, pgx first cancels the running statement
	case <-ctx.Done():
	}
}

// exec runs quick statements that have no parameters.
func (tx *transaction) exec(ctx context.Context, sql string) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	return tx.Exec(ctx, sql).Close()
}

// queryRow runs a quick statement and returns its first row, or nil. NULL becomes "".
func (tx *transaction) queryRow(ctx context.Context, sql string, args ...string) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	result := tx.ExecParams(ctx, sql, textParameters(args), nil, nil, nil).Read()
	if result.Err != nil || len(result.Rows) == 0 {
		return nil, result.Err
	}
	row := make([]string, len(result.Rows[0]))
	for i, value := range result.Rows[0] {
		row[i] = string(value)
	}
	return row, nil
}

// queryValues is like queryRow, but for a statement that always returns a row. It stores the
// columns in the given variables.
func (tx *transaction) queryValues(ctx context.Context, sql string, args []string, to ...*string) error {
	row, err := tx.queryRow(ctx, sql, args...)
	if err == nil && len(row) != len(to) {
		return errkind.Conflict.New("the table has been dropped or changed")
	}
	for i, value := range row {
		*to[i] = value
	}
	return err
}

func textParameters(args []string) (list [][]byte) {
	for _, arg := range args {
		list = append(list, append([]byte{}, arg...)) // the slice must not be nil, which would mean NULL
	}
	return list
}

func quoteName(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }

func quoteText(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }

func quoteNames(prefix string, names []string) string {
	quoted := make([]string, len(names))
	for i, name := range names {
		quoted[i] = prefix + quoteName(name)
	}
	return strings.Join(quoted, ", ")
}

// SQLSTATE codes that get special treatment.
const (
	invalidParameterValue  = "22023"
	notNullViolation       = "23502"
	uniqueViolation        = "23505"
	undefinedDatabase      = "3D000"
	insufficientPrivilege  = "42501"
	undefinedObject        = "42704"
	duplicateObject        = "42710"
	duplicateTable         = "42P07"
	invalidColumnReference = "42P10"
	slotUnusable           = "55000"
	objectInUse            = "55006"
)

func hasCode(err error, codes ...string) bool {
	e, ok := errors.AsType[*pgconn.PgError](err)
	return ok && slices.Contains(codes, e.Code)
}

// isAboutRow reports whether an error is caused by invalid data, a constraint or an oversized
// value.
func isAboutRow(err error) bool {
	e, ok := errors.AsType[*pgconn.PgError](err)
	return ok && (strings.HasPrefix(e.Code, "22") || strings.HasPrefix(e.Code, "23") || e.Code == "54000")
}

// kindOf classifies an error. Unavailable and Conflict mean that a retry may succeed.
func kindOf(err error) errkind.Kind {
	e, isResponse := errors.AsType[*pgconn.PgError](err)
	hasPrefix := func(prefixes ...string) bool {
		return slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(e.Code, p) })
	}
	switch {
	case errors.Is(err, external.ErrNotAllowed):
		return errkind.Denied
	case errors.As(err, new(*tls.CertificateVerificationError)):
		return errkind.BadInput
	case !isResponse && (errors.As(err, new(net.Error)) || errors.Is(err, io.EOF) ||
		errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, pgconn.ErrConnClosed) || pgconn.Timeout(err)):
		return errkind.Unavailable
	case !isResponse:
		return cmp.Or(errkind.Of(err), errkind.BadInput)
	case hasPrefix("08", "53", "57P", "55P03", "25006", "25P03", objectInUse):
		// this includes errors from a demoted primary
		return errkind.Unavailable
	case hasPrefix("40"):
		return errkind.Conflict
	case hasPrefix("28", insufficientPrivilege):
		return errkind.FileDenied
	}
	return errkind.BadInput
}

// explain converts an error from pgx to an error that names the table and has an error kind.
func (s *settings) explain(err error) error {
	if err == nil || errors.Is(err, context.Canceled) || errors.As(err, new(*connect.Error)) {
		return connect.WithFile(err, s.url)
	}
	out := s.errorf("", "%s", strings.Join(strings.Fields(err.Error()), " "))
	if op, ok := errors.AsType[*net.OpError](err); ok {
		out.Msg = op.Error() // use only this message, because pgx lists both a TLS attempt and a plaintext attempt
	}
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		out.Msg, out.Column, out.Hint = e.Message, e.ColumnName, e.Hint
		for _, more := range []string{e.Detail, e.Where} {
			if line, _, _ := strings.Cut(more, "\n"); line != "" {
				out.Msg += fmt.Sprintf(" (%.200s)", strings.TrimSuffix(line, "."))
			}
		}
		if strings.HasPrefix(e.Code, "28") {
			out.Hint = "put the password in ~/.pgpass, or, on a cluster, in the password file that PGPASSFILE " +
				"specifies in the --secrets file"
		}
	}
	if out.Err = kindOf(err).Wrap(err); isAboutRow(err) {
		out.Err = errors.Join(out.Err, connector.ErrRowRefused)
	}
	return out
}
