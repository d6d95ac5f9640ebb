package join

// A maxTree finds the elements of a list that are at least a given value, without scanning the
// whole list. levels[0] is the list. Each element of a higher level is the maximum of maxTreeFan
// elements of the level below.
type maxTree struct{ levels [][]int32 }

// maxTreeFan is the fan-out of the tree, chosen so that one node fills a cache line.
const maxTreeFan = 16

func newMaxTree(list []int32) maxTree {
	t := maxTree{levels: [][]int32{list}}
	for len(list) > maxTreeFan {
		above := make([]int32, 0, (len(list)+maxTreeFan-1)/maxTreeFan)
		for from := 0; from < len(list); from += maxTreeFan {
			most := list[from]
			for _, v := range list[from:min(from+maxTreeFan, len(list))] {
				most = max(most, v)
			}
			above = append(above, most)
		}
		t.levels, list = append(t.levels, above), above
	}
	return t
}

// nextAtLeast returns the first position in [at, end) whose value is at least minValue, or end if
// there is no such position.
func (t maxTree) nextAtLeast(at, end int, minValue int32) int {
	level, span := 0, 1 // each element of the level covers span positions
	for at*span < end {
		if t.levels[level][at] >= minValue {
			if level == 0 {
				return at
			}
			level, span, at = level-1, span/maxTreeFan, at*maxTreeFan
			continue
		}
		for at++; at%maxTreeFan == 0 && level+1 < len(t.levels); at /= maxTreeFan {
			level, span = level+1, span*maxTreeFan
		}
	}
	return end
}

func (t maxTree) bytes() int64 {
	var n int64
	for _, l := range t.levels {
		n += 4 * int64(cap(l))
	}
	return n
}
