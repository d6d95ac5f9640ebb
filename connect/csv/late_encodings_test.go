package csv_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/csv"
	"github.com/rainsql/rainsql/connect/internal/conntest"
)

// TestEncodingBehindHead puts the first non-UTF-8 text far past the sample. If Reading.Careful is
// set, the reader must detect the text's encoding, unless an option specifies the encoding.
func TestEncodingBehindHead(t *testing.T) {
	plain := strings.Repeat("1,"+strings.Repeat("x", 1000)+"\n", 300)
	for _, c := range []struct{ name, rows, encoding, want string }{
		{"Windows-1252", plain + "2,K\xF6ln\n", "", "Köln"},
		{"in a last line without its end", plain + "2,K\xF6ln", "", "Köln"},
		{"behind a long line", plain + "1," + strings.Repeat("x", 600_000) + "\n2,K\xF6ln\n", "", "Köln"},
		{"of no known encoding", plain + "2,K\xF6ln\n3,\x81\n2,K\xF6ln\n", "", "Köln"},
		{"named as UTF-8", plain + "2,K\xF6ln\n", "utf-8", "not valid UTF-8"},
	} {
		o := connect.Options{
			Encoding: c.encoding, PlanningNotes: connect.PlanningNotes{Reading: &connect.Reading{Careful: true}},
		}
		schema, got, err := read(t, "n,name\n"+c.rows, 0, o)
		if err != nil && !strings.Contains(err.Error(), c.want) ||
			err == nil && got.Rows[len(got.Rows)-1][1] != c.want {
			t.Errorf("%s: %v, %v", c.name, schema, err)
		}
	}
}

// TestOddTextAmongAllRows samples all rows of a file or stream. It checks that invalid UTF-8
// triggers replanning, even if it occurs in the first row of a batch.
func TestOddTextAmongAllRows(t *testing.T) {
	row := "1," + strings.Repeat("x", 30) + "\n"
	for _, stream := range []bool{false, true} {
		in := conntest.File{Data: []byte("n,name\n" + strings.Repeat(row, 8192) + "2,K\xF6ln\n"), Stream: stream}
		_, err := csv.Open(t.Context(), in, "t", "csv",
			connect.Options{PlanningNotes: connect.PlanningNotes{SampleAllRows: true}})
		if !errors.Is(err, connect.ErrOdd) || !stream && !strings.HasPrefix(err.Error(), "t:8194:") {
			t.Errorf("a stream: %t: %v", stream, err)
		}
	}
}
