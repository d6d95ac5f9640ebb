package main

import (
	"testing"

	"golang.org/x/tools/go/analysis"
)

func TestErrorText(t *testing.T) {
	stubs := stubPackages{"strings": `package strings; func Contains(s, part string) bool`}
	for code, want := range map[string]int{
		`_ = strings.Contains(err.Error(), "no such")`:             1,
		`text := err.Error(); _ = strings.Contains(text, "no")`:    1,
		`_ = strings.Contains(d.Msg+d.Hint, "quotes")`:             1,
		`_ = err.Error() == "closed"`:                              1,
		`switch d.Msg { case "closed": }`:                          1,
		`_ = d.Hint == ""`:                                         0,
		`_ = strings.Contains(err.Error(), "\n")`:                  0,
		`name := "a"; _ = strings.Contains(name, "no such table")`: 0,
	} {
		stubs["p"] = `package p; import "strings"; var _ = strings.Contains
			func f(err error, d struct{ Msg, Hint string }) { ` + code + ` }`
		pass, err := stubs.load("p")
		if err != nil {
			t.Fatal(err)
		}
		reports := 0
		pass.Report = func(analysis.Diagnostic) { reports++ }
		if _, err := errorText.Run(pass); err != nil || reports != want {
			t.Errorf("%s: %d reports, %v; want %d", code, reports, err, want)
		}
	}
}
