package bench

import (
	"database/sql"
	"testing"
	"time"

	_ "github.com/rainsql/rainsql/sqldriver"
)

// BenchmarkSmallInserts times 1,000 single-row INSERTs into an empty table and into a table of ten
// million rows. It alternates between the tables, so that both see the same machine load.
func BenchmarkSmallInserts(b *testing.B) {
	const existing, inserts = 10_000_000, 1000
	for name, constraint := range map[string]string{"plain": "", "primary-key": "PRIMARY KEY"} {
		b.Run(name, func(b *testing.B) {
			db, err := sql.Open("rainsql", b.TempDir())
			if err != nil {
				b.Fatal(err)
			}
			defer db.Close()
			exec := func(query string, args ...any) time.Duration {
				began := time.Now()
				if _, err := db.Exec(query, args...); err != nil {
					b.Fatal(err)
				}
				return time.Since(began)
			}
			var empty, large time.Duration
			for b.Loop() {
				columns := "(id BIGINT " + constraint + ", amount DOUBLE, note TEXT)"
				exec("CREATE OR REPLACE TABLE small " + columns + "; CREATE OR REPLACE TABLE large " + columns)
				exec("INSERT INTO large SELECT i, i * 0.25, 'note ' || i FROM range(?) AS r (i)", existing)
				for i := range inserts {
					empty += exec("INSERT INTO small VALUES (?, 1.5, 'new')", existing+i)
					large += exec("INSERT INTO large VALUES (?, 1.5, 'new')", existing+i)
				}
			}
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(empty.Seconds()/float64(b.N), "s-empty")
			b.ReportMetric(large.Seconds()/float64(b.N), "s-large")
			b.ReportMetric(float64(large)/float64(empty), "ratio")
		})
	}
}
