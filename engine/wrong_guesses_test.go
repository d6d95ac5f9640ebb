package engine_test

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
)

// late is a helper that writes a CSV or JSON Lines file whose last row differs from the 30,000 rows
// before it.
func late(t *testing.T, name, head, each, last string) {
	t.Helper()
	var b bytes.Buffer
	b.WriteString(head)
	for i := range 30_000 {
		fmt.Fprintf(&b, each, i)
	}
	b.WriteString(last)
	if err := os.WriteFile(name, b.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
}

// If a row does not match the inferred schema, the schema is inferred again from all rows, provided
// that no row has been returned yet.
func TestLateRows(t *testing.T) {
	t.Chdir(t.TempDir())
	late(t, "n.csv", "id,n\n", "%d,1\n", "30000,0.5\n")
	late(t, "code.csv", "id,code\n", "%d,17\n", "30000,017\n")
	late(t, "part.csv", "id,part\n", "%d,1.5\n", "30000,01.5\n")
	late(t, "big.csv", "id\n", "%d\n", "17293822569102704641\n")
	late(t, "inch.csv", "id,what\n", "%d,pipe\n", "30000,5\" pipe\n")
	late(t, "latin.csv", "id,who\n", "%d,Anna\n", "30000,J\xfcrgen\n")
	late(t, "both.csv", "id,n,who\n", "%d,1,Anna\n", "30000,0.5,J\xfcrgen\n")
	late(t, "key.jsonl", "", `{"id": %d}`+"\n", `{"id": 30000, "error": "disk full"}`+"\n")
	late(t, "deep.jsonl", "", `{"id": %d, "at": {"x": 1}}`+"\n", `{"id": 30000, "at": {"x": 2, "y": 3}}`+"\n")
	late(t, "lines.jsonl", "", `{"id": %d}`+"\n", "{\n  \"id\": 30000\n}{\"id\": 30001}\n")
	late(t, "size.csv", "id,n\n", "%d,1\n", "30000,5\" pipe\n")
	late(t, "word.csv", "id,n\n", "%d,1\n", "30000,many\n")
	for src, want := range map[string]string{
		"FROM './n.csv' AGGREGATE sum(n) AS s":                                       "s\n30000.5\n",
		"FROM './code.csv' FILTER id > 29998":                                        "id,code\n29999,17\n30000,017\n",
		"FROM './part.csv' FILTER id > 29998":                                        "id,part\n29999,1.5\n30000,01.5\n",
		"FROM './big.csv' AGGREGATE max(id) AS m":                                    "m\n17293822569102704641\n",
		"FROM './inch.csv' FILTER id > 29998":                                        "id,what\n29999,pipe\n30000,\"5\"\" pipe\"\n",
		"FROM './latin.csv' FILTER id = 30000":                                       "id,who\n30000,Jürgen\n",
		"FROM './both.csv' FILTER id = 30000":                                        "id,n,who\n30000,0.5,Jürgen\n",
		"FROM './key.jsonl' FILTER id > 29998":                                       "id,error\n29999,\n30000,disk full\n",
		"FROM './key.jsonl' FILTER error IS NOT NULL TRANSFORM id":                   "id\n30000\n",
		"FROM './lines.jsonl' FILTER id > 29998":                                     "id\n29999\n30000\n30001\n",
		"FROM './lines.jsonl' AGGREGATE count(*) AS n":                               "n\n30002\n",
		"FROM './key.jsonl' AGGREGATE count(*) AS n":                                 "n\n30001\n",
		"FROM './deep.jsonl' FILTER id = 30000":                                      "id,at\n30000,\"{\"\"x\"\":2,\"\"y\"\":3}\"\n",
		"FROM './code.csv' INTO './out.csv'; FROM './out.csv' FILTER id = 30000":     "id,code\n30000,017\n",
		"FROM './n.csv' AGGREGATE sum(n) AS s; FROM './n.csv' AGGREGATE max(n) AS m": "s\n30000.5\nm\n1.0\n",
		// PIVOT runs a separate query first.
		"FROM './n.csv' TRANSFORM n PIVOT count(*) FOR n":                                    "0.5,1.0\n1,30000\n",
		"FROM './code.csv' FILTER id > 29998 TRANSFORM code PIVOT count(*) FOR code":         "017,17\n1,1\n",
		"SET row_limit = 9; FROM './inch.csv' TRANSFORM what PIVOT count(*) FOR what":        "\"5\"\" pipe\",pipe\n1,30000\n",
		"FROM './n.csv' INTO './out.csv'; FROM './out.csv' TRANSFORM n PIVOT count(*) FOR n": "0.5,1.0\n1,30000\n",
		// If the query is invalid for the widened type, the error points to the offending row.
		"FROM './word.csv' AGGREGATE sum(n) AS s": "./word.csv:30002: column \"n\": value 'many' is not a valid INT; columns = (n STRING)",
		// By this point, the stray quote has been handled.
		"FROM './size.csv' AGGREGATE sum(n) AS s":                  "sum does not accept (STRING)",
		"FROM './n.csv' (columns = (n INT)) AGGREGATE sum(n) AS s": "./n.csv:30002: column \"n\": value '0.5' is not a valid INT; columns = (n FLOAT) would accept this value",
		// The error for a mismatched row suggests these options.
		`FROM './inch.csv' (escape = '"') FILTER id > 29998`:          "id,what\n29999,pipe\n30000,\"5\"\" pipe\"\n",
		"FROM './inch.csv' (columns = (id INT, what STRING)) LIMIT 1": "id,what\n0,pipe\n",
	} {
		for _, cfg := range []engine.Config{{Parallelism: 1}, {Parallelism: 3, SplitBytes: 50_000}} {
			got, err := enginetest.Run(t, cfg, nil, "test", src)
			if err == nil && got != want || err != nil && !strings.Contains(err.Error(), want) {
				t.Errorf("%s in %d: %q, %v; want %q", src, cfg.Parallelism, got, err, want)
			}
		}
	}
}

// Directories named key=value become columns, and directories excluded by a filter are not read.
func TestFolders(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{
		"s/year=2025/region=north/a.csv": "n\n1\n", "s/year=2025/region=south%20west/a.csv": "n\n2.5\n",
		"s/year=2026/region=__HIVE_DEFAULT_PARTITION__/a.csv": "n\n3\n",
		"s/year=2026/region=north/a.csv":                      "n,more\n4,x\n",
	} {
		if err := os.MkdirAll(name[:strings.LastIndex(name, "/")], 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for src, want := range map[string]string{
		"FROM './s/**' SORT n": "n,more,year,region\n1.0,,2025,north\n2.5,,2025,south west\n3.0,,2026,\n4.0,x,2026,north\n",
		"FROM './s/**' FILTER year = 2026 AGGREGATE sum(n) AS s":                             "s\n7\n",
		"FROM './s/**' FILTER region IS NULL TRANSFORM year":                                 "year\n2026\n",
		"FROM './s/**' AGGREGATE count(*) AS n BY year SORT year":                            "year,n\n2025,2\n2026,2\n",
		"FROM './s/**' (columns = (year STRING)) FILTER year < '2026' AGGREGATE max(n) AS m": "m\n2.5\n",
	} {
		got, err := enginetest.Run(t, engine.Config{}, nil, "test", src)
		if err != nil || got != want {
			t.Errorf("%s: %q, %v; want %q", src, got, err, want)
		}
	}
}
