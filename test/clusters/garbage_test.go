package clusters

import (
	"bytes"
	"fmt"
	"io"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/internal/race"
	"github.com/rainsql/rainsql/sdfs"
)

// skipHours skips the test if the race detector is enabled. It is for tests that wait for leases to
// expire. Their other code paths are covered under the race detector by other tests.
func skipHours(t *testing.T) {
	t.Helper()
	if race.Enabled {
		t.Skip("an hour of heartbeats takes half a minute of the race detector's")
	}
}

// TestRemoved checks that the blocks of a removed file are deleted from all disks, but not while a
// reader has the file open, even across a leader change.
func TestRemoved(t *testing.T) {
	skipHours(t)
	five(t, func(t *testing.T, c *Cluster) {
		s := files.OpenStore(c.Client())
		defer s.Close()
		want := random(9, 2<<20)
		put(t, s, "a", want)
		put(t, s, "b", []byte("small"))
		reader := files.OpenStore(c.Client(1, 2, 3))
		defer reader.Close()
		f, err := reader.OpenFile(t.Context(), "a")
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range []string{"a", "b"} {
			if err := s.Remove(t.Context(), name); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(3 * time.Minute)
		c.Leader().Kill() // the pins are lost, because they are kept only in the leader's memory
		time.Sleep(3 * time.Minute)
		got, err := io.ReadAll(io.NewSectionReader(f, 0, f.Size()))
		if err != nil || !bytes.Equal(got, want) {
			t.Fatal("what is being read has gone: ", err)
		}
		if err := f.Close(); err != nil {
			t.Error(err)
		}
		for _, server := range c.Servers {
			if server.Node() == nil {
				server.Start()
			}
		}
		took := c.WaitUntil("no disk has anything", 2*time.Hour, func() bool {
			return c.Leader() != nil && c.strays() == 0
		})
		t.Logf("gone %v after the reader", took)
	})
}

// TestAbandoned checks that the blocks of a writer that disappears are deleted after its lease
// expires.
func TestAbandoned(t *testing.T) {
	long(t)
	skipHours(t)
	servers(t, 3, func(t *testing.T, c *Cluster) {
		cl := c.Client()
		s := files.OpenStore(cl)
		w, err := s.Create(t.Context(), "never", sdfs.MustNotExist)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := w.Write(random(1, files.ClientBlockBytes+1<<20)); err != nil {
			t.Fatal(err)
		}
		time.Sleep(10 * time.Second)
		if c.strays() == 0 {
			t.Fatal("nothing was written yet")
		}
		cl.Close() // the writer can no longer reach the cluster
		took := c.WaitUntil("no disk has anything", 2*time.Hour, func() bool { return c.strays() == 0 })
		t.Logf("gone after %v", took)
		_ = w.Abort()
		_ = s.Close()
	})
}

// TestMergedInBackground checks that many small appends are merged into a few blocks without
// changing the contents.
func TestMergedInBackground(t *testing.T) {
	servers(t, 3, func(t *testing.T, c *Cluster) {
		s := files.OpenStore(c.Client())
		defer s.Close()
		var want []byte
		for i := range 600 {
			line := fmt.Appendf(nil, "%d\n", i)
			want = append(want, line...)
			if err := s.Append(t.Context(), "log", line); err != nil {
				t.Fatal(err)
			}
		}
		c.WaitUntil("they are merged", 10*time.Minute, func() bool {
			info, err := s.Stat(t.Context(), "log")
			return err == nil && info.Blocks < 100
		})
		if got := get(t, s, "log"); !bytes.Equal(got, want) {
			t.Error("other content")
		}
		c.WaitUntil("the small blocks are gone", 3*time.Hour, func() bool { return c.strays() == 0 })
	})
}
