// Package paragraphs runs golden tests on scripts. A test file has one paragraph per script, in
// which the script is followed by its expected output, indented by two spaces. A first line that
// starts with @ holds a setting for the test, and a paragraph that starts with # is a comment.
package paragraphs

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Compare passes each script in testdata/*.txt to the given function and compares the result with
// the expected output. If the rewrite flag is set, it updates the files instead. Review the diff
// before committing it.
func Compare(t *testing.T, rewrite bool, meaning func(t *testing.T, setting, script string) string) {
	t.Helper()
	paths, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(paths) == 0 {
		t.Fatalf("no test files: %v", err)
	}
	for _, path := range paths {
		t.Run(strings.TrimSuffix(filepath.Base(path), ".txt"), func(t *testing.T) {
			text, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			list := strings.Split(strings.TrimSpace(string(text)), "\n\n")
			for i, want := range list {
				if strings.HasPrefix(want, "#") {
					continue
				}
				got := paragraph(t, want, meaning)
				if rewrite {
					list[i] = got
				} else if got != want {
					t.Errorf("got\n%s\nwant\n%s", got, want)
				}
			}
			if rewrite {
				if err := os.WriteFile(path, []byte(strings.Join(list, "\n\n")+"\n"), 0o644); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
}

// paragraph returns the given text with its expected output replaced by the script's current
// output.
func paragraph(t *testing.T, text string, meaning func(t *testing.T, setting, script string) string) string {
	t.Helper()
	var setting string
	var head, script []string
	for line := range strings.SplitSeq(text, "\n") {
		switch {
		case strings.HasPrefix(line, "@"):
			setting, head = strings.TrimSpace(line[1:]), []string{line}
		case !strings.HasPrefix(line, "  "):
			script = append(script, line)
		}
	}
	out := append(head, script...)
	for line := range strings.SplitSeq(strings.TrimSuffix(meaning(t, setting, strings.Join(script, "\n")),
		"\n"), "\n") {
		out = append(out, strings.TrimRight("  "+line, " "))
	}
	return strings.Join(out, "\n")
}
