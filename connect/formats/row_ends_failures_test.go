package formats_test

import (
	"errors"
	"math/rand/v2"
	"syscall"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/internal/conntest"
)

// TestRowEndsWhileReadsFail searches for the last complete row of a growing file while each disk
// read fails in turn. The result must be either that error or the correct offset.
func TestRowEndsWhileReadsFail(t *testing.T) {
	json := fileKind{"json", connect.Options{Format: "json"}, func(r *rand.Rand) (string, []string) {
		return `{"a": "x",` + "\n" + `"b": "]}"}` + pick(r, "\n", ""), []string{"x"}
	}}
	for _, k := range append(kinds(), json) {
		for seed := range uint64(30) {
			r := rand.New(rand.NewPCG(seed, 3))
			g := k.file(r, 1+r.IntN(9))
			text := g.text.String()[:r.IntN(g.text.Len()+1)]
			o, most := k.options, int64(r.IntN(60))
			if skip := 1; r.IntN(3) == 0 && (o.Format == "csv" || o.Format == "tsv") {
				o.Skip, text = &skip, "a title\n"+text
			}
			find := func(at int) (int, int64, error) {
				in := &failing{File: conntest.File{Data: []byte(text)}, at: at}
				to, err := formats.WholeRowsEnd(t.Context(), in, 0, most, "t", o)
				return in.calls, to, err
			}
			calls, want, err := find(0)
			if err != nil {
				t.Fatalf("%s, seed %d: %v\n%s", k.name, seed, err, text)
			}
			for at := 1; at <= calls; at++ {
				if _, to, err := find(at); err == nil && to != want || err != nil && !errors.Is(err, syscall.EIO) {
					t.Errorf("%s, seed %d, read %d of %d fails: to %d, not %d, %v\n%s",
						k.name, seed, at, calls, to, want, err, text)
				}
			}
		}
	}
}
