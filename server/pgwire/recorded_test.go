package pgwire_test

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
)

// recordFrom is the address of a PostgreSQL 15 server. If it is set, TestRecordedStatements runs
// the statements on that server and records each result that matches rainsql's.
var recordFrom = flag.String("record-answers", "", "HOST:PORT of a PostgreSQL 15 server with an empty database named db and a superuser named me")

// Definitions of the test tables for rainsql and for PostgreSQL.
const (
	tablesHere = `
CREATE TABLE customers AS SELECT 1::INT8 AS id, 'Ann' AS name, 'a@x' AS email, true AS active, DATE '2000-01-02' AS born, 1.5::FLOAT8 AS score, 10.25::NUMERIC(10,2) AS balance,
	TIMESTAMPTZ '2026-01-01 10:00:00Z' AS joined, ARRAY['a', 'b'] AS tags, '{"a":1}'::JSON AS extra;
CREATE TABLE orders AS SELECT 1::INT8 AS id, 1::INT8 AS customer_id, TIMESTAMPTZ '2026-01-01 10:00:00Z' AS placed, 2::INT4 AS qty, 10.25::NUMERIC(10,2) AS price, 'n' AS note, 't' AS token,
	TIMESTAMPTZ '2026-01-01 10:00:00Z' AS at, 'x'::BYTEA AS raw, '{"a":1}'::JSON AS doc, ARRAY[1::INT4, 2::INT4] AS nums, INTERVAL '1 day' AS wait;
CREATE VIEW order_totals AS SELECT customer_id, sum(price) AS total FROM orders GROUP BY customer_id`
	tablesThere = `
DROP TABLE IF EXISTS customers, orders, ing CASCADE;
CREATE TABLE customers (id int8, name text, email text, active bool, born date, score float8, balance numeric(10,2), joined timestamptz, tags text[], extra json);
CREATE TABLE orders (id int8, customer_id int8, placed timestamptz, qty int, price numeric(10,2), note text, token text, at timestamptz, raw bytea, doc json, nums int[], wait interval);
CREATE VIEW order_totals AS SELECT customer_id, sum(price)::numeric(38,2) AS total FROM orders GROUP BY customer_id;
INSERT INTO customers VALUES (1, 'Ann', 'a@x', true, '2000-01-02', 1.5, 10.25, '2026-01-01 10:00Z', ARRAY['a', 'b'], '{"a":1}');
INSERT INTO orders VALUES (1, 1, '2026-01-01 10:00Z', 2, 10.25, 'n', 't', '2026-01-01 10:00Z', 'x', '{"a":1}', ARRAY[1, 2], '1 day')`
)

// TestRecordedStatements replays statements captured from real PostgreSQL clients.
// testdata/answers.txt holds the PostgreSQL 15 results that rainsql must match. The remaining
// results differ because rainsql's catalogs have fewer functions, types and databases.
func TestRecordedStatements(t *testing.T) {
	const golden = "testdata/answers.txt"
	files, _ := filepath.Glob("../../../shared/clients/*.sql")
	if len(files) == 0 {
		t.Skip("the statements of ../shared/clients are not here")
	}
	sent := map[string][]string{}
	for _, file := range files {
		sent[strings.TrimSuffix(filepath.Base(file), ".sql")] = readStatements(t, file)
	}
	recorded, err := os.ReadFile(golden)
	if err != nil {
		t.Fatal(err)
	}
	here, err := filepath.Abs(golden)
	if err != nil {
		t.Fatal(err)
	}
	answers := map[string]string{}
	for block := range strings.SplitSeq(string(recorded), "\n\n") {
		name, answer, _ := strings.Cut(block, "\n")
		answers[name] = answer
	}
	at := serve(t)
	if err := os.Remove("a.csv"); err != nil {
		t.Fatal(err)
	}
	if result := ask(t, connect(t, at, ""), tablesHere); strings.Contains(result, ": ") {
		t.Fatal(result)
	}
	ours := answerAll(t, at, sent)
	if *recordFrom != "" {
		setup := connect(t, *recordFrom, "")
		if result := ask(t, setup, tablesThere); strings.Contains(result, ": ") {
			t.Fatal(result)
		}
		answers = answerAll(t, *recordFrom, sent)
		var lines []string
		for _, name := range slices.Sorted(maps.Keys(sent)) {
			for i, statement := range sent[name] {
				key := fmt.Sprint(name, " ", i+1)
				switch {
				case ours[key] == answers[key]:
					lines = append(lines, key+"\n"+answers[key])
				case refusal.MatchString(ours[key]) && refusal.MatchString(answers[key]):
					lines = append(lines, key+"\n"+refused)
				default:
					t.Logf("%s\n%.300s\nhere  %.300s\nthere %.300s", key, statement, ours[key], answers[key])
				}
			}
		}
		if err := os.WriteFile(here, []byte(strings.Join(lines, "\n\n")), 0o600); err != nil {
			t.Fatal(err)
		}
		t.Logf("%d of %d answers are the same", len(lines), len(ours))
		return
	}
	for key, answer := range ours {
		want, known := answers[key]
		isRefused := refusal.MatchString(answer)
		if want == refused && isRefused {
			continue
		}
		if known && answer != want || !known && isRefused {
			t.Errorf("%s: %s\nwant %s", key, answer, want)
		}
	}
}

