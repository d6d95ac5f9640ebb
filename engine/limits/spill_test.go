package limits_test

import (
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
)

// TestLittleMemory runs queries over 600,000 numbers that do not fit in the memory limit. The
// expected results are derived arithmetically.
func TestLittleMemory(t *testing.T) {
	for src, want := range map[string]string{
		"INTERSECT (FROM range(0, 1200000, 2)) AGGREGATE count(*) AS n, sum(value) AS s":                           "n,s\n300000,89999700000\n",
		"INTERSECT ALL (FROM range(0, 1200000, 2)) AGGREGATE count(*) AS n":                                        "n\n300000\n",
		"EXCEPT (FROM range(0, 1200000, 2)) AGGREGATE count(*) AS n, sum(value) AS s":                              "n,s\n300000,90000000000\n",
		"EXCEPT ALL (FROM range(300000, 900000)) AGGREGATE count(*) AS n, max(value) AS m":                         "n,m\n300000,299999\n",
		"EXCEPT (FROM range(1)) LIMIT 5 AGGREGATE count(*) AS n":                                                   "n\n5\n",
		"AGGREGATE count(DISTINCT value) AS n":                                                                     "n\n600000\n",
		"AGGREGATE count(DISTINCT value) AS n, count(DISTINCT value // 2) AS h, sum(value) AS s BY value < 0 AS b": "b,n,h,s\nfalse,600000,300000,179999700000\n",
	} {
		t.Run(src, func(t *testing.T) {
			got, err := enginetest.Run(t, engine.Config{Parallelism: 2, MemoryLimit: 12_000_000}, nil, "test",
				"FROM range(600000) "+src)
			if err != nil || got != want {
				t.Errorf("%s, %v; want %s", got, err, want)
			}
		})
	}
}
