package json_test

import (
	"strings"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/connect/json"
	"github.com/rainsql/rainsql/expr/types"
)

// TestLostDigits checks that a notice is produced only for keys whose timestamps are more precise
// than TIMESTAMP.
func TestLostDigits(t *testing.T) {
	given := types.Schema{{Name: "t", Type: types.STRING}}
	const nanos, micros = `{"t": "2026-01-31T10:00:00.123456789Z"}`, `{"t": "2026-01-31T10:00:00.123456Z"}`
	for _, c := range []struct {
		text    string
		columns types.Schema
		noticed bool
	}{
		{nanos, nil, true}, {micros + nanos, nil, true}, {micros, nil, false}, {nanos, given, false},
		{nanos + `{"t": ["x"]}`, nil, false}, {nanos + `{"t": {"x": 1}}`, nil, false},
		{nanos + `{"t": "soon"}`, nil, false}, {nanos + `{"t": null}`, nil, true},
	} {
		src, err := json.Open(t.Context(), conntest.File{Data: []byte(c.text)}, "t", "json",
			connect.Options{Columns: c.columns})
		if err != nil {
			t.Fatal(err)
		}
		if notices := strings.Join(src.UserNotices(), "|"); (notices != "") != c.noticed ||
			c.noticed && !strings.HasPrefix(notices, `column "t" has timestamps with sub-microsecond digits`) {
			t.Errorf("%s: %q", c.text, notices)
		}
		if err := src.Close(); err != nil {
			t.Error(err)
		}
	}
}
