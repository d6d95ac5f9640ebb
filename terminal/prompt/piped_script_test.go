package prompt

import (
	"context"
	"errors"
	"io"
	"os"
	"strings"
	"testing"
	"time"
)

// A script split into two writes at any point must produce the same inputs and positions as a
// single write.
func TestPartsOfPipedScript(t *testing.T) {
	// The "finished" field holds the prefix that is complete before EOF.
	for _, c := range []struct{ text, finished string }{
		{"FROM a;", "FROM a;"},
		{"FROM a;\n\nFROM b", "FROM a;\n"},
		{"FILTER ';' -- ;\n;FROM", "FILTER ';' -- ;\n;"},
		{"/* ; */ a - b / c * d; x", "/* ; */ a - b / c * d;"},
		{"a 'it''s;' \"x;\"\"\" `;`; b", "a 'it''s;' \"x;\"\"\" `;`;"},
		{"/* it's ** / ; */ a; /* ;", "/* it's ** / ; */ a;"},
		{"\\d x\nFROM a\n\\d\n;\nexit", "\\d x\nFROM a\n\\d\n;\n"},
		{"help filter\nexit", "help filter\n"},
		{"\ufeffFROM 'é;';x", "\ufeffFROM 'é;';"},
		{"FROM 'a;\n", ""},
		{"-- only a remark;\n", ""},
	} {
		for cut := range len(c.text) + 1 {
			f := partFinder{commands: true, lineStart: true}
			end := f.find([]byte(c.text[:cut]), false)
			f.cut(end)
			end += f.find([]byte(c.text[end:]), false)
			if got := c.text[:end]; strings.TrimSpace(got) != strings.TrimSpace(c.finished) {
				t.Errorf("%q, cut at %d: %q is finished, not %q", c.text, cut, got, c.finished)
			}
		}
	}
}

// readParts writes each string to a pipe, waiting until the parts of the previous string have been
// read. It returns each part with its position.
func readParts(t *testing.T, texts ...string) (parts []string) {
	t.Helper()
	in, out, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = in.Close() }()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	script := ReadPipe(ctx, "stdin", in, true)
	next := func() bool {
		at, part, err := script.Next(ctx)
		if errors.Is(err, io.EOF) {
			return false
		}
		if err != nil {
			t.Fatal(err)
		}
		parts = append(parts, at.String()+" "+part)
		return true
	}
	for _, text := range texts {
		if _, err := out.WriteString(text); err != nil {
			t.Fatal(err)
		}
		if strings.Contains(text, ";") {
			next()
		}
	}
	if err := out.Close(); err != nil {
		t.Fatal(err)
	}
	for next() {
	}
	return parts
}

func TestPipedScriptTellsPlaces(t *testing.T) {
	got := strings.Join(readParts(t, "FROM a;\nFROM b;\n", "FROM é; ", "FROM d", "\n;", "\nFROM e"), "|")
	want := "stdin:1:1 FROM a;\nFROM b;\n|stdin:3:1 FROM é;|stdin:3:8  FROM d\n;|stdin:4:2 \nFROM e"
	if got != want {
		t.Errorf("%q, not %q", got, want)
	}
}

// Data piped in place of a script is rejected after its first lines, without reading to the end.
func TestPipedDataIsRefused(t *testing.T) {
	for _, row := range []string{"1,2,3\n", "anna,berta,carla\n", "\x00\x01\xff"} {
		in, out, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		go func() {
			for {
				if _, err := io.WriteString(out, strings.Repeat(row, 1000)); err != nil {
					return
				}
			}
		}()
		script := ReadPipe(t.Context(), "stdin", in, true)
		_, part, err := script.Next(t.Context())
		if err != nil || !strings.HasPrefix(part, row) {
			t.Errorf("%q: %.20q, %v", row, part, err)
		}
		if _, _, err := script.Next(t.Context()); !errors.Is(err, io.EOF) {
			t.Errorf("%q: reading goes on: %v", row, err)
		}
		if err := in.Close(); err != nil {
			t.Fatal(err)
		}
	}
}
