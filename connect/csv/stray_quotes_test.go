package csv_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/csv"
	"github.com/rainsql/rainsql/connect/internal/conntest"
)

// TestStrayQuotes inserts one misplaced quote at a random offset in a file that is read without
// layout detection, and checks the line number and the message of the error.
func TestStrayQuotes(t *testing.T) {
	r := rand.New(rand.NewPCG(61, 62))
	for n := range 150 {
		bad, rows := 1+r.IntN(600), 601+r.IntN(50)
		kind := n % 4
		var text strings.Builder
		text.WriteString("a,b,c\n")
		line, at := 2, 0
		for i := range rows {
			row := fmt.Sprintf("%d,%s,x%s\n", i,
				[]string{"plain", `"quoted, text"`, "\"two\nlines\"", `"say ""hi"""`, ""}[r.IntN(5)],
				strings.Repeat("y", r.IntN(70)))
			if i == bad {
				row = fmt.Sprintf(map[int]string{
					0: "%d,pla\"in,x\n", 1: "%d,\"quoted\"text,x\n", 2: "%d,plain,x\"\n", 3: "%d,plain,\"x\n",
				}[kind], i)
				at = line
			}
			line += strings.Count(row, "\n")
			if text.WriteString(row); i == bad && kind == 3 { // later rows would be part of the unterminated field
				break
			}
		}
		want := fmt.Sprintf("t:%d: %s", at,
			[]string{
				"unexpected quote in the middle of a field", "unexpected text after a closing quote",
				"unexpected quote in the middle of a field", "unterminated quoted field",
			}[kind])
		for _, size := range []int64{0, 1000 + int64(r.IntN(5000))} {
			src, err := csv.Open(t.Context(), conntest.File{Data: []byte(text.String())}, "t", "csv",
				connect.Options{PlanningNotes: connect.PlanningNotes{UsualLayout: true}})
			if err == nil {
				_, err = conntest.Read(src, size, memory.DefaultAllocator, conntest.Columns(src), 0)
				_ = src.Close()
			}
			if err == nil || !strings.HasPrefix(err.Error(), want) {
				t.Errorf("%d, row %d in splits of %d: %v, want %s", n, bad, size, err, want)
			}
		}
	}
}
