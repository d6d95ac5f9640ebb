package render

import (
	"slices"

	"github.com/rainsql/rainsql/expr/types"
)

// minColumnWidth is the narrowest width to which names and strings are truncated.
const minColumnWidth = 12

// column holds the display widths that determine a column's layout.
type column struct {
	head        int  // width of the name or type, whichever is wider
	cells       int  // width of the widest value
	truncatable bool // values can be truncated, unlike numbers
}

// fullWidth returns the width at which nothing is truncated.
func (c column) fullWidth() int { return max(1, c.head, c.cells) }

// minWidth returns the narrowest usable width. Below it, the column is omitted instead of
// truncated.
func (c column) minWidth() int {
	if c.truncatable {
		return min(c.fullWidth(), minColumnWidth)
	}
	return max(1, c.cells, min(c.head, minColumnWidth))
}

// canBeCut reports whether values of type t may be truncated.
func canBeCut(t types.Type) bool {
	switch t.Kind {
	case types.String, types.Bytes, types.List, types.Struct:
		return true
	}
	return false
}

// A layout specifies which columns are shown and their widths.
type layout struct {
	shown  []int // column indexes; -1 marks the omitted columns
	widths []int // width of each shown column
}

func (l layout) hasAllColumns() bool { return !slices.Contains(l.shown, -1) }

// frameWidth returns the total width of the borders and padding in a line with that many columns.
func frameWidth(columns int) int { return 3*columns + 1 }

// chooseLayout fits the columns into maxWidth. A maxWidth of 0 means no limit.
func chooseLayout(cols []column, maxWidth int) layout {
	all := layout{shown: make([]int, len(cols)), widths: make([]int, len(cols))}
	total := frameWidth(len(cols))
	least := total
	for i, c := range cols {
		all.shown[i], all.widths[i] = i, c.fullWidth()
		total += c.fullWidth()
		least += c.minWidth()
	}
	switch {
	case maxWidth <= 0 || total <= maxWidth:
		return all
	case least > maxWidth && len(cols) > 1:
		return omitMiddle(cols, maxWidth)
	}
	all.widths = shareWidth(cols, maxWidth-frameWidth(len(cols)))
	return all
}

// omitMiddle returns a layout that omits columns from the middle.
func omitMiddle(cols []column, maxWidth int) layout {
	left := maxWidth - frameWidth(1) - 1 - 3 // reserve space for the ellipsis column and its borders
	var front, back []int
	next := [2]int{0, len(cols) - 1}
	for side, stuck := 0, 0; stuck < 2 && next[0] <= next[1]; side = 1 - side {
		c := next[side]
		need := cols[c].minWidth() + 3
		if c == 0 {
			need -= 3 // already counted in the frame
		}
		if need > left && len(front) > 0 {
			stuck++
			continue
		}
		left -= need
		stuck = 0
		if side == 0 {
			front = append(front, c)
			next[0]++
		} else {
			back = append(back, c)
			next[1]--
		}
	}
	slices.Reverse(back)
	shown := slices.Concat(front, []int{-1}, back)
	kept := make([]column, len(shown))
	for i, c := range shown {
		if kept[i] = (column{head: 1}); c >= 0 {
			kept[i] = cols[c]
		}
	}
	return layout{shown: shown, widths: shareWidth(kept, maxWidth-frameWidth(len(shown)))}
}

// shareWidth distributes maxWidth among the columns. It caps all columns at the largest common
// width for which the total fits, but never makes a column narrower than its minimum.
func shareWidth(cols []column, maxWidth int) []int {
	widths := make([]int, len(cols))
	at := func(bound int) (sum int) {
		for i, c := range cols {
			widths[i] = max(c.minWidth(), min(c.fullWidth(), bound))
			sum += widths[i]
		}
		return sum
	}
	low, high := 0, max(maxWidth, 0)
	for low < high {
		if mid := (low + high + 1) / 2; at(mid) <= maxWidth {
			low = mid
		} else {
			high = mid - 1
		}
	}
	rest := maxWidth - at(low)
	for i, c := range cols { // distribute the remainder, one cell per column
		if rest > 0 && widths[i] == low && c.fullWidth() > low {
			widths[i]++
			rest--
		}
	}
	if rest < 0 && len(cols) > 0 { // a single column on a very narrow terminal
		widths[0] = max(1, widths[0]+rest)
	}
	return widths
}
