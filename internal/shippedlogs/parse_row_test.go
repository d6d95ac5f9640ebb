package shippedlogs

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/internal/logline"
)

// TestRead checks that ParseRow agrees with encoding/json for any line content.
func TestRead(t *testing.T) {
	at := time.Date(2026, 12, 22, 14, 30, 0, 5000, time.UTC)
	for _, line := range []string{
		"plain", "", `with "quotes" and \ and	tab`, "\xff", "ends with \\",
		`{"msg":"x","arrived":"soon","a":{"b":"},"}}`, `{"msg":"a \"b\"","level":"error"}`, "level=warn msg=x n=1",
		strings.Repeat("long ", 1000), `{"msg":"}"}`,
	} {
		for _, arrived := range []time.Time{{}, at} {
			row := Row{Number: 7, Arrived: arrived, Line: logline.Parse([]byte(line), at)}.Append(nil)
			var want struct {
				Time, Level, Message string
				Fields               json.RawMessage
			}
			if err := json.Unmarshal(row, &want); err != nil {
				t.Fatal(err)
			}
			got, ok := ParseRow(row)
			if !ok || string(got.Time) != want.Time || string(got.Level) != want.Level ||
				string(got.Message) != want.Message || string(got.Fields) != string(want.Fields) {
				t.Errorf("%s: %q %q %q %q, %v", row, got.Time, got.Level, got.Message, got.Fields, ok)
			}
			if _, quick := readWritten(row[:len(row)-1]); !quick {
				t.Errorf("%s is read slowly", row)
			}
		}
	}
	if got, ok := ParseRow([]byte(`{"message": "by hand", "level": "warn"}`)); !ok ||
		string(got.Message) != "by hand" || string(got.Level) != "warn" {
		t.Errorf("%q", got)
	}
	if _, ok := ParseRow([]byte(`{"time":"`)); ok {
		t.Error("half a row is read")
	}
}
