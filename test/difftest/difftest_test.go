package main

import (
	"bytes"
	"testing"

	"github.com/rainsql/rainsql/test/difftest/both"
)

// some returns the number of queries to run: n, or n/5 in short mode.
func some(n int) int {
	if testing.Short() {
		return n / 5
	}
	return n
}

// TestAgainstDuckDB runs about 1,500 random queries as both RQL and SQL, and the same number of
// SQL-only queries. The seeds are fixed so that the test is deterministic. Use "make differential"
// to try new queries.
func TestAgainstDuckDB(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, seed := range []uint64{1, 2, 3} {
		var out bytes.Buffer
		res, err := both.Run(both.Options{Queries: some(500), Seed: seed, MaxDiffs: 3, Workers: 2, Out: &out})
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range res.Reports {
			t.Errorf("%s", r)
		}
		if res.Agreed < res.Queries/2 {
			t.Errorf("seed %d: of %d queries only %d could be compared", seed, res.Queries, res.Agreed)
		}
		if res.SameText < res.Agreed/2 || res.SelectsAgreed < res.Selects/2 {
			t.Errorf("seed %d: only %d texts of %d, and %d of %d of SQL alone, ran as they are",
				seed, res.SameText, res.Agreed, res.SelectsAgreed, res.Selects)
		}
	}
}

// TestOnCluster also runs random queries on a three-server cluster.
func TestOnCluster(t *testing.T) {
	t.Chdir(t.TempDir())
	c, err := both.StartCluster(t.TempDir(), 3)
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := c.Close(); err != nil {
			t.Error(err)
		}
	}()
	var out bytes.Buffer
	res, err := both.Run(both.Options{Queries: some(250), Seed: 4, MaxDiffs: 3, Workers: 2, Cluster: c, Out: &out})
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range res.Reports {
		t.Errorf("%s", r)
	}
	if res.Agreed < res.Queries/2 {
		t.Errorf("of %d queries only %d could be compared", res.Queries, res.Agreed)
	}
}
