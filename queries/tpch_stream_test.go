package queries

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
	"github.com/rainsql/rainsql/test/streamtest"
)

// tpchKeys lists the primary key of each table, which updates do not change.
var tpchKeys = [][]string{
	{"customer", "c_custkey"}, {"lineitem", "l_orderkey", "l_linenumber"}, {"nation", "n_nationkey"},
	{"orders", "o_orderkey"}, {"part", "p_partkey"}, {"partsupp", "ps_partkey", "ps_suppkey"},
	{"region", "r_regionkey"}, {"supplier", "s_suppkey"},
}

// TestTPCHStreams runs the 22 queries as streams while rows of all tables are inserted, updated and
// deleted. After each epoch, the result must equal that of the bounded query.
func TestTPCHStreams(t *testing.T) {
	dir, err := filepath.Abs("tpch")
	if err != nil {
		t.Fatal(err)
	}
	read := func(name string) string {
		text, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	t.Chdir(t.TempDir())
	if _, err := enginetest.Run(t, engine.Config{}, nil, "data", read("data.rql")); err != nil {
		t.Fatal(err)
	}
	rng := rand.New(rand.NewPCG(1, 2))
	var tables []*streamtest.Table
	for _, key := range tpchKeys {
		table, err := streamtest.NewTable(rng, streamtest.TableSpec{
			Name: key[0], Rows: "FROM './" + key[0] + ".parquet'", Fixed: key[1:], Steps: 8, Gentle: true,
		})
		if err != nil {
			t.Fatal(err)
		}
		tables = append(tables, table)
	}
	modes := [][]streamtest.Mode{{streamtest.Keyed, streamtest.Followed}}
	if !testing.Short() {
		modes = append(modes, []streamtest.Mode{streamtest.Appended}, []streamtest.Mode{streamtest.Keyed},
			[]streamtest.Mode{streamtest.Appended, streamtest.Keyed, streamtest.Followed})
	}
	for number := 1; number <= 22; number++ {
		name := fmt.Sprintf("q%02d", number)
		text := strings.TrimSuffix(strings.TrimSpace(read(name+".rql")), ";")
		t.Run(name, func(t *testing.T) {
			for round, choices := range modes {
				end := strings.LastIndex(text, ";") + 1
				c := streamtest.Case{
					Lets: text[:end], Query: text[end:], Output: streamtest.Output((number + round) % 3),
					Seed: uint64(100*round + number), Ordered: true,
				}
				rng := rand.New(rand.NewPCG(c.Seed, 0))
				for _, table := range tables {
					if regexp.MustCompile(`(FROM|JOIN) ` + table.Name + `\b`).MatchString(text) {
						c.Sources = append(c.Sources,
							streamtest.Source{Table: table, Mode: choices[rng.IntN(len(choices))]})
					}
				}
				stats, err := c.Run()
				if t.Logf("%+v", stats); err != nil {
					t.Fatalf("round %d, output to %s: %v", round, c.Output, err)
				}
				if stats.Rows == 0 || stats.Failed {
					t.Errorf("round %d compared no rows", round)
				}
			}
		})
	}
}
