package formats_test

import (
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/expr/types"
)

// TestTimeZones checks that a timestamp without an offset is interpreted in the session's time
// zone, unless it is read as the DATETIME type, which has no time zone.
func TestTimeZones(t *testing.T) {
	for _, c := range []struct{ typ, value, utc, berlin string }{
		{"", "2026-07-01 10:00:00", "2026-07-01T10:00:00Z", "2026-07-01T08:00:00Z"},
		{"", "2026-01-01T10:00:00", "2026-01-01T10:00:00Z", "2026-01-01T09:00:00Z"},
		{"", "2026-07-01T10:00:00Z", "2026-07-01T10:00:00Z", "2026-07-01T10:00:00Z"},
		{"", "2026-07-01T10:00:00+05:00", "2026-07-01T05:00:00Z", "2026-07-01T05:00:00Z"},
		{"", "2026-07-01", "2026-07-01", "2026-07-01"},
		{"", "31.07.2026 10:00", "2026-07-31T10:00:00Z", "2026-07-31T08:00:00Z"},
		{"", "31.07.2026", "2026-07-31", "2026-07-31"},
		{"TIMESTAMP", "2026-07-01 10:00:00", "2026-07-01T10:00:00Z", "2026-07-01T08:00:00Z"},
		{"TIMESTAMP", "2026-07-01", "2026-07-01T00:00:00Z", "2026-06-30T22:00:00Z"},
		{"TIMESTAMP", "1782900000", "2026-07-01T10:00:00Z", "2026-07-01T10:00:00Z"},
		{"DATETIME", "2026-07-01 10:00:00", "2026-07-01T10:00:00", "2026-07-01T10:00:00"},
	} {
		for zone, want := range map[string]string{"": c.utc, "UTC": c.utc, "Europe/Berlin": c.berlin} {
			for format, text := range map[string]string{
				"csv": "t,u\n" + c.value + ",x\n", "jsonl": `{"t": "` + c.value + `"}` + "\n",
			} {
				if format == "jsonl" && c.value[2] == '.' { // in JSON, this value stays a string
					continue
				}
				o := connect.Options{Format: format, PlanningNotes: connect.PlanningNotes{TimeZone: zone}}
				if typ, err := types.Parse(c.typ); err == nil {
					o.Columns = types.Schema{{Name: "t", Type: typ}}
				}
				src, err := formats.Open(t.Context(), conntest.File{Data: []byte(text)}, "t", "t", o)
				if err != nil {
					t.Fatal(err)
				}
				got, err := conntest.Read(src, 0, memory.DefaultAllocator, []connect.Column{{Index: 0}}, 0)
				if err != nil || len(got.Rows) != 1 || got.Rows[0][0] != want {
					t.Errorf("%s %q as %s in %q: %q, %v, want %s", format, c.value, c.typ, zone, got.Rows, err, want)
				}
				if err := src.Close(); err != nil {
					t.Error(err)
				}
			}
		}
	}
}
