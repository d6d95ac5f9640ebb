package engine_test

import (
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
)

// Paths that start with ~ resolve to the home directory. Rows and messages show them as written in
// the query.
func TestPathsFromHome(t *testing.T) {
	home := t.TempDir()
	t.Setenv("HOME", home)
	t.Chdir(t.TempDir())
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, err := io.WriteString(w, "{\"n\":3}\n")
	check(t, errors.Join(err, w.Close()))
	for name, text := range map[string]string{
		"a.csv": "n\n1\n", "b.csv": "n\n2\n", "data.gz": packed.String(), "notes.odd": "x\n",
	} {
		check(t, os.WriteFile(filepath.Join(home, name), []byte(text), 0o600))
	}
	for _, tc := range []struct{ text, want, wrong string }{
		{text: "FROM '~/a.csv' TRANSFORM n, _file", want: "n,_file\n1,~/a.csv\n"},
		{text: "FROM '~/*.csv' TRANSFORM n, _file SORT n", want: "n,_file\n1,~/a.csv\n2,~/b.csv\n"},
		{text: "FROM '~/data.gz' TRANSFORM n, _file", want: "n,_file\n3,~/data.gz\n"},
		{text: "FROM '~/data.gz' (delimiter = ';')",
			wrong: "~/data.gz: option delimiter does not apply to format jsonl"},
		{text: "FROM '~/notes.odd'", wrong: "~/notes.odd: cannot determine the format from the file name"},
	} {
		if got, err := enginetest.Run(t, engine.Config{}, nil, "test", tc.text); got != tc.want ||
			!isError(err, tc.wrong) {
			t.Errorf("%s: %q, %v", tc.text, got, err)
		}
	}
}
