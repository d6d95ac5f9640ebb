package formats_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/expr/types"
)

const misfit = "misfit"

// typedValues maps each declared type to input strings and their expected values.
var typedValues = map[string]map[string]string{
	"BOOL": {
		"true": "true", "FALSE": "false", "": conntest.Null, "maybe": misfit, "2": misfit,
	},
	"INT8": {
		"127": "127", "-128": "-128", "128": misfit, "-129": misfit, "1.5": misfit, "": conntest.Null,
	},
	"INT16": {
		"32767": "32767", "-32768": "-32768", "32768": misfit, "-32769": misfit, "x": misfit,
	},
	"INT32": {
		"2147483647": "2147483647", "-2147483648": "-2147483648", "2147483648": misfit, "-2147483649": misfit,
		"": conntest.Null,
	},
	"INT": {
		"0": "0", "-7": "-7", "9223372036854775807": "9223372036854775807",
		"-9223372036854775808": "-9223372036854775808", "9223372036854775808": misfit, "007": "7",
		"1234567890123456": "1234567890123456", "12345678901234567": "12345678901234567", "-": misfit,
		"": conntest.Null,
	},
	"FLOAT32": {
		"1.5": "1.5", "3.4028235e38": "3.4028235e+38", "1e39": misfit, "-inf": "-inf", "nan": "nan", "x": misfit,
	},
	"FLOAT": {
		"1.5": "1.5", "-2": "-2.0", "1e3": "1000.0", "inf": "inf", "1,5": misfit, "": conntest.Null,
	},
	"DECIMAL(5,2)": {
		"999.99": "999.99", "-0.01": "-0.01", "7": "7.00", "1000": misfit, "x": misfit, "": conntest.Null,
	},
	"DATE": {"2026-01-31": "2026-01-31", "2026-02-30": misfit, "soon": misfit,
		"": conntest.Null},
	"TIMESTAMP": {
		"2026-01-31 10:00:00": "2026-01-31T10:00:00Z", "2026-01-31T10:00:00+02:00": "2026-01-31T08:00:00Z",
		"2026-01-31": "2026-01-31T00:00:00Z", "1767261603": "2026-01-01T10:00:03Z", "25:00": misfit, "": conntest.Null,
	},
	"DATETIME": {"2026-01-31 10:00:00": "2026-01-31T10:00:00", "x": misfit, "": conntest.Null},
	"INTERVAL": {"2 days": "2 days", "01:30:00": "01:30:00", "x": misfit, "": conntest.Null},
	"JSON": {
		`{"a":1}`: `{"a":1}`, "[1,2]": "[1,2]", "null": conntest.Null, "{a": misfit, "": conntest.Null,
	},
	"BYTES": {"plain": "plain", `\x41b`: "Ab", "": conntest.Null, `a\b`: `a\x5Cb`},
	"LIST<INT>": {
		"[1,2]": "[1,2]", "[]": "[]", "[1,null]": "[1,null]", `["x"]`: misfit, "7": misfit, `{"a":1}`: misfit,
		"": conntest.Null,
	},
	"STRUCT<a INT, b LIST<STRING>>": {
		`{"a":1}`: `{"a":1,"b":null}`,
		`{"b":["x","a long text of some words"],"c":5}`: `{"a":null,"b":["x","a long text of some words"]}`,
		`{"a":"x"}`: misfit, `{"a":1,"b":"x"}`: misfit, "[1]": misfit, "": conntest.Null,
	},
	"STRING": {"x": "x", "a longer text of some words": "a longer text of some words",
		"": conntest.Null, "7": "7"},
}

// TestTypedValues reads valid and invalid values of each type under each on_error policy and checks
// the counts.
func TestTypedValues(t *testing.T) {
	for _, format := range []string{"csv", "jsonl"} {
		t.Run(format, func(t *testing.T) { readTypedValues(t, format) })
	}
}

func readTypedValues(t *testing.T, format string) {
	r := rand.New(rand.NewPCG(41, 42))
	for name, values := range typedValues {
		isNested := strings.Contains(name, "<")
		// In these cases, either every value is valid or none is.
		if name == "JSON" && format == "jsonl" || isNested && format == "csv" {
			continue
		}
		typ, err := types.Parse(name)
		if err != nil {
			t.Fatal(err)
		}
		texts := slices.Sorted(maps.Keys(values))
		text, all := strings.Builder{}, [][]string{}
		if format == "csv" {
			text.WriteString("k,v\n")
		}
		firstBad := 0
		for i := range 800 {
			v := texts[r.IntN(len(texts))]
			if values[v] == misfit && r.IntN(4) > 0 {
				v = texts[0]
			}
			all = append(all, []string{fmt.Sprint(i), values[v]})
			if values[v] == misfit && firstBad == 0 {
				firstBad = i + 1 + strings.Count(text.String()[:min(4, text.Len())], "\n")
			}
			if format == "jsonl" {
				if v == "" {
					v = "null"
				} else if !json.Valid([]byte(v)) || name == "STRING" || name == "BYTES" {
					b, _ := json.Marshal(v)
					v = string(b)
				}
				fmt.Fprintf(&text, "{\"k\": \"%d\", \"v\": %s}\n", i, v)
				continue
			}
			if strings.ContainsAny(v, `",`) || v != "" && r.IntN(5) == 0 {
				v = `"` + strings.ReplaceAll(v, `"`, `""`) + `"`
			}
			fmt.Fprintf(&text, "%d,%s\n", i, v)
		}
		for _, policy := range []string{"skip", "null", "fail"} {
			o := connect.Options{
				Format: format, OnError: policy,
				Columns: types.Schema{{Name: "k", Type: types.STRING}, {Name: "v", Type: typ}},
			}
			src, err := formats.Open(t.Context(), conntest.File{Data: []byte(text.String())}, "t", "t", o)
			if err != nil {
				t.Fatal(err)
			}
			var want [][]string
			bad := int64(0)
			for _, row := range all {
				if row[1] == misfit {
					if bad++; policy == "skip" {
						continue
					}
					row = []string{row[0], conntest.Null}
				}
				want = append(want, row)
			}
			alloc := memory.NewCheckedAllocator(memory.DefaultAllocator)
			got, err := conntest.Read(src, 2000, alloc, conntest.Columns(src), 100)
			counted := map[string]int64{"skip": got.Stats.Skipped, "null": got.Stats.Nulled}[policy]
			switch {
			case policy == "fail" && bad > 0:
				if err == nil || !strings.HasPrefix(err.Error(), fmt.Sprintf("t:%d: column \"v\": value ", firstBad)) ||
					!strings.Contains(err.Error(), " is not a valid "+typ.String()) {
					t.Errorf("%s: %v, the first is in line %d", name, err, firstBad)
				}
			case err != nil || !slices.EqualFunc(got.Rows, want, slices.Equal) || policy != "fail" && counted != bad:
				at := 0
				for at < min(len(got.Rows), len(want)) && slices.Equal(got.Rows[at], want[at]) {
					at++
				}
				t.Errorf("%s, on_error = '%s': %d of %d rows, %d of %d counted, %v; %q, want %q", name, policy,
					len(got.Rows), len(want), counted, bad, err, got.Rows[at:min(at+1, len(got.Rows))],
					want[at:min(at+1, len(want))])
			}
			if err := src.Close(); err != nil {
				t.Error(err)
			}
			alloc.AssertSize(t, 0)
		}
	}
}
