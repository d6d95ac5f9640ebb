package process

import (
	"os"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/internal/enginetest"
)

// TestJobsFullDisk fills the disk of one of three servers. Queries that write must either place
// their replicas elsewhere or fail with a clear error, and reads must keep working. No partial
// output may appear, and the cluster must return to normal once there is space.
func TestJobsFullDisk(t *testing.T) {
	long(t)
	t.Parallel()
	// Each disk reserves 256 MB for the Raft log.
	c := New(t, program(t), Options{Servers: 3, DiskBytes: 600 << 20})
	q := newQuerying(t, c, 100_000)
	run := func() error {
		_, err := enginetest.Run(t, q.cfg, nil, "test.rql", adds)
		return err
	}
	if err := run(); err != nil {
		t.Fatal(err)
	}
	q.appended(1)
	full := c.Others(c.Leader())[0]
	ballast := fill(t, full.Dir)
	times := 1
	for range 3 {
		err := run()
		t.Log(err)
		switch {
		case err == nil:
			times++
		case !strings.Contains(err.Error(), full.Name+": the disk has no space for new blocks"):
			t.Errorf("it is not said whose disk is full: %v", err)
		}
		q.appended(times)
		for _, src := range asked[:4] {
			q.check(src)
		}
	}
	if err := os.Remove(ballast); err != nil {
		t.Fatal(err)
	}
	if err := run(); err != nil {
		t.Errorf("with room again: %v", err)
	}
	q.appended(times + 1)
}
