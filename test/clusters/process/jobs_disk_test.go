package process

import (
	"os"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/internal/enginetest"
)

// TestJobsFullDisk: the disk of one server of three fills up. Queries that write have the copies elsewhere or say why not, those that
// read go on; nothing is half there, and with room again all is as it was.
func TestJobsFullDisk(t *testing.T) {
	long(t)
	t.Parallel()
	c := New(t, program(t), Options{Servers: 3, DiskBytes: 600 << 20}) // 256 MB of each are kept for the log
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
		case !strings.Contains(err.Error(), full.Name+": the disk has no room"):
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
