package csv_test

import (
	"strings"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/csv"
	"github.com/rainsql/rainsql/connect/internal/conntest"
)

// TestWholeRowsOfRewrittenText checks that no row is considered complete until the header is
// complete.
func TestWholeRowsOfRewrittenText(t *testing.T) {
	written := &connect.TextLayout{Delimiter: ",", Quote: `"`, Header: true, Odd: true, Comment: "#"}
	for text, want := range map[string]string{"": "", "# first\n": "", "# first\na,b\n1,2\n3": "# first\na,b\n1,2\n"} {
		to, err := csv.WholeRowsEndRewritten(t.Context(), conntest.File{Data: []byte(text)}, 0, 0, "t", "csv", written)
		if err != nil || text[:to] != want {
			t.Errorf("%q: %q, %v", text, text[:to], err)
		}
	}
}

// TestEscapeOfLaterRows checks that the escape option applies to appended rows even if no earlier
// row uses it.
func TestEscapeOfLaterRows(t *testing.T) {
	src, err := open(t, "a,b\n1,2\n", connect.Options{Escape: ptr(`\`)})
	if err != nil {
		t.Fatal(err)
	}
	defer src.Close()
	if w, err := src.Written(); err != nil || !w.Odd || w.Escape != `\` {
		t.Errorf("%+v, %v", w, err)
	}
}

func TestRowEndFinderWithWrongOption(t *testing.T) {
	_, err := csv.NewRowEndFinder("t", "csv", connect.Options{Delimiter: ptr("ab")})
	if err == nil || !strings.HasPrefix(err.Error(), "t: delimiter = 'ab' is not a single byte") {
		t.Error(err)
	}
}
