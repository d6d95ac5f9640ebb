package scan_test

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/connect/scan"
)

// zeros is a file of zero bytes that is unreadable beyond a given offset.
type zeros struct{ size, readable int64 }

func (z zeros) ReadAt(p []byte, off int64) (int, error) {
	if off+int64(len(p)) > z.readable {
		return 0, io.ErrUnexpectedEOF
	}
	return len(p), nil
}
func (z zeros) Size() int64 { return z.size }
func (zeros) Forget(int64)  {}
func (zeros) Close() error  { return nil }

// TestWholeRowsEnd checks that a large file is scanned in chunks, each starting at the first
// unconsumed byte, and that chunks grow to fit a long row.
func TestWholeRowsEnd(t *testing.T) {
	const chunk = scan.ChunkBytes
	gone := errors.New("the caller has gone")
	for name, tc := range map[string]struct {
		size, readable, begin, from, maxBytes int64
		// The field named left is the number of bytes that belong to an incomplete row at the end
		// of each chunk. The field named open is how many of those bytes are consumed.
		left, open int
		want       int64
		pieces     []int64
		err        string
	}{
		"several pieces": {
			size: 2*chunk + 100, readable: 1 << 40, left: 10, want: 2*chunk + 90, pieces: []int64{chunk, chunk, 120},
		},
		"not from the beginning": {
			size: 2*chunk + 100, readable: 1 << 40, begin: 100, from: 200, left: 10, want: 2*chunk + 90,
			pieces: []int64{chunk, chunk, 20},
		},
		"no more than is asked for": {
			size: 5 * chunk, readable: 1 << 40, from: 5, maxBytes: chunk + 1, left: 10, want: 2*chunk - 20,
			pieces: []int64{chunk, chunk},
		},
		"exactly what is asked for": {
			size: 5 * chunk, readable: 1 << 40, maxBytes: chunk - 10, left: 10, want: chunk - 10,
			pieces: []int64{chunk},
		},
		"no whole row": {
			size: 3 * chunk, readable: 1 << 40, from: 7, left: 1 << 40, want: 7, pieces: []int64{chunk, 3 * chunk},
		},
		"a row without an end": {
			size: 300 * chunk, readable: 1 << 40, from: 7, left: 1 << 40, want: 300 * chunk,
			pieces: []int64{chunk, 4 * chunk, 16 * chunk, 64 * chunk, 256 * chunk},
		},
		"a piece of an open row": {
			size: 2 * chunk, readable: 1 << 40, from: 7, left: 1 << 40, open: 1 << 40, want: 7,
			pieces: []int64{chunk, chunk},
		},
		"an unreadable piece": {
			size: 3 * chunk, readable: 2 * chunk, left: 10, pieces: []int64{chunk, chunk},
			err: "f: read failed: unexpected EOF",
		},
		"nothing": {},
	} {
		var pieces []int64
		got, err := scan.WholeRowsEnd(t.Context(), zeros{tc.size, tc.readable}, "f", tc.begin, tc.from, tc.maxBytes,
			func(data []byte) (pos, end int) {
				pieces = append(pieces, int64(len(data)))
				end = max(0, len(data)-tc.left)
				return min(len(data), end+tc.open), end
			})
		if got != tc.want || !slices.Equal(pieces, tc.pieces) || (err == nil) != (tc.err == "") ||
			err != nil && !strings.Contains(err.Error(), tc.err) {
			t.Errorf("%s: up to %d, by pieces of %d, %v; want %d, %d, %q",
				name, got, pieces, err, tc.want, tc.pieces, tc.err)
		}
	}
	ctx, cancel := context.WithCancelCause(t.Context())
	got, err := scan.WholeRowsEnd(ctx, zeros{3 * chunk, 1 << 40}, "f", 0, 3, 0, func(data []byte) (pos, end int) {
		cancel(gone)
		return len(data), len(data)
	})
	if got != 3 || !errors.Is(err, gone) {
		t.Errorf("cancelled: %d, %v", got, err)
	}
}
