package json

import (
	"context"

	"github.com/rainsql/rainsql/connect/scan"
)

// LastWholeValueEnd returns the end of the last complete value that starts at or after the given
// offset in a JSON file. If there is no such value yet, it returns the offset unchanged. The offset
// must be 0 or the result of an earlier call. The maxBytes argument has the same meaning as for
// scan.RowEndFinder.LastRowEnd.
func LastWholeValueEnd(ctx context.Context, in scan.Input, from, maxBytes int64, display string) (to int64, err error) {
	f, base, err := documentFinderAt(in, from, display)
	if err != nil {
		return from, err
	}
	broken := false
	to, err = scan.WholeRowsEnd(ctx, in, display, base, from, maxBytes, func(data []byte) (pos, end int) {
		for {
			v, fault := f.next(data, pos, len(data), false)
			broken = broken || fault != nil
			if pos = v.next; !v.whole || fault != nil {
				return pos, end
			}
			end = v.end
		}
	})
	if broken && err == nil {
		return in.Size(), nil // let the reader report the syntax error
	}
	return to, err
}

// documentFinderAt returns a finder for the values that start at or after the given offset, and the
// position at which to start. That position is either just after the byte order mark or at the
// given offset. In the second case, the offset must be the end of a value.
func documentFinderAt(in scan.Input, from int64, display string) (f *documentFinder, begin int64, err error) {
	start, err := scan.TextStart(in, display)
	if err != nil || from <= start {
		return &documentFinder{}, start, err
	}
	return &documentFinder{state: resumed, slice: true}, from, nil
}
