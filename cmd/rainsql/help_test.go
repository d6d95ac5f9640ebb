package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/rainsql/rainsql/engine"
)

func TestHelp(t *testing.T) {
	for _, c := range []struct {
		args     []string
		code     int
		out, err string // expected substring of stdout and prefix of stderr
	}{
		{[]string{"help"}, exitDone, "rainsql runs SQL and RQL", ""},
		{[]string{"help", "fs", "put"}, exitDone, "Copy a local file", ""},
		{[]string{"help", "filter"}, exitDone, "FILTER\n══════\n", ""},
		{[]string{"help", "order", "by"}, exitDone, "SORT\n════\n", ""},
		{[]string{"help", "substr"}, exitDone, "substring(STRING, INT, INT) -> STRING", ""},
		{[]string{"help", "memory_limit"}, exitDone, "rainsql --set memory_limit=", ""},
		{[]string{"help", "topics"}, exitDone, "Statements\n──────────\n", ""},
		{[]string{"help", "explain"}, exitDone, "EXPLAIN ANALYZE pipeline", ""},
		{[]string{"help", "EXPLAIN"}, exitDone, "EXPLAIN ANALYZE", ""},
		{[]string{"help", "filtre"}, exitUsage, "", "rainsql: no help on \"filtre\": did you mean FILTER? 'rainsql help topics' lists all topics\n"},
		{[]string{"help", "versio"}, exitUsage, "", "rainsql: no help on \"versio\": did you mean version"},
		{[]string{"help", "qqqqqq"}, exitUsage, "", "rainsql: no help on \"qqqqqq\"; 'rainsql help topics' lists all topics\n"},
		{[]string{"completion", "tcsh"}, exitUsage, "",
			"rainsql: completion requires a shell name: bash, zsh or fish\n"},
		{[]string{"completion", "bash"}, exitDone, "__start_rainsql", ""},
		{[]string{"completion", "zsh"}, exitDone, "#compdef rainsql", ""},
		{[]string{"completion", "fish"}, exitDone, "complete -c rainsql", ""},
	} {
		code, out, errs := invoke(t, "", c.args...)
		if code != c.code || !strings.Contains(out, c.out) || !strings.HasPrefix(errs, c.err) {
			t.Errorf("%v: status %d\n%s%s", c.args, code, out, errs)
		}
	}
}

// TestHelpForCommand checks that a command's help is not followed by a search result.
func TestHelpForCommand(t *testing.T) {
	for _, command := range []string{"fs put", "fmt"} {
		_, want, _ := invoke(t, "", strings.Fields(command+" --help")...)
		code, got, errs := invoke(t, "", strings.Fields("help "+command)...)
		if code != exitDone || got != want {
			t.Errorf("help %s: status %d\n%s%s\nwant\n%s", command, code, got, errs, want)
		}
	}
}

// TestUsageWidth checks that help text is at most 79 columns wide when the output is not a
// terminal.
func TestUsageWidth(t *testing.T) {
	root := newRoot(&commonFlags{std: streams{in: os.Stdin, out: os.Stdout, err: os.Stderr}})
	for _, c := range append([]*cobra.Command{root}, subcommands(root)...) {
		args := append(strings.Fields(c.CommandPath())[1:], "--help")
		code, out, errs := invoke(t, "", args...)
		if code != exitDone || errs != "" || !strings.Contains(out, "Usage:\n  "+c.CommandPath()) {
			t.Errorf("%v: status %d\n%s%s", args, code, out, errs)
		}
		for line := range strings.Lines(out) {
			if n := utf8.RuneCountInString(strings.TrimSuffix(line, "\n")); n > plainWidth {
				t.Errorf("%v: %d columns: %s", args, n, line)
			}
		}
	}
	_, out, _ := invoke(t, "", "fs", "put", "--help")
	if !strings.Contains(out, "Usage:\n  rainsql fs put LOCAL NAME [flags]\n") ||
		!strings.Contains(out, "\nGlobal flags:\n      --data ") {
		t.Error(out)
	}
}

