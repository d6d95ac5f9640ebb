package engine_test

import (
	"encoding/csv"
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
)

// A writtenColumn generates values in a human-readable format, along with the number or timestamp
// that each value represents.
type writtenColumn func(row int) (written string, value any)

func oneOf[T any](r *rand.Rand, list ...T) T { return list[r.IntN(len(list))] }

// numbersOf formats numbers with the given decimal separator and random grouping, signs and units.
func numbersOf(r *rand.Rand, decimal string) writtenColumn {
	group := oneOf(r, "", "", map[string]string{",": ".", ".": ","}[decimal], "'", " ", "\u00a0")
	before := oneOf(r, "", "", "", "$", "€ ", "USD ")
	behind := ""
	if before == "" {
		behind = oneOf(r, "", "", "", " €", "%", " kg", " EUR", "‰", " km/h")
	}
	minus := oneOf(r, "-%s", "-%s", "−%s", "(%s)", "%s-")
	wide := r.IntN(6) == 0 // full-width digits, as in East Asian text
	return func(int) (string, any) {
		cents := r.IntN(oneOf(r, 100, 10_000, 1_000_000_000))
		whole := strconv.Itoa(cents / 100)
		for at := len(whole) - 3; at > 0 && group != ""; at -= 3 {
			whole = whole[:at] + group + whole[at:]
		}
		text, value := before+whole+decimal+fmt.Sprintf("%02d", cents%100)+behind, float64(cents)/100
		if r.IntN(3) == 0 && cents > 0 {
			text, value = fmt.Sprintf(minus, text), -value
		}
		if wide {
			text = strings.Map(func(r rune) rune {
				if r >= '0' && r <= '9' {
					return r - '0' + '０'
				}
				return r
			}, text)
		}
		return text, value
	}
}

// timestampsOf formats dates, with or without a time. The first date has a day greater than 12.
func timestampsOf(r *rand.Rand) writtenColumn {
	layout := oneOf(r, "02.01.2006", "2.1.2006", "02/01/2006", "01/02/2006", "1/2/2006", "02-01-2006", "2006/01/02",
		"02.01.06", "01/02/06",
		"Jan 2, 2006", "2 January 2006", "02-Jan-06", "January 2, 2006", "Mon, 02 Jan 2006", "Monday, 2 January 2006",
		"2006-01-02", "2006-Jan-02") +
		oneOf(r, "", "", " 15:04", " 15:04:05", " 3:04 PM", " 03:04:05 PM", " 15:04:05.000", " 15:04:05,000")
	return func(row int) (string, any) {
		day := 1 + r.IntN(28)
		if row == 0 {
			day = 13 + r.IntN(15)
		}
		at := time.Date(1990+r.IntN(45), time.Month(1+r.IntN(12)), day, r.IntN(24), r.IntN(60), r.IntN(60),
			r.IntN(1000)*1_000_000, time.UTC)
		written := at.Format(layout)
		back, err := time.Parse(layout, written) // parsing drops the fields that the layout omits
		if err != nil {
			panic(err)
		}
		return written, back
	}
}

var columnHint = regexp.MustCompile(`column "(c\d+)" contains .*, so it is read as text: (.*) converts it`)

// TestRandomCures writes numbers and dates in random human formats and parses them with the
// expressions that the notices suggest.
func TestRandomCures(t *testing.T) {
	t.Chdir(t.TempDir())
	const columns, rows = 30, 9
	for seed := range uint64(25) {
		r := rand.New(rand.NewPCG(seed, 30))
		decimal := oneOf(r, ",", ".")
		var table [][]string
		for range rows + 1 {
			table = append(table, make([]string, columns))
		}
		want := make([][columns]any, rows)
		for c := range columns {
			make := numbersOf(r, decimal)
			if r.IntN(2) == 0 {
				make = timestampsOf(r)
			}
			table[0][c] = fmt.Sprint("c", c)
			for i := range rows {
				table[i+1][c], want[i][c] = make(i)
			}
		}
		var text strings.Builder
		if err := csv.NewWriter(&text).WriteAll(table); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile("f.csv", []byte(text.String()), 0o600); err != nil {
			t.Fatal(err)
		}
		e, h := engine.New(engine.Config{}), &noticing{}
		if err := e.NewSession(nil).Run(t.Context(), "q", "FROM './f.csv'", h); err != nil {
			t.Fatal(err)
		}
		if err := e.Close(); err != nil {
			t.Fatal(err)
		}
		cures := map[string]string{}
		for _, m := range columnHint.FindAllStringSubmatch(strings.Join(h.list, "\n"), -1) {
			cures[m[1]] = m[2]
		}
		var list []string
		for _, name := range table[0] {
			if cures[name] == "" {
				cures[name] = name
			}
			list = append(list, cures[name]+" AS "+name)
		}
		out, err := enginetest.Run(t, engine.Config{}, nil, "q", "FROM './f.csv' TRANSFORM "+strings.Join(list, ", "))
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		got, err := csv.NewReader(strings.NewReader(out)).ReadAll()
		if err != nil || len(got) != rows+1 {
			t.Fatalf("seed %d: %d rows, %v", seed, len(got), err)
		}
		for c, name := range table[0] {
			for i := range rows {
				if !isValue(got[i+1][c], want[i][c]) {
					t.Errorf("seed %d: %s reads %q as %s; the column begins with %q",
						seed, cures[name], table[i+1][c], got[i+1][c], table[1][c])
					break
				}
			}
		}
	}
}

// isValue reports whether a printed value equals the given number or timestamp.
func isValue(printed string, want any) bool {
	if want, ok := want.(float64); ok {
		got, err := strconv.ParseFloat(printed, 64)
		return err == nil && got == want
	}
	got, err := time.Parse(time.RFC3339Nano, printed)
	if err != nil {
		got, err = time.Parse(time.DateOnly, printed)
	}
	return err == nil && got.Equal(want.(time.Time))
}
