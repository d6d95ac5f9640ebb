package main

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/node"
	"github.com/rainsql/rainsql/cluster/queryclient"
	"github.com/rainsql/rainsql/server"
)

// TestJobsOfOneFile concurrently creates two jobs through different servers. Both jobs write the
// same file, and the test checks that only one of them is kept.
func TestJobsOfOneFile(t *testing.T) {
	t.Parallel()
	addrs := serversWith(t, t.TempDir(), func(c *node.Config) {
		c.Streams, c.StreamFiles = idleLoop, server.Config{}.NodeConfig().StreamFiles
	}, "n1", "n2")
	const most = 6
	var work sync.WaitGroup
	var errs [most]error
	for i := range most {
		work.Go(func() {
			cl := client.New(client.Config{Addrs: []string{addrs[i%2]}})
			defer cl.Close()
			errs[i] = queryclient.ContinuousJobs{Client: cl}.Create(t.Context(), fmt.Sprint("j", i),
				"FROM 'a.csv' FOLLOW INTO $out", map[string]string{"out": "b.csv"}, nil)
		})
	}
	work.Wait()
	kept := ""
	for i, err := range errs {
		if err == nil {
			kept += fmt.Sprint("j", i)
		}
	}
	if len(kept) != 2 {
		t.Fatalf("%q of %d jobs are kept: %v", kept, most, errs)
	}
	for _, err := range errs {
		if want := "conflicts with job " + kept + ": both jobs write to 'b.csv'"; err != nil &&
			!strings.Contains(err.Error(), want) {
			t.Errorf("%v, not %q", err, want)
		}
	}
	cl := client.New(client.Config{Addrs: addrs})
	defer cl.Close()
	all := queryclient.ContinuousJobs{Client: cl}
	if err := all.Replace(t.Context(), kept, "FROM 'a.csv' FOLLOW AGGREGATE count(*) INTO 'b.csv'", nil,
		nil); err != nil {
		t.Error("a job is in its own way:", err)
	}
	if err := all.Create(t.Context(), "reader", "FROM '*.csv' FOLLOW INTO 'c/'", nil, nil); err == nil ||
		!strings.Contains(err.Error(), "snapshot = true") {
		t.Error("a job follows a table that is written anew:", err)
	}
	if tables, err := all.Tables(t.Context()); err != nil || tables["b.csv"] != kept {
		t.Error(tables, err)
	}
}
