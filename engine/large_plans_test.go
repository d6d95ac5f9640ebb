package engine_test

import (
	"strings"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/exec/task/tasktest"
	"github.com/rainsql/rainsql/internal/enginetest"
)

// TestRulesForLargeInputs checks the optimizations that apply only to large inputs. The expected
// results are from DuckDB.
func TestRulesForLargeInputs(t *testing.T) {
	t.Chdir(t.TempDir())
	_, err := enginetest.Run(t, engine.Config{}, nil, "setup", `
		FROM range(150000) TRANSFORM value % 50 AS item, value % 7 AS shop,
			CASE WHEN value % 11 <> 0 THEN value % 13 END AS amount INTO './sales.parquet';
		FROM range(200000) TRANSFORM value % 2 AS a, value // 2 % 2 AS b INTO './pairs.parquet';
		FROM (VALUES (0, 'a'), (1, 'a'), (1, 'b'), (2, 'b'), (3, NULL), (4, 'a'), (5, 'a'), (NULL, 'z')) AS v(id, name)
			INTO './names.parquet'`)
	if err != nil {
		t.Fatal(err)
	}
	const tables = "LET sales = (FROM './sales.parquet'); LET names = (FROM './names.parquet'); "
	for _, tt := range []struct{ rules, query, want string }{
		{
			"roll-up",
			`SELECT shop % 2 AS a, item % 2 AS b, grouping(shop % 2, item % 2) AS g, count(*) AS n, sum(amount) AS s,
				round(avg(amount), 6) AS m FROM sales GROUP BY CUBE (shop % 2, item % 2) ORDER BY 3, 1, 2`,
			"a,b,g,n,s,m\n0,0,0,42858,233745,5.999461\n0,1,0,42856,233758,5.999949\n1,0,0,32142,175338,6.000616\n" +
				"1,1,0,32144,175316,5.999452\n0,,1,85714,467503,5.999705\n1,,1,64286,350654,6.000034\n" +
				",0,2,75000,409083,5.999956\n,1,2,75000,409074,5.999736\n,,3,150000,818157,5.999846\n",
		},
		{
			"roll-up",
			`SELECT amount, count(*) AS n FROM sales GROUP BY GROUPING SETS ((amount), (amount), ())
				HAVING count(*) > 12000 ORDER BY 1, 2`,
			"amount,n\n,13637\n,13637\n,150000\n",
		},
		{
			"roll-up", "SELECT shop, count(*) AS n FROM sales WHERE NOT item % 1 = 0 GROUP BY ROLLUP (shop)",
			"shop,n\n,0\n",
		},
		{
			"", // summing by both keys would overflow
			`SELECT sum(CAST(CASE WHEN a = b THEN '9e15' ELSE '-9e15' END AS DECIMAL(38, 18))) = 0 AS zero
				FROM './pairs.parquet' GROUP BY GROUPING SETS ((a), (b))`,
			"zero\ntrue\ntrue\ntrue\ntrue\n",
		},
		{
			"aggregate-early",
			`SELECT name, count(*) AS n, sum(amount) AS s, round(avg(amount), 6) AS m
				FROM sales JOIN names ON id = shop GROUP BY name ORDER BY 1`,
			"name,n,s,m\na,85714,467523,5.999961\nb,42858,233773,6.000026\n,21429,116882,5.999795\n",
		},
		{
			"roll-up, aggregate-early",
			`SELECT name, count(*) AS n, max(amount) AS m FROM sales LEFT JOIN names ON id = shop
				GROUP BY ROLLUP (name) ORDER BY 1, 2`,
			"name,n,m\na,85714,12\nb,42858,12\n,42857,12\n,171429,12\n",
		},
		{
			"push-scalar",
			`SELECT count(*) AS n FROM sales JOIN names ON id = shop WHERE name = (SELECT min(name) FROM names)`,
			"n\n85714\n",
		},
		{
			"reduce-build",
			`SELECT id, n FROM (SELECT id FROM names ORDER BY id LIMIT 2) AS few
				LEFT JOIN (SELECT item, count(*) AS n FROM sales GROUP BY item) AS a ON id = item ORDER BY 1`,
			"id,n\n0,3000\n1,3000\n",
		},
		{
			"reduce-build", // NULL keys match
			`SELECT id, n FROM (SELECT id FROM names ORDER BY id NULLS FIRST LIMIT 2) AS few
				JOIN (SELECT amount, count(*) AS n FROM sales GROUP BY amount) AS a ON id IS NOT DISTINCT FROM amount
				ORDER BY 1`,
			"id,n\n0,10490\n,13637\n",
		},
		{
			"reduce-build", // NULL keys do not match
			`SELECT id FROM (SELECT id FROM names ORDER BY id NULLS FIRST LIMIT 2) AS few
				ANTI JOIN sales ON amount = id`,
			"id\n\n",
		},
		{
			"existence-joins", // without the rule, the join would have 450 million rows
			`SELECT count(DISTINCT a.shop) AS n FROM sales AS a JOIN sales AS b ON a.item = b.item AND a.shop <> b.shop`,
			"n\n7\n",
		},
		{
			"", // both joins pass their keys to the scan
			`SELECT name, count(*) AS n FROM sales JOIN (SELECT * FROM names WHERE id IN (1, 4)) AS a ON id = shop
				JOIN (VALUES (1), (12)) AS v(x) ON x = amount GROUP BY 1 ORDER BY 1`,
			"name,n\na,5995\nb,2997\n",
		},
	} {
		plan, err := enginetest.Run(t, engine.Config{}, nil, "plan", tables+"EXPLAIN "+tt.query)
		if err != nil || !strings.Contains(plan, tt.rules) {
			t.Errorf("%s did not apply: %v\n%s", tt.rules, err, plan)
		}
		for _, cfg := range []engine.Config{
			{Parallelism: 1}, {Parallelism: 3, SplitBytes: 1 << 10},
			{Parallelism: 4, SplitBytes: 1 << 10, Run: tasktest.InParts(3)},
			{DisableRules: map[string]bool{"roll-up": true}}, {DisableRules: map[string]bool{"aggregate-early": true}},
		} {
			if got, err := enginetest.Run(t, cfg, nil, "query", tables+tt.query); err != nil || got != tt.want {
				t.Errorf("%s\nwith %d tasks: %v\n%s", tt.query, cfg.Parallelism, err, got)
			}
		}
	}
}
