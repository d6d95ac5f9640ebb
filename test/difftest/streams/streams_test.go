package main

import "testing"

// TestStreams runs a fixed set of queries. Use "make differential-streams" to try new ones.
func TestStreams(t *testing.T) {
	queries := 250
	if testing.Short() {
		queries = 30 // run fewer queries under the race detector
	}
	if err := run(options{seed: 1, queries: queries, maxDiffs: 3, out: t.Output()}); err != nil {
		t.Fatal(err)
	}
}
