package main

import (
	"fmt"
	"go/scanner"
	"go/token"
	"path/filepath"
	"regexp"
	"strings"
	"unicode/utf8"
)

// Line length limits for Go, in columns. A tab counts as tabWidth columns.
const (
	maxComment = 100
	maxCode    = 120
	tabWidth   = 4

	// maxBesideString is how much other code may share an overlong line with strings that should
	// not be split.
	maxBesideString = 60
)

type finding struct {
	line    int
	message string
}

// frozen matches files whose words must not change: test data, texts that releases depend on, and
// this tool's own word list.
var frozen = regexp.MustCompile(`(^|/)testdata/|released_messages\.go$|former_names\.go$|^internal/tools/wording/`)

// generated matches the standard header of a generated Go file.
var generated = regexp.MustCompile(`(?m)^// Code generated .* DO NOT EDIT\.$`)

// lineComment matches a comment in the languages other than Go.
var lineComment = regexp.MustCompile(`(?m)(^|\s)(//|#|--|/?\*+) .*$`)

// check returns the findings for one file. Markdown is checked completely, Go in its comments and
// messages, and other files in their comments.
func check(path string, src []byte) []finding {
	switch {
	case frozen.MatchString(filepath.ToSlash(path)), generated.Match(src):
		return nil
	case strings.HasSuffix(path, ".md"):
		return checkWords(1, string(src))
	case strings.HasSuffix(path, ".go"):
		return checkGo(src, strings.HasSuffix(path, "_test.go"))
	}
	var found []finding
	for _, m := range lineComment.FindAllIndex(src, -1) {
		found = append(found, checkComment(1+countLines(string(src[:m[0]])), string(src[m[0]:m[1]]))...)
	}
	return found
}

// exportedName matches the exported identifiers that are spelled like a word to avoid. They are
// part of the API, so comments must be able to name them.
var exportedName = regexp.MustCompile(`\b(Anew|Blanks|Cures|Folders?)\b`)

func checkComment(line int, text string) []finding {
	return checkWords(line, exportedName.ReplaceAllString(text, "Name"))
}

func checkGo(src []byte, isTest bool) []finding {
	var found []finding
	file := token.NewFileSet().AddFile("", -1, len(src))
	var s scanner.Scanner
	s.Init(file, src, nil, scanner.ScanComments)
	lines := strings.Split(string(src), "\n")
	exempt := map[int]bool{}
	unsplittable := map[int]int{} // by line, the total width of raw strings and of test inputs
	for pos, tok, text := s.Scan(); tok != token.EOF; pos, tok, text = s.Scan() {
		if tok != token.COMMENT && tok != token.STRING {
			continue
		}
		line := file.PositionFor(pos, false).Line
		if tok == token.COMMENT {
			found = append(found, checkComment(line, text)...)
			// Directives, preformatted blocks and URLs cannot be wrapped.
			hasURL := strings.Contains(text, "://") //nolint:storagekind // a link in a comment, not a path
			exempt[line] = exempt[line] || !strings.HasPrefix(text, "// ") || hasURL
			continue
		}
		if !isTest && strings.Contains(text, " ") && !strings.Contains(lines[line-1], "//nolint:wording") {
			found = append(found, checkWords(line, text[1:len(text)-1])...)
		}
		if isTest || text[0] == '`' {
			unsplittable[line] += width(text)
		}
		if n := countLines(text); n > 0 {
			for i := range n + 1 {
				exempt[line+i] = true
			}
		}
	}
	for i, line := range lines {
		limit := maxCode
		if strings.HasPrefix(strings.TrimSpace(line), "//") {
			limit = maxComment
		}
		if n := unsplittable[i+1]; n > 0 && width(strings.Join(strings.Fields(line), " "))-n <= maxBesideString {
			continue
		}
		if w := width(line); w > limit && !exempt[i+1] {
			found = append(found, finding{i + 1, fmt.Sprintf("line is %d columns wide; wrap it at %d", w, limit)})
		}
	}
	return found
}

func width(s string) int { return utf8.RuneCountInString(s) + (tabWidth-1)*strings.Count(s, "\t") }

func countLines(s string) int { return strings.Count(s, "\n") }
