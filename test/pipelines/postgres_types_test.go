package pipelines

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/test/services"
)

// typeSamples has sample values for every built-in PostgreSQL type that can be stored in a table
// and has a text input format.
var typeSamples = map[string][]string{
	"bool": {"t", "f"}, "int2": {"-32768", "32767"}, "int4": {"-2147483648"}, "oid": {"4294967295"},
	"int8":    {"-9223372036854775808", "9223372036854775807"},
	"float4":  {"NaN", "-Infinity", "1.1754944e-38", "0.1"},
	"float8":  {"-0", "Infinity", "5e-324", "0.30000000000000004"},
	"numeric": {"-12345678901234567890.123456789"}, "numeric(5,2)": {"-999.99"}, "numeric(60,30)": {"1e-30"},
	"money": {"-1234.56"}, "bytea": {`\x00ff5c`, ""}, "uuid": {"a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"},
	"text": {"", "NULL", `\N`, "tab\t \"quote\" \\ {a,b}\r\n😀"}, "varchar": {" a "}, "bpchar": {"a"}, "char(3)": {"a"},
	`"char"`: {"x"}, "name": {"pg_class"}, "refcursor": {"c"},
	"date":        {"2026-01-31", "0044-03-15 BC", "12345-01-01"},
	"timestamp":   {"2026-01-31 10:00:00.000001", "0044-03-15 12:00 BC", "12345-01-01 01:02:03"},
	"timestamptz": {"1969-12-31 23:59:59.5+05:30", "0001-01-01 00:00+00"}, "time": {"24:00"}, "timetz": {"10:00+05:30"},
	"interval": {"1 year 2 mons -3 days 04:05:06.000007", "-100:00:00"},
	"json":     {`{"a":[1,"\n"],"a2":1e3}`}, "jsonb": {`{"a": 12345678901234567890.10}`, `"text"`},
	"jsonpath": {"$.a[*]"},
	"xml":      {"<a>b</a>"}, "bit(3)": {"101"}, "bit": {"1"}, "varbit": {"10"}, "inet": {"::1/64"},
	"cidr":    {"10.0.0.0/8"},
	"macaddr": {"08:00:2b:01:02:03"}, "macaddr8": {"08:00:2b:01:02:03:04:05"}, "tsvector": {"a:1 b"},
	"tsquery": {"a & b"},
	"point":   {"(1,2)"}, "line": {"{1,2,3}"}, "lseg": {"[(1,2),(3,4)]"}, "box": {"(3,4),(1,2)"},
	"path":    {"[(1,2),(3,4)]"},
	"polygon": {"((1,2),(3,4),(5,0))"}, "circle": {"<(1,2),3>"}, "pg_lsn": {"16/B374D848"}, "tid": {"(1,2)"},
	"xid": {"7"}, "xid8": {"7"}, "cid": {"7"}, "pg_snapshot": {"10:20:14"}, "txid_snapshot": {"10:20:14"},
	"int2vector": {"1 2"}, "oidvector": {"1 2"}, "aclitem": {"test=r/test"}, "int4range": {"[1,5)", "empty"},
	"int8range": {"(,5)"}, "numrange": {"[1.5,2]"}, "daterange": {"[2026-01-01,infinity)"},
	"tsrange": {"[2026-01-01,)"}, "tstzrange": {"[2026-01-01,)"}, "int4multirange": {"{[1,2),[4,5)}"},
	"int8multirange": {"{}"}, "nummultirange": {"{[1.5,2]}"}, "datemultirange": {"{[2026-01-01,)}"},
	"tsmultirange": {"{[2026-01-01,)}"}, "tstzmultirange": {"{[2026-01-01,)}"},
	"regclass": {"pg_class"}, "regcollation": {`"C"`}, "regconfig": {"simple"}, "regdictionary": {"simple"},
	"regnamespace": {"public"}, "regoper": {"||/"}, "regoperator": {"+(integer,integer)"}, "regproc": {"now"},
	"regprocedure": {"now()"}, "regrole": {"test"}, "regtype": {"integer"},
	"mood": {"happy"}, "positive": {"1"}, "pair": {`(1,"a b")`},
}

