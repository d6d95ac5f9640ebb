package sqldriver

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/prepared"
	"github.com/rainsql/rainsql/server/session"
)

// ErrNotUndone is returned by Rollback if the transaction has already changed a table or a file.
var ErrNotUndone = errors.New("rollback did not undo the changes: each statement takes effect immediately")

// A conn runs each statement in a new engine session, so that parameters do not outlive their
// statement, and so that it can run a statement while the rows of another are still being read.
type conn struct {
	engine     *engine.Engine
	ownsEngine bool
	state      engine.SessionState
	tx         *transaction // nil outside a transaction
}

func (c *conn) newSession() *engine.Session {
	s := c.engine.NewSession(nil)
	s.SetState(c.state)
	s.ReserveStdin()
	if c.tx != nil && c.tx.readOnly {
		s.ForbidChanges("the transaction is read-only")
	}
	return s
}

// Prepare implements driver.Conn. Errors in the query are reported when it runs.
func (c *conn) Prepare(query string) (driver.Stmt, error) {
	t, err := prepared.Parse(query)
	if err != nil {
		return nil, err
	}
	return &statement{c, t}, nil
}

// Close implements driver.Conn.
func (c *conn) Close() error {
	var err error
	if c.state.HasTemporaryTables() {
		err = c.newSession().DropTemporaryTables(context.Background())
	}
	if c.ownsEngine {
		err = errors.Join(err, c.engine.Close())
	}
	return err
}

// Begin implements driver.Conn.
func (c *conn) Begin() (driver.Tx, error) { return c.BeginTx(context.Background(), driver.TxOptions{}) }

// BeginTx implements driver.ConnBeginTx.
func (c *conn) BeginTx(_ context.Context, options driver.TxOptions) (driver.Tx, error) {
	if level := sql.IsolationLevel(options.Isolation); level > sql.LevelReadUncommitted {
		return nil, fmt.Errorf("isolation level %s is not supported", level)
	}
	c.tx = &transaction{conn: c, readOnly: options.ReadOnly}
	return c.tx, nil
}

type transaction struct {
	conn     *conn
	readOnly bool
	changed  bool
}

// Commit implements driver.Tx.
func (t *transaction) Commit() error {
	t.conn.tx = nil
	return nil
}

// Rollback implements driver.Tx.
func (t *transaction) Rollback() error {
	if t.conn.tx = nil; t.changed {
		return ErrNotUndone
	}
	return nil
}

type statement struct {
	conn     *conn
	template *prepared.Template
}

// NumInput implements driver.Stmt.
func (s *statement) NumInput() int { return s.template.Len() }

// Close implements driver.Stmt.
func (*statement) Close() error { return nil }

// QueryContext implements driver.StmtQueryContext.
func (s *statement) QueryContext(ctx context.Context, args []driver.NamedValue) (driver.Rows, error) {
	return s.start(ctx, args)
}

// ExecContext implements driver.StmtExecContext. It discards any rows that the statement returns.
func (s *statement) ExecContext(ctx context.Context, args []driver.NamedValue) (driver.Result, error) {
	r, err := s.start(ctx, args)
	if err != nil {
		return nil, err
	}
	defer r.close()
	if err := r.drain(); err != nil {
		return nil, err
	}
	return driver.RowsAffected(r.cursor.RowsWritten()), nil
}

// start runs the statement until it has finished or its result columns are known.
func (s *statement) start(ctx context.Context, args []driver.NamedValue) (*rows, error) {
	values, err := bindArguments(s.template, args)
	if err != nil {
		return nil, err
	}
	c, opened := s.conn, s.conn.newSession()
	text, err := s.template.Bind(ctx, opened, values)
	if err != nil {
		return nil, err
	}
	r := &rows{}
	r.cursor = session.StartCursor(ctx, session.CursorOptions{ReadAhead: true, SplitText: true},
		func(ctx context.Context, h engine.Handler) error { return opened.Run(ctx, "query", text, h) })
	tx := c.tx
	r.closed = func() {
		if tx != nil && opened.HasChangedData() {
			tx.changed = true
		}
	}
	var hasRows bool
	if r.schema, hasRows, err = r.cursor.Schema(); err != nil {
		r.close()
		return nil, err
	}
	if !hasRows { // as in Flight SQL, a script that returns rows does not change the session
		c.state = opened.State()
	}
	return r, nil
}

var errNoContext = errors.New("use the methods that take a context")

// Exec implements driver.Stmt. Package sql never calls it.
func (*statement) Exec([]driver.Value) (driver.Result, error) { return nil, errNoContext }

// Query implements driver.Stmt. Package sql never calls it.
func (*statement) Query([]driver.Value) (driver.Rows, error) { return nil, errNoContext }
