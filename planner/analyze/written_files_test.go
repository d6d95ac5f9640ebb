package analyze

import (
	"fmt"
	"testing"

	"github.com/rainsql/rainsql/parser"
)

// TestWrittenFiles checks the list of files that a query writes, and the list of files that it both
// reads and replaces.
func TestWrittenFiles(t *testing.T) {
	for src, want := range map[string]string{
		"FROM 't.csv'":                                                       "[] []",
		"FROM 't.csv' INTO 'u.csv'":                                          "[u.csv: k n at l] []",
		"FROM 't.csv' TRANSFORM n INTO 't.csv'":                              "[t.csv: n] [t.csv]",
		"FROM 't.csv' INTO 't.csv' (mode = 'append')":                        "[t.csv: k n at l] []",
		"FROM 't.csv' INTO 't.csv' (key = k)":                                "[t.csv: k n at l] []",
		"INSERT INTO 't.parquet' SELECT k, n, at, l FROM 'u.csv'":            "[t.parquet: k n at l] []",
		"FROM 'a/t.csv' JOIN 'a/u.csv' AS u USING (n) TRANSFORM n INTO 'a/'": "[a/: n] [a/]",
		"FROM './a/t.csv' TRANSFORM n INTO './a/'":                           "[./a/: n] []",
		"FROM 't.csv' TEE INTO 'u.csv' JOIN 'v.csv' AS v USING (n) TRANSFORM n TEE INTO 'v.csv' INTO 't.csv'":           "[t.csv: n v.csv: n u.csv: k n at l] [t.csv v.csv]",
		"LET a = (FROM 't.csv' TEE INTO 'u.csv'); FROM a JOIN a AS b USING (n) TRANSFORM n INTO 't.csv'":                "[t.csv: n u.csv: k n at l] [t.csv]",
		"FROM 't.csv' FOLLOW EVENT TIME at LATE INTO 'late.csv' AGGREGATE count(*) AS c BY tumble(at, 1h) INTO 'u.csv'": "[u.csv: window_start window_end c late.csv:] []",
	} {
		script, err := parser.Parse("test", src)
		if err != nil {
			t.Fatal(err)
		}
		a := New(t.Context(), typedCatalog{}, &Env{}, nil, src)
		var meaning Statement
		for _, st := range script.Statements {
			meaning, _ = a.Check(st)
		}
		q, ok := meaning.(*Query)
		if !ok {
			t.Errorf("%s: %v", src, a.Err())
			continue
		}
		var outputs []string
		for _, out := range Outputs(q.Plan) {
			text := out.Path + ":"
			for _, name := range out.Schema.Names() {
				text += " " + name
			}
			outputs = append(outputs, text)
		}
		if got := fmt.Sprint(outputs, OverwrittenSources(q.Plan)); got != want {
			t.Errorf("%s: %s, want %s", src, got, want)
		}
	}
}
