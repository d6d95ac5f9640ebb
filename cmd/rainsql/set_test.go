package main

import (
	"strings"
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/rainsql/rainsql/cluster/node"
)

// TestSetCommand checks that a cluster setting overrides each node's own log level, and that an
// invalid value is rejected with a list of valid values.
func TestSetCommand(t *testing.T) {
	t.Parallel()
	var levels []zap.AtomicLevel
	addrs := serversWith(t, t.TempDir(), func(c *node.Config) {
		level := zap.NewAtomicLevelAt([]zapcore.Level{zap.InfoLevel, zap.ErrorLevel}[len(levels)])
		levels = append(levels, level)
		c.LogLevel = &level
	}, "n1", "n2")
	for i, step := range []struct {
		args string
		code int
		out  string // expected standard output, or standard error on failure
		have string // expected log levels of the nodes afterward
	}{
		{"set", 0, "name,value,description\nlog_level,,\"minimum log level for all nodes: ", "info error"},
		{"set log_level debug", 0, "", "debug debug"},
		{"set", 0, "name,value,description\nlog_level,debug,", "debug debug"},
		{"set log_level loud", 2, `rainsql: log_level must be debug, info, warn or error, not "loud"`, "debug debug"},
		{"set log_level warn", 0, "", "warn warn"},
		{"set log_level default", 0, "", "info error"},
		{"set replicas 2", 0, "", "info error"},
		{"set --format json", 0, "[\n{\"name\":\"log_level\",\"value\":null,\"description\":", "info error"},
		{"set replicas 0", 2, `rainsql: replicas must be a number from 1 to 9, not "0"`, "info error"},
		{"set replicas", 2, "rainsql: usage: rainsql set replicas VALUE", "info error"},
		{"set replicsa 2", 2, `rainsql: unknown setting "replicsa"; the available settings are log_level, replicas, user_slots`, "info error"},
	} {
		code, out, errs := invoke(t, "", append(strings.Fields(step.args), "--connect", addrs[i%2])...)
		if code != 0 {
			out = errs
		}
		if code != step.code || !strings.HasPrefix(out, step.out) {
			t.Errorf("rainsql %s: %d, %s%s", step.args, code, out, errs)
		}
		have := ""
		for began := time.Now(); have != step.have &&
			time.Since(began) < 10*time.Second; time.Sleep(5 * time.Millisecond) {
			have = levels[0].String() + " " + levels[1].String()
		}
		if have != step.have {
			t.Errorf("after %s: %s, not %s", step.args, have, step.have)
		}
	}
}
