package engine_test

import (
	"os"
	"strings"
	"testing"
)

func TestUpsertKeepsStyleOfCSV(t *testing.T) {
	for name, c := range map[string]struct{ before, after, warning string }{
		"semicolons":   {"id;s\n1;a,b\n2;c\n", "id;s\n1;a,b\n2;new\n", ""},
		"tabs":         {"id\ts\n1\ta\n", "id\ts\n1\ta\n2\tnew\n", ""},
		"BOM and CRLF": {"\ufeffid;s\r\n1;a\r\n", "\ufeffid;s\r\n1;a\r\n2;new\r\n", ""},
		"spaces":       {"id,s\n1 ,a \n3 , bcd\n", "id,s\n1 ,a \n3 , bcd\n2,new\n", ""},
		"padded key":   {"id,s\n1 ,a\n2 ,b\n", "id,s\n1 ,a\n2,new\n", ""},

		"quotes":               {"id,s\n1,'a,b'\n", "id,s\n1,\"a,b\"\n2,new\n", "changes the quote character"},
		"title":                {"Report for May,\n\nid,s\n1,a\n", "id,s\n1,a\n2,new\n", "removes the titles"},
		"comment":              {"# by hand\nid,s\n1,a\n", "id,s\n1,a\n2,new\n", "removes the titles and comments"},
		"comment between rows": {"id,s\n1,a\n# checked\n3,b\n", "id,s\n1,a\n3,b\n2,new\n", "removes the comment lines"},
		"padding":              {"id, s\n1, a\n", "id,s\n1,a\n2,new\n", "removes the padding"},
		"encoding":             {"id;s\n1;caf\xe9\n", "id;s\n1;café\n2;new\n", "converts the text to UTF-8"},
	} {
		t.Run(name, func(t *testing.T) {
			const upsert = "TRANSFORM 2 AS id, 'new' AS s INTO './t.csv' (key = id);"
			_, notices, err := runOnFiles(t, map[string]string{"t.csv": c.before}, upsert+upsert)
			check(t, err)
			after, err := os.ReadFile("t.csv")
			check(t, err)
			if string(after) != c.after {
				t.Errorf("%q, want %q", after, c.after)
			}
			if strings.Contains(notices, "the upsert "+c.warning) != (c.warning != "") {
				t.Errorf("notices: %s", notices)
			}
		})
	}
}

func TestUpsertKeepsDialectOfPartitions(t *testing.T) {
	for _, table := range []string{"{part}.csv", "part={part}/rows.csv"} {
		file := func(part string) string { return "'./" + strings.Replace(table, "{part}", part, 1) + "'" }
		rows, _, err := runOnFiles(t, nil, "TRANSFORM 1 AS id, 'a' AS part INTO './"+table+"' (delimiter = ';');"+
			"TRANSFORM 2 AS id, 'b' AS part INTO './"+table+"' (key = id); FROM "+file("b")+" (format = 'text')")
		if err != nil || rows != "line\nid;part\n2;b\n" {
			t.Errorf("%s: %q, %v", table, rows, err)
		}
	}
	_, notices, err := runOnFiles(t, map[string]string{"a.csv": "# by hand\nid,part\n1,a\n"},
		"TRANSFORM 2 AS id, 'b' AS part INTO './{part}.csv' (key = id)")
	if err != nil || !strings.Contains(notices, "removes the titles and comments") {
		t.Errorf("%s, %v", notices, err)
	}
}

func TestUpsertIntoEmptyJSONFile(t *testing.T) {
	rows, _, err := runOnFiles(t, map[string]string{"t.jsonl": ""},
		"TRANSFORM 1 AS id, 'a' AS s INTO './t.jsonl' (key = id); FROM './t.jsonl'")
	if want := "id,s\n1,a\n"; err != nil || rows != want {
		t.Errorf("%q, %v; want %q", rows, err, want)
	}
}

// The layout of a CSV file is detected from its rows. After an upsert has rewritten a file, the
// layout must therefore still be detectable from the new rows alone.
func TestUpsertedCSVReadsBack(t *testing.T) {
	for _, c := range []struct{ before, rows, key, want string }{
		{"a,1\nb,2\nc,3\n", "'a' AS column0, 'n/a' AS column1", "column0", "column0,column1\nb,2\nc,3\na,n/a\n"},
		{"id,s\n1,'a,b'\n", "1 AS id, 'O''Brien' AS s", "id", "id,s\n1,O'Brien\n"},
		{"Sales report\nid,s\n1,a\n2,b\n", "'k' AS id, 'x' AS s", "id", "id,s\n1,a\n2,b\nk,x\n"},
	} {
		rows, _, err := runOnFiles(t, map[string]string{"t.csv": c.before},
			"SELECT "+c.rows+" INTO './t.csv' (key = "+c.key+"); FROM './t.csv'")
		if err != nil || rows != c.want {
			t.Errorf("%q: %q, %v; want %q", c.before, rows, err, c.want)
		}
	}
}

func TestPaddedNumbersWithMissingValue(t *testing.T) {
	for _, text := range []string{"id,n\n1, 9\n2, 8\n3, \n4, 10\n", "id,n\n1,9 \n2,8 \n3,  \n4,10\n"} {
		rows, _, err := runOnFiles(t, map[string]string{"t.csv": text},
			"SELECT max(n) AS most, count(n) AS n FROM './t.csv'")
		if want := "most,n\n10,3\n"; err != nil || rows != want {
			t.Errorf("%q: %q, %v; want %q", text, rows, err, want)
		}
	}
}

func TestUpsertRefusesPathThatIsGlob(t *testing.T) {
	for _, target := range []string{"./s[1].csv", "./h[1]/{p}.csv"} {
		_, _, err := runOnFiles(t, map[string]string{"s1.csv": "id,p\n7,z\n"},
			"SELECT 1 AS id, 'a' AS p INTO '"+target+"' (key = id)")
		if err == nil || !strings.Contains(err.Error(), "as a glob") {
			t.Errorf("%s: %v", target, err)
		}
	}
}
