package pgwire

import (
	"maps"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/human"
)

// transaction is the state of a transaction block. Statements take effect immediately, so a
// rollback restores only settings and definitions.
type transaction struct {
	status byte     // 'I' if idle, 'T' if open, 'E' if failed
	modes  settings // modes set by BEGIN; only READ ONLY has an effect
	before savepoint
	saved  []savepoint
}

// A savepoint is a snapshot of the settings and definitions.
type savepoint struct {
	name     string
	state    engine.SessionState
	settings settings
	modes    settings
	writes   int // value of client.writes
}

func (c *client) savepoint(name string) savepoint {
	return savepoint{name, c.state, c.settings, c.tx.modes, c.writes}
}

// restore rolls back to a savepoint and reports any changed settings to the client.
func (c *client) restore(s savepoint) {
	if n := c.writes - s.writes; n > 0 {
		c.warn(warningCode, "ROLLBACK cannot undo writes: the changes of "+human.Count(int64(n), "statement")+" remain")
		c.writes = s.writes
	}
	before := make([]string, len(reported))
	for i, name := range reported {
		before[i], _ = c.setting(strings.ToLower(name))
	}
	c.state, c.settings = s.state, s.settings
	for i, name := range reported {
		if after, _ := c.setting(strings.ToLower(name)); after != before[i] {
			c.report(strings.ToLower(name))
		}
	}
}

// transactionCommand parses BEGIN, COMMIT, ROLLBACK, SAVEPOINT or RELEASE and returns a function
// that executes it. It returns nil for other statements.
func (c *client) transactionCommand(w *words) (func() (string, error), error) {
	switch {
	case w.accept("BEGIN"):
		w.accept("WORK", "TRANSACTION")
		modes, err := w.transactionModes()
		return c.begin("BEGIN", modes), err
	case w.acceptAll("START", "TRANSACTION"):
		modes, err := w.transactionModes()
		return c.begin("START TRANSACTION", modes), err
	case w.accept("COMMIT", "END"):
		if w.is("PREPARED") {
			return nil, newError(featureNotSupported, "", "prepared transactions are not supported")
		}
		w.accept("WORK", "TRANSACTION")
		return c.end(true, w.acceptChain()), w.expectEnd()
	case w.accept("SAVEPOINT"):
		name, _ := w.value()
		return func() (string, error) {
			if c.tx.status == 'I' {
				return "", newError(noActiveTransaction, "", "SAVEPOINT can only be used in transaction blocks")
			}
			c.tx.saved = append(c.tx.saved, c.savepoint(name))
			return "SAVEPOINT", nil
		}, w.expectEnd()
	case w.accept("RELEASE"):
		w.accept("SAVEPOINT")
		name, _ := w.value()
		return func() (string, error) {
			i, err := c.findSavepoint("RELEASE SAVEPOINT", name)
			if err == nil {
				c.tx.saved = c.tx.saved[:i]
			}
			return "RELEASE", err
		}, w.expectEnd()
	case w.accept("ROLLBACK", "ABORT"):
		if w.is("PREPARED") {
			return nil, newError(featureNotSupported, "", "prepared transactions are not supported")
		}
		w.accept("WORK", "TRANSACTION")
		if !w.accept("TO") {
			return c.end(false, w.acceptChain()), w.expectEnd()
		}
		w.accept("SAVEPOINT")
		name, _ := w.value()
		return func() (string, error) {
			i, err := c.findSavepoint("ROLLBACK TO SAVEPOINT", name)
			if err == nil {
				c.restore(c.tx.saved[i])
				c.tx.saved, c.tx.status, c.tx.modes = c.tx.saved[:i+1], 'T', c.tx.saved[i].modes
			}
			return "ROLLBACK", err
		}, w.expectEnd()
	}
	return nil, nil
}

func (c *client) begin(tag string, modes settings) func() (string, error) {
	return func() (string, error) {
		if c.tx.status != 'I' {
			c.warn(activeTransaction, "there is already a transaction in progress")
		} else {
			readOnly, _ := c.setting("transaction_read_only") // later changes of the default do not apply
			c.tx = transaction{status: 'T', modes: settings{"transaction_read_only": readOnly}, before: c.savepoint("")}
		}
		for name, value := range modes {
			c.setMode(name, value)
		}
		return tag, nil
	}
}

