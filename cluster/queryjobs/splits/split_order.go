package splits

import "slices"

// splitOrder decides which split of a scan each server gets next. A server receives splits in
// source order, but prefers local ones. No server skips a split that is local to it. As long as all
// servers keep requesting splits, one of them therefore eventually takes the first unassigned
// split. splitOrder performs no I/O and is not safe for concurrent use.
type splitOrder struct {
	local     []uint64 // per split, a bitmask of the servers that store it
	window    int
	next      []int // for each server, the split that follows the last one that it took
	taken     []bool
	firstFree int // index of the first unassigned split
	free      int // number of unassigned splits
}

// A server prefers local splits within a window that starts at the first unassigned split. The
// window narrows toward the end of the scan, so that no server is left with many splits that other
// servers skipped.
const (
	windowSplits = 1024
	windowBytes  = 16 << 26 // 16 blocks of the maximum size
)

// newSplitOrder returns a splitOrder for up to 64 servers. A split that is not local to any server
// is treated as local to all.
func newSplitOrder(servers int, localServers []uint64, window int) *splitOrder {
	o := &splitOrder{
		local: localServers, window: window, next: make([]int, servers), taken: make([]bool, len(localServers)),
		free: len(localServers),
	}
	for i, n := range localServers {
		if n == 0 {
			localServers[i] = ^uint64(0)
		}
	}
	if o.isAllLocal() {
		o.window = 0
	}
	return o
}

// isAllLocal reports whether every split is local to every server, in which case locality is
// irrelevant.
func (o *splitOrder) isAllLocal() bool {
	all := uint64(1)<<len(o.next) - 1
	return !slices.ContainsFunc(o.local, func(n uint64) bool { return n&all != all })
}

// takeNext assigns the next split to a server. It returns -1 if none is left for that server.
func (o *splitOrder) takeNext(server int) int {
	mine := uint64(1) << server
	end := o.windowEnd()
	other := -1
	for i := max(o.firstFree, o.next[server]); i < len(o.local) && (i < end || other < 0); i++ {
		switch {
		case o.taken[i]:
		case o.local[i]&mine != 0:
			return o.assign(server, i)
		case other < 0:
			other = i
		}
	}
	if other < 0 {
		return -1
	}
	return o.assign(server, other)
}

func (o *splitOrder) windowEnd() int {
	return min(len(o.local), o.firstFree+1+min(o.window, o.free*3/4))
}

func (o *splitOrder) assign(server, at int) int {
	o.taken[at], o.next[server] = true, at+1
	o.free--
	for o.firstFree < len(o.taken) && o.taken[o.firstFree] {
		o.firstFree++
	}
	return at
}
