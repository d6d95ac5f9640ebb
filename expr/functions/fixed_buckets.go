package functions

import (
	"time"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/vec"
)

// ordinaryMicros bounds the timestamps and widths for which bucket arithmetic cannot overflow.
const ordinaryMicros = 1 << 60

// withFixedBuckets adds a fast path to a time_bucket kernel, for a constant width that does not
// depend on the calendar. The fast path reuses the previous row's bucket when possible.
func withFixedBuckets(z *text.Zone, general kernel) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		times := fixed[int64](c.args[1])
		if !c.args[0].IsConstant || times.mask == 0 || !times.None() {
			return general(c)
		}
		w := intervalIn(c.args[0])(0)
		const maxDays = ordinaryMicros / usDay / 2
		if w.Months != 0 || w.Days < 0 || int64(w.Days) > maxDays || w.Nanoseconds < 0 ||
			z.Location != time.UTC && w.Nanoseconds == 0 {
			return general(c)
		}
		width := uint64(int64(w.Days)*usDay + w.Nanoseconds/1000)
		b := vec.NewUnclearedBuilder[int64](c.mem, c.t.Arrow(), c.n)
		defer b.Release()
		var start int64
		for i, t := range times.v {
			if i == 0 || uint64(t-start) >= width {
				next, err := timeBucket(w, arrow.Timestamp(t))
				if err != nil || t < -ordinaryMicros || t > ordinaryMicros {
					return general(c)
				}
				start = int64(next)
			}
			b.Values[i] = start
		}
		return b.Finish(), nil
	}
}