// end returns a function that executes COMMIT if the "keep" flag is set, and ROLLBACK otherwise. A
// failed transaction is always rolled back.
func (c *client) end(keep, chain bool) func() (string, error) {
	return func() (string, error) {
		tag := "COMMIT"
		if !keep || c.tx.status == 'E' {
			tag = "ROLLBACK"
		}
		if c.tx.status == 'I' {
			c.warn(noActiveTransaction, "there is no transaction in progress")
			return tag, nil
		}
		if tag == "ROLLBACK" {
			c.restore(c.tx.before)
		}
		for name, before := range c.local {
			value := ""
			if before != nil {
				value = *before
			}
			if err := c.change(name, value, before == nil); err != nil {
				return "", err
			}
		}
		c.local = nil
		c.closePortals(func(p *portal) bool { return !p.holds || tag == "ROLLBACK" && p.isNew })
		for _, p := range c.portals {
			p.isNew = false
		}
		modes := c.tx.modes
		if c.tx = (transaction{status: 'I'}); chain {
			c.tx = transaction{status: 'T', modes: modes, before: c.savepoint("")}
		}
		return tag, nil
	}
}

// isReadOnly reports whether the current transaction, explicit or implicit, forbids writes.
func (c *client) isReadOnly() bool {
	value, _ := c.setting("transaction_read_only")
	return value == "on"
}

var errReadOnly = newError(readOnlyTransaction, "", "cannot write in a read-only transaction")

// setMode changes a mode of the current transaction. A query of several statements is an implicit
// transaction. Otherwise, it has no effect outside a transaction block.
func (c *client) setMode(name, value string) {
	if c.tx.status == 'I' && !c.multiStatement {
		return
	}
	modes := settings{}
	maps.Copy(modes, c.tx.modes)
	modes[name] = value
	c.tx.modes = modes
}

func (c *client) findSavepoint(what, name string) (int, error) {
	if c.tx.status == 'I' {
		return 0, newError(noActiveTransaction, "", "%s can only be used in transaction blocks", what)
	}
	for i, s := range slices.Backward(c.tx.saved) {
		if s.name == name {
			return i, nil
		}
	}
	return 0, newError(invalidSavepoint, "", "savepoint %q does not exist", name)
}

// transactionModes parses transaction modes and returns them as settings.
func (w *words) transactionModes() (settings, error) {
	modes := settings{}
	for !w.done() {
		switch {
		case w.acceptAll("ISOLATION", "LEVEL"):
			from := w.at
			if !w.accept("SERIALIZABLE") && !w.acceptAll("REPEATABLE", "READ") && !w.acceptAll("READ", "COMMITTED") &&
				!w.acceptAll("READ", "UNCOMMITTED") {
				return nil, w.fail("")
			}
			modes["transaction_isolation"] = strings.Join(strings.Fields(strings.ToLower(w.textOf(from, w.at))), " ")
		case w.acceptAll("READ", "ONLY"):
			modes["transaction_read_only"] = "on"
		case w.acceptAll("READ", "WRITE"):
			modes["transaction_read_only"] = "off"
		case w.acceptAll("NOT", "DEFERRABLE"):
			modes["transaction_deferrable"] = "off"
		case w.accept("DEFERRABLE"):
			modes["transaction_deferrable"] = "on"
		default:
			return nil, w.fail("")
		}
		w.accept(",")
	}
	return modes, nil
}

// acceptChain consumes AND [NO] CHAIN and reports whether it was AND CHAIN.
func (w *words) acceptChain() bool {
	return !w.acceptAll("AND", "NO", "CHAIN") && w.acceptAll("AND", "CHAIN")
}

func (w *words) expectEnd() error {
	if !w.done() {
		return w.fail("")
	}
	return nil
}

// warn sends a WARNING notice to the client.
func (c *client) warn(code, message string) {
	c.send((*pgproto3.NoticeResponse)((&sqlError{code: code, message: message}).response("WARNING")))
}
