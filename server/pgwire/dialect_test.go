package pgwire_test

import (
	"os"
	"strings"
	"testing"
)

func TestPostgresDialect(t *testing.T) {
	text, err := os.ReadFile("testdata/dialect.txt")
	if err != nil {
		t.Fatal(err)
	}
	c := connect(t, serve(t), "dbname=rainsql_pg&timezone=America/New_York")
	for _, paragraph := range strings.Split(strings.TrimSpace(string(text)), "\n\n")[1:] {
		query, want, _ := strings.Cut(paragraph, "\n")
		lines := strings.Split(ask(t, c, query), "\n")
		got := "error of class " + lines[len(lines)-1][:2]
		if strings.HasPrefix(lines[len(lines)-1], "SELECT") {
			got = strings.Join(lines[1:len(lines)-1], "\n")
		}
		if got != want {
			t.Errorf("%s:\n%s\nwant\n%s", query, strings.Join(lines, "\n"), want)
		}
	}
}

func TestDefinitionsKeepTheirDialect(t *testing.T) {
	at := serve(t)
	native, postgres := connect(t, at, ""), connect(t, at, "dbname=rainsql_pg")
	ask(t, native, "CREATE VIEW exact AS SELECT 7 / 2 AS q")
	ask(t, postgres, "CREATE VIEW whole AS SELECT 7 / 2 AS q")
	const both = "SELECT exact.q, whole.q, 9 / 2 AS own FROM exact, whole"
	for _, tt := range []struct{ got, want string }{
		{ask(t, native, both), "3.5|3|4.5"},
		{ask(t, postgres, both), "3.5|3|4"},
		{ask(t, postgres, "SET dialect = rainsql; RESET ALL; "+both), "3.5|3|4"},
		{ask(t, native, "LET l = (SELECT 7 / 2 AS q); SET dialect = postgres; SELECT q, 9 / 2 FROM l"), "3.5|4"},
	} {
		if !strings.HasSuffix(tt.got, "\n"+tt.want+"\nSELECT 1") {
			t.Errorf("got\n%s\nwant the row %s", tt.got, tt.want)
		}
	}
}
