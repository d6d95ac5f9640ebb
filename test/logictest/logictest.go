// Package logictest runs data-driven tests that list queries with their expected plans, rows or
// errors. `go test ./test/logictest -rewrite` updates the files with the current results. Review
// the diff before committing it.
//
// A file is a sequence of blocks. A block consists of a line with its kind, the input text up to a
// "----" line, and the expected output up to a "====" line. The kinds are:
//
//	file NAME   creates a file with the given text (no expected output, so no "----")
//	ordered     a script and its rows as CSV, in this order
//	rows        a script and its rows in any order, after the header
//	error       a script and its error message
//	plan        a pipeline and its optimized plan
//	stages      a pipeline and its stages at a parallelism of 4
//	show NAME   a script and the contents of the file NAME that it writes
//
// Between blocks, lines that start with # are comments. Every script runs in several
// configurations: with one task and with four, with normal and with tiny splits, and with each
// optimizer rule disabled. All runs must produce the same result.
package logictest

import (
	"fmt"
	"os"
	"slices"
	"strings"
)

// A block is one test case in a test file.
type block struct {
	kind string
	arg  string // the NAME argument, if any
	text string
	want string
	line int
}

// comment is the kind of a block that holds a comment or blank line, which is preserved as is.
const comment = "#"

// read parses a test file into blocks.
func read(path string) ([]block, error) {
	b, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	lines := strings.Split(string(b), "\n")
	var blocks []block
	for i := 0; i < len(lines); {
		head := lines[i]
		if strings.TrimSpace(head) == "" || strings.HasPrefix(head, "#") {
			blocks = append(blocks, block{kind: comment, text: head})
			i++
			continue
		}
		bl := block{line: i + 1}
		bl.kind, bl.arg, _ = strings.Cut(head, " ")
		if !slices.Contains([]string{"file", "ordered", "rows", "error", "plan", "stages", "show"}, bl.kind) {
			return nil, fmt.Errorf("%s:%d: unknown block %q", path, i+1, head)
		}
		part := &bl.text
		for i++; ; i++ {
			if i >= len(lines) {
				return nil, fmt.Errorf("%s:%d: a block without ====", path, bl.line)
			}
			if lines[i] == "====" {
				i++
				break
			}
			if lines[i] == "----" && part == &bl.text {
				part = &bl.want
				continue
			}
			*part += lines[i] + "\n"
		}
		blocks = append(blocks, bl)
	}
	return blocks, nil
}

// write writes blocks back to a test file.
func write(path string, blocks []block) error {
	var sb strings.Builder
	for _, b := range blocks {
		if b.kind == comment {
			sb.WriteString(b.text + "\n")
			continue
		}
		sb.WriteString(strings.TrimSpace(b.kind+" "+b.arg) + "\n" + b.text)
		if b.kind != "file" {
			sb.WriteString("----\n" + b.want)
		}
		sb.WriteString("====\n")
	}
	return os.WriteFile(path, []byte(strings.TrimRight(sb.String(), "\n")+"\n"), 0o644)
}
