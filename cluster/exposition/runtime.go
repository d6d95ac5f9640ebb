package exposition

import (
	"runtime"
	"runtime/debug"
	"strconv"
	"time"
)

// Runtime writes Go runtime and process metrics. It uses the same names as the Prometheus Go
// client, so that existing dashboards work.
//
// Package runtime/metrics would avoid the brief stop-the-world pause of ReadMemStats, but importing
// it builds a table during program initialization.
func (p *Page) Runtime() {
	p.writeGCPauses()
	threads, _ := runtime.ThreadCreateProfile(nil)
	p.Gauge("go_goroutines", "Number of goroutines that currently exist.", float64(runtime.NumGoroutine()))
	p.Gauge("go_threads", "Number of OS threads created.", float64(threads))
	p.Gauge("go_sched_gomaxprocs_threads", "Maximum number of threads that can execute Go code simultaneously.",
		float64(runtime.GOMAXPROCS(0)))
	p.Gauge("go_gc_gomemlimit_bytes", "Soft memory limit of the Go runtime in bytes.",
		float64(debug.SetMemoryLimit(-1)))
	p.Gauges("go_info", "Go version.", "version", []Sample{{runtime.Version(), 1}})
	p.writeMemory()
	p.writeProcess()
}

// writeGCPauses writes a summary of garbage collection pauses.
func (p *Page) writeGCPauses() {
	const name = "go_gc_duration_seconds"
	gc := debug.GCStats{PauseQuantiles: make([]time.Duration, 5)}
	debug.ReadGCStats(&gc)
	p.writeHeader(name, "summary",
		"Garbage collection pause durations: quantiles of recent pauses, and the sum and count of all pauses.")
	for i, q := range gc.PauseQuantiles {
		p.writeLine(name, "quantile", strconv.FormatFloat(float64(i)/4, 'g', -1, 64), q.Seconds())
	}
	p.writeLine(name+"_sum", "", "", gc.PauseTotal.Seconds())
	p.writeLine(name+"_count", "", "", float64(gc.NumGC))
}

func (p *Page) writeMemory() {
	const prefix = "go_memstats_"
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	for _, g := range []struct {
		name, help string
		value      uint64
	}{
		{"alloc_bytes", "Bytes of allocated heap objects.", m.Alloc},
		{"heap_alloc_bytes", "Bytes of allocated heap objects; equal to go_memstats_alloc_bytes.", m.HeapAlloc},
		{"heap_objects", "Number of allocated heap objects.", m.HeapObjects},
		{"heap_inuse_bytes", "Bytes in heap spans that are in use.", m.HeapInuse},
		{"heap_idle_bytes", "Bytes in idle heap spans.", m.HeapIdle},
		{"heap_released_bytes", "Bytes of idle heap spans returned to the OS.", m.HeapReleased},
		{"heap_sys_bytes", "Bytes of heap memory obtained from the OS.", m.HeapSys},
		{"stack_inuse_bytes", "Bytes in use by goroutine stacks.", m.StackInuse},
		{"stack_sys_bytes", "Bytes of stack memory obtained from the OS, including thread stacks.", m.StackSys},
		{"mspan_inuse_bytes", "Bytes in use by mspan structures.", m.MSpanInuse},
		{"mspan_sys_bytes", "Bytes obtained from the OS for mspan structures.", m.MSpanSys},
		{"mcache_inuse_bytes", "Bytes in use by mcache structures.", m.MCacheInuse},
		{"mcache_sys_bytes", "Bytes obtained from the OS for mcache structures.", m.MCacheSys},
		{"buck_hash_sys_bytes", "Bytes used by the profiling bucket hash table.", m.BuckHashSys},
		{"gc_sys_bytes", "Bytes used for garbage collection metadata.", m.GCSys},
		{"other_sys_bytes", "Bytes used for other runtime allocations.", m.OtherSys},
		{"sys_bytes", "Total bytes obtained from the OS.", m.Sys},
		{"next_gc_bytes", "Target heap size of the next garbage collection in bytes.", m.NextGC},
	} {
		p.Gauge(prefix+g.name, g.help, float64(g.value))
	}
	p.Gauge(prefix+"last_gc_time_seconds", "End time of the last garbage collection in seconds since the Unix epoch.",
		float64(m.LastGC)/1e9)
	p.Counter(prefix+"alloc_bytes_total", "Total bytes allocated for heap objects, including freed objects.",
		float64(m.TotalAlloc))
	p.Counter(prefix+"mallocs_total", "Total number of heap objects allocated.", float64(m.Mallocs))
	p.Counter(prefix+"frees_total", "Total number of heap objects freed.", float64(m.Frees))
}
