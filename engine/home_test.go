package engine_test

import (
	"strings"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
)

// If the home directory is unknown, a ~ path is an error and does not resolve to the root
// directory.
func TestUnknownHome(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("HOME", "")
	for _, src := range []string{
		"FROM '~/a.csv'", "FROM '~/*.csv'", "TRANSFORM 1 AS a INTO '~/a.csv'", "DESCRIBE '~/a.csv'",
		"EXPLAIN FROM '~/a.csv'", "FROM '~/a.csv' FOLLOW",
		"FROM range(2) JOIN '~/a.csv' USING (value)", "FROM range(2) UNION ALL (FROM '~/a.csv')",
		"FROM range(2) FILTER value IN (FROM '~/a.csv')",
		"FROM range(2) TEE INTO '~/b.csv' AGGREGATE count(*)", "FROM range(2) INTO '~/{value}.csv'",
		"FROM range(2) INTO '~/a.csv' (mode = 'append')",
		"INSERT INTO '~/a.csv' VALUES (1)", "COPY (SELECT 1 AS a) TO '~/a.csv'", "LET a = (FROM '~/a.csv'); FROM a",
		"FROM range(2) TRANSFORM USING EXEC '~/program' (format = 'csv', columns = (value INT))",
	} {
		if out, err := enginetest.Run(t, engine.Config{}, nil, "test.rql", src); err == nil ||
			!strings.Contains(err.Error(), "cannot determine the home directory") {
			t.Errorf("%s: %q, %v", src, out, err)
		}
	}
}
