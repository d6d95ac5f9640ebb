package governor

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"github.com/rainsql/rainsql/expr/vec/offheap"
)

// A process is what a governor measures. Only the governor's goroutine uses it.
type process interface {
	// measure returns the bytes in use, excluding garbage.
	measure() int64
	// collect may run a garbage collection, and reports whether it did. It skips the collection if
	// the last one was too recent, or if nothing has changed and isUrgent is false. The argument
	// named accounted is the total of all accounts.
	collect(accounted int64, isUrgent bool) bool
}

// executableBytes is the approximate resident size of the executable in a server.
const executableBytes = 28 << 20

// minCollectionPause is the minimum time between forced collections. The interval is extended if
// necessary, so that collections take at most a tenth of the time.
const minCollectionPause = 100 * time.Millisecond

// Indexes into goProcess.samples.
const (
	totalMetric = iota
	releasedMetric
	freeMetric
	objectsMetric
	liveMetric
	metricCount
)

// goProcess implements process for this process. Measuring it also adjusts the runtime's soft
// memory limit.
type goProcess struct {
	limit   int64
	samples [metricCount]metrics.Sample

	setsSoftLimit bool // false if the user has set GOMEMLIMIT
	originalLimit int64
	softLimit     int64

	resident       int64 // the last measurement, including garbage and free heap memory
	nextCollection time.Time
	lastCollected  [2]int64 // accounted and resident bytes after the last forced collection
}

func newGoProcess(limit int64) *goProcess {
	_, isSet := os.LookupEnv("GOMEMLIMIT")
	p := &goProcess{limit: limit, setsSoftLimit: !isSet, originalLimit: debug.SetMemoryLimit(-1)}
	p.samples[totalMetric].Name = "/memory/classes/total:bytes"
	p.samples[releasedMetric].Name = "/memory/classes/heap/released:bytes"
	p.samples[freeMetric].Name = "/memory/classes/heap/free:bytes"
	p.samples[objectsMetric].Name = "/memory/classes/heap/objects:bytes"
	p.samples[liveMetric].Name = "/gc/heap/live:bytes"
	return p
}

func (p *goProcess) restore() { debug.SetMemoryLimit(p.originalLimit) }

func (p *goProcess) measure() int64 {
	metrics.Read(p.samples[:])
	value := func(i int) int64 { return int64(p.samples[i].Value.Uint64()) }
	outside := offheap.MappedBytes() + executableBytes
	ofRuntime := value(totalMetric) - value(releasedMetric)
	needed := ofRuntime - value(freeMetric) - value(objectsMetric) + value(liveMetric)
	p.resident = ofRuntime + outside
	p.adjustSoftLimit(needed, outside)
	return needed + outside
}

// adjustSoftLimit sets the runtime's soft limit to the process limit minus the memory used outside
// the runtime. It always leaves some headroom above what the runtime needs, so that the collector
// does not run continuously.
func (p *goProcess) adjustSoftLimit(needed, outside int64) {
	const minRoom = 16 << 20
	wanted := max(p.limit-outside, needed+max(minRoom, needed/8))
	change := max(wanted-p.softLimit, p.softLimit-wanted)
	if p.setsSoftLimit && change > wanted/32 { // each change causes a stop-the-world pause
		p.softLimit = wanted
		debug.SetMemoryLimit(wanted)
	}
}

func (p *goProcess) collect(accounted int64, isUrgent bool) bool {
	began := time.Now()
	const granularity = 1 << 20
	isIdle := !isUrgent && p.lastCollected == [2]int64{accounted / granularity, p.resident / granularity}
	if began.Before(p.nextCollection) || isIdle && p.resident <= p.limit {
		return false
	}
	if p.resident > p.limit {
		debug.FreeOSMemory()
	} else {
		runtime.GC()
	}
	p.measure()
	p.lastCollected = [2]int64{accounted / granularity, p.resident / granularity}
	p.nextCollection = time.Now().Add(max(minCollectionPause, 9*time.Since(began)))
	return true
}
