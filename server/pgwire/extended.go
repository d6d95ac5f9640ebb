package pgwire

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/rainsql/rainsql/expr/types"
)

// prepared is a named or unnamed prepared statement.
type prepared struct {
	plan          *plan // nil if the query is empty
	oids          []uint32
	columns       types.Schema // columns described to the client; nil if none
	typesResolved bool         // all parameter types in oids are resolved
	bytes         int          // length of the query

	reserved int64 // bytes reserved in client.retained
}

// A portal is a statement with bound parameters, or a cursor.
type portal struct {
	action  action // nil if the query is empty
	plan    *plan
	formats []int16
	holds   bool // declared WITH HOLD, so it outlives its transaction
	isNew   bool // the transaction that created the portal is still open

	reserved int64 // bytes reserved in client.retained
}

// Per-connection limits on prepared statements and portals.
const (
	maxStatements     = 1000
	maxStatementBytes = 64 << 20 // total length of all prepared queries
	maxPortals        = 1000
)

// closePortals closes the portals for which the function returns true.
func (c *client) closePortals(which func(*portal) bool) {
	for name, p := range c.portals {
		if which(p) {
			c.closePortal(name)
		}
	}
}

func (c *client) closePortal(name string) {
	p := c.portals[name]
	if p == nil {
		return
	}
	if p.action != nil {
		p.action.close()
	}
	c.retained.Shrink(p.reserved)
	delete(c.portals, name)
}

// extended handles a message of the extended query protocol.
func (c *client) extended(m pgproto3.FrontendMessage) error {
	switch m := m.(type) {
	case *pgproto3.Parse:
		return c.parse(m)
	case *pgproto3.Bind:
		return c.bind(m)
	case *pgproto3.Describe:
		if m.ObjectType == 'S' {
			return c.describeStatement(m.Name)
		}
		return c.describePortal(m.Name)
	case *pgproto3.Execute:
		return c.execute(m)
	case *pgproto3.Close:
		if m.ObjectType == 'S' {
			c.removeStatement(m.Name)
		} else {
			c.closePortal(m.Name)
		}
		c.send(&pgproto3.CloseComplete{})
		return nil
	}
	return newError(protocolViolation, "", "unexpected message %T", m)
}

func (c *client) parse(m *pgproto3.Parse) error {
	list, err := splitStatements(m.Query, c.message)
	if err != nil {
		return err
	}
	if len(list) > 1 {
		return newError(syntaxError, "send each statement separately",
			"cannot insert multiple commands into a prepared statement")
	}
	p := &prepared{oids: m.ParameterOIDs, bytes: len(m.Query)}
	if len(list) == 1 {
		if p.plan, err = c.plan(&words{statement: list[0]}); err != nil {
			return err
		}
	}
	if err := c.addStatement(m.Name, p); err != nil {
		return err
	}
	if err := c.checkTables(p); err != nil {
		c.removeStatement(m.Name)
		return err
	}
	c.send(&pgproto3.ParseComplete{})
	return nil
}

// checkTables returns an error if a new prepared statement names a table that does not exist. It
// plans the statement only if the client is waiting for the response. Otherwise the Describe or
// Execute that follows reports the error in the same round trip.
func (c *client) checkTables(st *prepared) error {
	if next, _ := c.in.Peek(min(1, c.in.Buffered())); len(next) > 0 && next[0] != 'S' && next[0] != 'H' {
		return nil
	}
	if st.plan == nil || !st.plan.kind.rows && st.plan.kind.tag != "INSERT 0" {
		return nil // PostgreSQL also resolves the names in other statements only when they run
	}
	ctx, done := c.work()
	defer done()
	_, _, err := c.inspect(ctx, st.plan.text, nil, st.oids)
	e, ok := errors.AsType[*sqlError](err)
	if !ok || e.code != undefinedTable || e.position == 0 {
		return nil
	}
	if sent := []rune(st.plan.text.sent); e.position <= len(sent) && sent[e.position-1] == '$' {
		return nil // the path is a parameter, which has no value yet
	}
	return err
}

