package render

import (
	"slices"
	"testing"
)

func TestArrange(t *testing.T) {
	number := func(head, cells int) column { return column{head: head, cells: cells} }
	text := func(head, cells int) column { return column{head: head, cells: cells, truncatable: true} }
	for _, tt := range []struct {
		name   string
		cols   []column
		room   int
		shown  []int
		widths []int
	}{
		{"no bound", []column{number(3, 5), text(6, 300)}, 0, []int{0, 1}, []int{5, 300}},
		{"just fits", []column{number(3, 5), text(6, 10)}, 22, []int{0, 1}, []int{5, 10}},
		// The string column gets the remaining width: 80, minus 7 for the frame and 5 for the
		// number column.
		{"text is cut", []column{number(3, 5), text(6, 300)}, 80, []int{0, 1}, []int{5, 68}},
		// Columns of width 20 and 100 share 60 - 10 - 5 = 45, and the narrow column keeps its
		// width.
		{"the widest first", []column{text(1, 20), number(1, 5), text(1, 100)}, 60, []int{0, 1, 2}, []int{20, 5, 25}},
		// Two wide columns share 60 - 10 - 5 = 45 evenly, as 23 and 22.
		{"evenly", []column{text(1, 90), number(1, 5), text(1, 100)}, 60, []int{0, 1, 2}, []int{23, 5, 22}},
		{"a name longer than its numbers", []column{number(40, 5), number(3, 18)}, 40, []int{0, 1}, []int{15, 18}},
		// At the minimum width of 12, four columns need 4*15+1 = 61. Of the 50 available, the last
		// border takes 1 and the ellipsis takes 4, leaving 45 for three columns.
		{"columns left out", []column{text(1, 50), text(1, 50), text(1, 50), text(1, 50)}, 50, []int{0, 1, -1, 3},
			[]int{12, 12, 1, 12}},
		{"what is free is shared", []column{text(1, 50), text(1, 50), text(1, 50), text(1, 50)}, 40, []int{0, -1, 3},
			[]int{15, 1, 14}},
		{"one is always shown", []column{number(1, 18), number(1, 18), number(1, 18)}, 20, []int{0, -1}, []int{12, 1}},
		{"no columns", nil, 10, []int{}, []int{}},
		{"a very narrow terminal", []column{text(1, 30)}, 3, []int{0}, []int{1}},
	} {
		got := chooseLayout(tt.cols, tt.room)
		if !slices.Equal(got.shown, tt.shown) || !slices.Equal(got.widths, tt.widths) {
			t.Errorf("%s: %v, want %v %v", tt.name, got, tt.shown, tt.widths)
		}
	}
}

// A line never exceeds the terminal width, unless the terminal is too narrow for any layout.
func TestArrangeFits(t *testing.T) {
	for room := 12; room < 120; room++ {
		for n := 1; n < 12; n++ {
			cols := make([]column, n)
			for i := range cols {
				cols[i] = column{head: 1 + (i*7+n)%13, cells: (i*i*5 + n*3 + room) % 47, truncatable: i%3 != 0}
			}
			l := chooseLayout(cols, room)
			total := frameWidth(len(l.widths))
			for _, w := range l.widths {
				total += w
			}
			if total > room {
				t.Errorf("room %d, columns %v: %v takes %d", room, cols, l, total)
			}
		}
	}
}

func TestShorten(t *testing.T) {
	for _, tt := range []struct {
		text    string
		columns int
		want    string
		width   int
	}{
		{"abc", 3, "abc", 3},
		{"abcd", 3, "ab…", 3},
		{"日本語", 6, "日本語", 6},
		{"日本語", 5, "日本…", 5},
		{"日本語", 4, "日…", 3},                        // a wide character cannot be split
		{"e\u0301e\u0301", 2, "e\u0301e\u0301", 2}, // combining accents have no width
		{"👩‍👩‍👧x", 2, "…", 1},
		{"👩‍👩‍👧x", 3, "👩‍👩‍👧x", 3},
		{"abc", 1, "…", 1},
		{"abc", 0, "", 0},
	} {
		got, w := shorten(tt.text, tt.columns)
		if got != tt.want || w != tt.width {
			t.Errorf("%q in %d: %q %d, want %q %d", tt.text, tt.columns, got, w, tt.want, tt.width)
		}
	}
}
