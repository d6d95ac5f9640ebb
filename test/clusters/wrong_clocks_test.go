package clusters

import (
	"bytes"
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/sdfs"
)

// TestWrongClocks runs three servers under load and moves one clock an hour forward and another an
// hour back, regardless of which server leads. No acknowledged append may be lost or duplicated, a
// slow write must keep its blocks, and unreferenced blocks must still be deleted.
func TestWrongClocks(t *testing.T) {
	servers(t, 3, func(t *testing.T, c *Cluster) {
		s := files.OpenStore(c.Client(0))
		defer s.Close()
		big := random(1, files.ClientBlockBytes+400_000)
		w, err := s.Create(t.Context(), "big", sdfs.MustNotExist)
		if err == nil {
			_, err = w.Write(big[:files.ClientBlockBytes])
		}
		if err != nil {
			t.Fatal(err)
		}
		ctx, stop := context.WithCancel(t.Context())
		var load sync.WaitGroup
		defer load.Wait()
		defer stop()
		var logs [3]bytes.Buffer
		for i := range logs {
			own := files.OpenStore(c.Client(i))
			defer own.Close()
			load.Go(func() {
				for n := 0; ctx.Err() == nil; n++ {
					line := fmt.Appendf(nil, "line %d\n", n)
					if err := own.Append(t.Context(), fmt.Sprint("log", i), line); err != nil {
						t.Errorf("append %d of %d: %v", n, i, err)
						return
					}
					logs[i].Write(line)
					time.Sleep(time.Second)
				}
			})
		}
		for round := range 6 {
			for i, server := range c.Servers {
				server.SetClock(time.Duration((i+round)%3-1) * time.Hour)
			}
			time.Sleep(3 * time.Minute)
			if err := c.Leader().Node().Coordinator().HandOver(t.Context()); err != nil {
				t.Error(err)
			}
			time.Sleep(10 * time.Second)
		}
		if _, err = w.Write(big[files.ClientBlockBytes:]); err == nil {
			err = w.Commit(t.Context())
		}
		if err != nil {
			t.Fatal("the slow writer:", err)
		}
		stop()
		load.Wait()
		if !bytes.Equal(get(t, s, "big"), big) {
			t.Error("the file that took long differs")
		}
		for i := range logs {
			if got := get(t, s, fmt.Sprint("log", i)); !bytes.Equal(got, logs[i].Bytes()) {
				t.Errorf("log%d has %d bytes, and %d were acknowledged", i, len(got), logs[i].Len())
			}
		}
		if err := s.Remove(t.Context(), "big"); err != nil {
			t.Fatal(err)
		}
		c.WaitUntil("the blocks of the removed file are gone", 2*time.Hour, func() bool { return c.strays() == 0 })
	})
}
