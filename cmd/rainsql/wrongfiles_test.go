package main

import (
	"os"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/internal/unprivileged"
)

// TestWrongFiles checks the exit status and exact error message for each kind of invalid file.
func TestWrongFiles(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{
		"empty.csv": "",
		"torn.csv":  "a,b\n1,2\n3",
		"noise.csv": "a,b\n\x00\x01\x02\xff,\n",
		"latin.csv": "a,b\n1,caf\xe9\n",
		"late.csv":  "n,m\n" + strings.Repeat("1,2\n", 20_480) + "1,two\n",
		"late.json": "",
		"huge.csv":  "a,b\n1," + strings.Repeat("x", 65<<20) + "\n",
		"open.csv":  "a,b\n1,\"x\n2,y\n",
		"bad.jsonl": "{\"a\": 1}\n{\"a\": }\n",
	} {
		if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Mkdir("folder", 0o755); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ query, want string }{
		{"FROM './empty.csv'", "command:1:6: ./empty.csv: the file is empty, so it has no header with column names\n  1 | FROM './empty.csv'\n    |      ^^^^^^^^^^^^^ use header = false with columns = (name TYPE, …) to read it as an empty table\n"},
		{"FROM './torn.csv' (columns = (a INT, b INT))", "./torn.csv:3: row has 1 field, expected 2; use on_error = 'skip' to skip such rows or on_error = 'null' to pad them\n"},
		{"FROM './noise.csv'", "command:1:6: ./noise.csv:2: contains NUL bytes, so it is not a text file\n  1 | FROM './noise.csv'\n    |      ^^^^^^^^^^^^^ specify its actual format: (format = '…')\n"},
		{"FROM './late.csv' (columns = (m INT))", "./late.csv:20482: column \"m\": value 'two' is not a valid INT; columns = (m STRING) would read this value as text, and on_error = 'null' or 'skip' would ignore it\n"},
		{"FROM './huge.csv' (columns = (a INT, b STRING))",
			"./huge.csv:2: row is longer than 64 MB; check for an unclosed quote, or use quote = '' to disable quoting\n"},
		{"FROM './open.csv' (columns = (a INT, b STRING))",
			"./open.csv:2: unterminated quoted field; add the closing quote, or use quote = '' to disable quoting\n"},
		{"FROM './folder' (format = 'csv')", "command:1:6: ./folder: is a directory\n  1 | FROM './folder' (format = 'csv')\n    |      ^^^^^^^^^^ specify a file in the directory\n"},
		{"FROM './bad.jsonl'", "command:1:6: ./bad.jsonl:2: invalid JSON: expected a value at byte 7 of the row\n  1 | FROM './bad.jsonl'\n    |      ^^^^^^^^^^^^^ use on_error = 'skip' to skip such rows\n"},
		{"FROM './latin.csv' (encoding = 'utf-8', columns = (a INT, b STRING))",
			"./latin.csv:2: column \"b\": text is not valid UTF-8: 'caf\\xe9'; set the file's encoding, for example encoding = 'windows-1252'\n"},
		{"FROM range(0, 100000) INTO '/dev/full' (format = 'csv')",
			"/dev/full: write failed: the disk is full; free up disk space; no partial file was left behind\n"},
		{"FROM range(0, 3) INTO './folder'", "command:1:23: ./folder: is a directory\n  1 | FROM range(0, 3) INTO './folder'\n    |                       ^^^^^^^^^^ specify a file in the directory\n"},
	} {
		t.Run(c.query, func(t *testing.T) {
			code, out, errs := invoke(t, "", "-c", c.query, "--format", "null")
			if code != exitFailed || out != "" || errs != c.want {
				t.Errorf("status %d, standard output %q, standard error\n%s\nwant\n%s", code, out, errs, c.want)
			}
		})
	}
}

func TestFileOfSomebodyElse(t *testing.T) {
	if !unprivileged.RunUnprivileged(t) {
		return
	}
	t.Chdir(t.TempDir())
	if err := os.WriteFile("secret.csv", []byte("a\n1\n"), 0); err != nil {
		t.Fatal(err)
	}
	want := "command:1:6: ./secret.csv: permission denied\n  1 | FROM './secret.csv'\n    |      ^^^^^^^^^^^^^^ check the file permissions\n"
	if code, out, errs := invoke(t, "", "-c", "FROM './secret.csv'", "--format", "null"); code != exitFailed ||
		out != "" || errs != want {
		t.Errorf("status %d, standard output %q, standard error\n%s\nwant\n%s", code, out, errs, want)
	}
}
