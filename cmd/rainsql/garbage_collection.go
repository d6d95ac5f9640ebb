package main

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

// Columns and hash tables are allocated outside the Go heap, so the heap is small and the default
// GOGC would trigger about 100 collections per second. A higher GOGC is used until the live heap
// exceeds smallHeap.
const (
	smallHeap       = 16 << 20
	rareCollection  = 400 // GOGC percentage
	usualCollection = 100
)

// heapWatcher adjusts GOGC after each garbage collection. Nothing keeps a reference to the watcher,
// so its finalizer runs after every collection.
type heapWatcher struct {
	percent int
	live    [1]metrics.Sample
}

// reduceGCFrequency makes garbage collection less frequent while the heap is small. It does nothing
// if GOGC is set.
func reduceGCFrequency() {
	if _, isSet := os.LookupEnv("GOGC"); isSet {
		return
	}
	c := &heapWatcher{percent: rareCollection}
	c.live[0].Name = "/gc/heap/live:bytes"
	debug.SetGCPercent(c.percent)
	runtime.SetFinalizer(c, (*heapWatcher).adjustPercent)
}

func (c *heapWatcher) adjustPercent() {
	metrics.Read(c.live[:])
	percent := rareCollection
	if c.live[0].Value.Uint64() > smallHeap {
		percent = usualCollection
	}
	if percent != c.percent {
		c.percent = percent
		debug.SetGCPercent(percent)
	}
	runtime.SetFinalizer(c, (*heapWatcher).adjustPercent)
}
