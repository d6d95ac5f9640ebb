package splits

import "math/bits"

// countAssignment assigns each split of a scan to a server, which counts the split's quotes and
// lines in advance. This matters when splits are read out of order. A reader would otherwise wait a
// long time for the counts of earlier splits that nobody has read yet.
type countAssignment struct {
	order    *splitOrder
	server   []int // for each split, the server that counts it
	assigned []int // for each server, the end of the range of splits assigned to it so far
}

// splitsPerCounter is the number of consecutive splits that one server counts, provided that those
// splits are stored on the same servers. It equals the number of splits in a block.
const splitsPerCounter = 64

func newCountAssignment(o *splitOrder) *countAssignment {
	c := &countAssignment{order: o, server: make([]int, len(o.local)), assigned: make([]int, len(o.next))}
	busy := make([]int, len(o.next))
	for i, n := range o.local {
		if i%splitsPerCounter > 0 && n == o.local[i-1] {
			c.server[i] = c.server[i-1]
		} else {
			c.server[i] = leastBusyServer(busy, n)
		}
		busy[c.server[i]]++
	}
	return c
}

// leastBusyServer returns the candidate with the least work.
func leastBusyServer(busy []int, candidates uint64) int {
	best := -1
	for n := candidates; n != 0; n &= n - 1 {
		if at := bits.TrailingZeros64(n); at < len(busy) && (best < 0 || busy[at] < busy[best]) {
			best = at
		}
	}
	return max(best, 0)
}

// takeAssigned returns the splits that a server should count now. These are the server's share of
// the current window of splits, excluding splits that were already assigned to the server or are
// being read.
func (c *countAssignment) takeAssigned(server int) []int {
	var list []int
	end := c.order.windowEnd()
	for i := max(c.assigned[server], c.order.firstFree); i < end; i++ {
		if c.server[i] == server && !c.order.taken[i] {
			list = append(list, i)
		}
	}
	c.assigned[server] = max(c.assigned[server], end)
	return list
}
