package grep

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

// found searches the given text and formats the results as grep would print them.
func found(t *testing.T, p Pattern, o Options, text string) string {
	t.Helper()
	r, err := Compile(p)
	if err != nil {
		return "error"
	}
	var out strings.Builder
	more := false
	again := func(off int64) (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(text[off:])), nil }
	count, err := Search(context.Background(), r.Matcher(), o, strings.NewReader(text), again, func(l Line) error {
		mark := ":"
		switch l.Kind {
		case Gap:
			out.WriteString("--\n")
			return nil
		case Around:
			mark = "-"
		}
		if o.Numbers && !more {
			fmt.Fprintf(&out, "%d%s", l.Number, mark)
		}
		more = l.More
		out.Write(l.Text)
		if !l.More {
			out.WriteByte('\n')
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if o.Count {
		fmt.Fprintln(&out, count)
	}
	return out.String()
}

func gnu(t *testing.T, args []string, text string) string {
	t.Helper()
	cmd := exec.Command("grep", args...)
	cmd.Env = []string{"LC_ALL=C.UTF-8", "PATH=/usr/bin:/bin"}
	cmd.Stdin = strings.NewReader(text)
	out, err := cmd.Output()
	if cmd.ProcessState.ExitCode() > 1 {
		return "error"
	}
	if err != nil && cmd.ProcessState.ExitCode() != 1 {
		t.Fatal(err)
	}
	return string(out)
}

// needGNU skips the test if GNU grep is not installed.
func needGNU(t *testing.T) {
	t.Helper()
	if out, err := exec.Command("grep", "--version").Output(); err != nil || !bytes.Contains(out, []byte("GNU")) {
		t.Skip("there is no GNU grep to compare with")
	}
}

// flags returns the equivalent grep command-line arguments.
func flags(p Pattern, o Options) []string {
	args := []string{"-a"}
	for flag, on := range map[string]bool{
		"-i": p.IgnoreCase, "-w": p.Words, "-x": p.Lines, "-E": p.Dialect == Extended, "-F": p.Dialect == Fixed,
		"-v": o.Invert, "-c": o.Count, "-o": o.Only, "-n": o.Numbers,
	} {
		if on {
			args = append(args, flag)
		}
	}
	for flag, n := range map[string]int{"-A": o.After, "-B": o.Before, "-m": int(o.Max)} {
		if n > 0 {
			args = append(args, flag, fmt.Sprint(n))
		}
	}
	return append(args, "-e", p.Text)
}

// TestAgainstGNU compares the results for random patterns, options and inputs with GNU grep.
func TestAgainstGNU(t *testing.T) {
	needGNU(t)
	rnd := rand.New(rand.NewPCG(1, 2))
	pick := func(from []string) string { return from[rnd.IntN(len(from))] }
	atoms := []string{
		"a", "b", "ab", "ä", "Ä", "ß", " ", ".", "[ab]", "[^a]", "[[:alpha:]]", "[[:space:]]", `\w`, `\W`, `\b`, `\<`,
		`\>`, "^", "$", "-", "é", "error", "_", "1", `\.`, "[]a]", "[a-]", `\B`,
	}
	operators := map[Dialect][]string{
		Basic:    {"", "", "", "*", `\+`, `\?`, `\{2\}`, `\{1,2\}`, `\|`, "+", "|", "{"},
		Extended: {"", "", "", "*", "+", "?", "{2}", "{1,}", "|", `\+`},
		Fixed:    {"", "", "*"},
	}
	pieces := []string{
		"a", "b", "ab", "aab", "ä", "Ä", "ß", " ", " ", "error", "ERROR", "-", "_", "1", "x", "é", "\n", "\n", "\xc4",
		"\x00", "\r", ".", "–", "*", "+", "|", "{",
	}
	for n := range 300 {
		var text strings.Builder
		for range rnd.IntN(60) {
			text.WriteString(pick(pieces))
		}
		p := Pattern{
			Dialect: Dialect(rnd.IntN(3)), IgnoreCase: rnd.IntN(4) == 0, Words: rnd.IntN(6) == 0,
			Lines: rnd.IntN(8) == 0,
		}
		for range 1 + rnd.IntN(4) {
			atom := pick(atoms)
			p.Text += atom
			if !strings.Contains(`\b\B\<\>^$`, atom) { // GNU grep handles repeated assertions differently
				p.Text += pick(operators[p.Dialect])
			}
		}
		o := Options{Invert: rnd.IntN(4) == 0, Numbers: rnd.IntN(2) == 0, Max: int64(max(0, rnd.IntN(5)-2))}
		switch rnd.IntN(4) {
		case 0:
			o.Count = true
		case 1:
			o.Only = true
		case 2:
			o.Before, o.After = rnd.IntN(3), rnd.IntN(3)
		}
		p.Lines = p.Lines && !o.Only // with -x and -o, GNU grep includes the line ending
		if r, err := Compile(p); err == nil && p.Words && r.Matcher().matches(nil) {
			continue // GNU grep has its own rules for empty matches with -w
		}
		args := flags(p, o)
		got, want := found(t, p, o, text.String()), gnu(t, args, text.String())
		if got != want {
			t.Errorf("%d: grep %q over %q gives\n%q, GNU grep\n%q", n, args, text.String(), got, want)
		}
	}
}

// TestAutomaton checks that the automaton agrees with package regexp, including when its state
// cache overflows.
func TestAutomaton(t *testing.T) {
	rnd := rand.New(rand.NewPCG(3, 4))
	for _, expr := range []string{
		"a.*b", "(a|b)*abb", "[a-f]{2,4}[^a]$", "^(x|ab)+", "ä+b", "[^ab]ä", "(a|b).{8}a", "a.{10}b", "(a|b).{13}a",
	} {
		r, err := Compile(Pattern{Text: expr, Dialect: Extended})
		if err != nil {
			t.Fatal(err)
		}
		m, re := r.Matcher(), regexp.MustCompile("(?s)"+expr)
		var all []byte
		matching := 0
		for range 2000 {
			line := make([]byte, rnd.IntN(30))
			for i := range line {
				line[i] = "aaabbbfx "[rnd.IntN(9)]
			}
			text := strings.ReplaceAll(string(line), "x", "ä")
			from, _ := m.Next([]byte(text + "\n"))
			want := re.MatchString(text)
			if (from >= 0) != want {
				t.Fatalf("%s in %q: %v, not %v", expr, text, from >= 0, want)
			}
			if want {
				matching++
			}
			all = append(all, text+"\n"...)
			if len(all)%7 == 0 {
				if got := m.Count(all); got != matching {
					t.Fatalf("%s: %d lines match, not %d, of\n%s", expr, got, matching, all)
				}
				all, matching = all[:0], 0
			}
		}
	}
}

// TestLongLines checks that lines longer than the read buffer (the window constant) are found and
// reported in full.
func TestLongLines(t *testing.T) {
	long := strings.Repeat("x", 3*window+5)
	text := "one\n" + long + " needle\ntwo\n" + long + "\nneedle " + long
	for _, tc := range []struct {
		o    Options
		want string
	}{
		{Options{Count: true}, "2\n"},
		{Options{}, long + " needle\nneedle " + long + "\n"},
		{Options{Invert: true}, "one\ntwo\n" + long + "\n"},
		{Options{Before: 1, Max: 1, Numbers: true}, "1-one\n2:" + long + " needle\n"},
		{Options{Only: true}, "needle\nneedle\n"},
	} {
		if got := found(t, Pattern{Text: "needle"}, tc.o, text); got != tc.want {
			t.Errorf("%+v: %d bytes, not %d: %.60q…", tc.o, len(got), len(tc.want), got)
		}
	}
}

// TestRefused checks the error messages for invalid and unsupported patterns.
func TestRefused(t *testing.T) {
	for text, want := range map[string]string{
		`\(a\)\1`: "backreference", `a\(b`: "unclosed group", `a\)`: "unmatched closing parenthesis",
		"[a": "missing closing ]", `a\`: "backslash", `a\{3,2\}`: "less than the first",
		"[b-a]": "wrong order", "[[:word:]]": "unknown character class", `a\{2000\}`: "more than 1000",
		"\xff": "not valid UTF-8",
	} {
		if _, err := Compile(Pattern{Text: text}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, not %q", text, err, want)
		}
	}
}

// FuzzCompile checks that compiling never panics and that the automaton agrees with the NFA
// simulation.
func FuzzCompile(f *testing.F) {
	for _, seed := range []string{"a", `\(a\|b\)*c\{1,3\}`, "[[:alpha:]-]", `\<x\>`, "(a+)+$", "[]^]", "{", "a{,2}"} {
		f.Add(seed, "a line\nabc\n", byte(1))
	}
	f.Fuzz(func(t *testing.T, text, lines string, dialect byte) {
		r, err := Compile(Pattern{Text: text, Dialect: Dialect(dialect % 3), IgnoreCase: dialect&4 != 0})
		if err != nil || len(r.prog.Inst) > 10_000 {
			return
		}
		m, want := r.Matcher(), 0
		for line := range strings.Lines(lines) {
			if m.matches([]byte(strings.TrimSuffix(line, "\n"))) {
				want++
			}
		}
		if lines != "" && !strings.HasSuffix(lines, "\n") {
			lines += "\n"
		}
		if got := m.Count([]byte(lines)); got != want {
			t.Errorf("%q in %q: %d lines, not %d", text, lines, got, want)
		}
	})
}