func (c *client) addStatement(name string, p *prepared) error {
	switch {
	case name != "" && c.statements[name] != nil:
		return newError(duplicateStatement, "remove it first with DEALLOCATE",
			"prepared statement %q already exists", name)
	case len(c.statements) >= maxStatements:
		return newError("54000", "run DEALLOCATE ALL", "too many prepared statements (the limit is %d)", maxStatements)
	}
	bytes := 0
	for _, other := range c.statements {
		bytes += other.bytes
	}
	if bytes+p.bytes > maxStatementBytes {
		return newError("54000", "run DEALLOCATE ALL", "prepared statements exceed the limit of %d MB",
			maxStatementBytes>>20)
	}
	if p.plan != nil && p.plan.text != nil {
		for n := range p.plan.text.numbers {
			if n > maxParameters {
				return newError(undefinedParameter, "", "there is no parameter $%d", n)
			}
			p.oids = append(p.oids, make([]uint32, max(n-len(p.oids), 0))...)
		}
	}
	c.removeStatement(name)
	p.reserved = preparedBytes + 2*int64(p.bytes) + parameterBytes*int64(len(p.oids))
	if err := c.retained.Grow(p.reserved); err != nil {
		return err
	}
	c.statements[name] = p
	return nil
}

// maxParameters is the most parameters that the protocol allows in a statement.
const maxParameters = 65_535

func (c *client) findStatement(name string) (*prepared, error) {
	p := c.statements[name]
	if p == nil {
		return nil, newError(invalidStatementName, "", "prepared statement %q does not exist", name)
	}
	return p, nil
}

func (c *client) findPortal(name string) (*portal, error) {
	p := c.portals[name]
	if p == nil {
		return nil, newError(invalidCursorName, "", "portal %q does not exist", name)
	}
	return p, nil
}

// addPortal registers a portal under name. An unnamed portal replaces the previous unnamed portal.
func (c *client) addPortal(name string, p *portal) error {
	switch {
	case name == "":
		c.closePortal("")
	case c.portals[name] != nil:
		return newError(duplicateCursor, "close it first with CLOSE", "cursor %q already exists", name)
	case len(c.portals) >= maxPortals:
		return newError("54000", "run CLOSE ALL", "too many cursors (the limit is %d)", maxPortals)
	}
	if q, ok := p.action.(*query); ok {
		p.reserved += 2 * int64(len(q.text.sent)) // the portal can outlive its prepared statement
	}
	p.reserved += portalBytes
	if err := c.retained.Grow(p.reserved); err != nil {
		return err
	}
	c.portals[name] = p
	return nil
}

func (c *client) bind(m *pgproto3.Bind) error {
	st, err := c.findStatement(m.PreparedStatement)
	if err != nil {
		return err
	}
	p := &portal{formats: m.ResultFormatCodes, isNew: true}
	for _, value := range m.Parameters {
		p.reserved += parameterBytes + 2*int64(len(value))
	}
	if p.plan = st.plan; p.plan != nil {
		if err := c.checkTransaction(p.plan); err != nil {
			return err
		}
		params, err := c.readParameters(st, m)
		if err != nil {
			return err
		}
		if p.action, err = p.plan.begin(params); err != nil {
			return err
		}
		if q, ok := p.action.(*query); ok {
			q.describedColumns = st.columns
		}
	}
	if err := c.addPortal(m.DestinationPortal, p); err != nil {
		return err
	}
	c.send(&pgproto3.BindComplete{})
	return nil
}

// readParameters decodes the values in a Bind message. It infers undeclared parameter types only if
// they are needed to decode a value.
func (c *client) readParameters(st *prepared, m *pgproto3.Bind) ([]parameter, error) {
	if len(m.Parameters) != len(st.oids) {
		return nil, newError(protocolViolation, "",
			"bind message supplies %d parameters, but prepared statement %q requires %d",
			len(m.Parameters), m.PreparedStatement, len(st.oids))
	}
	if n := len(m.ParameterFormatCodes); n > 1 && n != len(m.Parameters) {
		return nil, newError(protocolViolation, "", "bind message has %d parameter formats but %d parameters",
			n, len(m.Parameters))
	}
	list := make([]parameter, len(m.Parameters))
	for i, data := range m.Parameters {
		format := formatOf(m.ParameterFormatCodes, i)
		if st.oids[i] == 0 && !st.typesResolved && data != nil && (format == 1 || dependsOnType(string(data))) {
			if err := c.findTypes(st); err != nil {
				return nil, err
			}
		}
		var err error
		if list[i], err = newParameter(st.oids[i], format, data); err != nil {
			return nil, err
		}
	}
	return list, nil
}

