package csv

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
)

// TestEncodedTexts checks that the encoder's word-at-a-time scan agrees with a byte-by-byte scan.
func TestEncodedTexts(t *testing.T) {
	rng := rand.New(rand.NewPCG(3, 4))
	texts := []string{
		"", ",", "\"", "a,b", "é", "a\x00b", "exactly12byt", "exactly12by,", "thirteen byte", "thirteen byt\n",
		"sixteen bytes ok", "\x7f", strings.Repeat("x", 100) + ",",
	}
	const letters = "abcdefghijklmnopqrstuvwxyz ABCDEFGHIJKLMNOPQRSTUVWXYZ+-.0123456789;|\t,\"\néß"
	for range 5000 {
		b := make([]byte, rng.IntN(30))
		for i := range b {
			b[i] = letters[rng.IntN(len(letters)-4)]
		}
		texts = append(texts, string(b))
	}
	col := array.NewStringViewBuilder(memory.DefaultAllocator)
	defer col.Release()
	col.AppendValues(texts, nil)
	arr := col.NewArray()
	defer arr.Release()
	schema := types.Schema{{Name: "t", Type: types.Type{Kind: types.String}}}
	for _, delimiter := range []string{",", ";", "\t", "|"} {
		e, err := NewEncoder("csv", schema, connect.Options{Delimiter: &delimiter})
		if err != nil {
			t.Fatal(err)
		}
		row, err := e.Row([]arrow.Array{arr})
		if err != nil {
			t.Fatal(err)
		}
		for i, text := range texts {
			want := text
			if text == "" || strings.ContainsAny(text, delimiter+"\"\r\n\x00") {
				want = `"` + strings.ReplaceAll(text, `"`, `""`) + `"`
			}
			if got, err := row(nil, i); err != nil || string(got) != want+"\n" {
				t.Fatalf("delimiter %q: %q for %q (%v)", delimiter, got, text, err)
			}
		}
	}
}
