package grep

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// TestWithin checks that searching with Options.Within is equivalent to searching a file that
// contains only the included lines, apart from line numbers. Lines that start with + are included,
// lines that start with - are excluded, and other lines are treated like the previous line.
func TestWithin(t *testing.T) {
	rnd := rand.New(rand.NewPCG(1, 2))
	words := []string{"error", "all is well", "", "error again", strings.Repeat("long ", 100)}
	for round := range 200 {
		var all, some strings.Builder
		var numbers []int64
		in, lines := false, 1+rnd.IntN(3000)
		for n := range lines {
			sign := []string{"+", "-", "", "", ""}[rnd.IntN(5)]
			if sign != "" {
				in = sign == "+"
			}
			line := sign + words[rnd.IntN(len(words))]
			if round%50 == 0 && n%1000 == 0 {
				line += strings.Repeat("x", window+rnd.IntN(100))
			}
			all.WriteString(line + "\n")
			if in {
				some.WriteString(line + "\n")
				numbers = append(numbers, int64(n+1))
			}
		}
		o := Options{
			Invert: rnd.IntN(4) == 0, Count: rnd.IntN(4) == 0, Numbers: rnd.IntN(2) == 0,
			Before: rnd.IntN(3) * rnd.IntN(2), After: rnd.IntN(3) * rnd.IntN(2),
			Max: int64(rnd.IntN(2) * rnd.IntN(100)),
		}
		search := func(text string, o Options) (list []string, count int64) {
			r, err := Compile(Pattern{Text: "error"})
			if err != nil {
				t.Fatal(err)
			}
			count, err = Search(context.Background(), r.Matcher(), o, strings.NewReader(text),
				func(off int64) (io.ReadCloser, error) {
					return io.NopCloser(strings.NewReader(text[off:])), nil
				}, func(l Line) error {
					number := l.Number
					if !o.Numbers {
						number = 0
					} else if o.Within == nil && l.Kind != Gap {
						number = numbers[number-1]
					}
					list = append(list, fmt.Sprint(l.Kind, number, l.More, string(l.Text)))
					return nil
				})
			if err != nil {
				t.Fatal(err)
			}
			return list, count
		}
		want, number := search(some.String(), o)
		o.Within = func(line []byte) (in, known bool) {
			return len(line) > 0 && line[0] == '+', len(line) > 0 && (line[0] == '+' || line[0] == '-')
		}
		if got, n := search(all.String(), o); n != number || !slices.Equal(got, want) {
			o.Within = nil
			t.Fatalf("%+v: %d lines, not %d, or others:\n%.500q\n%.500q", o, n, number, got, want)
		}
	}
}
