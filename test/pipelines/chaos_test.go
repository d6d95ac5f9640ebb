package pipelines

import (
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/rainsql/rainsql/cluster/queryclient"
	"github.com/rainsql/rainsql/test/clusters/process"
	"github.com/rainsql/rainsql/test/services"
)

var chaos = flag.Duration("chaos", 0, "how long TestChaos kills processes; 0 skips it")

// These constants define the load in TestChaos. Each source receives 5,000 rows per second.
const (
	loadInterval = 100 * time.Millisecond
	rowsPerTick  = 500
	customers    = 1000
)

// TestChaos runs jobs between a real broker and a real database while it kills the servers, the
// leader, the broker and the database at random. At the end, the targets must match the results
// that PostgreSQL and this test compute from the final contents of the sources.
func TestChaos(t *testing.T) {
	if *chaos == 0 || services.KafkaJars() == "" {
		t.Skip("make pipelines-chaos runs this test")
	}
	k, db := services.StartKafka(t), services.StartPostgres(t)
	u, c := newCluster(t, 3, []string{k.URL, db.URL})
	orders := k.CreateTopic(t, "orders", 4)
	k.CreateTopic(t, "copied", 4)
	db.Run(t, `CREATE TABLE stock (id int PRIMARY KEY, shelf int, count int); ALTER TABLE stock REPLICA IDENTITY FULL;
		INSERT INTO stock SELECT i, i % 100, 0 FROM generate_series(0, 49999) i`)
	fromOrders := "FROM '" + orders + "' (columns = (id INT, customer INT, amount INT)) FOLLOW "
	jobs := map[string]string{
		"copied":   fromOrders + "FILTER amount % 2 = 0 INTO '" + k.URL + "/copied'",
		"appended": fromOrders + "INTO '" + db.URL + "/appended'",
		"totals": fromOrders + "AGGREGATE count(*) AS n, sum(amount) AS total BY customer INTO '" + db.URL +
			"/totals' (key = customer)",
		"shelves": "FROM '" + db.URL + "/stock' FOLLOW AGGREGATE count(*) AS n, sum(count) AS total BY shelf " +
			"FILTER total % 3 <> 0 INTO '" + k.URL + "/shelves' (key = shelf, format = 'csv')",
		"mirrored": "FROM '" + db.URL + "/stock' FOLLOW INTO '" + db.URL + "/mirrored' (key = id)",
	}
	for name, query := range jobs {
		u.run("CREATE JOB " + name + " AS " + query)
	}

	ticks, producer := int(*chaos/loadInterval), k.NewClient(t, kgo.DefaultProduceTopic("orders"),
		kgo.UnknownTopicRetries(-1))
	var load sync.WaitGroup
	load.Go(func() { runLoad(t, ticks, func(tick int) error { return produceOrders(t, producer, tick) }) })
	load.Go(func() { runLoad(t, ticks, func(tick int) error { return changeStock(db, tick) }) })
	killAtRandom(t, c, k, db)
	load.Wait()
	check(t, producer.Flush(t.Context()))

	began, cluster := time.Now(), queryclient.ContinuousJobs{Client: c.Client()}
	for name := range jobs {
		u.run("DROP JOB " + name + " DRAIN")
	}
	await(t, "[] <nil>", func() string {
		list, err := cluster.List(t.Context())
		return fmt.Sprint(list.GetJobs(), err)
	})
	t.Logf("the jobs were drained in %v", time.Since(began).Round(time.Second))

	input := k.Consume(t, "orders")
	if len(input) != ticks*rowsPerTick {
		t.Errorf("the broker has %d of %d orders", len(input), ticks*rowsPerTick)
	}
	copied, appended, totals := expectedFromOrders(t, input)
	for name, rows := range map[string][2]string{
		"copied":   {texts(k.Consume(t, "copied")), copied},
		"appended": {db.Run(t, "SELECT id, customer, amount FROM appended"), appended},
		"totals":   {db.Run(t, "SELECT customer, n, total FROM totals"), totals},
		"mirrored": {db.Run(t, "SELECT * FROM mirrored"), db.Run(t, "SELECT * FROM stock")},
		"shelves": {
			compacted(k.Consume(t, "shelves")),
			db.Run(t, "SELECT shelf, count(*), sum(count) FROM stock GROUP BY shelf HAVING sum(count) % 3 <> 0"),
		},
	} {
		got, want := strings.Count(rows[0], "\n"), strings.Count(rows[1], "\n")
		if t.Logf("%s: %d rows", name, got); sorted(rows[0]) != sorted(rows[1]) || want == 0 {
			t.Errorf("%s differs from the %d rows of the bounded answer", name, want)
		}
	}
	await(t, "0\n", func() string { return db.Run(t, "SELECT count(*) FROM pg_replication_slots") })
}

