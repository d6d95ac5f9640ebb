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
		{Name: "k", Type: types.STRING}, {Name: "n", Type: types.INT}, {Name: "at", Type: types.TIMESTAMP}, {Name: "l", Type: types.ListOf(types.INT)},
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

var views = map[string]string{"few": "FROM 't.csv' LIMIT 3", "itself": "FROM itself", "setting": "SET row_limit = 1", "wrong": "FROM 't.csv' FILTER m > 1"}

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
	_ = a.Err() // removes duplicates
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
		"CREATE JOB j AS FROM 't.csv' INTO 'u.csv'":                                       "FROM 't.csv' INTO 'u.csv': a job follows a source, and this pipeline has an end / write FOLLOW behind the source: FROM 'events/*.jsonl' FOLLOW …",
		"CREATE JOB j AS FROM 't.csv' FOLLOW LIMIT 3 INTO 'u.csv'":                        "FROM 't.csv' FOLLOW LIMIT 3 INTO 'u.csv': a job has no end, and LIMIT would be one / leave it out; DROP JOB ends a job",
		"CREATE JOB j AS FROM 't.csv' FOLLOW":                                             "FROM 't.csv' FOLLOW: a job writes its rows into a file, and this one names none / end it with INTO 'name.csv'",
		"CREATE JOB j AS FROM 't.csv' FOLLOW INTO './u.csv'":                              "FROM 't.csv' FOLLOW INTO './u.csv': a job outlives this session, and './u.csv' is on this machine's disk / name a file of SDFS, and fetch it with fs get",
		"CREATE JOB j AS FROM 'https://ann:secret@example.org/t.csv' FOLLOW INTO 'u.csv'": "FROM 'https://ann:secret@example.org/t.csv' FOLLOW INTO 'u.csv': the cluster keeps a job's text, and this one has a secret in an address / leave it out, and have the servers find it in the file that their --secrets names",
		"PAUSE JOB j DRAIN":       "PAUSE JOB j DRAIN: DRAIN writes what is open, and then the job ends / write DROP JOB j DRAIN",
		"DROP JOB j DRAIN":        "",
		"DROP TABLE stored DRAIN": "DROP TABLE stored DRAIN: DRAIN is for jobs / leave it out",
		"DROP TABLE stored":       "",
		"DROP TABLE few":          `few: "few" is a view / write DROP VIEW few`,
		"DROP TABLE here":         `here: DROP TABLE is for tables of the store, and "here" is ./here.csv / remove the file with the means of your system`,
		"DROP TABLE gone":         `gone: no table "gone"`,
		"DROP VIEW few":           "",
		"DROP VIEW stored":        `stored: no view "stored" / a file is written in single quotes: './stored.csv'; a name comes from LET stored = (FROM …);`,
		"DROP VIEW gone":          `gone: no view "gone" / a file is written in single quotes: './gone.csv'; a name comes from LET gone = (FROM …);`,
		"FROM few TRANSFORM n":    "",
		"FROM itself":             "itself: the view itself: the view itself reads itself",
		"FROM setting":            "setting: the view setting has no query / write it anew with CREATE OR REPLACE VIEW",
		"FROM wrong":              `wrong: the view wrong: no column "m" in t.csv / there are: k, n, at, l`,
		"CREATE VIEW v AS FROM 't.csv' INTO 'u.csv'":                                   "'u.csv': a view cannot write files with INTO / do that in the query that reads the view",
		"CREATE VIEW v AS FROM 't.csv' FOLLOW":                                         "FROM 't.csv' FOLLOW: a view needs all rows of a table, and this one follows a source / name the query with LET",
		"INSERT INTO few SELECT 1":                                                     "INSERT INTO few: a view takes no rows / INSERT INTO one of the tables that it reads",
		"INSERT INTO folder SELECT 1":                                                  "INSERT INTO folder: the table is a folder of files / end the query with INTO 'folder/NAME.csv'",
		"INSERT INTO gone SELECT 1":                                                    `gone: no table "gone" / CREATE TABLE gone AS SELECT … makes it`,
		"INSERT INTO stored SELECT 'a', 1":                                             "INSERT INTO stored: INSERT has 4 columns, and the query gives 2",
		"INSERT INTO stored (k, m) SELECT 'a', 1":                                      `m: the table has no column "m"`,
		"INSERT INTO stored (k, at) SELECT 'a', true":                                  `INSERT INTO stored (k, at): column "at": no BOOL converts to TIMESTAMP`,
		"INSERT INTO stored (k, n) SELECT 'a', 1":                                      "",
		"FROM 't.csv' TRANSFORM n SORT t.n":                                            `t: no table or column "t" / qualified names end at TRANSFORM, AGGREGATE and set operations`,
		"FROM 't.csv' INTO 't.csv' (key = k, delete = n)":                              "n: delete needs a condition, and this is INT / compare it with something",
		"FROM 't.csv' TRANSFORM k, n PIVOT (sum(n) FOR k)":                             "PIVOT (sum(n) FOR k): PIVOT leaves no column: there are no rows",
		"FROM 't.csv' INTO 's3://b/folder/'":                                           "'s3://b/folder/': 's3://b/folder/' is a folder: name a file in it / such as result.parquet",
		"SELECT n FROM 't.csv' WHERE k ~ ANY (SELECT k FROM 't.csv')":                  "k ~ ANY (SELECT k FROM 't.csv'): ANY and ALL stand behind =, <>, <, <=, > and >=, not behind ~",
		"SELECT 1 AS a, 2 AS A, a + 1":                                                 `a: no column "a" / text is written in single quotes: 'a'`,
		"FROM 't.csv' AS a JOIN (FROM 'u.csv' TRANSFORM n AS m) AS b ON a.n = b.zzz":   `b.zzz: no column "zzz" in b / there are: m`,
		"FROM 't.csv' AS a JOIN 'u.csv' AS b ON a.zzz = b.n":                           `a.zzz: no column "zzz" in a / there are: k, n, at, l`,
		"SELECT o.x, l.y FROM (SELECT {x: n} AS o, {y: n} AS l FROM 't.csv') AS o":     "",
		"SELECT o.z FROM (SELECT {x: n} AS o FROM 't.csv') AS o":                       `o.z: no column "z" in o / there are: o`,
		"FROM 't.csv' INNER ASOF JOIN 'u.csv' AS u ON t.k = u.k AND t.at >= u.at":      "",
		"FROM 't.csv' AS t RIGHT ASOF JOIN 'u.csv' AS u ON t.k = u.k AND t.at >= u.at": "RIGHT ASOF JOIN 'u.csv' AS u ON t.k = u.k AND t.at >= u.at: there is no RIGHT ASOF JOIN / write ASOF JOIN or LEFT ASOF JOIN",
		"FROM 't.csv' TRANSFORM USING EXEC './p' (columns = (x INT), timeout = 0s)":    "timeout = 0s: timeout = 0s is no duration / write it as 30s or 5m",
		"FROM 't.csv' TRANSFORM USING EXEC './p' (columns = (x INT), timeout = 1ms)":   "",
		"FROM 't.csv' FOLLOW INTO 'b/' (roll = '0MB')":                                 "roll = '0MB': roll = '0MB' is neither a time nor a size: write 10s, 1h or 128MB",
		"FROM 't.csv' FOLLOW INTO 'b/' (roll = '1MB')":                                 "",
		"FROM 't.csv' FOLLOW INTO 'b/' (roll = '1h', partition_by = (k))":              "",
		"FROM 't.csv' FOLLOW INTO 'b/' (partition_by = (k))":                           "(partition_by = (k)): a file for each value of a column cannot be extended / write into one file, or a folder with (roll = '1h') for a file each hour",
		"FROM 't.csv' INTO 'b/' (roll = '1h')":                                         "(roll = '1h'): roll is for queries that FOLLOW a source / leave it out",
		"FROM 't.csv' INTO 's3://b/folder/' (partition_by = (k))":                      "",
		"FROM 't.csv' TRANSFORM n, n INTO 'b.parquet' (format = 'parquet')":            `'b.parquet' (format = 'parquet'): INTO 'b.parquet': parquet needs distinct names, and two columns are called "n" / give them different names with RENAME or AS`,
		"FROM 't.csv' TRANSFORM n, n INTO 'b.csv'":                                     "",
		"SELECT public.t.n FROM 't.csv' AS t":                                          "",
		"SELECT other.t.n FROM 't.csv' AS t":                                           `other: no table or column "other" / the table here is t`,
		"FROM 't.csv' FILTER upper = 'A'":                                              `upper: no column "upper" in t.csv / a function is called with parentheses: upper()`,
		"FROM 't.csv' FILTER kk = 'A'":                                                 `kk: no column "kk" in t.csv / did you mean "k"?`,
		"FROM 't.csv' FILTER sum(n) > 1":                                               "sum(n): sum is an aggregate, and stands only in AGGREGATE / FILTER the result after AGGREGATE",
		"FROM 't.csv' EXTEND n / sum(n) AS part":                                       "sum(n): sum is an aggregate, and stands only in AGGREGATE / write sum(n) OVER () for that of all rows, beside each of them",
		"FROM 't.csv' EXTEND sum(n) AS part":                                           "sum(n): sum is an aggregate, and stands only in AGGREGATE / write sum(n) OVER () for that of all rows, beside each of them",
		"FROM 't.csv' AGGREGATE sum(max(n)) AS x":                                      "max(n): max is an aggregate, and stands only in AGGREGATE / name the inner one, and go on behind it: AGGREGATE … AS s BY …, then EXTEND sum(s) OVER () or AGGREGATE sum(s)",
		"FROM 't.csv' LIMIT $few":                                                      `$few: no value for parameter $few / pass --param few=VALUE, or \set $few VALUE at the prompt`,
		"FROM 't.csv' FILTER l = 1 OR k > n":                                           "l = 1: LIST<INT> and INT cannot be compared / CAST one of them\nk > n: STRING and INT cannot be compared / CAST text to a number: k::INT; if commas part thousands replace(k, ',', '')::FLOAT, if they are decimal signs replace(replace(k, '.', ''), ',', '.')::FLOAT",
		"FROM 't.csv' FILTER n + k > 1":                                                "n + k: + does not take (INT, STRING): it takes (INT, INT) or (DECIMAL, DECIMAL) or (FLOAT, FLOAT) or (DATE, INT) or (INT, DATE) or (TIMESTAMP, INTERVAL) or … / CAST text to a number: k::INT; if commas part thousands replace(k, ',', '')::FLOAT, if they are decimal signs replace(replace(k, '.', ''), ',', '.')::FLOAT",
		"FROM 't.csv' FILTER k + k = 'a'":                                              "k + k: + does not take (STRING, STRING): it takes (INT, INT) or (DECIMAL, DECIMAL) or (FLOAT, FLOAT) or (DATE, INT) or (INT, DATE) or (TIMESTAMP, INTERVAL) or … / to join text write k || k",
		"FROM 't.csv' EXTEND substr(k) AS a, substr(k, 'b') AS b, subtr(k, 1) AS c":    "substr(k): substr does not take (STRING): it takes (STRING, INT) or (STRING, INT, INT) / CAST what has another type\n'b': cannot read 'b' as INT / TRY_CAST makes it NULL\nsubtr: no function \"subtr\" / did you mean \"substr\"?",
		"FROM system.nodes FILTER nodes.name = 'a' AND nodes.zzz = 1 AND yyy = 2":      "nodes.zzz: no column \"zzz\" in nodes / there are: name\nyyy: no column \"yyy\" in system.nodes / there are: name",
		"CREATE JOB j AS FROM 't.csv' FOLLOW LIMIT 0 INTO 'u.csv'":                     "FROM 't.csv' FOLLOW LIMIT 0 INTO 'u.csv': a job has no end, and LIMIT would be one / leave it out; DROP JOB ends a job",
		"FROM 't.csv' EXTEND sum(n) OVER (ORDER BY at::DATE RANGE 1 PRECEDING) AS a":   "",
		"FROM 't.csv' EXTEND sum(n) OVER (ORDER BY at::DATE RANGE 1.5 PRECEDING) AS a": "1.5: a RANGE over DATE reaches a duration far, and this is DECIMAL(2,1) / write it like 10s, 1h or 7d",
		"FROM 't.csv' EXTEND sum(n) OVER (ORDER BY at RANGE 1 PRECEDING) AS a":         "1: a RANGE over TIMESTAMP reaches a duration far, and this is INT / write it like 10s, 1h or 7d",
		"FROM 't.csv' EXTEND sum(n) OVER (ORDER BY n RANGE -1 PRECEDING) AS a, sum(n) OVER (ORDER BY n, k RANGE 1 PRECEDING) AS b, sum(n) OVER (ORDER BY k RANGE 1 PRECEDING) AS c": "-1: a frame's offset cannot be negative or NULL\n1 PRECEDING: RANGE with an offset needs exactly one key in ORDER BY, and there are 2 / ROWS or GROUPS need none\nk: RANGE with an offset needs a number, a DATE or a TIMESTAMP to order by, and this is STRING / ROWS or GROUPS take any key",
		"FROM 't.csv' EXTEND sum(n) OVER (ROWS 'x' PRECEDING) AS a": "'x': cannot read 'x' as INT / TRY_CAST makes it NULL",
		"FROM 't.csv' AGGREGATE count(*) AS c BY tumble(at, 'x')":   "'x': cannot read 'x' as INTERVAL / write 10 minutes or 1 month, TRY_CAST makes it NULL",
		"SELECT * FROM pg_catalog.generate_series(1, 3)":            "",
		"FROM system.nodez": `system.nodez: no table "system.nodez" / did you mean system.nodes?`,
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
		"20260102": "%Y%m%d", "202601021030": "%Y%m%d%H%M", "20260102103059": "%Y%m%d%H%M%S", "2026010": "", "202601021": "", "20261302": "", "20260102103059.5": "", "": "",
	} {
		if got := dateFormatOfDigits(s); got != want {
			t.Errorf("%q: %q, want %q", s, got, want)
		}
	}
}
