package exposition

import (
	"slices"
	"strconv"
	"sync"
)

// A Histogram counts observations, such as durations, in buckets. It is safe for concurrent use.
type Histogram struct {
	bounds []float64 // inclusive upper bounds, in ascending order

	mu     sync.Mutex
	counts []uint64 // one per bound, plus one for +Inf
	sum    float64
}

// NewHistogram returns a histogram with the given bucket bounds, which must be in ascending order.
func NewHistogram(bounds ...float64) *Histogram {
	return &Histogram{bounds: bounds, counts: make([]uint64, len(bounds)+1)}
}

// Observe adds a value to the histogram.
func (h *Histogram) Observe(value float64) {
	i, _ := slices.BinarySearch(h.bounds, value)
	h.mu.Lock()
	defer h.mu.Unlock()
	h.counts[i]++
	h.sum += value
}

// Histogram writes the cumulative bucket counts, the sum and the count of h.
func (p *Page) Histogram(name, help string, h *Histogram) {
	h.mu.Lock()
	counts, sum := slices.Clone(h.counts), h.sum
	h.mu.Unlock()
	p.writeHeader(name, "histogram", help)
	total := uint64(0)
	for i, n := range counts {
		bound := "+Inf"
		if i < len(h.bounds) {
			bound = strconv.FormatFloat(h.bounds[i], 'g', -1, 64)
		}
		total += n
		p.writeLine(name+"_bucket", "le", bound, float64(total))
	}
	p.writeLine(name+"_sum", "", "", sum)
	p.writeLine(name+"_count", "", "", float64(total))
}
