package namespace

import (
	"flag"
	"fmt"
	"io"
	"runtime"
	"testing"
	"time"
)

var scaleFiles = flag.Int("scale-files", 0, "how many files the measurement of scale has (0: it is left out)")

// TestScale measures the cost of a namespace with many small files, which every server holds in
// memory.
func TestScale(t *testing.T) {
	if *scaleFiles == 0 {
		t.Skip("make scale runs it")
	}
	var before, after runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	s, index := New(), uint64(0)
	began := time.Now()
	const batch, perFolder = 1000, 10_000
	for done := 0; done < *scaleFiles; done += batch {
		list := make([]Entry, batch)
		for i := range list {
			n := done + i
			b := Block{ID: BlockID{byte(n), byte(n >> 8), byte(n >> 16), byte(n >> 24), 1}, Length: 100, CRC: uint32(n)}
			list[i] = Entry{
				Kind: Create, Name: fmt.Sprintf("logs/2026/%06d/part-%08d.jsonl", n/perFolder, n),
				Blocks: []Block{b}, Lease: 1,
			}
		}
		index++
		if index == 1 {
			s, _ = Apply(s, index, Entry{Kind: LeaseOpen, Lease: 1, Until: 1 << 60})
			index++
		}
		var res []Result
		if s, res = ApplyAll(s, index, list, nil); res[0].Err != nil {
			t.Fatal(res[0].Err)
		}
	}
	took := time.Since(began)
	runtime.GC()
	runtime.ReadMemStats(&after)
	files := float64(s.Len())
	t.Logf("%d files: %.0f bytes of memory each, %.1f µs to make one",
		s.Len(), float64(after.HeapAlloc-before.HeapAlloc)/files, float64(took.Microseconds())/files)
	began = time.Now()
	found := 0
	for range s.Files(fmt.Sprintf("logs/2026/%06d/", *scaleFiles/perFolder/2)) {
		found++
	}
	t.Logf("a folder of %d files is listed in %v", found, time.Since(began))
	began = time.Now()
	r, w := io.Pipe()
	go func() { w.CloseWithError(s.Snapshot(w)) }()
	size, err := io.Copy(io.Discard, r)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("a snapshot has %.0f bytes for each file, and takes %v", float64(size)/files, time.Since(began))
}
