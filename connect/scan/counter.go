package scan

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"slices"
	"sync"
)

// A Counter counts how often a particular byte occurs between a fixed starting offset and any later
// offset. The starting offset is typically the start of a file or slice. Split readers publish
// their counts so that each range is counted only once. The Counter itself reads any range that no
// reader has announced. It is safe for concurrent use.
type Counter struct {
	in io.ReaderAt
	c  byte

	mu      sync.Mutex
	known   []knownCount            // sorted by offset; the first entry is the starting offset
	pending map[int64]*countedRange // keyed by end offset
}

// A knownCount is the number of occurrences of the counted byte before an offset.
type knownCount struct{ off, count int64 }

// A countedRange is a range of the file that a reader is counting or has counted.
type countedRange struct {
	from  int64
	count int64
	owner int           // number of readers that have announced the range and not withdrawn it
	done  chan struct{} // closed when the range is counted or all readers have withdrawn
	ready bool
}

// NewCounter returns a Counter that counts the byte c in the file, starting at the given offset.
func NewCounter(in io.ReaderAt, c byte, from int64) *Counter {
	return &Counter{in: in, c: c, known: []knownCount{{off: from}}, pending: map[int64]*countedRange{}}
}

// Announce declares that the caller will publish or withdraw the count for a range.
func (k *Counter) Announce(from, to int64) {
	k.mu.Lock()
	defer k.mu.Unlock()
	s := k.pending[to]
	if s == nil {
		s = &countedRange{from: from, done: make(chan struct{})}
		k.pending[to] = s
	}
	if s.from == from {
		s.owner++
	}
}

// Publish records the count for a range.
func (k *Counter) Publish(from, to, count int64) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if i, ok := k.find(from); ok {
		k.recordRowsBefore(to, k.known[i].count+count)
	}
	if s := k.pending[to]; s != nil && s.from == from && !s.ready {
		s.count, s.ready = count, true
		close(s.done)
	}
}

// Withdraw cancels an announcement. It must be called after every Announce, even if Publish was
// called. If the range was not published, a goroutine waiting for it counts the range itself.
func (k *Counter) Withdraw(from, to int64) {
	k.mu.Lock()
	defer k.mu.Unlock()
	s := k.pending[to]
	if s == nil || s.from != from {
		return
	}
	if s.owner--; s.owner == 0 && !s.ready {
		delete(k.pending, to)
		close(s.done)
	}
}

// Before returns the number of occurrences before offset off, which must not precede the starting
// offset. It waits for announced ranges and reads the others.
func (k *Counter) Before(ctx context.Context, off int64) (int64, error) {
	for {
		st := k.sumKnownRanges(off)
		switch {
		case st.ok:
			return st.count, nil
		case st.wait != nil:
			select {
			case <-st.wait:
			case <-ctx.Done():
				return 0, context.Cause(ctx)
			}
		default:
			n, err := Count(ctx, k.in, k.c, st.from.off, st.to)
			if err != nil {
				return 0, err
			}
			if st.to == off {
				k.remember(off, st.from.off, st.from.count+n)
				return st.from.count + n, nil
			}
			k.mu.Lock()
			k.recordRowsBefore(st.to, st.from.count+n)
			k.mu.Unlock()
		}
	}
}

// minRememberedDistance is the minimum spacing of cached offsets that are not range boundaries. It
// limits the size of the cache, since line numbers may be requested for any number of rows with
// errors.
const minRememberedDistance = 64 << 10

func (k *Counter) remember(off, from, count int64) {
	if off-from < minRememberedDistance {
		return
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.recordRowsBefore(off, count)
}

// A countState is the result of looking up the count at an offset. It holds the count itself, a
// channel to wait on, or a range that must be read first.
type countState struct {
	ok    bool
	count int64
	wait  <-chan struct{}
	from  knownCount
	to    int64
}

// sumKnownRanges walks backward from off over counted ranges until it reaches a known offset.
func (k *Counter) sumKnownRanges(off int64) countState {
	k.mu.Lock()
	defer k.mu.Unlock()
	sum, at := int64(0), off
	for {
		i, ok := k.find(at)
		if ok {
			if at != off {
				k.recordRowsBefore(off, k.known[i].count+sum)
			}
			return countState{ok: true, count: k.known[i].count + sum}
		}
		s := k.pending[at]
		switch {
		case s == nil:
			return countState{from: k.known[i-1], to: at}
		case !s.ready:
			return countState{wait: s.done}
		}
		sum += s.count
		at = s.from
	}
}

// find returns the index of off in k.known, or the index at which to insert it.
func (k *Counter) find(off int64) (int, bool) {
	if last := len(k.known) - 1; off > k.known[last].off {
		return last + 1, false
	}
	return slices.BinarySearchFunc(k.known, off, func(p knownCount, off int64) int { return cmp.Compare(p.off, off) })
}

func (k *Counter) recordRowsBefore(offset, rowsBefore int64) {
	if i, ok := k.find(offset); !ok {
		k.known = slices.Insert(k.known, i, knownCount{offset, rowsBefore})
	}
}

// Count reads a range and returns the number of occurrences of the byte c in that range.
func Count(ctx context.Context, in io.ReaderAt, c byte, from, to int64) (int64, error) {
	n := int64(0)
	err := eachPiece(ctx, in, from, to, func(part []byte) bool {
		n += int64(bytes.Count(part, []byte{c}))
		return true
	})
	return n, err
}

// pieceBytes is the read size used for counting.
const pieceBytes = 256 << 10

// eachPiece reads a range in chunks and calls f for each, until f returns false.
func eachPiece(ctx context.Context, in io.ReaderAt, from, to int64, f func([]byte) (more bool)) error {
	buf := make([]byte, min(pieceBytes, max(to-from, 0)))
	for more := true; more && from < to; {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		part := buf[:min(int64(len(buf)), to-from)]
		got, err := in.ReadAt(part, from)
		more = f(part[:got])
		from += int64(got)
		if got < len(part) {
			return err
		}
	}
	return nil
}
