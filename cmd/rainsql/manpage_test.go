package main

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

var rewrite = flag.Bool("rewrite", false, "regenerate the man page")

// TestManPage checks that docs/man/rainsql.1 matches the commands and flags from which it is
// generated. `make generate` runs it with -rewrite. The generator is in a test file to keep it out
// of the binary.
func TestManPage(t *testing.T) {
	path := filepath.Join("..", "..", "docs", "man", "rainsql.1")
	page := manPage(newRoot(&commonFlags{std: streams{in: os.Stdin, out: os.Stdout, err: os.Stderr}}))
	if *rewrite {
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(page), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	have, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if string(have) != page {
		t.Error("docs/man/rainsql.1 is out of date: run make generate")
	}
}

// manTail lists the man page sections that come after the list of commands.
var manTail = []struct{ title, text string }{
	{"THE PROMPT", "Without -f or -c, rainsql opens an interactive prompt on a terminal. Statements end with a semicolon " +
		"and can span several lines. Press Tab to complete, type \\h NAME for help on a verb or function, \\? for a list " +
		"of commands, and exit to quit. Run 'rainsql help prompt' for details."},
	{"ENVIRONMENT", "XDG_DATA_HOME\n\tThe embedded file store is in $XDG_DATA_HOME/rainsql. The default is ~/.local/share.\n" +
		"XDG_STATE_HOME\n\tThe prompt's history is saved in $XDG_STATE_HOME/rainsql/history. The default is ~/.local/state.\n" +
		"RAINSQL_CONNECT\n\tThe default for --connect. If it is set, queries and fs commands use that cluster.\n" +
		"RAINSQL_CERTS, RAINSQL_TOKEN\n\tThe defaults for --certs and --token.\n" +
		"RAINSQL_HISTORY\n\tThe path of the prompt's history file. If it is empty, history is not saved.\n" +
		"RAINSQLRC\n\tThe prompt's startup script, used instead of ~/.rainsqlrc. If it is empty, no script is run.\n" +
		"RAINSQL_PAGER, PAGER\n\tThe pager for results and help that do not fit on the screen. The default is less.\n" +
		"NO_COLOR\n\tIf it is set, output is not colored.\n" +
		"TERM\n\tIf it is set to dumb, colors and progress are disabled.\n" +
		"COLUMNS, LINES\n\tThe terminal size, used if the terminal does not report one."},
	{"FILES", "~/.local/share/rainsql\n\tThe embedded file store.\n" +
		"~/.local/state/rainsql/history\n\tThe prompt's history.\n" +
		"~/.rainsqlrc\n\tThe prompt's startup script."},
	{"EXIT STATUS", "0\n\tSuccess.\n" +
		"1\n\tThe query or command failed, or fmt -d found a difference.\n" +
		"2\n\tThe command line is invalid.\n" +
		"3\n\tThe cluster is unreachable.\n" +
		"130\n\tInterrupted. The first Ctrl-C cancels the query, and a second exits immediately."},
	{"EXAMPLES", "Show the first rows of a file:\n\n\trainsql -c \"FROM './visits.csv' LIMIT 10\"\n\n" +
		"Show a script's query plan, then run it and save the result as Parquet:\n\n" +
		"\trainsql explain -f slow.rql --param least=100\n\trainsql -f slow.rql --param least=100 -o slow.parquet\n\n" +
		"Copy a file into the store and query it by name:\n\n\trainsql fs put visits.csv visits/january.csv\n" +
		"\trainsql -c \"FROM 'visits/*.csv' AGGREGATE count(*) AS n BY page\""},
	{"SEE ALSO", "rainsql help tutorial, rainsql help topics, and the docs directory of the source tree."},
}

// manPage returns the man page in roff format. The page has no date, so it changes only when its
// content does.
func manPage(root *cobra.Command) string {
	var sb strings.Builder
	sb.WriteString(".\\\" Written by make generate from the commands; do not edit.\n.TH RAINSQL 1 \"\" rainsql \"User Commands\"\n")
	fmt.Fprintf(&sb, ".SH NAME\nrainsql \\- %s\n", roff(lowerFirst(root.Short)))
	sb.WriteString(".SH SYNOPSIS\n.nf\n")
	commands := subcommands(root)
	for _, c := range append([]*cobra.Command{root}, commands...) {
		if !c.HasSubCommands() || c == root {
			fmt.Fprintf(&sb, "\\fB%s\\fR %s\n",
				c.CommandPath(), roff(strings.TrimSpace(strings.TrimPrefix(c.Use, c.Name()))))
		}
	}
	sb.WriteString(".fi\n.SH DESCRIPTION\n" + paragraphs(root.Long) + ".SH OPTIONS\n")
	options(&sb, root.LocalFlags())
	sb.WriteString(".SH COMMANDS\n")
	for _, c := range commands {
		fmt.Fprintf(&sb, ".SS %s\n",
			roff(strings.TrimPrefix(c.CommandPath(), root.Name()+" ")+strings.TrimPrefix(c.Use, c.Name())))
		if c.Long != "" {
			sb.WriteString(paragraphs(c.Long))
		} else {
			sb.WriteString(roff(c.Short) + ".\n")
		}
		options(&sb, c.LocalNonPersistentFlags())
		options(&sb, c.PersistentFlags())
	}
	for _, s := range manTail {
		sb.WriteString(".SH " + s.title + "\n" + paragraphs(s.text))
	}
	return sb.String()
}

// subcommands returns the visible descendants of c in preorder.
func subcommands(c *cobra.Command) []*cobra.Command {
	var list []*cobra.Command
	for _, sub := range c.Commands() {
		if !sub.Hidden {
			list = append(append(list, sub), subcommands(sub)...)
		}
	}
	return list
}

func options(sb *strings.Builder, flags *pflag.FlagSet) {
	flags.VisitAll(func(f *pflag.Flag) {
		if f.Hidden || f.Name == "help" {
			return
		}
		name := "\\-\\-" + f.Name
		if f.Shorthand != "" {
			name = "\\-" + f.Shorthand + "\\fR, \\fB" + name
		}
		value := ""
		if f.Value.Type() != "bool" {
			value = " \\fI" + cmp.Or(map[string]string{
				"stringArray": "name=value", "string": "value", "int64": "n", "uint64": "n",
			}[f.Value.Type()], f.Value.Type()) + "\\fR"
		}
		_, usage := pflag.UnquoteUsage(f)
		if f.DefValue != "" && !slices.Contains([]string{"false", "[]"}, f.DefValue) {
			usage += " (default " + f.DefValue + ")"
		}
		fmt.Fprintf(sb, ".TP\n\\fB%s\\fR%s\n%s.\n", name, value, roff(usage))
	})
}

// paragraphs converts text to roff. Indented blocks are preformatted. An unindented line followed
// by tab-indented lines becomes a term and its definition.
func paragraphs(text string) string {
	var sb strings.Builder
	lines := strings.Split(text, "\n")
	literal := false
	for i, line := range lines {
		indented := strings.HasPrefix(line, " ") || strings.HasPrefix(line, "\t")
		next := i+1 < len(lines) && strings.HasPrefix(lines[i+1], "\t")
		switch {
		case line == "":
			if literal {
				sb.WriteString(".fi\n.RE\n.PP\n")
			} else {
				sb.WriteString(".PP\n")
			}
			literal = false
		case !indented && next:
			sb.WriteString(".TP\n\\fB" + roff(line) + "\\fR\n")
		case indented && (i == 0 || lines[i-1] == ""):
			sb.WriteString(".PP\n.RS 4\n.nf\n" + roff(strings.TrimSpace(line)) + "\n")
			literal = true
		default:
			sb.WriteString(roff(strings.TrimSpace(line)) + "\n")
		}
	}
	if literal {
		sb.WriteString(".fi\n.RE\n")
	}
	return strings.ReplaceAll(sb.String(), ".PP\n.PP\n", ".PP\n")
}

// roff escapes s so that none of it is interpreted as a roff command.
func roff(s string) string {
	s = strings.NewReplacer(`\`, `\e`, "-", `\-`, "'", `\(aq`, "…", "...", "·", `\(bu`).Replace(s)
	if strings.HasPrefix(s, ".") {
		s = `\&` + s
	}
	return s
}

func lowerFirst(s string) string { return strings.ToLower(s[:1]) + s[1:] }
