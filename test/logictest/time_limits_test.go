package logictest

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/engine"
)

// TestTimeLimits parses timestamps whose fields are at or just beyond their limits, and compares
// the results with package time.
func TestTimeLimits(t *testing.T) {
	t.Chdir(t.TempDir())
	r := rand.New(rand.NewPCG(15, 16))
	one := func(values ...int) int { return values[r.IntN(len(values))] }
	var file, want strings.Builder
	file.WriteString("at,zone,y,mo,d,h,mi,s\n")
	want.WriteString("read,parsed,zoned,made\n")
	for range 2000 {
		y, mo, d := one(2, 1899, 1900, 1970, 2000, 2023, 2024, 9999), one(1, 1, 2, 2, 3, 4, 12, 12, 0, 13),
			one(1, 1, 9, 28, 28, 29, 30, 31, 0, 32)
		h, mi, s := one(0, 1, 12, 23, 23, 24), one(0, 30, 59, 59, 60), one(0, 30, 59, 59, 60)
		ahead, minutes, sign := one(0, 1, 14, 23, 23, 24), one(0, 30, 59, 59, 60), []string{"+", "-"}[r.IntN(2)]
		at := fmt.Sprintf("%04d-%02d-%02d %02d:%02d:%02d", y, mo, d, h, mi, s)
		fmt.Fprintf(&file, "%s,%s%02d:%02d,%d,%d,%d,%d,%d,%d\n", at, sign, ahead, minutes, y, mo, d, h, mi, s)
		moment, err := time.Parse("2006-01-02 15:04:05", strings.Replace(at, ":60", ":59", oneIf(s == 60 && mi < 60)))
		made := ""
		if day, err := time.Parse(time.DateOnly, strings.TrimSuffix(at, " 24:00:00")); err == nil {
			// As in PostgreSQL and DuckDB, a cast accepts the end of a day.
			fmt.Fprintf(&want, "%s,,,\n", day.AddDate(0, 0, 1).Format(time.RFC3339))
			continue
		}
		if err != nil {
			want.WriteString(",,,\n")
			continue
		}
		if s == 60 { // a leap second rolls over to the next minute
			moment = moment.Add(time.Second)
		} else {
			made = moment.Format(time.RFC3339)
		}
		text := moment.Format(time.RFC3339)
		zoned := ""
		if ahead < 24 && minutes < 60 {
			offset := time.Duration(ahead)*time.Hour + time.Duration(minutes)*time.Minute
			if sign == "+" {
				offset = -offset
			}
			zoned = moment.Add(offset).Format(time.RFC3339)
		}
		fmt.Fprintf(&want, "%s,%s,%s,%s\n", text, text, zoned, made)
	}
	if err := os.WriteFile("times.csv", []byte(file.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	got, err := execute(t, engine.Config{Parallelism: 1}, `FROM './times.csv' (columns = (at STRING, zone STRING, y INT, mo INT, d INT, h INT, mi INT, s INT))
		TRANSFORM TRY_CAST(at AS TIMESTAMP) AS read, try_strptime(at, '%Y-%m-%d %H:%M:%S') AS parsed, try_strptime(at || ' ' || zone, '%Y-%m-%d %H:%M:%S %z') AS zoned,
			CASE WHEN TRY_CAST(at AS TIMESTAMP) IS NOT NULL AND h < 24 AND s < 60 THEN make_timestamp(y, mo, d, h, mi, s) END AS made`)
	if err != nil {
		t.Fatal(err)
	}
	given, gots, wants := strings.Split(file.String(), "\n"), strings.Split(got, "\n"),
		strings.Split(want.String(), "\n")
	wrong := 0
	for i := range min(len(gots), len(wants)) {
		if gots[i] != wants[i] && wrong < 10 {
			wrong++
			t.Errorf("%s gives\n%s, not\n%s", given[i], gots[i], wants[i])
		}
	}
	if len(gots) != len(wants) {
		t.Errorf("%d lines, not %d", len(gots), len(wants))
	}
}
