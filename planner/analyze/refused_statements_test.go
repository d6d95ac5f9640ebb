package analyze

import (
	"context"
	"fmt"
	"io/fs"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/listing"
	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/planner/logical"
)

// clusterCatalog is a fake catalog for a cluster with a few views and tables. All tables have the
// same columns.
type clusterCatalog struct{}

func (clusterCatalog) Table(_ context.Context, path string, o connect.Options) (*Table, error) {
	if strings.Contains(path, "missing") {
		return nil, fs.ErrNotExist
	}
	if o.Format == "" {
		o.Format = "csv"
	}
	return &Table{Options: o, Size: -1, Schema: types.Schema{
		{Name: "k", Type: types.STRING}, {Name: "n", Type: types.INT}, {Name: "at", Type: types.TIMESTAMP},
		{Name: "l", Type: types.ListOf(types.INT)},
	}}, nil
}

func (c clusterCatalog) Follow(ctx context.Context, path string, o connect.Options) (*Table, error) {
	return c.Table(ctx, path, o)
}

func (clusterCatalog) TablesOfNameInAnyCase(context.Context, string) ([]string, error) {
	return nil, nil
}

func (clusterCatalog) ReadsLocalFiles() bool { return false }

func (clusterCatalog) TablesOfName(_ context.Context, name string) ([]string, error) {
	file, ok := map[string]string{"stored": "stored.csv", "folder": "folder/*.csv", "here": "./here.csv"}[name]
	if !ok && views[name] != "" {
		file, ok = name+ViewEnding, true
	}
	if !ok {
		return nil, nil
	}
	return []string{file}, nil
}

var views = map[string]string{
	"few": "FROM 't.csv' LIMIT 3", "itself": "FROM itself", "setting": "SET row_limit = 1",
	"wrong": "FROM 't.csv' FILTER m > 1",
}

func (clusterCatalog) ReadView(_ context.Context, path string) (string, error) {
	return views[strings.TrimSuffix(path, ViewEnding)], nil
}

func (clusterCatalog) CheckTarget(_ string, o connect.Options, _ types.Schema) (connect.Options, error) {
	if o.Format == "" {
		o.Format = "csv"
	}
	return o, nil
}

func (clusterCatalog) QueryRows(context.Context, *logical.Sink) ([][]*string, error) { return nil, nil }
func (clusterCatalog) QueryValues(context.Context, *logical.Sink) ([]string, error)  { return nil, nil }
func (clusterCatalog) CheckProgram(string) error                                     { return nil }
func (clusterCatalog) HasCluster() bool                                              { return true }

func (clusterCatalog) SystemTable(_ context.Context, name string) (*listing.Table, []string, error) {
	if name != "nodes" {
		return nil, []string{"nodes"}, nil
	}
	t := listing.NewTextTable("name")
	return &t, nil, nil
}

func (clusterCatalog) SystemTableFiles(string) (string, connect.Options, bool) {
	return "", connect.Options{}, false
}

func (clusterCatalog) BeginJobReplacement(context.Context, string) (func(), error) {
	return func() {}, nil
}

// scriptErrors returns the errors in a script, one per line, formatted by errorsOf.
func scriptErrors(t *testing.T, src string) string {
	t.Helper()
	script, err := parser.Parse("test", src)
	if err != nil {
		t.Fatalf("%s: %v", src, err)
	}
	a := New(t.Context(), clusterCatalog{}, &Env{}, nil, src)
	for _, st := range script.Statements {
		a.Check(st)
	}
	return strings.Join(errorsOf(a), "\n")
}

// errorsOf formats each of the analyzer's errors with the offending text, the message and the hint.
func errorsOf(a *Analyzer) (list []string) {
	_ = a.Err() // the Err method removes duplicate errors
	for _, d := range a.diags.List {
		text := fmt.Sprintf("%s: %s", a.src[d.Start.Offset:d.End.Offset], d.Msg)
		if d.Hint != "" {
			text += " / " + d.Hint
		}
		list = append(list, text)
	}
	return list
}

