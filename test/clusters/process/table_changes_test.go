package process

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
)

// TestConcurrentChangesWithKills has clients record numbered changes in one table while servers are
// killed. An acknowledged change must be there exactly once, and any other at most once.
func TestConcurrentChangesWithKills(t *testing.T) {
	if *chaos == 0 {
		t.Parallel()
	}
	c := New(t, program(t), Options{Servers: 3, Args: []string{"--profile", "local"}})
	var addresses []string
	for _, s := range c.Servers {
		addresses = append(addresses, s.HTTPAddr())
	}
	run := func(server int, query string) (rows [][][]byte, err error) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		conn, err := pgconn.Connect(ctx, "postgres://me@"+addresses[server]+"/db?sslmode=disable")
		if err != nil {
			return nil, err
		}
		defer conn.Close(ctx)
		results, err := conn.Exec(ctx, query).ReadAll()
		if err != nil {
			return nil, err
		}
		return results[len(results)-1].Rows, nil
	}
	const create = "CREATE TABLE t (id INT PRIMARY KEY, log TEXT); INSERT INTO t VALUES (-1, ''), (-2, '')"
	if _, err := run(0, create); err != nil {
		t.Fatal(err)
	}

	statements := []string{
		"UPDATE t SET log = log || ' %d' WHERE id = -1",
		"UPDATE t SET log = log || ' %d' WHERE id = -1",
		"INSERT INTO t VALUES (-2, ' %d') ON CONFLICT (id) DO UPDATE SET log = t.log || excluded.log",
		"INSERT INTO t VALUES (%d, ' %[1]d')",
	}
	var (
		clients      sync.WaitGroup
		next, done   atomic.Int64
		stop         atomic.Bool
		acknowledged sync.Map
	)
	defer clients.Wait()
	defer stop.Store(true)
	for i, statement := range statements {
		clients.Go(func() {
			for server := i % 3; !stop.Load(); {
				n := next.Add(1)
				if _, err := run(server, fmt.Sprintf(statement, n)); err != nil {
					server = (server + 1) % 3
					time.Sleep(20 * time.Millisecond)
					continue
				}
				acknowledged.Store(fmt.Sprint(n), true)
				done.Add(1)
			}
		})
	}
	awaitProgress := func() {
		goal := done.Load() + 10
		c.WaitUntil("the clients make progress", 2*time.Minute, func() string {
			if done.Load() < goal {
				return "too few changes"
			}
			return ""
		})
	}
	kills, rnd := 0, rand.New(rand.NewPCG(1, 0))
	again(t, func(*testing.T) {
		for _, victim := range []*Server{c.Leader(), c.Servers[rnd.IntN(3)]} {
			if awaitProgress(); victim != nil {
				victim.Kill()
				kills++
				awaitProgress()
				victim.Start()
				c.WaitReady()
			}
		}
	})
	stop.Store(true)
	clients.Wait()

	rows, err := run(0, "SELECT log FROM t")
	if err != nil {
		t.Fatal(err)
	}
	applied := map[string]bool{}
	for _, row := range rows {
		for _, n := range strings.Fields(string(row[0])) {
			if applied[n] {
				t.Errorf("change %s was applied twice", n)
			}
			applied[n] = true
		}
	}
	for n := range acknowledged.Range {
		if !applied[n.(string)] {
			t.Errorf("change %s was lost", n)
		}
	}
	t.Logf("%d kills, %d changes acknowledged, %d applied", kills, done.Load(), len(applied))
}
