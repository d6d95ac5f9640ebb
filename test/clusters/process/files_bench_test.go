package process

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/sdfs"
)

// BenchmarkFiles measures the file store on three local servers that share one disk and the CPUs.
// It measures writing and reading a large file, with a plain disk write as a baseline, and 100-byte
// appends from one and from many writers. Run it with "make bench-files".
func BenchmarkFiles(b *testing.B) {
	c := New(b, program(b), Options{Servers: 3})
	const size = 256 << 20
	data := make([]byte, 1<<20)
	_, _ = rand.NewChaCha8([32]byte{1}).Read(data)
	open := func(b *testing.B) *sdfs.Store {
		cl := c.Client(0)
		s := files.OpenStore(cl)
		b.Cleanup(func() {
			_ = s.Close()
			cl.Close()
		})
		return s
	}
	b.Run("disk", func(b *testing.B) { // baseline: one synced write to the local disk
		b.SetBytes(size)
		for range b.N {
			writeDisk(b, data, size)
		}
	})
	b.Run("put", func(b *testing.B) {
		s := open(b)
		b.SetBytes(size)
		for i := range b.N {
			putFile(b, s, fmt.Sprint("put/", i), data, size)
		}
	})
	b.Run("get", func(b *testing.B) {
		s := open(b)
		putFile(b, s, "get", data, size)
		b.SetBytes(size)
		b.ResetTimer()
		for range b.N {
			f, err := s.OpenFile(b.Context(), "get")
			if err != nil {
				b.Fatal(err)
			}
			if n, err := io.CopyBuffer(onlyWriter{io.Discard}, io.NewSectionReader(f, 0, f.Size()),
				make([]byte, 1<<20)); err != nil || n != size {
				b.Fatal(n, err)
			}
			_ = f.Close()
		}
	})
	for _, writers := range []int{1, 8, 64, 256} {
		b.Run(fmt.Sprint("append/writers=", writers), func(b *testing.B) {
			stores := make([]*sdfs.Store, min(writers, 8))
			for i := range stores {
				stores[i] = open(b)
			}
			b.ResetTimer()
			appendAll(b, stores, writers)
			b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "appends/s")
		})
	}
}

// BenchmarkRefill measures how fast a server with a wiped disk fetches its blocks from the other
// servers.
func BenchmarkRefill(b *testing.B) {
	c := New(b, program(b), Options{Servers: 3, Args: []string{"--repair-mb", "100000"}})
	s := files.OpenStore(c.Client(0))
	b.Cleanup(func() { _ = s.Close() })
	data := make([]byte, 1<<20)
	_, _ = rand.NewChaCha8([32]byte{1}).Read(data)
	for i := range 4 {
		putFile(b, s, fmt.Sprint(i), data, 256<<20)
	}
	var bytes int64
	for range b.N {
		b.StopTimer()
		one := c.Servers[2]
		one.Kill()
		c.WaitUntil("it is down", time.Minute, func() string { // the name cannot be reused until the old node is down
			for _, n := range c.Servers[0].Nodes() {
				if n.GetName() == one.Name && n.GetStatus() == "active" {
					return "it is not"
				}
			}
			return ""
		})
		if err := os.RemoveAll(one.Dir); err != nil {
			b.Fatal(err)
		}
		b.StartTimer()
		one.Start()
		// The server is ready only once it has all of its blocks.
		c.WaitUntil("it has what belongs to it", time.Minute, func() string {
			if st, err := one.Status(); err != nil || !st.GetReady() {
				return "not yet"
			}
			return ""
		})
		b.StopTimer()
		paths, err := filepath.Glob(filepath.Join(one.Dir, "blocks", "*"))
		if err != nil {
			b.Fatal(err)
		}
		for _, p := range paths {
			if info, err := os.Stat(p); err == nil {
				bytes += info.Size()
			}
		}
	}
	b.ReportMetric(float64(bytes)/1e6/b.Elapsed().Seconds(), "MB/s")
}

type onlyWriter struct{ io.Writer }

func putFile(b *testing.B, s *sdfs.Store, name string, data []byte, size int) {
	b.Helper()
	w, err := s.Create(b.Context(), name, sdfs.Replace)
	if err != nil {
		b.Fatal(err)
	}
	for n := 0; n < size; n += len(data) {
		if _, err := w.Write(data); err != nil {
			b.Fatal(err)
		}
	}
	if err := w.Commit(b.Context()); err != nil {
		b.Fatal(err)
	}
}

// appendAll performs b.N appends in total, spread across the writers.
func appendAll(b *testing.B, stores []*sdfs.Store, writers int) {
	b.Helper()
	line := make([]byte, 100)
	var work sync.WaitGroup
	for w := range writers {
		work.Go(func() {
			for i := w; i < b.N; i += writers {
				if err := stores[w%len(stores)].Append(context.Background(), fmt.Sprint("log", writers),
					line); err != nil {
					b.Error(err)
					return
				}
			}
		})
	}
	work.Wait()
}
