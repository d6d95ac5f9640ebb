package pgwire

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/engine/pgcatalog"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/setting"
)

// Version is the PostgreSQL version whose catalogs and behavior the server emulates.
const Version = "15.18"

// defaults returns the default values of the PostgreSQL settings that clients query. Clients can
// change any setting that is not read-only (see the "fixed" list), but only rainsql's own settings,
// TimeZone, statement_timeout and the read-only modes have an effect.
var defaults = sync.OnceValue(func() map[string]string {
	return map[string]string{
		"application_name": "", "bytea_output": "hex", "client_encoding": "UTF8", "client_min_messages": "notice",
		"datestyle":                      "ISO, MDY",
		"default_transaction_deferrable": "off", "default_transaction_isolation": "read committed",
		"default_transaction_read_only": "off",
		"extra_float_digits":            "1", "idle_in_transaction_session_timeout": "0", "idle_session_timeout": "0",
		"intervalstyle": "postgres", "jit": "off", "lock_timeout": "0",
		"max_identifier_length": "63", "max_index_keys": "32", "role": "none", "row_security": "on",
		"search_path": `"$user", public`, "server_encoding": "UTF8", "server_version": Version,
		"server_version_num": "150018", "session_authorization": "", "standard_conforming_strings": "on",
		"statement_timeout": "0", "synchronous_commit": "on",
		"transaction_deferrable": "off", "transaction_isolation": "read committed", "transaction_read_only": "off",
		"integer_datetimes": "on", "is_superuser": "off",
		"work_mem": "4MB", "maintenance_work_mem": "64MB", "enable_seqscan": "on", "enable_nestloop": "on",
		"enable_hashjoin": "on", "enable_mergejoin": "on",
		"enable_sort": "on", "geqo": "on", "lc_collate": "C", "lc_ctype": "C", "lc_messages": "C", "lc_monetary": "C",
		"lc_numeric": "C", "lc_time": "C",
		"escape_string_warning": "on", "backslash_quote": "safe_encoding", "cursor_tuple_fraction": "0.1",
		"xmloption": "content", "gin_fuzzy_search_limit": "0",
		"constraint_exclusion": "partition", "default_tablespace": "", "default_table_access_method": "heap",
		"check_function_bodies": "on", "max_parallel_workers_per_gather": "2",
		"password_encryption": "scram-sha-256", "ssl": "off", "max_connections": strconv.Itoa(maxClients),
		"block_size": "8192", "in_hot_standby": "off",
	}
})

// fixed lists the read-only settings.
var fixed = []string{
	"server_version", "server_version_num", "server_encoding", "integer_datetimes", "max_identifier_length",
	"max_index_keys", "is_superuser", "ssl", "max_connections", "block_size", "in_hot_standby",
	"lc_collate", "lc_ctype",
}

// reported lists the settings that are sent to clients at startup and after each change, with
// PostgreSQL's capitalization.
var reported = []string{
	"application_name", "client_encoding", "DateStyle", "default_transaction_read_only", "in_hot_standby",
	"integer_datetimes", "IntervalStyle", "is_superuser",
	"server_encoding", "server_version", "session_authorization", "standard_conforming_strings", "TimeZone",
}

// settings holds the values that a client has set, keyed by lowercase name. It is copied on write.
type settings map[string]string

// isEngineSetting reports whether name is one of rainsql's own settings.
func isEngineSetting(name string) bool {
	return slices.ContainsFunc(setting.All(), func(s setting.Info) bool { return s.Name == name })
}

// identity returns the client's user, database and a snapshot of its settings, for use by the
// catalogs.
func (c *client) identity() *pgcatalog.Client {
	now := &client{state: c.state, settings: c.settings}
	user, _ := c.setting("session_authorization")
	return &pgcatalog.Client{User: user, Database: c.database, Settings: func() map[string]string {
		all := maps.Clone(defaults())
		for name := range now.settings {
			all[name] = ""
		}
		for _, s := range setting.All() {
			all[s.Name] = ""
		}
		for name := range all {
			all[name], _ = now.setting(name)
		}
		return all
	}}
}

// setting returns the value of a setting. ok is false if the setting does not exist.
func (c *client) setting(name string) (value string, ok bool) {
	if isEngineSetting(name) {
		if value = c.state.Setting(name); value == "" {
			value = engineDefault(name)
		}
		return value, true
	}
	if value, ok = c.tx.modes[name]; ok {
		return value, true
	}
	if value, ok = c.settings[name]; !ok {
		value, ok = defaults()[name]
	}
	if strings.HasPrefix(name, "transaction_") && ok {
		return c.setting("default_" + name)
	}
	return value, ok
}

func engineDefault(name string) string {
	for _, s := range setting.All() {
		if s.Name == name {
			return s.Default
		}
	}
	return ""
}

// change sets a setting to value, or to its default if the reset flag is set. If it is a reported
// setting, the new value is sent to the client.
func (c *client) change(name, value string, reset bool) error {
	before, _ := c.setting(name)
	state, changed, err := c.changed(name, value, reset)
	if err != nil {
		return err
	}
	c.state, c.settings = state, changed
	if name == "search_path" && !reset && !isDefaultSearchPath(value) {
		c.warn(warningCode, "search_path has no effect: an unqualified name always refers to the schema public")
	}
	if !reset && strings.HasPrefix(name, "transaction_") {
		c.setMode(name, changed[name])
	}
	if after, _ := c.setting(name); after != before {
		c.report(name)
	}
	return nil
}

