package pgwire

import (
	"maps"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/planner/setting"
)

// sessionCommand parses SET, RESET, DISCARD, DEALLOCATE, CLOSE, LISTEN, UNLISTEN or NOTIFY and
// returns a function that executes it. It returns nil for other statements.
func (c *client) sessionCommand(w *words) (func() (string, error), error) {
	switch {
	case w.accept("SET"):
		return c.readSet(w)
	case w.accept("RESET"):
		if w.accept("ALL") {
			return c.resetAll("RESET"), w.expectEnd()
		}
		name, err := w.settingName()
		return func() (string, error) { return "RESET", c.change(name, "", true) }, firstError(err, w.expectEnd)
	case w.accept("DISCARD"):
		what, _ := w.value()
		if !slices.Contains([]string{"all", "plans", "sequences", "temp", "temporary"}, what) {
			return nil, w.fail("")
		}
		return func() (string, error) { return c.discard(what) }, w.expectEnd()
	case w.accept("DEALLOCATE"):
		w.accept("PREPARE")
		return c.named(w, "DEALLOCATE", func(name string) error {
			_, err := c.findStatement(name)
			c.removeStatement(name)
			return err
		}, c.removeAllStatements)
	case w.accept("CLOSE"):
		return c.named(w, "CLOSE CURSOR", func(name string) error {
			_, err := c.findCursor(name)
			c.closePortal(name)
			return err
		}, func() { c.closePortals(func(p *portal) bool { return p.plan.cursor }) })
	case w.accept("ANALYZE", "ANALYSE", "VACUUM"): // every write keeps a table's statistics current
		tag := strings.Replace(strings.ToUpper(w.tokens[w.at-1].Value), "YSE", "YZE", 1)
		return func() (string, error) { return tag, nil }, nil
	case w.accept("LISTEN", "UNLISTEN", "NOTIFY"): // accepted but ignored; notifications are never sent
		tag := strings.ToUpper(w.tokens[w.at-1].Value)
		if !w.accept("*") {
			if _, ok := w.value(); !ok {
				return nil, w.fail("")
			}
		}
		if tag == "NOTIFY" && w.accept(",") {
			w.value()
		}
		return func() (string, error) { return tag, nil }, w.expectEnd()
	}
	return nil, nil
}

// named parses a name or the keyword ALL. The returned function calls the first callback if a name
// was parsed, and the second callback otherwise.
func (c *client) named(w *words, tag string, one func(string) error, all func()) (func() (string, error), error) {
	if w.accept("ALL") {
		return func() (string, error) {
			all()
			return tag + " ALL", nil
		}, w.expectEnd()
	}
	name, ok := w.value()
	if !ok {
		return nil, w.fail("")
	}
	return func() (string, error) { return tag, one(name) }, w.expectEnd()
}

func firstError(err error, next func() error) error {
	if err != nil {
		return err
	}
	return next()
}

// settingName parses a setting name, which may contain dots, or a legacy form such as TIME ZONE.
func (w *words) settingName() (string, error) {
	switch {
	case w.acceptAll("TIME", "ZONE"):
		return "timezone", nil
	case w.acceptAll("TRANSACTION", "ISOLATION", "LEVEL"):
		return "transaction_isolation", nil
	case w.acceptAll("SESSION", "AUTHORIZATION"):
		return "session_authorization", nil
	}
	name, ok := w.value()
	for ok && w.accept(".") {
		var more string
		more, ok = w.value()
		name += "." + more
	}
	if !ok {
		return "", w.fail("")
	}
	return strings.ToLower(name), nil
}

