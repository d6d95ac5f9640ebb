package session_test

import (
	"testing"

	"github.com/rainsql/rainsql/server/session"
)

func TestDefinitionMemory(t *testing.T) {
	for script, defines := range map[string]bool{
		"LET t = (FROM range(1))":                                true,
		"SET parallelism = 1; /* x */ let t = (FROM range(1))":   true,
		"CREATE OR REPLACE FUNCTION f(x) AS x":                   true,
		"CREATE TEMP VIEW v AS SELECT 1":                         true,
		"CREATE VIEW v AS SELECT 1":                              false,
		"INSERT INTO calls (id, function, let) VALUES (1, 2, 3)": false,
	} {
		if got := session.DefinitionMemory(script); (got > 0) != defines {
			t.Errorf("%s: %d bytes", script, got)
		}
	}
}
