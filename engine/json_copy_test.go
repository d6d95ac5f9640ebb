package engine_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"reflect"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
)

// Copying JSON preserves every key, null and digit. The test compares the values after decoding
// them with encoding/json.
func TestJSONCopy(t *testing.T) {
	t.Chdir(t.TempDir())
	for seed := range uint64(60) {
		r := &jsonDocuments{rand.New(rand.NewPCG(seed, 1))}
		rows := r.rows()
		name := "a.jsonl"
		if seed%3 == 0 {
			name = "a.json"
		}
		if err := os.WriteFile(name, r.file(rows, name == "a.json"), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := enginetest.Run(t, engine.Config{}, nil, "test", "FROM './"+name+"' INTO './b.jsonl'"); err != nil {
			t.Errorf("seed %d: %v", seed, err)
			continue
		}
		copied, err := os.ReadFile("b.jsonl")
		if err != nil {
			t.Fatal(err)
		}
		got := bytes.Split(bytes.TrimSuffix(copied, []byte{'\n'}), []byte{'\n'})
		if len(got) != len(rows) {
			t.Fatalf("seed %d: %d rows, want %d", seed, len(got), len(rows))
		}
		for i, row := range rows {
			if want := decoded(t, r.text(row)); !reflect.DeepEqual(decoded(t, got[i]), want) {
				t.Errorf("seed %d, row %d: %s, want %v", seed, i, got[i], want)
			}
		}
	}
}

// decoded parses JSON, preserving the text of numbers.
func decoded(t *testing.T, text []byte) (v any) {
	t.Helper()
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	if err := d.Decode(&v); err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return v
}

// jsonDocuments generates random rows. In half of the files, all rows have the same keys and value
// types.
type jsonDocuments struct{ *rand.Rand }

func (r *jsonDocuments) rows() []map[string]any {
	rows := make([]map[string]any, 1+r.IntN(12))
	regular := r.IntN(2) == 0
	kinds := map[string]int{}
	for i := range rows {
		rows[i] = map[string]any{}
		for range r.IntN(6) {
			key := r.key()
			if _, ok := kinds[key]; !ok {
				kinds[key] = r.IntN(12)
			}
			if regular {
				rows[i][key] = r.value(kinds[key], 1)
			} else {
				rows[i][key] = r.value(r.IntN(12), 1)
			}
		}
	}
	return rows
}

func (r *jsonDocuments) key() string {
	keys := []string{"id", "ID", "payload", "tags", "a b", "ü", `x"y`, "", "_file", "null", "a.b", "value", "column0"}
	return keys[r.IntN(len(keys))]
}

func (r *jsonDocuments) value(kind, depth int) any {
	numbers := []json.Number{
		"0", "-1", "9007199254740993", "1.50", "1e300", "-0.0", "12345678901234567890123456789012345678901234567890",
	}
	texts := []string{
		"", "x", "5", "null", "NaN", "é€😀", "a\tb\\\"", "2026-01-02", "2026-01-02T10:00:00.123456789+05:30", "\u2028",
	}
	switch {
	case kind < 3:
		return numbers[r.IntN(len(numbers))]
	case kind < 6:
		return texts[r.IntN(len(texts))]
	case kind == 6:
		return nil
	case kind == 7 || depth > 3:
		return r.IntN(2) == 0
	case kind < 10:
		list := make([]any, r.IntN(4))
		for i := range list {
			list[i] = r.value(r.IntN(12), depth+1)
		}
		return list
	}
	object := map[string]any{}
	for range r.IntN(4) {
		object[r.key()] = r.value(r.IntN(12), depth+1)
	}
	return object
}

func (r *jsonDocuments) text(v any) []byte {
	text, err := json.Marshal(v)
	if err != nil {
		panic(fmt.Sprint(v, err))
	}
	return text
}

// file encodes the rows as JSON Lines or as an indented array.
func (r *jsonDocuments) file(rows []map[string]any, document bool) (text []byte) {
	if document {
		text, _ = json.MarshalIndent(rows, "", "  ")
		return text
	}
	for _, row := range rows {
		text = append(append(text, r.text(row)...), '\n')
	}
	return text
}
