package parser_test

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"runtime"
	"strings"
	"testing"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/parser/ast"
)

var firstLine = lexer.Position{Filename: "q", Line: 1, Column: 1}

func liveBytes() int64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

func TestMemoryEstimates(t *testing.T) {
	for _, c := range [][3]string{
		{"SELECT 1", ",1", ""}, {"SELECT a", ",a", " FROM t"}, {"SELECT a", ",f()", ""}, {"SELECT a", ",a.b+c", ""},
		{"SELECT 1 IN (1", ",'a'", ")"}, {"VALUES (1)", ",(1)", ""}, {"", "FROM a;", ""}, {"SELECT 1 FROM a", ",a", ""},
		{"SELECT 1 FROM a GROUP BY a", ",a", ""}, {"FROM a", " DISTINCT", ""}, {"SELECT 1", " UNION SELECT 1", ""},
		{"", "^", ""}, {"", "x;", ""}, {"", "--\n", ""}, {"“it's” ", "a,", "'"}, {"SELECT 1 //* ", "a,", "*/"},
	} {
		src := c[0] + strings.Repeat(c[1], 20_000) + c[2]
		var reserved, peak int64
		before := liveBytes()
		script, err := parser.ParseContext(t.Context(), firstLine, src, parser.Options{Reserve: func(n int64) error {
			reserved += n
			peak = max(peak, reserved)
			return nil
		}})
		if live := liveBytes() - before; live > reserved {
			t.Errorf("%q: %d bytes are live, but %d are reserved", c, live, reserved)
		}
		runtime.KeepAlive(script)
		runtime.KeepAlive(err)
		if estimate := parser.MemoryEstimate(src); estimate < peak {
			t.Errorf("%q: the estimate is %d, but parsing reserves %d", c, estimate, peak)
		}
		if n := testing.AllocsPerRun(1, func() { parser.MemoryEstimate(src) }); n > 0 {
			t.Errorf("%q: MemoryEstimate allocates", c)
		}
	}
}

func TestParsingStops(t *testing.T) {
	src, cause := "SELECT 1"+strings.Repeat(",1", 10_000), errors.New("stop")
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(cause)
	if _, err := parser.ParseContext(ctx, firstLine, src, parser.Options{}); !errors.Is(err, cause) {
		t.Errorf("canceled: %v", err)
	}
	refuse := parser.Options{Reserve: func(int64) error { return cause }}
	if _, err := parser.ParseContext(t.Context(), firstLine, src, refuse); !errors.Is(err, cause) {
		t.Errorf("without memory: %v", err)
	}
}

// TestPackedRows checks that packing does not change the rows, their positions or the errors.
func TestPackedRows(t *testing.T) {
	rows := strings.Repeat("(-1, 'a''\nb', NULL, CAST(1.5 AS INT)),\n", 100)
	for _, odd := range []string{
		"(1)", "((SELECT 1))", "(1) /* c */", "(1 +)", "('O'Brien', 'x')", "(1) (2)", "(1),", "(1 ^ 2)",
		"(1);VALUES (2)", "(1", "1",
	} {
		src := "INSERT INTO t VALUES " + rows + odd + "," + rows + "(2)"
		want, wantErr := parser.ParseAt(firstLine, src)
		got, err := parser.ParseContext(t.Context(), firstLine, src, parser.Options{PackRows: true})
		if fmt.Sprint(err) != fmt.Sprint(wantErr) {
			t.Errorf("%s: got error\n%v\nwant\n%v", odd, err, wantErr)
		}
		if wantErr != nil {
			continue
		}
		for _, st := range got.Statements {
			v := st.Body.(*ast.Pipeline).Verbs[0].(*ast.Values)
			if len(v.Packed) == 0 {
				t.Errorf("%s: no rows are packed", odd)
			}
			var all [][]ast.Expr
			for row := range parser.ValueRows(v) {
				all = append(all, row)
			}
			v.Rows, v.Packed = all, nil
		}
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s: the syntax trees differ", odd)
		}
	}
}