// dependsOnType reports whether the type of s must be known in order to parse s as PostgreSQL
// would. This applies to arrays, and to dates with a time zone, which JDBC sends.
func dependsOnType(s string) bool { return strings.HasPrefix(s, "{") || hasZonedDay(s) }

// findTypes infers the statement's result columns and the types of its undeclared parameters.
func (c *client) findTypes(st *prepared) error {
	if st.typesResolved {
		return nil
	}
	ctx, done := c.work()
	defer done()
	if st.plan == nil || st.plan.text == nil {
		st.typesResolved = true
		return nil
	}
	columns, types, err := c.inspect(ctx, st.plan.text, nil, st.oids)
	if err != nil {
		return err
	}
	st.typesResolved = true
	for i, n := 0, 0; i < len(st.oids); i++ {
		if st.oids[i] != 0 {
			continue
		}
		st.oids[i] = oidText
		if _, named := st.plan.text.numbers[i+1]; named {
			st.oids[i] = typeOf(types[n]).oid
			n++
		}
	}
	if st.plan.kind.rows {
		st.columns = columns
	}
	return nil
}

// inspect plans a query without running it. It returns the result columns and the inferred types of
// the untyped parameters. A parameter without a value gets its declared type, or else a type
// inferred from its context.
func (c *client) inspect(
	ctx context.Context, text *engineText, params []parameter, oids []uint32,
) (types.Schema, []types.Type, error) {
	s, done, err := c.server.access.Open(ctx)
	if err != nil {
		return nil, nil, explain(err, nil)
	}
	s.ReserveStdin()
	s.SetState(c.state)
	s.SetPostgresClient(c.identity())
	text.set(s, params)
	var unknown []string
	for i, oid := range oids {
		name, named := text.numbers[i+1]
		switch {
		case !named:
		case oid == 0:
			unknown = append(unknown, name)
		default:
			s.SetParam(name, "1")
			p, err := newParameter(oid, 0, nil)
			if err != nil {
				return nil, nil, err
			}
			s.SetTypedParam(name, p.value)
		}
	}
	columns, asked, err := s.Describe(ctx, text.sql, unknown)
	if err = done(err); err != nil {
		if cause := context.Cause(ctx); cause != nil {
			return nil, nil, cause
		}
		return nil, nil, explain(err, text)
	}
	if seen := c.actualColumns[text.sql]; seen != nil {
		columns = seen
	}
	return columns, asked, nil
}

func (c *client) describeStatement(name string) error {
	st, err := c.findStatement(name)
	if err != nil {
		return err
	}
	if st.plan != nil {
		if err := c.checkTransaction(st.plan); err != nil {
			return err
		}
	}
	if err := c.findTypes(st); err != nil {
		return err
	}
	columns := st.columns
	if columns == nil && st.plan != nil && st.plan.describesLate {
		ctx, done := c.work()
		defer done()
		a, err := st.plan.begin(nil)
		if err != nil {
			return err
		}
		defer a.close()
		if columns, _, err = a.describe(ctx); err != nil {
			return err
		}
	}
	c.send(&pgproto3.ParameterDescription{ParameterOIDs: slices.Clone(st.oids)})
	if columns == nil {
		c.send(&pgproto3.NoData{})
		return nil
	}
	c.send(describeColumns(columns, nil))
	return nil
}

func (c *client) describePortal(name string) error {
	p, err := c.findPortal(name)
	if err != nil {
		return err
	}
	if p.action != nil {
		ctx, done := c.work()
		defer done()
		columns, rows, err := p.action.describe(ctx)
		if err != nil {
			return err
		}
		if rows {
			c.send(describeColumns(columns, p.formats))
			return nil
		}
	}
	c.send(&pgproto3.NoData{})
	return nil
}

func (c *client) execute(m *pgproto3.Execute) error {
	p, err := c.findPortal(m.Portal)
	if err != nil {
		return err
	}
	if p.action == nil {
		c.send(&pgproto3.EmptyQueryResponse{})
		return nil
	}
	if err := c.checkTransaction(p.plan); err != nil {
		return err
	}
	ctx, done := c.work()
	defer done()
	tag, more, err := p.action.execute(ctx, delivery{formats: p.formats, limit: int64(m.MaxRows), described: true})
	switch {
	case err != nil:
		return err
	case more:
		c.send(&pgproto3.PortalSuspended{})
	default:
		c.send(&pgproto3.CommandComplete{CommandTag: []byte(tag)})
	}
	return nil
}