// refused is the placeholder result recorded for a statement that both rainsql and PostgreSQL
// reject, but with different messages.
const refused = "refused"

// refusal matches an error line that starts with an SQLSTATE.
var refusal = regexp.MustCompile(`(?m)^[0-9A-Z]{5}: `)

// answerAll runs each client's statements on a separate connection and returns the results, with
// table OIDs replaced by table names.
func answerAll(t *testing.T, at string, sent map[string][]string) map[string]string {
	t.Helper()
	answers := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(sent)) {
		statements := sent[name]
		c := connect(t, at, "application_name=test")
		oids := map[string]string{}
		for row := range strings.SplitSeq(ask(t, c,
			"SELECT relname, oid FROM pg_class WHERE relname IN ('orders', 'customers', 'order_totals')"), "\n") {
			if table, oid, _ := strings.Cut(row, "|"); strings.Trim(oid, "0123456789") == "" && oid != "" {
				oids[table] = oid
			}
		}
		for i, text := range statements {
			for table, oid := range oids {
				text = strings.ReplaceAll(text, "{oid:"+table+"}", oid)
			}
			if c.IsClosed() {
				c = connect(t, at, "application_name=test")
			}
			answer := askAll(t, c, text)
			for table, oid := range oids {
				answer = regexp.MustCompile(`\b`+oid+`\b`).ReplaceAllString(answer, "{oid:"+table+"}")
			}
			answers[fmt.Sprint(name, " ", i+1)] = strings.ReplaceAll(answer, "\n\n", "\n \n")
		}
	}
	return answers
}

// askAll is like ask() but also handles COPY.
func askAll(t *testing.T, c *pgconn.PgConn, text string) string {
	t.Helper()
	if !strings.HasPrefix(strings.ToUpper(text), "COPY") {
		return ask(t, c, text)
	}
	if strings.Contains(text, "STDIN") {
		if _, err := c.CopyFrom(t.Context(), strings.NewReader(""), text); err != nil {
			return "refused"
		}
		return "copied"
	}
	var out strings.Builder
	if _, err := c.CopyTo(t.Context(), &out, text); err != nil {
		return err.Error()
	}
	return fmt.Sprintf("%q", out.String())
}

// parameterValues chooses a value for each parameter based on the text that precedes the parameter.
// The last entry is the default.
var parameterValues = []struct{ before, value string }{
	{`(relkind|contype)\s*=\s*any\s*\(\s*$`, `'{r,v,c,p,u}'`}, {`any\s*\(\s*$`, `'{1007}'`},
	{`(typ|rel|pro)namespace\s*(=|in\s*\()\s*$`, "2200"},
	{`(nspname|schema)\W[^$']{0,40}$`, "'public'"},
	{`(relid|indrelid|attrelid|conrelid)\s*(=|in\s*\(|operator\(pg_catalog.=\))\s*$`, "{oid:orders}"},
	{`oid\s*(=|operator\(pg_catalog.=\))\s*$`, "1007"}, {`attname\W[^$']{0,30}$`, `'%'`},
	{`proname\W[^$']{0,30}$`, `'abs'`}, {`attnum > $`, "0"}, {`regtype\($`, "'int4'"},
	{`^select $`, "'int4'"}, {`limit\s*$`, "10"}, {`id\s*<\s*$`, "5"}, {`jit', $`, "'off'"}, {`upper\($`, "'a'"},
	{``, `'orders'`},
}

// shortened removes sleeps from statements and replaces an unsupported encoding.
var shortened = strings.NewReplacer("pg_sleep(5)", "pg_sleep(0)", "'LATIN1'", "'UTF8'")

// readStatements returns the statements in a file, with values substituted for their parameters.
func readStatements(t *testing.T, file string) (statements []string) {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var statement []string
	for line := range strings.Lines(string(text) + "\n-- end\n") {
		if !strings.HasPrefix(line, "-- ") {
			statement = append(statement, line)
			continue
		}
		if one := strings.TrimSpace(strings.Join(statement, "")); one != "" {
			statements = append(statements, fillParameters(shortened.Replace(one)))
		}
		statement = nil
	}
	return statements
}

var parameterName = regexp.MustCompile(`\$\d+(::(SMALLINT|INTEGER|BIGINT|BOOLEAN))?`)

func fillParameters(text string) string {
	var out strings.Builder
	at := 0
	for _, found := range parameterName.FindAllStringIndex(text, -1) {
		out.WriteString(text[at:found[0]])
		at = found[1]
		before := strings.ToLower(out.String()[max(0, out.Len()-80):])
		value := ""
		for _, p := range parameterValues {
			if regexp.MustCompile(p.before).MatchString(before) {
				value = p.value
				break
			}
		}
		name, typ, _ := strings.Cut(text[found[0]:found[1]], "::")
		switch {
		case typ == "BOOLEAN":
			value = "true"
		case typ != "" && !strings.HasPrefix(value, "{") && strings.Trim(value, "0123456789") != "":
			value = name[1:]
		}
		out.WriteString(value)
	}
	return out.String() + text[at:]
}
