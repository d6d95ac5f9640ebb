package sqlgen

import (
	"math/rand/v2"
	"slices"
)

// choices records the random decisions of a generator. Replaying the decisions reproduces a query,
// and using fewer or smaller decisions produces a smaller query. A decision of 0 always selects the
// simplest option, and all decisions after the last recorded one are 0.
type choices struct {
	rng  *rand.Rand // nil when replaying recorded decisions
	made []int
	at   int
}

// n chooses one of k options.
func (c *choices) n(k int) int {
	if c.at == len(c.made) {
		v := 0
		if c.rng != nil {
			v = c.rng.IntN(k)
		}
		c.made = append(c.made, v)
	}
	v := c.made[c.at] % k
	c.at++
	return v
}

// chance returns true with probability 1/k.
func (c *choices) chance(k int) bool { return c.n(k) == k-1 }

func pick[T any](c *choices, list ...T) T { return list[c.n(len(list))] }

// Smaller shrinks the query as far as possible while the "keep" predicate returns true. The budget
// limits the number of candidates that it tries.
func (q *Query) Smaller(budget int, keep func(*Query) bool) *Query {
	for size := len(q.made) / 2; size >= 1 && budget > 0; {
		changed := false
		for at := 0; at < len(q.made) && budget > 0; {
			cut := slices.Delete(slices.Clone(q.made), at, min(at+size, len(q.made)))
			zero := slices.Clone(q.made)
			for i := at; i < min(at+size, len(zero)); i++ {
				zero[i] = 0
			}
			taken := false
			for _, made := range [][]int{cut, zero} {
				c := q.from(made)
				if len(c.Text) >= len(q.Text) {
					continue
				}
				if budget--; keep(c) {
					q, taken, changed = c, true, true
					break
				}
			}
			if !taken {
				at += size
			}
		}
		if !changed || size > 1 {
			if size == 1 {
				break
			}
			size /= 2
		}
	}
	return q
}
