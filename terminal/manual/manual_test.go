package manual

import (
	"errors"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/docs"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/planner/setting"
)

func TestEverythingHasATopic(t *testing.T) {
	names := append([]string{
		"LET", "CREATE FUNCTION", "DROP FUNCTION", "DESCRIBE", "EXPLAIN", "EXPLAIN ANALYZE", "SUMMARIZE",
		"SHOW", "topics",
		"tutorial", "types", "row_number", "lag", "tumble", "csv", "parquet", "delimiter", "on_error", "timeout",
		"DECIMAL",
	}, parser.Verbs()...)
	for _, f := range expr.Functions() {
		names = append(append(names, f.Name), f.Aliases...)
	}
	for _, s := range setting.All() {
		names = append(names, s.Name)
	}
	for _, name := range names {
		topic, err := Find(name)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if topic.Title == "" || len(strings.TrimSpace(topic.Markdown())) < len(topic.Name)+20 {
			t.Errorf("%s: the topic says nothing: %q, %q", name, topic.Title, topic.Markdown())
		}
	}
}

// TestNamesOfSections checks that the section titles in the code exist in the manual.
func TestNamesOfSections(t *testing.T) {
	titles := map[string]bool{}
	for _, p := range allPages() {
		for _, s := range splitSections(p.text) {
			titles[s.title] = true
		}
	}
	check := func(title string) {
		if !titles[title] {
			t.Errorf("no section is called %q", title)
		}
	}
	for title := range shortNames {
		check(title)
	}
	for title := range formerNames {
		check(title)
	}
	for _, s := range splitSections(docs.Recipes) {
		if s.level > 1 && !strings.HasPrefix(s.body, "<!-- help:") {
			t.Errorf("the recipe %q has no search terms", s.title)
		}
	}
	for title := range statementTitles {
		check(title)
	}
	for _, v := range allVerbNames() {
		check(v.section)
	}
}

func TestFind(t *testing.T) {
	for _, c := range []struct {
		name, has string
	}{
		{"filter", "FILTER e"},
		{" Where ", "FILTER e"},
		{"order by", "NULLs come last"},
		{"set", "replaces the values of columns"}, // "set" is a verb
		{"set", "memory_limit"},                   // "set" is also a statement
		{"substr", "substring(STRING, INT) -> STRING"},
		{"count()", "count"},
		{"'csv';", "delimiter"},
		{"+", "INT + INT -> INT"},
		{"||", "'rain' || 'sql'"},
		{"writing", "mode = 'append'"},
		{"top", "SORT hits DESC LIMIT 2"},
		{"Percent", "sum(hits) OVER ()"},
		{"dedupe", "DISTINCT"},
		{"Counts by hour", "generate_series"},
		{"exit status", "| 130 | interrupted |"},
		{"stdin", "kubectl logs"},
		{"disk full", "Free up space or add a server"},
		{"time zone", "SET timezone"},
		{"money", "To keep amounts exact"},
		{"fixed width", "substring(line"},
		{"tail", "FOLLOW"},
		{"url", "FROM stdin"},
		{"strftime", "`%M` `%S`"},
		{"not yet", "CREATE SOURCE is not supported yet"},
		{"kafka permissions", "_rainsql_deliveries"},
		{"restart", "rainsql drain n1"},
		{"logs", "watch-logs"},
		{`\d`, "describe a file or LET"},
		{`\set`, "max_rows"},
		{"upsert", "new rows replace the existing rows that have the same key"},
		{"cte", "WITH RECURSIVE"},
		{"retention", "keep-logs"},
		{"materialized views", "DROP MATERIALIZED VIEW"},             // a plural form
		{"late-data", "LATE INTO"},                                   // different punctuation
		{"tombstone", "A record that a file or server was removed."}, // a glossary entry
		{"statefulset", "There are no Kubernetes manifests"},         // full-text search
		{"uppercase", "upper(STRING)"},
	} {
		topic, err := Find(c.name)
		if err != nil {
			t.Errorf("%q: %v", c.name, err)
		} else if !strings.Contains(topic.Markdown(), c.has) {
			t.Errorf("%q: %q is not in\n%s", c.name, c.has, topic.Markdown())
		}
	}
	for name, want := range map[string]string{
		"filtre":     `no help on "filtre": did you mean FILTER? 'help topics' lists all topics`,
		"regexp_ext": `no help on "regexp_ext": did you mean regexp_extract, regexp_extract_all? 'help topics' lists all topics`,
		"zzzzzz":     `no help on "zzzzzz"; 'help topics' lists all topics`,
		"":           `no help on ""; 'help topics' lists all topics`,
	} {
		_, err := Find(name)
		var missing *NotFoundError
		if !errors.As(err, &missing) || err.Error() != want {
			t.Errorf("%q: %v, want %s", name, err, want)
		}
	}
}

// TestFirstMatch checks which topic is shown first when a name could refer to several.
func TestFirstMatch(t *testing.T) {
	for name, want := range map[string]string{
		"limits":  "Limits", // also a former name of "File limits"
		"COPY":    "Changing rows",
		"gzip":    "Compression",
		"parquet": "Parquet files",
	} {
		if topic, ok := Lookup(name); !ok || topic.Title != want {
			t.Errorf("%q: got %q, want %q", name, topic.Title, want)
		}
	}
	if topic, ok := Lookup("statefulset"); ok {
		t.Errorf("Lookup searched the text and found %q", topic.Name)
	}
}

