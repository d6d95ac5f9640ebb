package logictest

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/exec/task"
)

// TestOptionsOfCSV checks that explicit options override the detected CSV format.
func TestOptionsOfCSV(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, tt := range []struct{ text, options, want string }{
		{"a,b\n1,2\n", "header = false", "column0,column1\na,b\n1,2\n"},
		{"1,2\n3,4\n", "header = true", "1,2\n3,4\n"},
		{"a,b;c\n1,2;3\n", "delimiter = ';'", "\"a,b\",c\n\"1,2\",3\n"},
		{"a,b;c\n1,2;3\n", "delimiter = ','", "a,b;c\n1,2;3\n"},
		{"a\tb,c\n1\t2,3\n", "delimiter = '\\t'", "a,\"b,c\"\n1,\"2,3\"\n"},
		{"a,b\nx,y\n", "delimiter = ''", "\"a,b\"\n\"x,y\"\n"},
		{"a,b\n'x,y',2\n", "quote = ''''", "a,b\n\"x,y\",2\n"},
		{"a,b\n\"x\",2\n", "quote = ''", "a,b\n\"\"\"x\"\"\",2\n"},
		{"a,b\n\"x\\\"y\",2\n", `escape = '\'`, "a,b\n\"x\"\"y\",2\n"},
		{"#a,b\n1,2\n", "comment = ''", "#a,b\n1,2\n"},
		{"a,b\n;1,2\n3,4\n", "comment = ';'", "a,b\n3,4\n"},
		{"x,y\na,b\n1,2\n", "skip = 1", "a,b\n1,2\n"},
		{"x,y\na,b\n1,2\n", "skip = 0", "x,y\na,b\n1,2\n"},
		{"x,y\na,b\n1,2\n", "skip = 2, header = false", "column0,column1\n1,2\n"},
		{"a,b\nNA,\"NA\"\n,x\n", "null = 'NA'", "a,b\n,NA\n,x\n"},
		{"a,b\n7,\n8,x\n", "null = '7'", "a,b\n,\n8,x\n"},
		{"a,b\n\xe9t\xe9,1\n", "encoding = 'latin1'", "a,b\nété,1\n"},
		{"a,b\n\xc3\xa9,1\n", "encoding = 'cp850'", "a,b\n├®,1\n"},
		{"a,b\n\x8d\x81,1\n", "encoding = 'shift_jis'", "a,b\n香,1\n"},
		{"a\x00,\x00b\x00\n\x00\xe9\x00,\x001\x00\n\x00", "encoding = 'utf-16le'", "a,b\né,1\n"},
		{"\x00a\x00,\x00b\x00\n\x00\xe9\x00,\x001\x00\n", "encoding = 'utf-16be'", "a,b\né,1\n"},
		{"a,b\n1,x\ny,2\n", "on_error = 'null', columns = (a INT, b INT)", "a,b\n1,\n,2\n"},
		{"a,b\n1,x\n3,2\n", "on_error = 'skip', columns = (a INT, b INT)", "a,b\n3,2\n"},
	} {
		if err := os.WriteFile("t.csv", []byte(tt.text), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := execute(t, engine.Config{}, "FROM './t.csv' ("+tt.options+")"); err != nil || got != tt.want {
			t.Errorf("%q (%s) gives\n%s--- not\n%s%v", tt.text, tt.options, got, tt.want, err)
		}
	}
}

// TestBadOptions passes every kind of value to every option, wherever options are allowed. Each
// error must name the option, and nothing may panic.
func TestBadOptions(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("t.csv", []byte("a,b\n1,2\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	refused := 0
	for _, option := range []string{
		"format", "header", "delimiter", "quote", "null", "columns", "on_error", "skip", "comment", "escape",
		"encoding", "mode", "partition_by", "key", "delete", "timeout", "nonsense",
	} {
		for _, value := range []string{
			"''", "'x'", "'xyz'", "'é'", "'\n'", "-1", "0", "1.5", "9999999999999999999999", "true", "NULL", "a",
			"(a, b)", "(a INT)", "()", "(a INT, a INT)", "1 + 1",
		} {
			for _, place := range []string{
				"FROM './t.csv' (%s)", "FROM './t.csv' INTO './out.csv' (%s)",
				"FROM './t.csv' INTO './out.jsonl' (mode = 'replace', %s)",
			} {
				text := fmt.Sprintf(place, option+" = "+value)
				_, err := execute(t, engine.Config{}, text)
				if err == nil {
					continue
				}
				refused++
				if !strings.Contains(err.Error(), option) {
					t.Errorf("%s\n%v", text, err)
				}
				if _, internal := err.(*task.InternalError); internal { //nolint:errorlint // the error is never wrapped
					t.Errorf("%s panics: %v", text, err)
				}
			}
		}
	}
	if refused < 300 {
		t.Errorf("only %d are refused", refused)
	}
}
