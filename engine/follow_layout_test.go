package engine_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
)

// Following a CSV file yields the same rows as reading it without FOLLOW, regardless of epoch
// boundaries.
func TestFollowsAsWritten(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{
		"semicolons":      "who;n\nAnn;1\nBob;2\n",
		"titles":          "Sales\n\nwho;day;n\n\"Ann; B\";31.12.2025;1\n\"Bob\nC\";02.01.2026;2\n",
		"sep":             "sep=|\r\nwho|n\r\nAnn|1\r\n",
		"no header":       "Ann,1\nBob,2\nCid,3\n",
		"comments above":  "# of 2025\n# by hand\nwho,n\nAnn,1\n",
		"single quotes":   "who,text\n'Ann','a, b'\n'Bob','c'\n",
		"blank lines":     "\n\nwho\tn\nAnn\t1\n\nBob\t2\n",
		"mark, one field": "\xEF\xBB\xBFwho\nAnn\nBob\n",
	} {
		if err := os.WriteFile("f.csv", []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		want, err := enginetest.Run(t, engine.Config{}, nil, "test", "FROM './f.csv' EXTEND _line AS at")
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		for cut := range int64(len(text)) {
			cuts := func(string) []int64 { return []int64{cut, int64(len(text))} }
			got, err := enginetest.Run(t, engine.WithCuts(engine.Config{}, cuts), nil, "test",
				"SET checkpoint_interval = 0s; FROM './f.csv' FOLLOW EXTEND _line AS at")
			if err != nil || got != want {
				t.Fatalf("%s, cut at %d\n--- followed\n%s--- whole\n%s%v", name, cut, got, want, err)
			}
		}
	}
}

// FOLLOW rejects files whose rows cannot be parsed incrementally, and explains why.
func TestWhatFollowCannotRead(t *testing.T) {
	t.Chdir(t.TempDir())
	for text, why := range map[string]string{
		"\xFF\xFEa\x00,\x00b\x00\n\x00": "the file uses an encoding other than UTF-8",
		"a,b\n1,x,10\n2,y,20\n":         "the header has one field fewer than the rows",
		"a,b\r1,2\r":                    "the file has lines that end in CR without LF",
	} {
		if err := os.WriteFile("f.csv", []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		_, err := enginetest.Run(t, engine.Config{}, nil, "test", "FROM './f.csv' FOLLOW")
		if err == nil || !strings.Contains(err.Error(), why+", which FOLLOW does not support") {
			t.Errorf("%q: %v, not %q", text, err, why)
		}
		if strings.Contains(why, "one field fewer") && !strings.Contains(err.Error(), "header = false, skip = 1 and") {
			t.Errorf("%q: %v", text, err)
		}
	}
}

// Whitespace around fields, comments, escaped quotes and embedded quotes are handled the same way
// in later rows as in the first rows.
func TestFollowsOddText(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, tc := range []struct{ text, more, want string }{
		{"a, b\n1, 2\n3, 4\n", "5 , 6\n", "a,b\n1,2\n3,4\n5,6\n"},
		{"a,b\n1,2\n# x\n3,4\n", "# y\n5,6\n", "a,b\n1,2\n3,4\n5,6\n"},
		{"a,b\n1,5\" pipe\n", "2,6\" pipe\n", "a,b\n1,\"5\"\" pipe\"\n2,\"6\"\" pipe\"\n"},
		{"a,b\n1,\"a \\\" b\"\n2,\"c\"\n", "3,\"x \\\", y\"\n", "a,b\n1,\"a \"\" b\"\n2,c\n3,\"x \"\", y\"\n"},
	} {
		if err := os.WriteFile("f.csv", []byte(tc.text+tc.more), 0o600); err != nil {
			t.Fatal(err)
		}
		twice := engine.WithCuts(engine.Config{}, func(string) []int64 {
			return []int64{int64(len(tc.text)), int64(len(tc.text + tc.more))}
		})
		if got, err := enginetest.Run(t, twice, nil, "test", "FROM './f.csv' FOLLOW"); err != nil || got != tc.want {
			t.Errorf("%q: %q, not %q: %v", tc.text, got, tc.want, err)
		}
	}
}

// UTF-8 columns can be followed even if other columns use a different encoding.
func TestFollowsOtherBytes(t *testing.T) {
	t.Chdir(t.TempDir())
	const text = "a;b\n1;K\xF6ln\n2;Ulm\n"
	if err := os.WriteFile("f.csv", []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	once := engine.WithCuts(engine.Config{}, func(string) []int64 { return []int64{int64(len(text))} })
	if got, err := enginetest.Run(t, once, nil, "test", "FROM './f.csv' FOLLOW TRANSFORM a"); err != nil ||
		got != "a\n1\n2\n" {
		t.Errorf("%q, %v", got, err)
	}
	if _, err := enginetest.Run(t, once, nil, "test", "FROM './f.csv' FOLLOW"); err == nil ||
		!strings.Contains(err.Error(), `column "b": text is not valid UTF-8`) {
		t.Error(err)
	}
}

// Files that are followed together must share one CSV dialect, unless the query specifies it.
func TestPatternsWrittenOtherwise(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{"a.csv": "who;n\nAnn;1\n", "b.csv": "who,n\nBob,2\n"} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	_, err := enginetest.Run(t, engine.Config{}, nil, "test", "FROM './*.csv' FOLLOW")
	if err == nil || !strings.Contains(err.Error(), `has the delimiter ",", but ./a.csv has ";"`) {
		t.Errorf("two delimiters: %v", err)
	}
}

// A resumed query keeps its original CSV dialect, even if detection would now give a different
// result.
func TestGoesOnAsWritten(t *testing.T) {
	t.Chdir(t.TempDir())
	g := &growing{t: t}
	for _, step := range []struct{ more, options string }{
		{"Sales\nwho;n\nAnn;1\n", ""},
		{strings.Repeat("a,b,c,d,e,f,g,h,i,j;2\n", 60), ""},
		{"Bob;x\nBob;4\n", "(on_error = 'skip')"},
	} {
		if _, err := enginetest.Run(t, g.add(step.more), nil, "test",
			"FROM './n.csv' "+step.options+" FOLLOW AGGREGATE sum(n) AS s BY who INTO 'out.csv'"); err != nil {
			t.Fatalf("%.20q: %v", step.more, err)
		}
	}
	g.has("out.csv", "who,s\nAnn,1\nBob,4\n\"a,b,c,d,e,f,g,h,i,j\",120\n")
	if got, err := enginetest.Run(t, engine.Config{}, nil, "test", "FROM './n.csv' LIMIT 1"); err == nil &&
		strings.HasPrefix(got, "who,n\n") {
		t.Error("the file looks as it did, so this test shows nothing")
	}
}

// FOLLOW warns that it reads only UTF-8 columns. The warning appears if and only if the file has
// columns in another encoding.
func TestNoticeOfOtherBytes(t *testing.T) {
	t.Chdir(t.TempDir())
	for text, want := range map[string]bool{"a;b\n1;K\xF6ln\n": true, "a;b\n1;Köln\n": false} {
		check(t, os.WriteFile("f.csv", []byte(text), 0o600))
		h := &recorder{}
		e := engine.New(engine.WithCuts(engine.Config{}, func(string) []int64 { return []int64{int64(len(text))} }))
		check(t, e.NewSession(nil).Run(t.Context(), "test", "FROM './f.csv' FOLLOW TRANSFORM a", h))
		check(t, e.Close())
		if slices.Contains(h.notices, "./f.csv: the file is not valid UTF-8; FOLLOW can read only columns that contain valid UTF-8") != want {
			t.Errorf("%q: %q", text, h.notices)
		}
	}
}
