package pipelines

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/cluster/queryclient"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
	"github.com/rainsql/rainsql/test/services"
)

// BenchmarkPostgresToView measures the time from the start of an UPDATE in PostgreSQL until a query
// of a materialized view has returned the new total. The table has a million rows, and another
// connection updates 1,000 of them per second.
func BenchmarkPostgresToView(b *testing.B) {
	for _, servers := range []int{1, 3} {
		b.Run(fmt.Sprint("servers=", servers), func(b *testing.B) {
			db := services.StartPostgres(b)
			u, c := newCluster(b, servers, []string{db.URL})
			db.Run(b, `CREATE TABLE orders (id int PRIMARY KEY, customer int, amount int);
				INSERT INTO orders SELECT i, i % 1000, 0 FROM generate_series(0, 999999) i;
				ALTER TABLE orders REPLICA IDENTITY FULL`)
			u.run("CREATE MATERIALIZED VIEW totals AS SELECT customer, sum(amount) AS total FROM '" + db.URL +
				"/orders' FOLLOW GROUP BY customer")
			var load sync.WaitGroup
			ctx, stop := context.WithCancel(b.Context())
			defer load.Wait()
			defer stop()
			connect := func() func(sql string) {
				conn, err := pgconn.Connect(ctx, db.URL)
				check(b, err)
				b.Cleanup(func() { _ = conn.Close(context.Background()) })
				return func(sql string) {
					if err := conn.Exec(context.Background(), sql).Close(); err != nil {
						b.Error(err)
					}
				}
			}
			probe, background := connect(), connect()
			load.Go(func() {
				for ticker := time.Tick(20 * time.Millisecond); ctx.Err() == nil; <-ticker {
					first := 1000*rand.IntN(1000) + 1 + rand.IntN(900) // these updates never touch customer 0
					background(fmt.Sprintf("UPDATE orders SET amount = amount + 1 WHERE id BETWEEN %d AND %[1]d + 19", first))
				}
			})
			cl := c.Client()
			store := files.OpenStore(cl)
			b.Cleanup(func() { _ = store.Close() })
			total := func() string {
				cfg := engine.Config{Files: store, Remote: true, Run: queryclient.NewRunner(cl)}
				rows, err := enginetest.Run(b, cfg, nil, "probe", "SELECT total FROM totals WHERE customer = 0")
				check(b, err)
				return strings.TrimPrefix(rows, "total\n")
			}
			dir, err := queryclient.ContinuousJobs{Client: cl}.Folder(ctx, "totals")
			check(b, err)
			var latencies []float64
			for b.Loop() {
				time.Sleep(rand.N(50 * time.Millisecond))
				began, want := time.Now(), fmt.Sprintln(len(latencies)+1)
				probe("UPDATE orders SET amount = amount + 1 WHERE id = 0")
				// Querying in a tight loop would use half of a small machine's CPU time, so query
				// once per epoch.
				for seen := uint64(0); ; time.Sleep(2 * time.Millisecond) {
					checkpoint, err := store.Stat(ctx, dir+engine.ProgressFile)
					if check(b, err); checkpoint.Version != seen && total() == want {
						break
					}
					if seen = checkpoint.Version; time.Since(began) > patience {
						b.Fatal("the view has not changed")
					}
				}
				latencies = append(latencies, time.Since(began).Seconds()*1e3)
			}
			slices.Sort(latencies)
			b.ReportMetric(latencies[len(latencies)/2], "p50-ms")
			b.ReportMetric(latencies[len(latencies)*99/100], "p99-ms")
			b.ReportMetric(0, "ns/op")
		})
	}
}
