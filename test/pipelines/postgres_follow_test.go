package pipelines

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/test/services"
)

// A mirror is a job that copies the columns id and v of a table to a second table.
type mirror struct {
	user
	db   *services.Postgres
	name string
}

func newMirror(u user, db *services.Postgres, name, definition string) mirror {
	u.t.Helper()
	m := mirror{u, db, name}
	db.Run(u.t, strings.ReplaceAll(definition+"; ALTER TABLE $t REPLICA IDENTITY FULL", "$t", name))
	u.run(fmt.Sprintf("CREATE JOB %s AS SELECT id, v FROM '%s/%[1]s' FOLLOW INTO '%[2]s/%[1]s_copy' (key = id)", name, db.URL))
	m.change("SELECT 1")
	return m
}

// change runs statements in which $t is the table, and waits until the copy is up to date.
func (m mirror) change(sql string) {
	m.t.Helper()
	m.db.Run(m.t, strings.ReplaceAll(sql, "$t", m.name))
	digest := "SELECT count(*), md5(string_agg(ROW(id, v)::text, '' ORDER BY id)) FROM " + m.name
	await(m.t, m.db.Run(m.t, digest), func() string {
		rows, _ := m.db.Try(digest + "_copy") // the job may not have created it yet
		return rows
	})
}

func TestPostgresFollow(t *testing.T) {
	t.Parallel()
	db := services.StartPostgres(t, "fsync=off")
	owner, _ := newCluster(t, 1, []string{db.URL})
	const simple = "CREATE TABLE $t (id int PRIMARY KEY, v text, other int); INSERT INTO $t VALUES (1, 'a'), (2, 'b')"

	t.Run("changes", func(t *testing.T) {
		m := newMirror(owner.in(t), db, "changes", simple)
		m.change("INSERT INTO $t VALUES (3, NULL), (4, ''); UPDATE $t SET v = 'c' WHERE id = 1; DELETE FROM $t WHERE id = 2")
		m.change("UPDATE $t SET id = id + 10")
		m.change("UPDATE $t SET v = (SELECT string_agg(md5(i::text), '') FROM generate_series(1, 1000) i)")
		m.change("UPDATE $t SET id = id + 10") // PostgreSQL omits the large, unchanged value
		m.change("INSERT INTO $t VALUES (5, 'lost'); TRUNCATE $t; INSERT INTO $t VALUES (6, 'd'), (7, 'e'); DELETE FROM $t WHERE id = 7")
		m.change("INSERT INTO $t SELECT i, repeat('x', 1000) FROM generate_series(100, 10000) i") // several epochs
		m.change("TRUNCATE $t")
	})

	t.Run("schema changes", func(t *testing.T) {
		m := newMirror(owner.in(t), db, "altered", simple)
		m.change("ALTER TABLE $t ADD extra int DEFAULT 1, DROP other; INSERT INTO $t VALUES (3, 'c')")
		m.change("ALTER TABLE $t ALTER v TYPE varchar USING upper(v); INSERT INTO $t VALUES (4, 'd')")
		db.Run(t, "ALTER TABLE altered RENAME v TO w; INSERT INTO altered VALUES (5, 'e')")
		m.awaitOutput("job show altered", "failing", `column "v"`)
		m.change("ALTER TABLE $t RENAME w TO v")
	})

	t.Run("partitions", func(t *testing.T) {
		m := newMirror(owner.in(t), db, "parted", `CREATE TABLE $t (id int, v text) PARTITION BY RANGE (id);
			CREATE TABLE $t_low PARTITION OF $t FOR VALUES FROM (0) TO (10); ALTER TABLE $t_low REPLICA IDENTITY FULL;
			CREATE TABLE $t_high PARTITION OF $t DEFAULT; ALTER TABLE $t_high REPLICA IDENTITY FULL;
			INSERT INTO $t VALUES (1, 'a'), (2, 'b'), (11, 'c')`)
		m.change("UPDATE $t SET id = 12 WHERE id = 1")
		m.change("TRUNCATE $t_low") // PostgreSQL does not publish this
	})

	t.Run("duplicate rows in a view", func(t *testing.T) {
		u, random := owner.in(t), rand.New(rand.NewPCG(1, 2))
		db.Run(t, "CREATE TABLE bag (k int, n int); ALTER TABLE bag REPLICA IDENTITY FULL")
		const query = "SELECT k, count(*) AS c, sum(n) AS s, max(n) AS m FROM %s GROUP BY k"
		u.run("CREATE MATERIALIZED VIEW sums AS " + fmt.Sprintf(query, "'"+db.URL+"/bag' FOLLOW"))
		for step := range 60 {
			db.Run(t, fmt.Sprintf([]string{
				"INSERT INTO bag SELECT %d, %d FROM generate_series(1, 3)", "UPDATE bag SET k = %d WHERE n = %d",
				"DELETE FROM bag WHERE ctid = (SELECT min(ctid) FROM bag WHERE k = %d OR n = %d)",
			}[random.IntN(3)], random.IntN(4), random.IntN(4)))
			if step%20 == 19 {
				await(t, db.Run(t, fmt.Sprintf(query, "bag")+" ORDER BY k"), func() string {
					return u.rows("FROM sums SORT k")
				})
			}
		}
	})

	t.Run("tables that cannot be followed", func(t *testing.T) {
		u := owner.in(t)
		db.Run(t, "CREATE TABLE keyed (id int PRIMARY KEY); CREATE VIEW a_view AS SELECT 1")
		u.expectError("CREATE JOB j AS FROM '"+db.URL+"/keyed' FOLLOW INTO 'x.csv'",
			"ALTER TABLE keyed REPLICA IDENTITY FULL")
		u.expectError("FROM '"+db.URL+"/a_view' FOLLOW", "cannot be followed")
		u.expectError("FROM '"+db.URL+"' (query = 'SELECT 1') FOLLOW", "a query cannot be followed")
	})
}

func TestReplicationSlot(t *testing.T) {
	t.Parallel()
	db := services.StartPostgres(t, "fsync=off", "max_slot_wal_keep_size=2MB")
	u, _ := newCluster(t, 1, []string{db.URL})
	slots := func() string { return db.Run(t, "SELECT count(*) FROM pg_replication_slots") }
	m := newMirror(u, db, "watched", "CREATE TABLE $t AS SELECT 1 AS id, 'a' AS v")
	u.pause("watched")
	db.Run(t, "CREATE TABLE unrelated AS SELECT md5(i::text) FROM generate_series(1, 30000) i")
	u.awaitOutput("status", "watched", "can fill the database's disk")

	// The slot must advance even though its table is idle.
	end := strings.TrimSpace(db.Run(t, "SELECT pg_current_wal_flush_lsn()"))
	u.run("RESUME JOB watched")
	await(t, "t\n", func() string {
		return db.Run(t, "SELECT confirmed_flush_lsn >= '"+end+"' FROM pg_replication_slots")
	})

	u.pause("watched")
	await(t, "f\n", func() string { return db.Run(t, "SELECT active FROM pg_replication_slots") })
	db.Run(t, "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots; UPDATE watched SET id = 2")
	u.run("RESUME JOB watched")
	m.change("INSERT INTO $t VALUES (3, 'b')")

	db.Kill()
	u.run("DROP JOB watched")
	db.Start()
	await(t, "0\n", slots)
}
