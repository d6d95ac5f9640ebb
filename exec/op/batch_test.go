package op

import (
	"errors"
	"testing"

	"github.com/rainsql/rainsql/expr"
)

// tenthLines maps row i to line 10*i.
type tenthLines struct{}

func (tenthLines) Locate(row int) (string, int64) { return "a.csv", 10 * int64(row) }

// Locate adds the line number to a row error, unless the row is outside the batch.
func TestLocate(t *testing.T) {
	whole, chosen := &Batch{Origin: tenthLines{}}, &Batch{Origin: tenthLines{}, OriginRows: []int32{4, 7}}
	for _, c := range []struct {
		b    *Batch
		row  int
		want string
	}{
		{whole, 0, "a.csv:0: wrong"}, {whole, 3, "a.csv:30: wrong"}, {whole, -1, "wrong"},
		{chosen, 1, "a.csv:70: wrong"}, {chosen, 2, "wrong"}, {&Batch{}, 1, "wrong"},
	} {
		if got := c.b.Locate(&expr.RowError{Row: c.row, Err: errors.New("wrong")}).Error(); got != c.want {
			t.Errorf("row %d of %+v: %s, want %s", c.row, c.b, got, c.want)
		}
	}
}
