package clusters

import (
	"strings"
	"testing"
)

func TestFollowersSeeTableChanges(t *testing.T) {
	withViews(t, func(t *testing.T, _ *Cluster, v viewClient) {
		v.run("CREATE SCHEMA shop")
		v.run("CREATE TABLE shop.stock (id INT PRIMARY KEY, k STRING, n INT NOT NULL DEFAULT 1)")
		v.run("CREATE MATERIALIZED VIEW shop.sums AS FROM shop.stock FOLLOW AGGREGATE sum(n) AS total BY k")
		for _, step := range [][2]string{
			{"INSERT INTO shop.stock VALUES (1, 'a', 10), (2, 'b', 20)", "a,10 b,20"},
			{"INSERT INTO shop.stock (id, k) VALUES (3, 'a')", "a,11 b,20"},
			{"UPDATE shop.stock SET k = 'c' WHERE id = 1", "a,1 b,20 c,10"},
			{"DELETE FROM shop.stock WHERE k = 'b'", "a,1 c,10"},
			{"INSERT INTO shop.stock VALUES (3, 'x', 5) ON CONFLICT (id) DO UPDATE SET n = excluded.n", "a,5 c,10"},
			{`MERGE INTO shop.stock s USING (VALUES (1), (4)) AS d (id) ON s.id = d.id
				WHEN MATCHED THEN DELETE WHEN NOT MATCHED THEN INSERT VALUES (d.id, 'a', 2)`, "a,7"},
			{"ALTER TABLE shop.stock ADD COLUMN note STRING; INSERT INTO shop.stock VALUES (5, 'b', 3, 'x')", "a,7 b,3"},
			{"TRUNCATE shop.stock", ""},
			{"INSERT INTO shop.stock (id, k) VALUES (1, 'z')", "z,1"},
		} {
			v.run(step[0])
			v.await("FROM shop.sums SORT k", strings.TrimSpace("k,total "+step[1]))
		}
		if _, err := v.try("INSERT INTO shop.stock (id) VALUES (1)"); err == nil ||
			!strings.Contains(err.Error(), "duplicate key") {
			t.Errorf("a duplicate key: %v", err)
		}
		v.run("DROP MATERIALIZED VIEW shop.sums")
		v.run("DROP SCHEMA shop CASCADE")
		v.checkNoJobs()
	})
}
