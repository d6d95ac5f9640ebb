package aggregates

import (
	"cmp"
	"slices"
)

// selectNth partitions vals around the k-th smallest value, which it moves to index k and returns.
// It uses quickselect and falls back to sorting if the pivots are consistently bad. vals must not
// contain NaN.
func selectNth[T cmp.Ordered](vals []T, k int) T {
	lo, hi := 0, len(vals)-1
	for rounds := 0; hi-lo > 32; rounds++ {
		if rounds > 60 {
			break // the pivots are bad, so fall back to sorting, which has a better worst case
		}
		pivot := median(vals[lo], vals[lo+(hi-lo)/2], vals[hi])
		i, j := lo, hi
		for i <= j {
			for vals[i] < pivot {
				i++
			}
			for vals[j] > pivot {
				j--
			}
			if i <= j {
				vals[i], vals[j] = vals[j], vals[i]
				i++
				j--
			}
		}
		switch {
		case k <= j:
			hi = j
		case k >= i:
			lo = i
		default:
			return vals[k]
		}
	}
	slices.Sort(vals[lo : hi+1])
	return vals[k]
}

func median[T cmp.Ordered](a, b, c T) T { return max(min(a, b), min(max(a, b), c)) }