func (c *client) changed(name, value string, reset bool) (engine.SessionState, settings, error) {
	if isEngineSetting(name) {
		if name == "timezone" && !reset {
			value = zoneName(value)
		}
		if reset {
			value = c.initial[name]
		}
		state, err := c.state.WithSetting(name, value)
		if err != nil {
			return state, nil, newError(invalidParameterValue, "", "%s", err)
		}
		return state, c.settings, nil
	}
	_, known := defaults()[name]
	switch {
	case !known && !strings.Contains(name, "."): // names with a dot are custom settings
		return c.state, nil, newError(undefinedObject, "run SHOW ALL to list the parameters",
			"unrecognized configuration parameter %q", name)
	case slices.Contains(fixed, name):
		return c.state, nil, newError("55P02", "", "parameter %q cannot be changed", name)
	}
	next := maps.Clone(c.settings)
	if reset {
		delete(next, name)
		if v, ok := c.initial[name]; ok {
			next[name] = v
		}
		return c.state, next, nil
	}
	value, err := checkValue(name, value)
	if err != nil {
		return c.state, nil, err
	}
	next[name] = value
	return c.state, next, nil
}

// checkValue validates a setting's value and returns it in the form that SHOW prints.
func checkValue(name, value string) (string, error) {
	only := func(list ...string) (string, error) {
		if slices.ContainsFunc(list, func(v string) bool { return strings.EqualFold(v, strings.Trim(value, "' ")) }) {
			return list[0], nil
		}
		return "", newError(invalidParameterValue, "this server supports only "+list[0],
			"invalid value for parameter %q: %q", name, value)
	}
	switch name {
	case "client_encoding":
		return only("UTF8", "UTF-8", "UNICODE", "SQL_ASCII")
	case "datestyle":
		style, order, _ := strings.Cut(strings.ToUpper(value), ",")
		if order = strings.TrimSpace(order); style != "ISO" && order == "" {
			style, order = "ISO", style
		}
		if style != "ISO" || !slices.Contains([]string{"", "MDY", "DMY", "YMD", "US", "EUROPEAN"}, order) {
			return "", newError(invalidParameterValue, "only the ISO date style is supported",
				"invalid value for parameter %q: %q", name, value)
		}
		return "ISO, MDY", nil
	case "standard_conforming_strings":
		return only("on", "true", "1", "yes")
	case "transaction_read_only", "default_transaction_read_only":
		on, err := readText(value, types.BOOL)
		if err != nil {
			return "", newError(invalidParameterValue, "", "parameter %q requires a Boolean value", name)
		}
		if on.Value == true {
			return "on", nil
		}
		return "off", nil
	case "intervalstyle":
		return only("postgres")
	case "bytea_output":
		return only("hex")
	case "statement_timeout":
		if _, err := parseTimeout(value); err != nil {
			return "", err
		}
	}
	return value, nil
}

// parseTimeout parses a number with an optional unit, which defaults to milliseconds.
func parseTimeout(value string) (time.Duration, error) {
	text := strings.TrimSpace(value)
	n := strings.IndexFunc(text, func(r rune) bool { return (r < '0' || r > '9') && r != '.' })
	if n < 0 {
		n = len(text)
	}
	unit, ok := map[string]time.Duration{
		"": time.Millisecond, "us": time.Microsecond, "ms": time.Millisecond, "s": time.Second, "min": time.Minute,
		"h": time.Hour, "d": 24 * time.Hour,
	}[strings.TrimSpace(text[n:])]
	number, err := strconv.ParseFloat(text[:n], 64)
	if !ok || err != nil || number*float64(unit) > math.MaxInt32*float64(time.Millisecond) {
		return 0, newError(invalidParameterValue, `valid units are "us", "ms", "s", "min", "h", and "d"`,
			"invalid value for parameter \"statement_timeout\": %q", value)
	}
	return time.Duration(number * float64(unit)), nil
}

// zoneName converts an offset in hours east of UTC to an IANA time zone name. Other values are
// returned unchanged.
func zoneName(value string) string {
	hours, err := strconv.Atoi(strings.TrimPrefix(strings.TrimSpace(value), "+"))
	switch {
	case err != nil || hours < -12 || hours > 14:
		return value
	case hours == 0:
		return "UTC"
	}
	return fmt.Sprintf("Etc/GMT%+d", -hours) // Etc/GMT names use the opposite sign
}

// report sends a ParameterStatus message if name is a reported setting.
func (c *client) report(name string) {
	i := slices.IndexFunc(reported, func(r string) bool { return strings.EqualFold(r, name) })
	if i < 0 {
		return
	}
	value, _ := c.setting(strings.ToLower(name))
	if name == "timezone" {
		if proper, err := expr.ZoneName(value); err == nil {
			value = proper
		}
	}
	c.send(&pgproto3.ParameterStatus{Name: reported[i], Value: value})
}

// isDefaultSearchPath reports whether a search path lists only the schemas that are always
// searched.
func isDefaultSearchPath(path string) bool {
	return !slices.ContainsFunc(strings.Split(path, ","), func(schema string) bool {
		return !slices.Contains([]string{"", "$user", "public", "pg_catalog", "pg_temp"}, strings.Trim(schema, ` "`))
	})
}
