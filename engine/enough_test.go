package engine_test

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
)

// A query ends as soon as its LIMIT is satisfied, even if other tasks could keep scanning and
// filtering indefinitely.
func TestEnough(t *testing.T) {
	t.Chdir(t.TempDir())
	for src, want := range map[string]string{
		"FROM range(1000000000000) FILTER value = 3 UNION ALL (FROM range(5)) LIMIT 1":                                      "value\n3\n",
		"FROM range(2) UNION ALL (FROM range(1000000000000) FILTER value < 0) LIMIT 2":                                      "value\n0\n1\n",
		"FROM range(2) UNION ALL (FROM range(1000000000000) FILTER value < 0) LIMIT 2 INTO './some.csv'; FROM './some.csv'": "value\n0\n1\n",
		"FROM range(9) TEE INTO './all.csv' LIMIT 1; FROM './all.csv' AGGREGATE count(*) AS n":                              "value\n0\nn\n9\n",
		"TRANSFORM 1 AS n INTO './n.csv'; FROM './n.csv' FOLLOW LIMIT 0":                                                    "n\n",
	} {
		for _, tasks := range []int{1, 4} {
			t.Run(fmt.Sprintf("%s in %d", src, tasks), func(t *testing.T) {
				done := make(chan error, 1)
				var got string
				go func() {
					var err error
					got, err = enginetest.Run(t, engine.Config{Parallelism: tasks}, nil, "test", src)
					done <- err
				}()
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				select {
				case err := <-done:
					if err != nil || got != want {
						t.Errorf("%q, %v; want %q", got, err, want)
					}
				case <-ctx.Done():
					t.Fatal("it goes on")
				}
			})
		}
	}
}

// An invalid row does not cause an error if earlier rows satisfy the LIMIT, no matter how far other
// tasks have read ahead.
func TestEnoughBeforeFault(t *testing.T) {
	t.Chdir(t.TempDir())
	var text strings.Builder
	text.WriteString("n,k\n")
	for i := range 300_000 {
		if i == 125_000 {
			text.WriteString("125000,x\n")
			continue
		}
		fmt.Fprintf(&text, "%d,%d\n", i, i%100)
	}
	if err := os.WriteFile("bad.csv", []byte(text.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	for src, want := range map[string]string{
		"FROM './bad.csv' FILTER n > 105000 EXTEND k::INT AS j LIMIT 2":                              "n,k,j\n105001,1,1\n105002,2,2\n",
		"FROM './bad.csv' (columns = (n INT, k INT)) FILTER n > 105000 LIMIT 2":                      "n,k\n105001,1\n105002,2\n",
		"FROM './bad.csv' FILTER n > 105000 EXTEND k::INT AS j LIMIT 100000":                         "bad.csv:125002: ",
		"FROM './bad.csv' (columns = (n INT, k INT)) TEE INTO './all.csv' FILTER n > 105000 LIMIT 2": "bad.csv:125002: ",
		"FROM './bad.csv' EXTEND k::INT AS j TEE INTO './all.csv' FILTER n > 105000 LIMIT 2":         "bad.csv:125002: ",
		"FROM './bad.csv' EXTEND k::INT AS j AGGREGATE sum(j) AS s":                                  "bad.csv:125002: ",
	} {
		for _, cfg := range []engine.Config{{Parallelism: 1}, {Parallelism: 4, SplitBytes: 100_000}} {
			got, err := enginetest.Run(t, cfg, nil, "test", src)
			if err == nil && got != want || err != nil && !strings.Contains(err.Error(), want) {
				t.Errorf("%s in %d: %q, %v; want %q", src, cfg.Parallelism, got, err, want)
			}
		}
	}
}
