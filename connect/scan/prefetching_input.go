package scan

// A PrefetchingInput is an Input with high read latency, such as a remote file. Prefetch declares a
// range that will be read sequentially, so that the input can read ahead.
type PrefetchingInput interface {
	Input
	Prefetch(from, to int64)
}

// prefetchSplitBytes is the split size for a PrefetchingInput.
const prefetchSplitBytes = 8 * ChunkBytes

// Prefetch calls in.Prefetch if the input is a PrefetchingInput.
func Prefetch(in Input, from, to int64) {
	if p, ok := in.(PrefetchingInput); ok {
		p.Prefetch(from, to)
	}
}
