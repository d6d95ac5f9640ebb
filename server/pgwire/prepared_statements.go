package pgwire

import (
	"strings"
	"sync"
)

// planPrepared plans PREPARE and EXECUTE.
func (c *client) planPrepared(w *words) (*plan, error) {
	switch {
	case w.accept("PREPARE"):
		return c.planPrepare(w)
	case w.accept("EXECUTE"):
		return c.planExecute(w)
	}
	return nil, nil
}

// planPrepare plans PREPARE name (types) AS statement.
func (c *client) planPrepare(w *words) (*plan, error) {
	name, ok := w.value()
	if !ok {
		return nil, w.fail("")
	}
	st := &prepared{bytes: len(w.text)}
	if w.accept("(") {
		for !w.accept(")") {
			begin := w.at
			for !w.done() && !w.is(",", ")") {
				if w.at++; w.accept("(") { // type modifiers, as in numeric(10, 2)
					for !w.done() && !w.accept(")") {
						w.at++
					}
				}
			}
			if w.done() {
				return nil, w.fail("")
			}
			oid, err := w.typeNumber(begin, w.at)
			if err != nil {
				return nil, err
			}
			st.oids = append(st.oids, oid)
			w.accept(",")
		}
	}
	if !w.accept("AS") {
		return nil, w.fail("")
	}
	inner := &words{statement: w.statement, at: w.at}
	var err error
	if st.plan, err = c.plan(inner); err != nil {
		return nil, err
	}
	return &plan{begin: command(func() (string, error) { return "PREPARE", c.addStatement(name, st) })}, nil
}

// typeNames maps the type names that PREPARE accepts to OIDs.
var typeNames = sync.OnceValue(func() map[string]uint32 {
	return map[string]uint32{
		"bool": oidBool, "boolean": oidBool, "int2": oidInt2, "smallint": oidInt2, "int": oidInt4, "int4": oidInt4,
		"integer": oidInt4, "int8": oidInt8, "bigint": oidInt8,
		"real": oidFloat4, "float4": oidFloat4, "float8": oidFloat8, "double precision": oidFloat8,
		"numeric": oidNumeric, "decimal": oidNumeric, "text": oidText,
		"varchar": oidVarchar, "character varying": oidVarchar, "bytea": oidBytea, "date": oidDate,
		"timestamp": oidTimestamp, "timestamp without time zone": oidTimestamp,
		"timestamptz": oidTimestamptz, "timestamp with time zone": oidTimestamptz, "interval": oidInterval,
		"json": oidJSON, "jsonb": oidJSONB, "uuid": oidUUID, "time": oidTime, "time without time zone": oidTime,
		"oid": oidOID, "name": oidName, "unknown": 0,
	}
})

// typeNumber returns the OID of the type named by the tokens in [from, to). Length and precision
// are ignored.
func (w *words) typeNumber(from, to int) (uint32, error) {
	name, isArray := strings.CutSuffix(w.textOf(from, to), "[]")
	bare, _, _ := strings.Cut(name, "(")
	oid, ok := typeNames()[strings.ToLower(strings.Join(strings.Fields(bare), " "))]
	if !ok {
		return 0, newError(undefinedObject, "", "type %q does not exist", name)
	}
	if isArray {
		oid = arrayOf(oid)
	}
	return oid, nil
}

// planExecute plans EXECUTE name (values).
func (c *client) planExecute(w *words) (*plan, error) {
	name, ok := w.value()
	if !ok {
		return nil, w.fail("")
	}
	st, err := c.findStatement(name)
	if err != nil {
		return nil, err
	}
	var values []parameter
	if w.accept("(") {
		for !w.accept(")") {
			isNull := w.is("NULL")
			text, ok := w.value()
			if !ok || !w.is(",", ")") {
				return nil, w.fail("each value must be a number, a string, TRUE, FALSE or NULL")
			}
			w.accept(",")
			data := []byte(text)
			if isNull {
				data = nil
			}
			if len(values) == len(st.oids) {
				break
			}
			p, err := newParameter(st.oids[len(values)], 0, data)
			if err != nil {
				return nil, err
			}
			values = append(values, p)
		}
	}
	if len(values) != len(st.oids) {
		return nil, newError(syntaxError, "",
			"wrong number of parameters for prepared statement %q: expected %d parameters", name, len(st.oids))
	}
	if st.plan == nil {
		return nil, newError(featureNotSupported, "", "prepared statement %q is empty", name)
	}
	return &plan{
		begin: func([]parameter) (action, error) { return st.plan.begin(values) }, exits: st.plan.exits,
		describesLate: st.plan.describesLate || st.plan.kind.rows,
	}, w.expectEnd()
}
