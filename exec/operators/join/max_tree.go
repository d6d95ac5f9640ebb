package join

// maxTree is a list of numbers in which those that are large enough are found
// without looking at each. levels[0] is the list; a number of the next level is
// the greatest of maxTreeFan of the one below.
type maxTree struct{ levels [][]int32 }

// maxTreeFan numbers fill a line of the processor's cache.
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

// nextAtLeast is the first position from at on whose number is at least minValue; end if there is none.
func (t maxTree) nextAtLeast(at, end int, minValue int32) int {
	level, span := 0, 1 // a number of the level stands for span positions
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