// readSet parses the rest of a SET statement.
func (c *client) readSet(w *words) (func() (string, error), error) {
	local := w.accept("LOCAL")
	if !local {
		if isDefault := w.acceptAll("SESSION", "CHARACTERISTICS", "AS"); isDefault || w.is("TRANSACTION") {
			w.accept("TRANSACTION")
			return c.setModes(w, isDefault)
		}
		if !w.acceptAll("SESSION", "AUTHORIZATION") {
			w.accept("SESSION")
		} else {
			w.at -= 2
		}
	}
	if w.accept("CONSTRAINTS") {
		return func() (string, error) { return "SET CONSTRAINTS", nil }, nil
	}
	name, err := "", error(nil)
	// these forms take a value without TO or =
	bare := w.is("NAMES", "ROLE", "SCHEMA") || w.is("TIME") || w.is("SESSION")
	switch {
	case w.accept("NAMES"):
		name = "client_encoding"
	case w.accept("SCHEMA"):
		name = "search_path"
	default:
		name, err = w.settingName()
	}
	if err == nil && !w.accept("TO", "=") && !bare {
		err = w.fail("use SET name = value")
	}
	if err != nil {
		return nil, err
	}
	reset := w.accept("DEFAULT") || name == "timezone" && w.accept("LOCAL")
	var list []string
	for !reset {
		value, ok := w.settingValue()
		if !ok {
			return nil, w.fail("")
		}
		if list = append(list, value); !w.accept(",") {
			break
		}
	}
	return func() (string, error) {
		if local {
			return "SET", c.setLocal(name, strings.Join(list, ", "), reset)
		}
		return "SET", c.change(name, strings.Join(list, ", "), reset)
	}, w.expectEnd()
}

// setModes parses transaction modes for the current transaction or, if isDefault is set, for later
// transactions.
func (c *client) setModes(w *words, isDefault bool) (func() (string, error), error) {
	modes, err := w.transactionModes()
	return func() (string, error) {
		for name, value := range modes {
			if !isDefault {
				c.setMode(name, value)
			} else if err := c.change("default_"+name, value, false); err != nil {
				return "", err
			}
		}
		return "SET", nil
	}, err
}

// settingValue parses the value of a setting. Engine settings may be a number with a unit.
func (w *words) settingValue() (string, bool) {
	if w.acceptAll("INTERVAL") { // SET TIME ZONE INTERVAL '+02:00' HOUR TO MINUTE
		value, ok := w.value()
		for !w.done() {
			w.at++
		}
		hours, _, _ := strings.Cut(value, ":")
		return hours, ok
	}
	return w.value()
}

// setLocal changes a setting until the transaction ends.
func (c *client) setLocal(name, value string, reset bool) error {
	if c.tx.status == 'I' {
		c.warn(noActiveTransaction, "SET LOCAL can only be used in transaction blocks")
		return nil
	}
	before, isSet := c.settings[name]
	if isEngineSetting(name) {
		before = c.state.Setting(name)
		isSet = before != ""
	}
	if err := c.change(name, value, reset); err != nil {
		return err
	}
	if c.local == nil {
		c.local = map[string]*string{}
	}
	if _, again := c.local[name]; !again {
		c.local[name] = nil
		if isSet {
			c.local[name] = &before
		}
	}
	return nil
}

func (c *client) resetAll(tag string) func() (string, error) {
	return func() (string, error) {
		names := slices.Collect(maps.Keys(c.settings))
		for _, s := range setting.All() {
			names = append(names, s.Name)
		}
		for _, name := range names {
			if err := c.change(name, "", true); err != nil {
				return "", err
			}
		}
		return tag, nil
	}
}

// discard executes DISCARD.
func (c *client) discard(what string) (string, error) {
	tag := "DISCARD " + strings.ToUpper(what)
	if strings.HasPrefix(what, "temp") {
		c.dropTemporaryTables()
	}
	if what != "all" {
		return tag, nil
	}
	if c.tx.status != 'I' {
		return "", newError(activeTransaction, "", "DISCARD ALL cannot run inside a transaction block")
	}
	c.closePortals(func(*portal) bool { return true })
	c.removeAllStatements()
	c.definitions.Release()
	c.dropTemporaryTables()
	c.state = c.state.WithoutDefinitions()
	return c.resetAll(tag)()
}

// allSettings returns the rows for SHOW ALL.
func (c *client) allSettings() [][]string {
	names := slices.Collect(maps.Keys(defaults()))
	about := map[string]string{}
	for _, s := range setting.All() {
		names, about[s.Name] = append(names, s.Name), s.Description
	}
	slices.Sort(names)
	rows := make([][]string, len(names))
	for i, name := range names {
		value, _ := c.setting(name)
		rows[i] = []string{name, value, about[name]}
	}
	return rows
}
