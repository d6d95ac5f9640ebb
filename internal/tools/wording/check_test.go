package main

import (
	"slices"
	"strings"
	"testing"
)

func TestCheck(t *testing.T) {
	long := strings.Repeat("word ", 25)
	for _, c := range []struct {
		name, path, src string
		lines           []int
	}{
		{"word in Markdown", "a.md", "Fine.\nIt begins anew.\n", []int{2}},
		{"capitalized word", "a.md", "Folders are created.", []int{1}},
		{"part of a word", "a.md", "A secure, recommended backdoor.", nil},
		{"code span", "a.md", "Set `the folder` or see store_by_folder.rql.", nil},
		{"search terms", "a.md", "<!-- help: glob,\n  folder -->\nThe cure.", []int{3}},
		{"Go comment", "a.go", "package a\n// f tells the size.\n", []int{2}},
		{"exported name", "a.go", "package a\n// Folder returns a directory.\n", nil},
		{"Go message", "a.go", "package a\nvar s = \"no such folder\"\n", []int{2}},
		{"Go identifier", "a.go", "package a\nvar folder = \"folder\"\n", nil},
		{"string in a test", "a_test.go", "package a\nvar s = \"no such folder\"\n", nil},
		{"released message", "x/released_messages.go", "package a\nvar s = \"begin anew\"\n", nil},
		{"TypeScript", "a.ts", "const folder = 1;\n/** The folder. */\nf(); // anew\n", []int{2, 3}},
		{"comment of 100 columns", "a.go", "\t// " + strings.Repeat("é", 93), nil},
		{"comment of 101 columns", "a.go", "\t// " + strings.Repeat("é", 94), []int{1}},
		{"long code", "a.go", "var n = " + strings.Repeat("1 + ", 30) + "1", []int{1}},
		{"long message", "a.go", `var s = "` + long + `"`, []int{1}},
		{"long string in a test", "a_test.go", `var s = "` + long + `"`, nil},
		{"multi-line raw string", "a.go", "var s = `\n" + long + "\n`", nil},
	} {
		var lines []int
		for _, f := range check(c.path, []byte(c.src)) {
			lines = append(lines, f.line)
		}
		if !slices.Equal(lines, c.lines) {
			t.Errorf("%s: findings on lines %v, want %v", c.name, lines, c.lines)
		}
	}
}
