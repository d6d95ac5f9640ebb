package pgwire

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/rainsql/rainsql/expr/types"
)

// A plan is a parsed statement whose parameters are not bound yet.
type plan struct {
	text          *engineText // the part that the engine runs; nil if none
	kind          kind        // properties of the text that the engine runs
	begin         func(params []parameter) (action, error)
	exits         bool // the statement is allowed in a failed transaction and ends it
	describesLate bool // the statement's rows can be described only after its "begin" function has run

	cursor bool // the portal was created by DECLARE
}

// plan parses a statement. This package executes session and transaction commands itself and passes
// all other statements to the engine.
func (c *client) plan(w *words) (*plan, error) {
	start := w.at
	exits := w.is("COMMIT", "END", "ROLLBACK", "ABORT")
	if do, err := c.transactionCommand(w); do != nil || err != nil {
		return &plan{begin: command(do), exits: exits}, err
	}
	w.at = start
	if do, err := c.sessionCommand(w); do != nil || err != nil {
		return &plan{begin: command(do)}, err
	}
	w.at = start
	for _, read := range []func(*words) (*plan, error){
		c.planShow, c.planPrepared, c.planCursor, c.planFetch, c.planCopy,
	} {
		if p, err := read(w); p != nil || err != nil {
			return p, err
		}
		w.at = start
	}
	return c.planQuery(w, len(w.tokens)-1)
}

// planQuery plans the tokens before the given end index as a statement for the engine.
func (c *client) planQuery(w *words, end int) (*plan, error) {
	p := &plan{text: w.engineText(w.at, end)}
	var err error
	if p.kind, err = c.kindOf(w, p.text); err != nil {
		return nil, explain(err, p.text)
	}
	p.begin = func(params []parameter) (action, error) {
		return &query{client: c, text: p.text, params: params, kind: p.kind}, nil
	}
	return p, nil
}

// checkTransaction rejects every statement except ROLLBACK and COMMIT in a failed transaction.
func (c *client) checkTransaction(p *plan) error {
	if c.tx.status == 'E' && !p.exits {
		return newError(inFailedTransaction, "end the transaction with ROLLBACK",
			"current transaction is aborted, commands ignored until end of transaction block")
	}
	return nil
}

// runText runs the statements of a simple query in order, stopping at the first error.
func (c *client) runText(text string) error {
	list, err := splitStatements(text, c.message)
	if err != nil {
		return err
	}
	if len(list) == 0 {
		c.send(&pgproto3.EmptyQueryResponse{})
	}
	if err := c.checkSyntax(list); err != nil {
		return err
	}
	c.closePortal("")
	c.multiStatement = len(list) > 1
	defer func() {
		if c.multiStatement = false; c.tx.status == 'I' {
			c.tx.modes = nil
		}
	}()
	for _, st := range list {
		if err := c.runStatement(st); err != nil {
			return err
		}
	}
	return nil
}

// checkSyntax returns the first syntax error in a query of several statements, so that none of them
// runs. EXECUTE is not checked, because it depends on the statements before it.
func (c *client) checkSyntax(list []*statement) error {
	for _, st := range list[min(1, len(list)):] {
		if w := (&words{statement: st}); !w.is("EXECUTE") {
			_, err := c.plan(w)
			if e, ok := errors.AsType[*sqlError](err); ok && e.code == syntaxError {
				return err
			}
		}
	}
	return nil
}

func (c *client) runStatement(st *statement) error {
	p, err := c.plan(&words{statement: st})
	if err != nil {
		return err
	}
	if err := c.checkTransaction(p); err != nil {
		return err
	}
	a, err := p.begin(nil)
	if err != nil {
		return err
	}
	defer a.close()
	ctx, done := c.work()
	defer done()
	tag, _, err := a.execute(ctx, delivery{})
	if err != nil {
		return err
	}
	c.send(&pgproto3.CommandComplete{CommandTag: []byte(tag)})
	return nil
}

// A commandAction is a statement that this package executes and that returns no rows.
type commandAction func() (string, error)

func command(do func() (string, error)) func([]parameter) (action, error) {
	return func([]parameter) (action, error) { return commandAction(do), nil }
}

// describe implements action.
func (commandAction) describe(context.Context) (types.Schema, bool, error) { return nil, false, nil }

// execute implements action.
func (do commandAction) execute(context.Context, delivery) (string, bool, error) {
	tag, err := do()
	return tag, false, err
}

// close implements action.
func (commandAction) close() {}

// A tableAction is a statement whose small result is produced by this package.
type tableAction struct {
	client *client
	tag    string
	names  []string
	read   func() [][]string // returns the rows
}

// describe implements action.
func (t *tableAction) describe(context.Context) (types.Schema, bool, error) {
	schema := make(types.Schema, len(t.names))
	for i, name := range t.names {
		schema[i] = types.Field{Name: name, Type: types.STRING}
	}
	return schema, true, nil
}

// execute implements action. Strings have the same encoding in text and binary format.
func (t *tableAction) execute(ctx context.Context, to delivery) (string, bool, error) {
	if !to.described {
		columns, _, _ := t.describe(ctx)
		t.client.send(describeColumns(columns, to.formats))
	}
	for _, row := range t.read() {
		values := make([][]byte, len(row))
		for i, v := range row {
			values[i] = []byte(v)
		}
		t.client.send(&pgproto3.DataRow{Values: values})
	}
	t.read = func() [][]string { return nil }
	return t.tag, false, nil
}

// close implements action.
func (*tableAction) close() {}

// engineListings lists the SHOW targets that the engine handles.
var engineListings = []string{"TABLES", "FILES", "NODES", "JOBS", "TASKS", "FUNCTIONS", "SETTINGS"}

// planShow plans SHOW for a setting. Other forms of SHOW are left to the engine.
func (c *client) planShow(w *words) (*plan, error) {
	if !w.accept("SHOW") || w.is(engineListings...) && w.at == len(w.tokens)-2 {
		return nil, nil
	}
	if w.accept("ALL") {
		return c.planTable("SHOW", []string{"name", "setting", "description"}, c.allSettings), w.expectEnd()
	}
	name, err := w.settingName()
	if err != nil {
		return nil, err
	}
	if _, ok := c.setting(name); !ok {
		return nil, newError(undefinedObject, "run SHOW ALL to list the parameters",
			"unrecognized configuration parameter %q", name)
	}
	title := name
	if i := slices.IndexFunc(reported, func(r string) bool { return strings.EqualFold(r, name) }); i >= 0 {
		title = reported[i]
	}
	return c.planTable("SHOW", []string{title}, func() [][]string {
		value, _ := c.setting(name)
		return [][]string{{value}}
	}), w.expectEnd()
}

func (c *client) planTable(tag string, names []string, read func() [][]string) *plan {
	return &plan{
		describesLate: true, begin: func([]parameter) (action, error) { return &tableAction{c, tag, names, read}, nil },
	}
}