// runLoad calls a function once per tick. After an error, it retries and then catches up on the
// missed ticks.
func runLoad(t *testing.T, ticks int, send func(tick int) error) {
	began := time.Now()
	for tick := 0; tick < ticks && t.Context().Err() == nil; {
		time.Sleep(time.Until(began.Add(time.Duration(tick) * loadInterval)))
		if send(tick) == nil {
			tick++
		} else {
			time.Sleep(loadInterval)
		}
	}
}

func produceOrders(t *testing.T, producer *kgo.Client, tick int) error {
	for id := tick * rowsPerTick; id < (tick+1)*rowsPerTick; id++ {
		value := fmt.Appendf(nil, `{"id":%d,"customer":%d,"amount":%d}`, id, rand.IntN(customers), rand.IntN(1000))
		// the Kafka client retries on failure
		producer.Produce(t.Context(), &kgo.Record{Partition: int32(id % 4), Value: value}, nil)
	}
	return nil
}

// changeStock deletes 50 rows, inserts 50 rows and updates 400 rows.
func changeStock(db *services.Postgres, tick int) error {
	_, err := db.Try(fmt.Sprintf(`DELETE FROM stock WHERE id BETWEEN %[1]d AND %[1]d + 49;
		INSERT INTO stock SELECT i, i %% 100, 1 FROM generate_series(%[1]d + 50000, %[1]d + 50049) i ON CONFLICT DO NOTHING;
		UPDATE stock SET count = count + id %% 7 + 1 WHERE id BETWEEN %[2]d AND %[2]d + 399`,
		tick*50, tick*50+50+rand.IntN(49000)))
	return err
}

func killAtRandom(t *testing.T, c *process.Cluster, k *services.Kafka, db *services.Postgres) {
	type service interface {
		Kill()
		Start()
	}
	kills := map[string]int{}
	for end := time.Now().Add(*chaos); time.Now().Before(end); {
		time.Sleep(rand.N(15 * time.Second))
		victims := map[string]service{"server": c.Servers[rand.IntN(len(c.Servers))], "broker": k, "database": db}
		if leader := c.Leader(); leader != nil {
			victims["leader"] = leader
		}
		names := slices.Sorted(maps.Keys(victims))
		name := names[rand.IntN(len(names))]
		victims[name].Kill()
		time.Sleep(rand.N(4 * time.Second))
		victims[name].Start()
		c.WaitReady()
		kills[name]++
	}
	t.Logf("kills: %v", kills)
}

func expectedFromOrders(t *testing.T, input []*kgo.Record) (copied, appended, totals string) {
	var even, all, sums strings.Builder
	var count, total [customers]int
	for _, r := range input {
		var order struct{ ID, Customer, Amount int }
		if check(t, json.Unmarshal(r.Value, &order)); order.Amount%2 == 0 {
			fmt.Fprintf(&even, "%s\n", r.Value)
		}
		fmt.Fprintf(&all, "%d,%d,%d\n", order.ID, order.Customer, order.Amount)
		count[order.Customer]++
		total[order.Customer] += order.Amount
	}
	for customer, n := range count {
		if n > 0 {
			fmt.Fprintf(&sums, "%d,%d,%d\n", customer, n, total[customer])
		}
	}
	return even.String(), all.String(), sums.String()
}
