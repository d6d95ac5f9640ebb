package engine_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
)

func TestRejectsOfFiles(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, c := range map[string]struct{ text, valid, rejected string }{
		"a.csv": {
			"k,n\na,1\nb,x\n\"c\nd\",y\ne\nf,2\n", "a\nf\n",
			"3,8,\"b,x\"\n4,12,\"\"\"c\nd\"\",y\"\n6,20,e\n",
		},
		"a.jsonl": {
			`{"k":"a","n":1}` + "\n" + `{"k":"b","n":"x"}` + "\n{\n" + `{"k":"f","n":2}` + "\n", "a\nf\n",
			`2,16,"{""k"":""b"",""n"":""x""}"` + "\n3,34,{\n",
		},
	} {
		check(t, os.WriteFile(name, []byte(c.text), 0o600))
		// The column with the invalid value is checked even though the query does not use that
		// column.
		got, err := enginetest.Run(t, engine.Config{}, nil, "test",
			"FROM './"+name+"' (columns = (n INT)) REJECTS INTO './bad.parquet' TRANSFORM k; "+
				"SELECT line, position, text FROM './bad.parquet' WHERE reason <> '' ORDER BY line")
		if want := "k\n" + c.valid + "line,position,text\n" + c.rejected; err != nil || got != want {
			t.Errorf("%s: got %q, %v; want %q", name, got, err, want)
		}
	}
}

// A source that has no valid rows must emit its rejected rows while it is being read, not only at
// the end.
func TestOnlyRejects(t *testing.T) {
	t.Chdir(t.TempDir())
	const rows = 60_000
	check(t, os.Mkdir("day=1", 0o700))
	check(t, os.WriteFile("day=1/a.csv", []byte("n\n"+strings.Repeat("not a number\n", rows)), 0o600))
	got, err := enginetest.Run(t, engine.Config{}, nil, "test",
		"FROM './*/*.csv' (columns = (n INT)) REJECTS INTO './bad.parquet' AGGREGATE count(*) AS n, max(day) AS day; "+
			"SELECT count(DISTINCT line) AS n FROM './bad.parquet'")
	if want := fmt.Sprintf("n,day\n0,\nn\n%d\n", rows); err != nil || got != want {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}

func TestRejectsOfResumedStream(t *testing.T) {
	t.Chdir(t.TempDir())
	g := &growing{t: t}
	for _, rows := range []string{"k,n\na,1\nb,x\n", "c,2\n", "d,y\n"} {
		_, err := enginetest.Run(t, g.add(rows), nil, "test",
			"FROM './n.csv' (columns = (n INT)) FOLLOW REJECTS INTO 'bad.csv' AGGREGATE sum(n) AS s INTO 'out.csv'")
		check(t, err)
	}
	g.has("out.csv", "s\n3\n")
	got, err := enginetest.Run(t, g.add(""), nil, "test", "SELECT line, text FROM 'bad.csv'")
	if want := "line,text\n3,\"b,x\"\n5,\"d,y\"\n"; err != nil || got != want {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}
