package clusters

import (
	"bytes"
	"context"
	"fmt"
	"sync"
	"testing"

	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/sdfs"
)

// TestBackup backs up a cluster during writes and restores the backup to another cluster. The files
// are written in identical pairs, so an inconsistent backup shows up as a mismatch.
func TestBackup(t *testing.T) {
	dir := t.TempDir()
	servers(t, 3, func(t *testing.T, c *Cluster) {
		s := files.OpenStore(c.Client(0))
		defer s.Close()
		big := random(1, 3<<20)
		put(t, s, "big", big)
		ctx, stop := context.WithCancel(t.Context())
		var load sync.WaitGroup
		for w := range 3 {
			load.Go(func() {
				for i := 0; ctx.Err() == nil; i++ {
					pair(ctx, s, fmt.Sprint("pair", w), random(uint64(i), 100+i%1000))
				}
			})
		}
		for range 3 {
			report, err := sdfs.Backup(t.Context(), s, sdfs.Config{Dir: dir}, sdfs.BackupOptions{})
			if err != nil {
				t.Fatal(err)
			}
			if report.Bytes < int64(len(big)) {
				t.Error(report)
			}
		}
		report, err := sdfs.Backup(t.Context(), s, sdfs.Config{Dir: dir}, sdfs.BackupOptions{})
		if err != nil || report.Copied >= int64(len(big)) {
			t.Error("all was copied again:", report, err)
		}
		stop()
		load.Wait()
	})
	servers(t, 3, func(t *testing.T, c *Cluster) {
		back, err := sdfs.Open(t.Context(), sdfs.Config{Dir: dir})
		if err != nil {
			t.Fatal(err)
		}
		defer back.Close()
		s := files.OpenStore(c.Client(1))
		defer s.Close()
		list, err := back.List(t.Context(), "")
		if err != nil || len(list) < 3 {
			t.Fatal(list, err)
		}
		report, err := s.Restore(t.Context(), back.Store, sdfs.RestoreOptions{})
		if err != nil || report.Files != len(list) {
			t.Fatal(report, err)
		}
		for _, info := range list {
			if !bytes.Equal(get(t, s, info.Name), get(t, back.Store, info.Name)) {
				t.Errorf("%s differs", info.Name)
			}
		}
		for w := range 3 {
			a, b := fmt.Sprintf("pair%d/a", w), fmt.Sprintf("pair%d/b", w)
			if _, err := s.Stat(t.Context(), a); err == nil && !bytes.Equal(get(t, s, a), get(t, s, b)) {
				t.Errorf("%s and %s are of two moments", a, b)
			}
		}
	})
}

// pair atomically appends the same data to two files.
func pair(ctx context.Context, s *sdfs.Store, name string, data []byte) {
	var list []*sdfs.Writer
	for _, part := range []string{"/a", "/b"} {
		w, err := s.Create(ctx, name+part, sdfs.Append)
		if err == nil {
			_, err = w.Write(data)
		}
		if err != nil {
			return
		}
		defer w.Abort() //nolint:errcheck // no-op after Commit
		list = append(list, w)
	}
	_ = s.Commit(ctx, list...) // expected to fail when the test ends
}