// TestPostgresTypes copies all types and their arrays to a second table, both with a bounded query
// and through replication, and lets PostgreSQL compare the tables.
func TestPostgresTypes(t *testing.T) {
	t.Parallel()
	db := services.StartPostgres(t, "DateStyle=German", "IntervalStyle=sql_standard", "bytea_output=escape",
		"TimeZone=Asia/Kathmandu", "fsync=off")
	u, _ := newCluster(t, 1, []string{db.URL})
	// The types without an array type are internal, such as pg_node_tree.
	for name := range strings.FieldsSeq(db.Run(t, `SELECT quote_ident(typname) FROM pg_type WHERE typarray <> 0
		AND typnamespace = 'pg_catalog'::regnamespace AND typtype IN ('b', 'r', 'm') AND typname <> 'gtsvector'`)) {
		if typeSamples[name] == nil && typeSamples[strings.Trim(name, `"`)] == nil {
			t.Errorf("there is no sample of type %s", name)
		}
	}
	const rows = 4
	var definitions, names []string
	values := make([][]string, rows)
	for i, name := range slices.Sorted(maps.Keys(typeSamples)) {
		definitions = append(definitions, fmt.Sprintf("c%d %s, a%[1]d %[2]s[]", i, name))
		names = append(names, name)
		for row := range rows {
			value := "NULL::" + name
			if samples := typeSamples[name]; row < len(samples) {
				value = "$$" + samples[row] + "$$::" + name
			}
			values[row] = append(values[row], value, "ARRAY["+value+", NULL::"+name+"]")
		}
	}
	db.Run(t, `CREATE TYPE mood AS ENUM ('happy'); CREATE DOMAIN positive AS int CHECK (VALUE > 0);
		CREATE TYPE pair AS (n int, s text);
		CREATE TABLE source (id int PRIMARY KEY, `+strings.Join(definitions, ", ")+`);
		ALTER TABLE source REPLICA IDENTITY FULL;
		CREATE TABLE copied (LIKE source); CREATE TABLE followed (LIKE source INCLUDING INDEXES);
		INSERT INTO source (id) VALUES (-1)`)
	u.run("CREATE JOB types AS FROM '" + db.URL + "/source' FOLLOW INTO '" + db.URL + "/followed' (key = id)")
	count := func() string { return db.Run(t, "SELECT count(*) FROM followed") }
	await(t, "1\n", count)
	for row := range rows {
		db.Run(t, fmt.Sprintf("INSERT INTO source VALUES (%d, %s)", row, strings.Join(values[row], ", ")))
	}
	await(t, fmt.Sprintln(rows+1), count)
	u.run("FROM '" + db.URL + "/source' INTO '" + db.URL + "/copied'")
	for i, name := range names {
		query := fmt.Sprintf("SELECT array_agg(ROW(c%d, a%[1]d) ORDER BY id)::text FROM ", i)
		all := strings.Split(db.Run(t, "SELECT ("+query+"source) || '#' || ("+query+"copied) || '#' || ("+
			query+"followed) || '#'"), "#")
		if all[1] != all[0] || all[2] != all[0] {
			t.Errorf("%s:\nsource   %s\ncopied   %s\nfollowed %s", name, all[0], all[1], all[2])
		}
	}

	for _, value := range []string{
		"'NaN'::numeric", "'NaN'::numeric(5,2)", "1e-10::numeric", "1e40::numeric", "'infinity'::date",
		"'-infinity'::timestamp", "'infinity'::timestamptz", "'{{1,2},{3,4}}'::int[]", "'[0:1]={1,2}'::int[]",
		"'3000000 hours'::interval",
	} {
		from := "FROM '" + db.URL + "' (query = 'SELECT " + strings.ReplaceAll(value, "'", "''") + " AS odd'"
		u.expectError(from+")", `column "odd"`)
		text := db.Run(t, "SET DateStyle = ISO; SET IntervalStyle = postgres; SELECT "+value)
		u.expect(from+", columns = (odd STRING)) TRANSFORM odd = '"+strings.TrimSpace(text)+"'", "true")
	}
}
