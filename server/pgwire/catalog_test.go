package pgwire_test

import "testing"

// TestCatalogOfUser checks that the catalogs list the files in the working directory and the user's
// tables and views.
func TestCatalogOfUser(t *testing.T) {
	c := connect(t, serve(t), "")
	for _, tt := range []struct{ query, want string }{
		{"CREATE TABLE orders AS SELECT 1 AS id, 'x' AS name; CREATE VIEW names AS SELECT name FROM orders", "SELECT 1\nCREATE VIEW"},
		{
			"SELECT table_name, table_type, is_insertable_into FROM information_schema.tables WHERE table_schema = 'public' ORDER BY 1",
			"table_name|table_type|is_insertable_into\na|BASE TABLE|YES\nnames|VIEW|NO\norders|BASE TABLE|YES\nSELECT 3",
		},
		{
			"SELECT table_name, is_insertable_into FROM information_schema.tables WHERE table_name IN ('pg_class', 'pg_views') ORDER BY 1",
			"table_name|is_insertable_into\npg_class|NO\npg_views|NO\nSELECT 2",
		},
		{
			"SELECT table_name, column_name, ordinal_position, data_type, is_nullable FROM information_schema.columns WHERE table_schema = 'public' ORDER BY 1, 3",
			"table_name|column_name|ordinal_position|data_type|is_nullable\na|n|1|bigint|YES\na|s|2|text|YES\nnames|name|1|text|YES\norders|id|1|bigint|YES\norders|name|2|text|YES\nSELECT 5",
		},
		{"SELECT relname, relkind FROM pg_class WHERE relname IN ('orders', 'names', 'pg_class') ORDER BY 1",
			"relname|relkind\nnames|v\norders|r\npg_class|r\nSELECT 3"},
		{"SELECT schemaname, tablename FROM pg_tables WHERE schemaname = 'public'",
			"schemaname|tablename\npublic|a\npublic|orders\nSELECT 2"},
		{"SELECT schemaname, viewname FROM pg_views WHERE schemaname = 'public'", "schemaname|viewname\npublic|names\nSELECT 1"},
		{
			"SELECT attname, attnum, atttypid::regtype, attnotnull FROM pg_attribute WHERE attrelid = 'orders'::regclass AND attnum > 0 ORDER BY attnum",
			"attname|attnum|atttypid|attnotnull\nid|1|bigint|f\nname|2|text|f\nSELECT 2",
		},
		{"SELECT 'orders'::regclass, 'names'::regclass::oid = (SELECT oid FROM pg_class WHERE relname = 'names')", "regclass|?column?\norders|t\nSELECT 1"},
		{"SELECT 'nothing'::regclass", "42P01: relation \"nothing\" does not exist"},
		{"SELECT n.nspname, count(*) FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace WHERE n.nspname = 'public' GROUP BY 1", "nspname|count\npublic|3\nSELECT 1"},
		{"SELECT datname FROM pg_database", "datname\ndb\nSELECT 1"},
		{"DROP VIEW names; DROP TABLE orders; SELECT count(*) FROM pg_class WHERE relname IN ('orders', 'names')", "DROP VIEW\nDROP TABLE\ncount\n0\nSELECT 1"},
	} {
		if got := ask(t, c, tt.query); got != tt.want {
			t.Errorf("%s:\n%s\nnot\n%s", tt.query, got, tt.want)
		}
	}
}

// TestCatalogOfConstraints runs the kinds of queries that psql's \d sends. The results are from
// PostgreSQL 15.
func TestCatalogOfConstraints(t *testing.T) {
	c := connect(t, serve(t), "")
	ask(t, c, "CREATE TABLE t (id int PRIMARY KEY, a text, b2 int CHECK (b2 > 0), tt time, u uuid, UNIQUE (a, b2))")
	for _, tt := range []struct{ query, want string }{
		{"SELECT attname FROM pg_attribute WHERE attrelid = 't'::regclass AND attcollation <> 0",
			"attname\na\nSELECT 1"},
		{"SELECT relchecks, relhasindex FROM pg_class WHERE relname = 't'", "relchecks|relhasindex\n1|t\nSELECT 1"},
		{
			`SELECT relname, relkind, pg_get_indexdef(indexrelid, 0, false) AS d,
				pg_get_indexdef(indexrelid, 1, true) AS c
			FROM pg_class JOIN pg_index ON oid = indexrelid WHERE indrelid = 't'::regclass ORDER BY 1`,
			"relname|relkind|d|c\nt_a_b2_key|i|CREATE UNIQUE INDEX t_a_b2_key ON public.t USING btree (a, b2)|a\n" +
				"t_pkey|i|CREATE UNIQUE INDEX t_pkey ON public.t USING btree (id)|id\nSELECT 2",
		},
	} {
		if got := ask(t, c, tt.query); got != tt.want {
			t.Errorf("%s:\n%s\nnot\n%s", tt.query, got, tt.want)
		}
	}
}