func TestPreferSections(t *testing.T) {
	b := &topicIndex{topics: []Topic{
		{Name: "streams", Kind: Page},
		{Name: "late rows", Kind: Task, page: "streams"},
		{Name: "alerts", Kind: Task, page: "logs"},
	}}
	for _, c := range []struct {
		name     string
		at, want []int
	}{
		{"watermark", []int{0, 1}, []int{1}},
		{"watermark", []int{0, 2}, []int{0, 2}}, // the name also matches a section of another page
		{"streams", []int{0, 1}, []int{0, 1}},   // the page's own name
	} {
		if got := b.preferSections(c.name, c.at); !slices.Equal(got, c.want) {
			t.Errorf("%q in %v: got %v, want %v", c.name, c.at, got, c.want)
		}
	}
}

// TestReleasedNames checks that the topic names of earlier releases still exist.
func TestReleasedNames(t *testing.T) {
	released, err := os.ReadFile("testdata/released_names.txt")
	if err != nil {
		t.Fatal(err)
	}
	names := Names()
	for name := range strings.Lines(string(released)) {
		if name = strings.TrimSpace(name); !slices.Contains(names, name) {
			t.Errorf("the topic %q no longer exists; add it to formerNames", name)
		}
	}
}

var sequence = regexp.MustCompile("\x1b\\[[0-9;]*m")

// TestCopiedCode checks that wrapping never breaks a word or quoted string in a query, or a line of
// a command or file.
func TestCopiedCode(t *testing.T) {
	const log = "```file a.log\n  10:00 GET  /home\n```\n```rql\nFROM './a.log' PARSE line WITH '^(?P<at>\\S+)  GET (?P<page>\\S+) is long$' -- why\n```\n" +
		"```sh\ncat > a.csv <<'END'\na,b is a name that is long\nEND\n```\n"
	var sb strings.Builder
	if err := markdown(&sb, log, 30, false); err != nil {
		t.Fatal(err)
	}
	const want = `a.log:
  10:00 GET  /home

FROM './a.log' PARSE line WITH
  '^(?P<at>\S+)  GET (?P<page>\S+) is long$'
  -- why

cat > a.csv <<'END'
a,b is a name that is long
END
`
	if sb.String() != want {
		t.Errorf("got\n%s", sb.String())
	}
}

// TestWidth checks that every topic fits the terminal width, except for code that cannot be
// wrapped.
func TestWidth(t *testing.T) {
	for _, topic := range Topics() {
		for _, width := range []int{30, 80, 133} {
			for _, color := range []bool{false, true} {
				var sb strings.Builder
				if err := Render(&sb, topic, width, color); err != nil {
					t.Fatal(err)
				}
				plain := sequence.ReplaceAllString(sb.String(), "")
				if strings.Contains(plain, "\x1b") || !color && plain != sb.String() {
					t.Errorf("%s: stray sequences", topic.Name)
				}
				for line := range strings.Lines(plain) {
					if line = strings.TrimSuffix(line, "\n"); runes(line) > width &&
						len(new(query).parts(strings.TrimSpace(line), 8)) > 1 &&
						!strings.Contains(topic.Markdown(), line) {
						t.Errorf("%s: got %d columns, want %d: %q", topic.Name, runes(line), width, line)
					}
					if strings.HasSuffix(line, " ") && strings.TrimSpace(line) == "" {
						t.Errorf("%s: a line of blanks", topic.Name)
					}
				}
			}
		}
	}
}

func TestMarkdown(t *testing.T) {
	const page = "# Head\n\nSome *text* with `code`, a [link](to/there.md) and a\nline break that goes.\n\n" +
		"- one\n- two two two two two\n\n1. first\n2. second\n\n```rql\nFROM './a.csv'\n```\n```csv\na\n1\n```\n\n" +
		"| a | b |\n| --- | --- |\n| `x \\| y` | a cell of several words |\n| z | \\< |\n| `p`<br>`q` | r |\n"
	for _, c := range []struct {
		color bool
		want  string
	}{
		{false, `
Head
════

Some text with ` + "`code`" + `, a link
and a line break that goes.

- one
- two two two two two

1. first
2. second

FROM './a.csv'

    a
    1

a      b
─────  ───────────────────────
x | y  a cell of several words
z      <
` + "`p`    r\n`q`\n"},
		{true, "\n\x1b[1mHead\x1b[0m\n\nSome \x1b[3mtext\x1b[0m with \x1b[36mcode\x1b[0m, a link\nand a line break that goes.\n\n" +
			"- one\n- two two two two two\n\n1. first\n2. second\n\nFROM './a.csv'\n\n    \x1b[2ma\x1b[0m\n    \x1b[2m1\x1b[0m\n\n" +
			"\x1b[1ma\x1b[0m      \x1b[1mb\x1b[0m\n\x1b[2m─────  ───────────────────────\x1b[0m\n\x1b[36mx | y\x1b[0m  a cell of several words\nz      <\n\x1b[36mp\x1b[0m      r\n\x1b[36mq\x1b[0m\n"},
	} {
		var sb strings.Builder
		if err := markdown(&sb, page, 30, c.color); err != nil {
			t.Fatal(err)
		}
		if got := "\n" + sb.String(); got != c.want {
			t.Errorf("color %v: got\n%s\nwant\n%s\n%q", c.color, got, c.want, got)
		}
	}
}