// TestCompletion sends the same requests as the shell completion scripts.
func TestCompletion(t *testing.T) {
	t.Chdir(t.TempDir())
	store := func(args ...string) {
		t.Helper()
		if code, out, errs := invoke(t, "x\n1\n", args...); code != exitDone {
			t.Fatalf("%v: %s%s", args, out, errs)
		}
	}
	store("--data", "s", "fs", "put", "-", "visits/jan.csv")
	store("--data", "s", "fs", "put", "-", "visits/feb.csv")
	store("--data", "s", "fs", "put", "-", "other.csv")
	ask := func(words ...string) string {
		_, out, _ := invoke(t, "", append([]string{"__completeNoDesc"}, words...)...)
		return strings.ReplaceAll(strings.TrimSuffix(out, "\n"), "\n", " ")
	}
	const (
		files = ":0" // the shell's default completion
		only  = ":4" // no file completion
	)
	for _, c := range []struct {
		words []string
		want  string
	}{
		{[]string{"f"}, "fmt fs " + only},
		// the shell filters by prefix
		{[]string{"--format", "j"}, "table csv tsv json jsonl markdown arrow parquet xlsx null " + only},
		{[]string{"explain", "--format", ""}, "text json dot " + only},
		{[]string{"fs", "ls", "--format", ""}, "table csv tsv json jsonl markdown arrow parquet xlsx null " + only},
		{[]string{"--progress", ""}, "auto on off " + only},
		{[]string{"--set", "me"}, "memory_limit= :6"},
		{[]string{"--param", ""}, only},
		{[]string{"--data", ""}, ":16"},
		{[]string{"-f", ""}, files},
		{[]string{"-o", ""}, files},
		{[]string{"fmt", ""}, files},
		{[]string{"gen", ""}, "signs nexmark " + only},
		{[]string{"completion", ""}, "bash zsh fish " + only},
		{[]string{"help", "subs"}, "substring " + only},
		{[]string{"help", "fs", "me"}, "merge " + only},
		{[]string{"--data", "s", "fs", "cat", "v"}, "visits/feb.csv visits/jan.csv " + only},
		{[]string{"--data", "s", "fs", "rm", "other.csv", "vis"}, "visits/ visits/feb.csv visits/jan.csv " + only},
		{[]string{"--data", "s", "fs", "put", ""}, files},
		{[]string{"--data", "s", "fs", "put", "a.csv", "o"}, "other.csv " + only},
		{[]string{"--data", "s", "fs", "put", "a.csv", "other.csv", ""}, only},
		{[]string{"--data", "s", "fs", "get", "other.csv", ""}, files},
		{[]string{"--data", "none", "fs", "cat", ""}, only},
	} {
		if got := ask(c.words...); got != c.want {
			t.Errorf("%q: got %q, want %q", c.words, got, c.want)
		}
	}
	if _, err := os.Stat("none"); err == nil {
		t.Error("Tab made a store")
	}
	c := commonFlags{data: "s"}
	e := engine.New(engine.Config{Store: c.storeConfig()})
	if _, err := e.Store(t.Context()); err != nil {
		t.Fatal(err)
	}
	if got := ask("--data", "s", "fs", "cat", ""); got != only {
		t.Errorf("while the store is held: %q", got)
	}
	if err := e.Close(); err != nil {
		t.Fatal(err)
	}
}

func TestVersion(t *testing.T) {
	if code, out, _ := invoke(t, "", "version"); code != exitDone || !strings.HasPrefix(out, "rainsql ") ||
		!strings.Contains(out, "\n  go ") {
		t.Errorf("status %d: %s", code, out)
	}
	if code, out, _ := invoke(t, "", "--version"); code != exitDone || !strings.HasPrefix(out, "rainsql ") ||
		strings.Count(out, "\n") != 1 {
		t.Errorf("status %d: %s", code, out)
	}
	info := &debug.BuildInfo{
		GoVersion: "go1.26.8", Main: debug.Module{Version: "v1.2.3"}, Settings: []debug.BuildSetting{
			{Key: "vcs.revision", Value: "0123abc"}, {Key: "vcs.modified", Value: "true"},
			{Key: "vcs.time", Value: "2026-01-31T10:00:00Z"},
			{Key: "-tags", Value: "x"}, {Key: "CGO_ENABLED", Value: "0"}, {Key: "-trimpath", Value: "true"},
		}, Deps: []*debug.Module{{Path: "github.com/apache/arrow-go/v18", Version: "v18.8.0"}},
	}
	got := describe("", info).String()
	for _, want := range []string{
		"rainsql v1.2.3\n", " 0123abc, with uncommitted changes\n", " 2026-01-31T10:00:00Z\n", " go1.26.8 for ",
		" v18.8.0\n", "static, without cgo, trimmed paths, tags x\n",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is not in\n%s", want, got)
		}
	}
	if got := describe("v9", info).version; got != "v9" {
		t.Errorf("the linker said v9, not %s", got)
	}
	if got := describe("", &debug.BuildInfo{Main: debug.Module{Version: "(devel)"}}).version; got != "dev" {
		t.Errorf("without a version it is dev, not %s", got)
	}
}

// TestBashAlone checks that completion works without the bash-completion package, even after a word
// that bash splits at ":" or "=".
func TestBashAlone(t *testing.T) {
	bash, err := exec.LookPath("bash")
	if err != nil {
		t.Skip("there is no bash here")
	}
	_, script, _ := invoke(t, "", "completion", "bash")
	script += `
rainsql() { printf '%s\n' "$*" >"$ASKED"; printf 'json\tOne\njsonl\tTwo\n:4\n'; }
compopt() { :; }
COMP_WORDS=(rainsql --connect 127.0.0.1 : 7400 --format = j) COMP_CWORD=7 COMP_LINE="${COMP_WORDS[*]}" COMP_POINT=99 COMP_TYPE=9
__start_rainsql
echo "${COMPREPLY[*]}"`
	cmd := exec.Command(bash, "--norc", "--noprofile", "-c", script)
	file := filepath.Join(t.TempDir(), "asked")
	cmd.Env = append(os.Environ(), "ASKED="+file)
	got, err := cmd.Output()
	asked, _ := os.ReadFile(file)
	if err != nil || string(got) != "json jsonl\n" ||
		string(asked) != "__complete --connect 127.0.0.1:7400 --format=j\n" {
		t.Errorf("%q, asked %q, %v", got, asked, err)
	}
}
