package logical_test

import (
	"context"
	"math"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/planner/logical"
)

// catalog provides tables with seven columns. The table './known' has statistics. The other tables
// have either a size of 1,400,000 bytes or an unknown size.
type catalog struct{ analyze.Catalog }

func (catalog) Table(_ context.Context, path string, _ connect.Options) (*analyze.Table, error) {
	t := &analyze.Table{Options: connect.Options{Format: "csv"}, Size: 1_400_000, Schema: types.Schema{
		{Name: "id", Type: types.INT}, {Name: "n", Type: types.INT}, {Name: "f", Type: types.FLOAT},
		{Name: "k", Type: types.STRING},
		{Name: "u", Type: types.STRING}, {Name: "day", Type: types.DATE}, {Name: "c", Type: types.FLOAT},
	}}
	if _, format, ok := strings.Cut(strings.TrimPrefix(path, "./"), "."); ok {
		t.Options.Format = format
	}
	switch path {
	case "./known":
		t.Figures = knownStats{}
	case "./unknown":
		t.Size = -1
	case "./empty":
		t.Size = 0
	}
	return t, nil
}

// knownStats describes 1000 rows. Column id is the row number, n ranges from 0 to 99, and f ranges
// from 0 to 10. Column k has 5 distinct strings and u has 900. Column day is within 10,000 days of
// 1970, and c is always 7.
type knownStats struct{}

func (knownStats) Rows() int64 { return 1000 }

func (knownStats) ValueRange(column int) (least, most float64, ok bool) {
	return []float64{1, 0, 0, 0, 0, 0, 7}[column], []float64{1000, 99, 10, 0, 0, 10_000, 7}[column],
		column < 3 || column > 4
}

func (knownStats) DistinctTexts(column int) (float64, bool) {
	return []float64{0, 0, 0, 5, 900, 0, 0}[column], column == 3 || column == 4
}

// TestRowEstimates checks row estimates both with file statistics and with the defaults.
func TestRowEstimates(t *testing.T) {
	for src, want := range map[string]float64{
		"FROM './known'": 1000, "FROM './unknown'": 1_000_000, "FROM './empty'": 0, "FROM './t'": 1_400_000 / 8 / 7,
		"FROM './t.csv.gz'": 125_000, "FROM './t.csv.zst'": 125_000, "FROM './t.jsonl'": 10_000,
		"FROM './t.json'":    10_000,
		"FROM './t.parquet'": 1_400_000 / 1.5 / 7, "FROM './t.text'": 2500, "FROM range(0, 10, 3)": 4,
		"FROM range(5, 0)": 0,

		"FROM './known' FILTER n = 5": 10, "FROM './known' FILTER k = 'a'": 200, "FROM './known' FILTER id = 5": 100,
		"FROM './known' FILTER n = id": 100, "FROM './known' FILTER n <> 5": 900,
		"FROM './known' FILTER f > 2.5e0": 750, "FROM './known' FILTER 2.5e0 > f": 250,
		"FROM './known' FILTER f > 2.5e0 AND f <= 5e0": 250, "FROM './known' FILTER f > 2.5e0 AND f > 5e0": 500,
		"FROM './known' FILTER f < -1e0":              1,
		"FROM './known' FILTER f > 2.5e0 AND k = 'a'": 150, "FROM './known' FILTER f > 5e0 OR k = 'a'": 600,
		"FROM './known' FILTER k > 'a'": 400, "FROM './known' FILTER NOT f > 2.5e0": 250,
		"FROM './known' FILTER k LIKE '%a'": 100, "FROM './known' FILTER k ILIKE '%a'": 100,
		"FROM './known' FILTER contains(k, 'a')": 100, "FROM './known' FILTER u = 'a'": 100,
		"FROM './known' FILTER c < 3e0":                               400,
		"FROM './known' FILTER day < TIMESTAMP '1976-11-05 00:00:00'": 250,
		"FROM './known' FILTER day > DATE '1976-11-05'":               750,
		"FROM './known' FILTER n IN (1, 2, 3)":                        30,
		"FROM './known' FILTER n NOT IN (1, 2, 3)":                    970,
		"FROM './known' FILTER k IN ('a', 'b', 'c')":                  400, "FROM './known' FILTER f IN (1, 2)": 200,

		"FROM './known' LIMIT 5": 5, "FROM './known' LIMIT 0": 0, "FROM './known' LIMIT 5000": 1000,
		"FROM './known' SORT n LIMIT 5": 5, "FROM './known' ASSERT n > 1, 'few'": 1000,
		"FROM './known' UNNEST [n, 1] AS x": 4000, "FROM './known' EXTEND n + 1 AS m": 1000,
		"FROM './known' AGGREGATE count(*) AS c": 1, "FROM './known' AGGREGATE count(*) AS c BY k": 5,
		"FROM './known' AGGREGATE count(*) AS c BY n, k":           500,
		"FROM './known' AGGREGATE count(*) AS c BY n, k, id":       1000,
		"FROM './known' AGGREGATE count(*) AS c BY f":              100,
		"FROM './known' AGGREGATE count(*) AS c BY upper(k) AS u":  100,
		"FROM './known' FILTER n = 5 AGGREGATE count(*) AS c BY n": 10, "FROM './known' DISTINCT ON (k)": 5,
		"FROM './known' UNION ALL (FROM './known')":             2000,
		"FROM './known' EXCEPT (FROM './known' FILTER k = 'a')": 1000,

		"FROM './known' AS a JOIN './known' AS b ON a.id = b.id":                             1000,
		"FROM './known' AS a JOIN './known' AS b ON a.n = b.n":                               10_000,
		"FROM './known' AS a JOIN './known' AS b ON a.n + 1 = b.n":                           10_000,
		"FROM './known' AS a JOIN './known' AS b ON a.n = b.n + 1":                           10_000,
		"FROM './known' AS a JOIN './known' AS b ON a.n + 1 = b.n + 1":                       1000,
		"FROM './known' AS a CROSS JOIN range(10) AS b":                                      10_000,
		"FROM './known' AS a JOIN range(10) AS b ON a.n > b.value":                           4000,
		"FROM './known' AS a LEFT JOIN (FROM './known' FILTER k = 'a') AS b ON a.id = b.id":  1000,
		"FROM (FROM './known' FILTER k = 'a') AS a RIGHT JOIN './known' AS b ON a.id = b.id": 1000,
		"FROM (FROM './known' FILTER k = 'a') AS a FULL JOIN './known' AS b ON a.id = b.id":  1200,
		"FROM './known' AS a SEMI JOIN (FROM './known' FILTER k = 'a') AS b ON a.id = b.id":  200,
		"FROM './known' AS a ANTI JOIN (FROM './known' FILTER k = 'a') AS b ON a.id = b.id":  800,
		"FROM './known' AS a ANTI JOIN './known' AS b ON a.id = b.id":                        100,
		"FROM './known' AS a SEMI JOIN './known' AS b ON a.n > b.n":                          500,
	} {
		script, err := parser.Parse("test", src)
		if err != nil {
			t.Fatal(err)
		}
		a := analyze.New(t.Context(), catalog{}, &analyze.Env{}, nil, src)
		meaning, _ := a.Check(script.Statements[0])
		if err := a.Err(); err != nil {
			t.Fatal(err)
		}
		plan := meaning.(*analyze.Query).Plan
		if got := logical.NewSizes(plan).Rows(plan.Input); math.Abs(got-want) > 1e-6*want {
			t.Errorf("%s: %v rows, want %v", src, got, want)
		}
	}
}
