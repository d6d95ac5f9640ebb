package infer

import (
	"strings"
	"testing"
)

// TestNumberAdvice checks the description and the parsing expression for numbers that CAST cannot
// parse.
func TestNumberAdvice(t *testing.T) {
	for values, want := range map[string]string{
		"1,5|2,25":                "numbers with a decimal comma: replace(replace(x, '.', ''), ',', '.')::FLOAT",
		"1.234,5|2":               "numbers with a decimal comma: replace(replace(x, '.', ''), ',', '.')::FLOAT",
		"1.234.567|8.901.234":     "numbers with periods as thousands separators: replace(replace(x, '.', ''), ',', '.')::FLOAT",
		"1,234,567|8,901,234":     "numbers with commas: replace(x, ',', '')::FLOAT",
		"1,234.5|2":               "numbers with commas: replace(x, ',', '')::FLOAT",
		"1,234|5,678":             "numbers with commas: replace(x, ',', '')::FLOAT if the commas are thousands separators",
		"1.234|5.678":             "",
		"1,5|1.5":                 "numbers with a mix of decimal commas and decimal points: ",
		"1,234|1,5":               "numbers with a decimal comma: replace(replace(x, '.', ''), ',', '.')::FLOAT",
		"€1,234.50|€5":            "numbers: translate(x, ',€', '')::FLOAT",
		"12%|15%":                 "numbers: translate(x, ',%', '')::FLOAT",
		"(1,234.50)|7":            "numbers: regexp_replace(translate(x, ',', ''), '^\\(?(.*?)[-)]$', '-\\1')::FLOAT",
		"5 kg|7 kg":               "numbers: translate(x, ', kg', '')::FLOAT",
		"5 kg|7 m":                "",
		"5kg|7kg":                 "numbers: translate(x, ',kg', '')::FLOAT",
		"−5|7,5":                  "numbers: replace(replace(replace(x, '−', '-'), '.', ''), ',', '.')::FLOAT",
		"５,5|7":                   "numbers: replace(replace(translate(x, '０１２３４５６７８９．，－', '0123456789.,-'), '.', ''), ',', '.')::FLOAT",
		"９,９|9":                   "numbers: replace(replace(translate(x, '０１２３４５６７８９．，－', '0123456789.,-'), '.', ''), ',', '.')::FLOAT",
		"1\u00a0234|5\u202f678":   "numbers: translate(x, ',' || chr(160) || chr(8239), '')::FLOAT",
		"1'234|5'678":             "numbers: translate(x, ',''', '')::FLOAT",
		"1 234|5 678":             "numbers: translate(x, ', ', '')::FLOAT",
		"7-|5,5":                  "numbers: regexp_replace(translate(x, ',.', '.'), '^\\(?(.*?)[-)]$', '-\\1')::FLOAT",
		"US$5|US$7":               "numbers: translate(x, ',US$', '')::FLOAT",
		"5 EUR|6 EUR":             "numbers: translate(x, ', EUR', '')::FLOAT",
		"3 °C|4 °C":               "numbers: translate(x, ', °C', '')::FLOAT",
		"5 ‰|6 ‰":                 "numbers: translate(x, ', ‰', '')::FLOAT",
		"1.2.3.4|1.2.3.5":         "",
		"12,345,67":               "",
		"12:30|13:45":             "times: x::INTERVAL",
		"1,234|5":                 "numbers with commas: replace(x, ',', '')::FLOAT if the commas are thousands separators",
		"1.234|5,5":               "numbers with a decimal comma: replace(replace(x, '.', ''), ',', '.')::FLOAT",
		"01,5|2":                  "",
		"5-6|7-8":                 "",
		"10/2|5":                  "",
		"5 kilograms|6 kilograms": "",
	} {
		var g ColumnGuess
		for v := range strings.SplitSeq(values, "|") {
			g.Add([]byte(v))
		}
		got := ""
		if a := ParsingAdviceFor([]ColumnGuess{g})[0]; a != nil {
			got = a.Holds + ": " + a.ExpressionWithNotes("x")
		}
		if got != want {
			t.Errorf("%s: %q, not %q", values, got, want)
		}
	}
}
