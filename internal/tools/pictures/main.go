//go:build unix

// Command pictures generates the screenshots in the manual by typing into an emulated terminal and
// saving the screen as SVG. Run it with `make pictures`.
package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/rainsql/rainsql/test/terminals"
)

// busiest is the example query shown in the plan screenshot. It reads the generated traffic sign
// data.
const busiest = `FROM './signs.csv'
FILTER Category = 'Warning'
AGGREGATE count(*) AS signs BY MUTCD
SORT signs DESC
LIMIT 3;
`

// A picture describes a terminal session to capture.
type picture struct {
	name, title    string
	columns, lines int
	command        []string
	ready          string // text that appears when the program is ready for input
	steps          []step
}

// A step consists of the input to type and the text that appears once that input has been
// processed.
type step struct{ keys, shows string }

var pictures = []picture{
	{
		name: "plan", title: "A query plan with runtime statistics", columns: 118, lines: 34,
		command: []string{"sh"}, ready: "$",
		steps: []step{
			{"cat busiest.rql\r", "LIMIT 3;"},
			{"rainsql explain --analyze -f busiest.rql\r", "stage 2"},
		},
	},
}

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: pictures RAINSQL DIR")
		os.Exit(2)
	}
	for _, p := range pictures {
		if err := p.draw(os.Args[1], os.Args[2]); err != nil {
			fmt.Fprintf(os.Stderr, "%s: %v\n", p.name, err)
			os.Exit(1)
		}
	}
}

// draw runs the session in a temporary directory and saves the final screen.
func (p picture) draw(program, outDir string) (err error) {
	program, err = filepath.Abs(program)
	if err != nil {
		return err
	}
	home, err := os.MkdirTemp("", "rainsql-picture-*")
	if err != nil {
		return err
	}
	defer os.RemoveAll(home) //nolint:errcheck // best-effort cleanup
	if err := os.WriteFile(filepath.Join(home, "busiest.rql"), []byte(busiest), 0o600); err != nil {
		return err
	}
	if out, err := exec.Command(program, "gen", "signs", "--rows", "200000", "-o", filepath.Join(home, "signs.csv")).
		CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	cmd := exec.Command(p.command[0], p.command[1:]...)
	if p.command[0] == filepath.Base(program) {
		cmd = exec.Command(program, p.command[1:]...)
	}
	cmd.Dir = home
	cmd.Env = []string{
		"HOME=" + home, "PATH=" + filepath.Dir(program) + ":/usr/bin:/bin", "TERM=xterm-256color",
		"LC_ALL=C.UTF-8", "PS1=$ ",
	}
	t, err := terminals.Start(cmd, p.columns, p.lines)
	if err != nil {
		return err
	}
	defer t.Kill()
	shown := func(text string) func(string) bool {
		return func(screen string) bool { return strings.Contains(screen, text) }
	}
	if err := t.Wait("prompt", shown(p.ready)); err != nil {
		return err
	}
	for _, s := range p.steps {
		if err := t.Type(s.keys); err != nil {
			return err
		}
		if err := t.Wait(fmt.Sprintf("%q", s.shows), shown(s.shows)); err != nil {
			return err
		}
		waitUntilQuiet(t)
	}
	return os.WriteFile(filepath.Join(outDir, p.name+".svg"), []byte(svg(p.title, t.Emulator())), 0o644)
}

// waitUntilQuiet waits until the program stops producing output.
func waitUntilQuiet(t *terminals.Terminal) {
	const quiet = 300 * time.Millisecond
	for before := int64(-1); before != t.Written(); {
		before = t.Written()
		time.Sleep(quiet)
	}
}