// TestRefusedStatements checks the errors that involve a cluster, a view or a stored table.
func TestRefusedStatements(t *testing.T) {
	for src, want := range map[string]string{
		"CREATE JOB j AS FROM 't.csv' FOLLOW INTO 'u.csv'":                                "",
		"CREATE JOB j AS FROM 't.csv' INTO 'u.csv'":                                       "FROM 't.csv' INTO 'u.csv': a job must read a stream, but this query is bounded / add FOLLOW after the source: FROM 'events/*.jsonl' FOLLOW …",
		"CREATE JOB j AS FROM 't.csv' FOLLOW LIMIT 3 INTO 'u.csv'":                        "FROM 't.csv' FOLLOW LIMIT 3 INTO 'u.csv': LIMIT is not allowed in a job, which runs continuously / remove LIMIT, and use DROP JOB to stop the job",
		"CREATE JOB j AS FROM 't.csv' FOLLOW":                                             "FROM 't.csv' FOLLOW: a job must write its rows to a file, topic or table / end the pipeline with INTO 'name.csv'",
		"CREATE JOB j AS FROM 't.csv' FOLLOW INTO './u.csv'":                              "FROM 't.csv' FOLLOW INTO './u.csv': a job cannot write to the local file './u.csv', because the job keeps running after this session ends / write to the file store, and download the file with 'rainsql fs get'",
		"CREATE JOB j AS FROM 'https://ann:secret@example.org/t.csv' FOLLOW INTO 'u.csv'": "FROM 'https://ann:secret@example.org/t.csv' FOLLOW INTO 'u.csv': a job cannot contain a secret in a URL, because its query text is stored / remove the secret, and put it in the servers' --secrets file",
		"PAUSE JOB j DRAIN":       "PAUSE JOB j DRAIN: DRAIN is only allowed with DROP JOB / write DROP JOB j DRAIN",
		"DROP JOB j DRAIN":        "",
		"DROP TABLE stored DRAIN": "DROP TABLE stored DRAIN: DRAIN only applies to jobs / remove DRAIN",
		"DROP TABLE stored":       "",
		"DROP TABLE few":          `few: "few" is a view / write DROP VIEW few`,
		"DROP TABLE here":         `here: DROP TABLE only removes tables in the store, but "here" refers to ./here.csv / delete the file with your operating system's tools`,
		"DROP TABLE gone":         "gone: table \"gone\" does not exist",
		"DROP VIEW few":           "",
		"DROP VIEW stored":        "stored: view \"stored\" does not exist / to read a file, use single quotes: './stored.csv'; to define a name, write LET stored = (FROM …);",
		"DROP VIEW gone":          "gone: view \"gone\" does not exist / to read a file, use single quotes: './gone.csv'; to define a name, write LET gone = (FROM …);",
		"FROM few TRANSFORM n":    "",
		"FROM itself":             "itself: in view itself: view itself refers to itself",
		"FROM setting":            "setting: view setting does not contain a valid query / recreate it with CREATE OR REPLACE VIEW",
		"FROM wrong":              "wrong: in view wrong: column \"m\" does not exist in t.csv / available columns: k, n, at, l",
		"CREATE VIEW v AS FROM 't.csv' INTO 'u.csv'":                                   "'u.csv': a view cannot write files with INTO / move this step to the query that reads the view",
		"CREATE VIEW v AS FROM 't.csv' FOLLOW":                                         "FROM 't.csv' FOLLOW: a view cannot run on an unbounded stream / use CREATE MATERIALIZED VIEW, or a temporary view",
		"INSERT INTO few SELECT 1":                                                     "INSERT INTO few: cannot insert into a view / insert into one of its underlying tables",
		"INSERT INTO folder SELECT 1":                                                  "INSERT INTO folder: cannot insert into a table that is a directory of files / end the query with INTO 'folder/NAME.csv'",
		"INSERT INTO gone SELECT 1":                                                    "gone: table \"gone\" does not exist / CREATE TABLE gone AS SELECT … creates it",
		"INSERT INTO stored SELECT 'a', 1":                                             "INSERT INTO stored: INSERT expects 4 columns, but the query returns 2",
		"INSERT INTO stored (k, m) SELECT 'a', 1":                                      `m: column "m" does not exist in stored / available columns: k, n, at, l`,
		"INSERT INTO stored (k, at) SELECT 'a', true":                                  `INSERT INTO stored (k, at): column "at": cannot cast BOOL to TIMESTAMP`,
		"INSERT INTO stored (k, n) SELECT 'a', 1":                                      "",
		"FROM 't.csv' TRANSFORM n SORT t.n":                                            "t: table or column \"t\" does not exist / table names go out of scope after TRANSFORM, AGGREGATE and set operations",
		"FROM 't.csv' INTO 't.csv' (key = k, delete = n)":                              "n: the condition in delete must be BOOL, not INT / use a comparison to get a BOOL value",
		"FROM 't.csv' TRANSFORM k, n PIVOT (sum(n) FOR k)":                             "PIVOT (sum(n) FOR k): PIVOT produces no columns because its input has no rows",
		"FROM 't.csv' INTO 's3://b/folder/'":                                           "'s3://b/folder/': 's3://b/folder/' is a directory, not a file / add a file name such as result.parquet",
		"SELECT n FROM 't.csv' WHERE k ~ ANY (SELECT k FROM 't.csv')":                  "k ~ ANY (SELECT k FROM 't.csv'): ANY and ALL require one of =, <>, <, <=, > or >=, not ~",
		"SELECT 1 AS a, 2 AS A, a + 1":                                                 "",
		"FROM 't.csv' AS a JOIN (FROM 'u.csv' TRANSFORM n AS m) AS b ON a.n = b.zzz":   "b.zzz: column \"zzz\" does not exist in b / available columns: m",
		"FROM 't.csv' AS a JOIN 'u.csv' AS b ON a.zzz = b.n":                           "a.zzz: column \"zzz\" does not exist in a / available columns: k, n, at, l",
		"SELECT o.x, l.y FROM (SELECT {x: n} AS o, {y: n} AS l FROM 't.csv') AS o":     "",
		"SELECT o.z FROM (SELECT {x: n} AS o FROM 't.csv') AS o":                       "o.z: column \"z\" does not exist in o / available columns: o",
		"FROM 't.csv' INNER ASOF JOIN 'u.csv' AS u ON t.k = u.k AND t.at >= u.at":      "",
		"FROM 't.csv' AS t RIGHT ASOF JOIN 'u.csv' AS u ON t.k = u.k AND t.at >= u.at": "RIGHT ASOF JOIN 'u.csv' AS u ON t.k = u.k AND t.at >= u.at: RIGHT ASOF JOIN is not supported / write ASOF JOIN or LEFT ASOF JOIN",
		"FROM 't.csv' TRANSFORM USING EXEC './p' (columns = (x INT), timeout = 0s)":    "timeout = 0s: timeout = 0s is not a valid duration / write a duration such as 30s or 5m",
		"FROM 't.csv' TRANSFORM USING EXEC './p' (columns = (x INT), timeout = 1ms)":   "",
		"FROM 't.csv' FOLLOW INTO 'b/' (roll = '0MB')":                                 "roll = '0MB': roll = '0MB' is not a valid duration or size: use a value such as 10s, 1h or 128MB",
		"FROM 't.csv' FOLLOW INTO 'b/' (roll = '1MB')":                                 "",
		"FROM 't.csv' FOLLOW INTO 'b/' (roll = '1h', partition_by = (k))":              "",
		"FROM 't.csv' FOLLOW INTO 'b/' (partition_by = (k))":                           "(partition_by = (k)): a continuous query cannot append to partitioned files / write to a single file, or to a directory with (roll = '1h') for one file per hour",
		"FROM 't.csv' INTO 'b/' (roll = '1h')":                                         "(roll = '1h'): the roll option is only supported in queries that FOLLOW a source / remove the roll option",
		"FROM 't.csv' INTO 's3://b/folder/' (partition_by = (k))":                      "",
		"FROM 't.csv' TRANSFORM n, n INTO 'b.parquet' (format = 'parquet')":            "'b.parquet' (format = 'parquet'): INTO 'b.parquet': parquet requires unique column names, but \"n\" appears more than once / use RENAME or AS to make the names unique",
		"FROM 't.csv' TRANSFORM n, n INTO 'b.csv'":                                     "",
		"SELECT public.t.n FROM 't.csv' AS t":                                          "",
		"SELECT other.t.n FROM 't.csv' AS t":                                           "other: table or column \"other\" does not exist / the table in scope is t",
		"FROM 't.csv' FILTER upper = 'A'":                                              `upper: column "upper" does not exist in t.csv / to call the function, add parentheses: upper()`,
		"FROM 't.csv' FILTER kk = 'A'":                                                 `kk: column "kk" does not exist in t.csv / did you mean "k"?`,
		"FROM 't.csv' FILTER sum(n) > 1":                                               "sum(n): aggregate function sum is only allowed in AGGREGATE / move the FILTER after the AGGREGATE",
		"FROM 't.csv' EXTEND n / sum(n) AS part":                                       "sum(n): aggregate function sum is only allowed in AGGREGATE / write sum(n) OVER () to add the aggregate of all rows to each row",
		"FROM 't.csv' EXTEND sum(n) AS part":                                           "sum(n): aggregate function sum is only allowed in AGGREGATE / write sum(n) OVER () to add the aggregate of all rows to each row",
		"FROM 't.csv' AGGREGATE sum(max(n)) AS x":                                      "max(n): aggregate function max is only allowed in AGGREGATE / name the inner aggregate with AGGREGATE … AS s BY …, then use EXTEND sum(s) OVER () or AGGREGATE sum(s)",
		"FROM 't.csv' LIMIT $few":                                                      `$few: no value for parameter $few / pass --param few=VALUE, or \set $few VALUE at the prompt`,
		"FROM 't.csv' FILTER l = 1 OR k > n":                                           "l = 1: cannot compare LIST<INT> with INT / cast one side to the type of the other\nk > n: cannot compare STRING with INT / cast the string to a number: k::INT; with thousands commas use replace(k, ',', '')::FLOAT, and with decimal commas use replace(replace(k, '.', ''), ',', '.')::FLOAT",
		"FROM 't.csv' FILTER n + k > 1":                                                "n + k: + does not accept (INT, STRING): expected (INT, INT) or (DECIMAL, DECIMAL) or (FLOAT, FLOAT) or (DATE, INT) or (INT, DATE) or (TIMESTAMP, INTERVAL) or … / cast the string to a number: k::INT; with thousands commas use replace(k, ',', '')::FLOAT, and with decimal commas use replace(replace(k, '.', ''), ',', '.')::FLOAT",
		"FROM 't.csv' FILTER k + k = 'a'":                                              "k + k: + does not accept (STRING, STRING): expected (INT, INT) or (DECIMAL, DECIMAL) or (FLOAT, FLOAT) or (DATE, INT) or (INT, DATE) or (TIMESTAMP, INTERVAL) or … / to concatenate strings, write k || k",
		"FROM 't.csv' EXTEND substr(k) AS a, substr(k, 'b', 1) AS b, subtr(k, 1) AS c": "substr(k): substr does not accept (STRING): expected (STRING, INT) or (STRING, INT, INT) / cast the arguments to one of these types\n'b': cannot read 'b' as INT / use TRY_CAST to return NULL instead\nsubtr: function \"subtr\" does not exist / did you mean \"substr\"?",
		"FROM system.nodes FILTER nodes.name = 'a' AND nodes.zzz = 1 AND yyy = 2":      "nodes.zzz: column \"zzz\" does not exist in nodes / available columns: name\nyyy: column \"yyy\" does not exist in system.nodes / available columns: name",
		"CREATE JOB j AS FROM 't.csv' FOLLOW LIMIT 0 INTO 'u.csv'":                     "FROM 't.csv' FOLLOW LIMIT 0 INTO 'u.csv': LIMIT is not allowed in a job, which runs continuously / remove LIMIT, and use DROP JOB to stop the job",
		"FROM 't.csv' EXTEND sum(n) OVER (ORDER BY at::DATE RANGE 1 PRECEDING) AS a":   "",
		"FROM 't.csv' EXTEND sum(n) OVER (ORDER BY at::DATE RANGE 1.5 PRECEDING) AS a": "1.5: RANGE over DATE requires a duration as its offset, not DECIMAL(2,1) / write a duration such as 10s, 1h or 7d",
		"FROM 't.csv' EXTEND sum(n) OVER (ORDER BY at RANGE 1 PRECEDING) AS a":         "1: RANGE over TIMESTAMP requires a duration as its offset, not INT / write a duration such as 10s, 1h or 7d",
		"FROM 't.csv' EXTEND sum(n) OVER (ORDER BY n RANGE -1 PRECEDING) AS a, sum(n) OVER (ORDER BY n, k RANGE 1 PRECEDING) AS b, sum(n) OVER (ORDER BY k RANGE 1 PRECEDING) AS c": "-1: frame offset cannot be negative or NULL\n1 PRECEDING: RANGE with an offset requires exactly one ORDER BY key, not 2 / use one sort key, or use ROWS or GROUPS instead\nk: RANGE with an offset requires a numeric, DATE or TIMESTAMP sort key, not STRING / use ROWS or GROUPS, which accept any key type",
		"FROM 't.csv' EXTEND sum(n) OVER (ROWS 'x' PRECEDING) AS a": "'x': cannot read 'x' as INT / use TRY_CAST to return NULL instead",
		"FROM 't.csv' AGGREGATE count(*) AS c BY tumble(at, 'x')":   "'x': cannot read 'x' as INTERVAL / write an interval such as '10 minutes' or '1 month', or use TRY_CAST to return NULL instead",
		"SELECT * FROM pg_catalog.generate_series(1, 3)":            "",
		"FROM system.nodez": "system.nodez: table \"system.nodez\" does not exist / did you mean system.nodes?",
	} {
		if got := scriptErrors(t, src); got != want {
			t.Errorf("%s\n%s", src, got)
		}
	}
}

// TestMostGroupingSets checks the limit on the number of grouping sets that CUBE generates.
func TestMostGroupingSets(t *testing.T) {
	cube := func(keys int) string {
		list := make([]string, keys)
		for i := range list {
			list[i] = fmt.Sprint("n + ", i)
		}
		return "SELECT count(*) FROM 't.csv' GROUP BY CUBE (" + strings.Join(list, ", ") + ")"
	}
	most := 0
	for most < 20 && scriptErrors(t, cube(most+1)) == "" {
		most++
	}
	if 1<<most != maxGroupingSets {
		t.Errorf("CUBE takes %d keys, which are %d sets, and %d are the most", most, 1<<most, maxGroupingSets)
	}
}

// TestDatesOfDigits checks that a digit string is recognized as a date only if it has exactly the
// right length.
func TestDatesOfDigits(t *testing.T) {
	for s, want := range map[string]string{
		"20260102": "%Y%m%d", "202601021030": "%Y%m%d%H%M", "20260102103059": "%Y%m%d%H%M%S", "2026010": "",
		"202601021": "", "20261302": "", "20260102103059.5": "", "": "",
	} {
		if got := dateFormatOfDigits(s); got != want {
			t.Errorf("%q: %q, want %q", s, got, want)
		}
	}
}
