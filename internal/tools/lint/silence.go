package main

import (
	"go/ast"
	"regexp"
	"strings"

	"golang.org/x/tools/go/analysis"
)

// quiet is a regular expression that matches a comment of the form "//nolint:errcheck // reason",
// which silences an analyzer on that line.
var quiet = regexp.MustCompile(`^//nolint:([a-z0-9,]+) // \S`)

// testFiles matches the files that only tests use.
var testFiles = regexp.MustCompile(`_test\.go$|/conntest/`)

// silence suppresses an analyzer's findings on lines with a nolint comment and in generated files.
// Unless inTests is set, it also suppresses findings in tests.
func silence(a *analysis.Analyzer, inTests bool) {
	run, name := a.Run, a.Name
	if strings.HasPrefix(a.URL, "https://staticcheck.dev") {
		name = "staticcheck"
	}
	a.Run = func(pass *analysis.Pass) (any, error) {
		type line struct {
			file string
			line int
		}
		permitted, generated := map[line]bool{}, map[string]bool{}
		for _, f := range pass.Files {
			file := pass.Fset.Position(f.FileStart).Filename
			generated[file] = ast.IsGenerated(f)
			for _, group := range f.Comments {
				for _, c := range group.List {
					if m := quiet.FindStringSubmatch(c.Text); m != nil && strings.Contains(","+m[1]+",", ","+name+",") {
						permitted[line{file, pass.Fset.Position(c.Pos()).Line}] = true
					}
				}
			}
		}
		report := pass.Report
		own := *pass
		own.Report = func(d analysis.Diagnostic) {
			at := pass.Fset.Position(d.Pos)
			if permitted[line{at.Filename, at.Line}] || generated[at.Filename] ||
				!inTests && testFiles.MatchString(at.Filename) {
				return
			}
			d.Message += " (" + name + ")"
			report(d)
		}
		return run(&own)
	}
}
