package decode

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/rainsql/rainsql/expr/types"
)

// FuzzCSV checks that a record written by encoding/csv is decoded to the original fields.
func FuzzCSV(f *testing.F) {
	f.Add("plain", "a,\"b\"\nc")
	f.Add("", " ")
	columns := types.Schema{{Name: "a", Type: types.STRING}, {Name: "b", Type: types.STRING}}
	f.Fuzz(func(t *testing.T, a, b string) {
		var record bytes.Buffer
		if err := csv.NewWriter(&record).WriteAll([][]string{{a, b}}); err != nil {
			t.Fatal(err)
		}
		object, err := appendCSV(nil, record.Bytes(), ',', columns)
		if !utf8.ValidString(a + "," + b) {
			return
		}
		var got struct{ A, B string }
		if err = errors.Join(err, json.Unmarshal(object, &got)); err != nil || got.A != a || got.B != b {
			t.Errorf("%q: got %s, %v", record.Bytes(), object, err)
		}
	})
}

// FuzzRows checks that every message is either rejected as invalid or decoded to rows of one line
// each.
func FuzzRows(f *testing.F) {
	f.Add([]byte(`{"id":1}`), []byte("{\n\"op\":\"u\",\"before\":{\"id\":1},\"after\":{\"id\":2}}"))
	f.Add([]byte("1"), []byte(`1,"a"`))
	f.Add([]byte("1"), []byte(`{"schema":{"fields":[{"field":"after","type":"struct","fields":[{"field":"id",`+
		`"name":"io.debezium.data.VariableScaleDecimal"}]}]},"payload":{"op":"c","after":{"id":{"scale":1,"value":"AQ=="}}}}`))
	columns := types.Schema{{Name: "id", Type: types.INT}, {Name: "j", Type: types.JSON}}
	f.Fuzz(func(t *testing.T, key, value []byte) {
		if len(value) == 0 {
			value = nil
		}
		for format := range strings.FieldsSeq("json csv text debezium") {
			d := New(Config{Format: format, Declared: columns, Key: []string{"id"}, Delimiter: ','})
			err := d.Rows(t.Context(), &kgo.Record{Key: key, Value: value}, func(object []byte, _ bool) {
				if len(object) == 0 || bytes.ContainsRune(object, '\n') {
					t.Errorf("%s: the row is not one line: %q", format, object)
				}
			})
			if err != nil && !errors.As(err, new(*InvalidError)) {
				t.Errorf("%s: %v", format, err)
			}
		}
	})
}
