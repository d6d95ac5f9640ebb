package connect_test

import (
	"strings"
	"testing"

	"github.com/rainsql/rainsql/connect"
)

// TestOtherLayouts checks that the error for a layout mismatch describes the difference in the
// user's terms.
func TestOtherLayouts(t *testing.T) {
	usual := connect.TextLayout{Delimiter: ",", Quote: `"`, Header: true}
	with := func(change func(*connect.TextLayout)) connect.TextLayout {
		other := usual
		change(&other)
		return other
	}
	single := with(func(l *connect.TextLayout) { l.Delimiter = "\x1f" })
	for _, tc := range []struct {
		first, other connect.TextLayout
		want         string
	}{
		{usual, usual, ""},
		{usual, with(func(l *connect.TextLayout) { l.Delimiter = "" }), ""},
		{with(func(l *connect.TextLayout) { l.Delimiter = "" }), usual, ""},
		{usual, with(func(l *connect.TextLayout) { l.Delimiter = ";" }),
			`b.csv: this file has the delimiter ";", but a.csv has ","; FOLLOW reads all files of a glob with the same layout: set delimiter = …, or follow the files separately`},
		{usual, single, `b.csv: this file has one column and no delimiter, but a.csv has ",";`},
		{single, usual, `b.csv: this file has the delimiter ",", but a.csv has none;`},
		{usual, with(func(l *connect.TextLayout) { l.Quote = "'" }),
			`b.csv: this file has the quote character "'", but a.csv has "\"";`},
		{usual, with(func(l *connect.TextLayout) { l.Skip = 2 }),
			"b.csv: this file has 2 lines above the table, but a.csv has 0;"},
		{usual, with(func(l *connect.TextLayout) { l.Header = false }),
			"b.csv: this file appears to have no header, but a.csv has one;"},
		{with(func(l *connect.TextLayout) { l.Header = false }), usual,
			"b.csv: this file appears to have a header, but a.csv has none;"},
	} {
		err := tc.first.CheckSame("a.csv has", "b.csv", &tc.other)
		if tc.want == "" && err != nil || tc.want != "" && (err == nil || !strings.HasPrefix(err.Error(), tc.want)) {
			t.Errorf("%v, not %s", err, tc.want)
		}
	}
}

// TestAdaptTo checks that a layout adopts the nonstandard syntax of another file but keeps its own
// escape and comment characters.
func TestAdaptTo(t *testing.T) {
	odd := connect.TextLayout{Delimiter: ";", Odd: true, Blanks: true, Escape: `\`, Comment: "#", CommentGuessed: true}
	var plain connect.TextLayout
	if plain.AdaptTo(&odd); plain != odd {
		t.Errorf("a plain layout becomes %+v", plain)
	}
	own := odd
	if own.AdaptTo(&connect.TextLayout{Escape: "^", Comment: "%"}); own != odd {
		t.Errorf("an odd layout becomes %+v", own)
	}
}
