package engine_test

import (
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/test/disks"
)

// A forbidden URL is rejected, wherever it appears in a query, before any request is sent.
func TestRefusedAddresses(t *testing.T) {
	t.Chdir(t.TempDir())
	check(t, os.WriteFile("n.csv", []byte("n\n1\n2\n"), 0o600))
	refused := errors.New("may not be reached")
	var asked []string
	access := external.Access{CheckAddress: func(address string) error {
		asked = append(asked, address)
		return refused
	}, Getenv: func(string) string { return "" }}
	for _, tasks := range []int{1, 3} {
		e := engine.New(engine.Config{
			Parallelism: tasks, SplitBytes: 2, Store: sdfs.Config{FS: disks.New()},
			External: places.NewExternalClients(access),
		})
		for query, address := range map[string]string{
			"FROM 's3://b/a.csv'": "s3://b/a.csv", "FROM 's3://b/*.csv'": "s3://b/*.csv",
			"FROM './n.csv' JOIN 's3://b/a.csv' USING (n)": "s3://b/a.csv", "DESCRIBE 's3://b/a.csv'": "s3://b/a.csv",
			"FROM './n.csv' INTO 's3://b/a.csv'":                      "s3://b/a.csv",
			"FROM './n.csv' TEE INTO 's3://b/t.csv' INTO 'a.csv'":     "s3://b/t.csv",
			"FROM './n.csv' INTO 's3://b/{n}.csv'":                    "s3://b/{n}.csv",
			"FROM 's3://b/a.csv' FOLLOW":                              "s3://b/a.csv",
			"FROM './n.csv' FOLLOW INTO 's3://b/a/' (format = 'csv')": "s3://b/a/",
		} {
			asked = nil
			if _, err := ask(t, e, query); err == nil || !strings.Contains(err.Error(), refused.Error()) ||
				!slices.Contains(asked, address) {
				t.Errorf("%s: %v, asked for %q", query, err, asked)
			}
		}
		asked = nil
		if items := e.NewSession(nil).Complete(t.Context(), "FROM 's3://b/", 13).Items; len(items) > 0 ||
			!slices.Equal(asked, []string{"s3://b/"}) {
			t.Errorf("completion offers %v, asked for %q", items, asked)
		}
		if found, err := e.Files(t.Context(), ""); err != nil || len(found) > 0 {
			t.Errorf("the store has %v, %v", found, err)
		}
		check(t, e.Close())
	}
}

// The error for an unreadable path explains why it cannot be read.
func TestRefusedFiles(t *testing.T) {
	t.Chdir(t.TempDir())
	check(t, os.MkdirAll("m/folder", 0o700))
	for name, text := range map[string]string{
		"m/a.csv": "n\n1\n", "m/b.jsonl": "{\"n\":2}\n", "m/c.odd": "n\n3\n", "m/a.odd": "n\n3\n",
		"m/a.csv.gz": "no gzip", "m/d.zip": "no archive", "m/e.tsv": "n\n4\n",
	} {
		check(t, os.WriteFile(name, []byte(text), 0o600))
	}
	e := engine.New(engine.Config{Store: sdfs.Config{FS: disks.New()}})
	store, err := e.Store(t.Context())
	check(t, err)
	view := "SELECT 1 AS one"
	put(t, store.Store, "long.view", view+strings.Repeat(" ", 1<<20-len(view)), sdfs.Replace)
	put(t, store.Store, "longer.view", view+strings.Repeat(" ", 1<<20+1-len(view)), sdfs.Replace)
	for query, want := range map[string]string{
		"FROM './m/folder'":                 "./m/folder: is a directory; read its files with a glob: ./m/folder/*.csv",
		"FROM './m/[ab].*'":                 "./m/a.odd: cannot determine the format from the file name; specify (format = 'csv')",
		"FROM './m/*.odd'":                  "./m/a.odd: cannot determine the format from the file name; specify (format = 'csv')",
		"FROM './m/*.{csv,jsonl}'":          "./m/b.jsonl: has format jsonl, but ./m/a.csv has format csv; all files of a glob must have the same format; narrow the glob or specify (format = '…')",
		"FROM './m/*.{csv,odd}'":            "./m/a.odd: cannot determine the format from the file name; specify (format = 'csv')",
		"FROM './m/{a.csv,e.tsv}'":          "./m/e.tsv: has format tsv, but ./m/a.csv has format csv",
		"FROM './m/*.parquet'":              `no file matches "./m/*.parquet"; * matches within one directory and ** matches subdirectories; hidden files are skipped`,
		"FROM './m/[a'":                     "./m/[a: is not a valid glob; check for unclosed brackets",
		"FROM 'm/[a'":                       "m/[a: is not a valid glob; check for unclosed brackets",
		"FROM './m/d.zip'":                  "./m/d.zip: ",
		"FROM './m/none.csv'":               `file "./m/none.csv" does not exist`,
		"FROM './m/a.csb'":                  `file "./m/a.csb" does not exist; did you mean './m/a.csv'?`,
		"FROM './none/a.csv'":               `file "./none/a.csv" does not exist; directory "none" does not exist`,
		"FROM './m/a.csv' INTO './m'":       "./m: is a directory",
		"FROM './m/a.csv' INTO './x/a.csv'": "./x/a.csv: parent directory does not exist; create it first: mkdir -p x",
		"SELECT * FROM longer":              "longer.view is too large to be a view definition",
		"SELECT * FROM long":                "",
	} {
		got, err := ask(t, e, query)
		if want == "" && (err != nil || got != "one\n1\n") {
			t.Errorf("%s: %q, %v", query, got, err)
		}
		for part := range strings.SplitSeq(want, "; ") { // check the message and the hint separately
			if want != "" && (err == nil || !strings.Contains(err.Error(), part)) {
				t.Errorf("%s: %q, %v, without %q", query, got, err, part)
			}
		}
	}
	check(t, e.Close())
}
