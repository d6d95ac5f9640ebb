package engine_test

import (
	"encoding/csv"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/test/disks"
	"github.com/rainsql/rainsql/test/objectstore"
)

// rowsOf returns the sorted rows of several CSV files with the same header.
func rowsOf(t *testing.T, files map[string]string) []string {
	t.Helper()
	rows := []string{}
	for name, text := range files {
		all, err := csv.NewReader(strings.NewReader(text)).ReadAll()
		if err != nil || len(all) < 2 {
			t.Errorf("%s is not whole, or has no rows: %q, %v", name, text, err)
			continue
		}
		for _, row := range all[1:] {
			rows = append(rows, strings.Join(row, "\x00"))
		}
	}
	slices.Sort(rows)
	return rows
}

// TestStreamIntoObjects crashes a stream that writes to an object store and drops some of the
// object store's responses. The objects must end up with the rows of the bounded query, each
// exactly once.
func TestStreamIntoObjects(t *testing.T) {
	t.Chdir(t.TempDir())
	rnd := rand.New(rand.NewPCG(15, 16))
	size := events(t, rnd, 120)
	cuts := randomCuts(rnd, size)
	rounds := 8
	if testing.Short() {
		rounds = 4
	}
	for _, q := range []struct{ verbs, into string }{
		{"FILTER n > 3 TRANSFORM k, text, n", "INTO 's3://b/out/' (format = 'csv', roll = '0s')"},
		{"TRANSFORM k, n", "INTO 's3://b/out/{k}/' (format = 'csv', roll = '1KB')"},
		{"AGGREGATE count(*) AS c, sum(n) AS s BY k", "INTO 's3://b/out/table.csv' (roll = '0s')"},
	} {
		whole := disks.New()
		if err := run(Store(whole), "FROM './ev.csv' "+q.verbs+" INTO 'whole.csv'"); err != nil {
			t.Fatal(err)
		}
		want := rowsOf(t, map[string]string{"whole.csv": contents(t, whole)["whole.csv"]})
		for round := range rounds {
			seed := rnd.Uint64()
			t.Run(q.verbs, func(t *testing.T) {
				t.Parallel() // most of the time is spent in retry backoff
				streamIntoFailingObjects(t, rand.New(rand.NewPCG(seed, uint64(round))), cuts, round,
					q.verbs, q.into, want)
			})
		}
	}
}

// streamIntoFailingObjects runs a stream to completion and compares the rows in the objects with
// the expected rows.
func streamIntoFailingObjects(
	t *testing.T, rnd *rand.Rand, cuts []int64, round int, verbs, into string, want []string,
) {
	objects, disk, crashes := objectstore.Start(t), disks.New(), 0
	var mu sync.Mutex
	objects.Before = func(_ http.ResponseWriter, r *http.Request) (answered, dropAnswer bool) {
		mu.Lock()
		defer mu.Unlock()
		return false, r.Method != http.MethodGet && rnd.IntN(8) == 0
	}
	for {
		mu.Lock()
		at, restart := disk.Ops()+1+rnd.IntN(150), rnd.Uint64()
		mu.Unlock()
		if crashes < 5 {
			disk.SetHook(func(op disks.Op) disks.Fault {
				return disks.Fault{Stop: op.N == at, Done: round%2 == 0, Tear: op.Len / 2}
			})
		}
		cfg := engine.WithCuts(Store(disk), func(string) []int64 { return slices.Clone(cuts) })
		cfg.External = places.NewExternalClients(external.Access{Getenv: objects.Getenv})
		err := run(cfg, "SET checkpoint_interval = 0s; FROM './ev.csv' FOLLOW EVENT TIME ts WATERMARK 5s "+verbs+" "+into)
		disk = disk.Restart(round%3 == 0, restart)
		if err == nil {
			break
		}
		if crashes++; crashes > 8 {
			t.Fatal(err)
		}
	}
	if got := rowsOf(t, objects.Objects("b/")); !slices.Equal(got, want) {
		t.Fatalf("%s, round %d, %d crashes: %d rows, want %d\n%q\n%q",
			into, round, crashes, len(got), len(want), got, want)
	}
	for name := range contents(t, disk) {
		if strings.Contains(name, "outbox") {
			t.Errorf("%s is left in the outbox", name)
		}
	}
}
