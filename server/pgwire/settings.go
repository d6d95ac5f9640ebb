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
	"github.com/rainsql/rainsql/planner/setting"
)

// Version is the version of PostgreSQL whose catalogs and behaviour clients may expect.
const Version = "15.18"

// defaults has PostgreSQL's settings that clients ask for. A client may change all but the fixed ones; only those of rainsql, TimeZone and statement_timeout
// have an effect.
var defaults = sync.OnceValue(func() map[string]string {
	return map[string]string{
		"application_name": "", "bytea_output": "hex", "client_encoding": "UTF8", "client_min_messages": "notice", "datestyle": "ISO, MDY",
		"default_transaction_deferrable": "off", "default_transaction_isolation": "read committed", "default_transaction_read_only": "off",
		"extra_float_digits": "1", "idle_in_transaction_session_timeout": "0", "idle_session_timeout": "0", "intervalstyle": "postgres", "jit": "off", "lock_timeout": "0",
		"max_identifier_length": "63", "max_index_keys": "32", "role": "none", "row_security": "on", "search_path": `"$user", public`, "server_encoding": "UTF8", "server_version": Version,
		"server_version_num": "150018", "session_authorization": "", "standard_conforming_strings": "on", "statement_timeout": "0", "synchronous_commit": "on",
		"transaction_deferrable": "off", "transaction_isolation": "read committed", "transaction_read_only": "off", "integer_datetimes": "on", "is_superuser": "off",
		"work_mem": "4MB", "maintenance_work_mem": "64MB", "enable_seqscan": "on", "enable_nestloop": "on", "enable_hashjoin": "on", "enable_mergejoin": "on",
		"enable_sort": "on", "geqo": "on", "lc_collate": "C", "lc_ctype": "C", "lc_messages": "C", "lc_monetary": "C", "lc_numeric": "C", "lc_time": "C",
		"escape_string_warning": "on", "backslash_quote": "safe_encoding", "cursor_tuple_fraction": "0.1", "xmloption": "content", "gin_fuzzy_search_limit": "0",
		"constraint_exclusion": "partition", "default_tablespace": "", "default_table_access_method": "heap", "check_function_bodies": "on", "max_parallel_workers_per_gather": "2",
		"password_encryption": "scram-sha-256", "ssl": "off", "max_connections": strconv.Itoa(maxClients), "block_size": "8192", "in_hot_standby": "off",
	}
})

// fixed are the settings that no client changes.
var fixed = []string{
	"server_version", "server_version_num", "server_encoding", "integer_datetimes", "max_identifier_length", "max_index_keys", "is_superuser", "ssl", "max_connections", "block_size", "in_hot_standby",
	"lc_collate", "lc_ctype",
}

// reported are the settings whose values clients are told at the beginning, and after each change. The names are written as PostgreSQL writes them.
var reported = []string{
	"application_name", "client_encoding", "DateStyle", "default_transaction_read_only", "in_hot_standby", "integer_datetimes", "IntervalStyle", "is_superuser",
	"server_encoding", "server_version", "session_authorization", "standard_conforming_strings", "TimeZone",
}

// settings has the values that a client has set, by names in lower case. A change makes a new map.
type settings map[string]string

// isEngineSetting tells whether a setting is one of the engine.
func isEngineSetting(name string) bool {
	return slices.ContainsFunc(setting.All(), func(s setting.Info) bool { return s.Name == name })
}

// identity tells the catalogs who the client is, and its settings as they are now.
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

// setting returns the value of a setting; ok is false if there is none of the name.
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

// change gives a setting a value; "" stands for the default if reset is said. Clients are told of those that they follow.
func (c *client) change(name, value string, reset bool) error {
	before, _ := c.setting(name)
	state, changed, err := c.changed(name, value, reset)
	if err != nil {
		return err
	}
	c.state, c.settings = state, changed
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
			return state, nil, refuse(invalidParameterValue, "", "%s", err)
		}
		return state, c.settings, nil
	}
	_, known := defaults()[name]
	switch {
	case !known && !strings.Contains(name, "."): // with a point it is a client's own
		return c.state, nil, refuse(undefinedObject, "SHOW ALL lists what there is", "unrecognized configuration parameter %q", name)
	case slices.Contains(fixed, name):
		return c.state, nil, refuse("55P02", "", "parameter %q cannot be changed", name)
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

// checkValue returns a value as SHOW prints it, or refuses one that the door does not support.
func checkValue(name, value string) (string, error) {
	only := func(list ...string) (string, error) {
		if slices.ContainsFunc(list, func(v string) bool { return strings.EqualFold(v, strings.Trim(value, "' ")) }) {
			return list[0], nil
		}
		return "", refuse(invalidParameterValue, "this server has "+list[0], "invalid value for parameter %q: %q", name, value)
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
			return "", refuse(invalidParameterValue, "dates are written as ISO 8601 has them", "invalid value for parameter %q: %q", name, value)
		}
		return "ISO, MDY", nil
	case "standard_conforming_strings":
		return only("on", "true", "1", "yes")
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

// parseTimeout reads milliseconds, or a number with a unit.
func parseTimeout(value string) (time.Duration, error) {
	text := strings.TrimSpace(value)
	n := strings.IndexFunc(text, func(r rune) bool { return (r < '0' || r > '9') && r != '.' })
	if n < 0 {
		n = len(text)
	}
	unit, ok := map[string]time.Duration{
		"": time.Millisecond, "us": time.Microsecond, "ms": time.Millisecond, "s": time.Second, "min": time.Minute, "h": time.Hour, "d": 24 * time.Hour,
	}[strings.TrimSpace(text[n:])]
	number, err := strconv.ParseFloat(text[:n], 64)
	if !ok || err != nil || number*float64(unit) > math.MaxInt32*float64(time.Millisecond) {
		return 0, refuse(invalidParameterValue, `valid units are "us", "ms", "s", "min", "h", and "d"`, "invalid value for parameter \"statement_timeout\": %q", value)
	}
	return time.Duration(number * float64(unit)), nil
}

// zoneName returns the name that the IANA database has for a zone that is given as hours ahead of UTC; others stay.
func zoneName(value string) string {
	hours, err := strconv.Atoi(strings.TrimPrefix(strings.TrimSpace(value), "+"))
	switch {
	case err != nil || hours < -12 || hours > 14:
		return value
	case hours == 0:
		return "UTC"
	}
	return fmt.Sprintf("Etc/GMT%+d", -hours) // its signs are the other way round
}

// report tells the client a setting, if it is one that clients follow.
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
