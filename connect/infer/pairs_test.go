package infer

import (
	"testing"

	"github.com/rainsql/rainsql/expr/types"
)

// TestPairsOfForms checks that the inferred types match docs/FILES.md. It tries each form of value
// alone, and each pair of forms in both orders.
func TestPairsOfForms(t *testing.T) {
	forms := []struct {
		name   string
		values []string
		alone  types.Type
	}{
		{"BOOL", []string{"true", "false", "TRUE"}, types.BOOL},
		{"INT", []string{"0", "-17", "123456789"}, types.INT},
		// These values would lose digits as FLOAT.
		{"id", []string{"9223372036854775807", "-9007199254740993"}, types.INT},
		{"FLOAT", []string{"1.5", "-0.25", "2e10", "1E-3", "12345.678"}, types.FLOAT},
		{"long", []string{"9223372036854775808", "-99999999999999999999999999999999999999"}, Whole},
		{"DATE", []string{"2026-01-31", "1999-12-01"}, types.DATE},
		{"TIMESTAMP", []string{"2026-01-31 10:00:00", "1999-12-01T23:59:59.5Z", "2026-01-31T10:00:00+01:00"},
			types.TIMESTAMP},
		{"too long", []string{"100000000000000000000000000000000000000"}, types.STRING},
		{"needless signs", []string{"007", "1_000", "0xff", "-01"}, types.STRING},
		{"text", []string{"rain", "1 2", "12a", "a1", "-", ".", "1.2.3", "2026-13-01", "2026-02-30"}, types.STRING},
		{"amounts", []string{"1.234,50", "($5)", "45 %", "$3"}, types.STRING},
	}
	wider := map[string]types.Type{
		"INT FLOAT": types.FLOAT, "INT id": types.INT, "INT long": Whole, "id long": Whole,
		"DATE TIMESTAMP": types.TIMESTAMP,
	}
	for i, a := range forms {
		for j, b := range forms {
			want, known := wider[a.name+" "+b.name]
			if !known {
				want, known = wider[b.name+" "+a.name]
			}
			switch {
			case i == j:
				want = a.alone
			case !known:
				want = types.STRING
			}
			for _, x := range a.values {
				for _, y := range b.values {
					var g ColumnGuess
					for _, v := range []string{x, x, y, x} {
						g.Add([]byte(v))
					}
					if got := g.Type(); !got.Equal(want) {
						t.Errorf("%s with %s: %s, want %s", x, y, got, want)
					}
				}
			}
		}
	}
}
