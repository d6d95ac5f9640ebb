package docs_test

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/test/clusters/process"
)

// TestCommands runs the blocks of commands (```sh) of the pages that have some,
// each page from top to bottom in an empty folder that is also the home of
// who runs them. What they print, on standard output and standard error, must
// be the ```text below. A block marked "sh fails" must fail, one marked "sh
// setup" is how to get rainsql in the first place, or needs ports that a test may not take, and is not run. One marked "sh stays" runs until
// Ctrl-C: the blocks below it are repeated until they print what they should.
func TestCommands(t *testing.T) {
	if _, err := exec.LookPath("sh"); err != nil {
		t.Skip("there is no sh")
	}
	bin := t.TempDir()
	build := exec.Command("go", "build", "-o", filepath.Join(bin, "rainsql"), "../cmd/rainsql")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for _, name := range []string{"TUTORIAL.md", "RECIPES.md", "STREAMS.md", "INSTALL.md", "OPERATING.md", "LOGS.md", "../README.md"} {
		t.Run(filepath.Base(name), func(t *testing.T) {
			path, err := filepath.Abs(name)
			if err != nil {
				t.Fatal(err)
			}
			doc, err := readDocument(path)
			if err != nil {
				t.Fatal(err)
			}
			home := surroundings{folder: t.TempDir(), bin: bin}
			ran, stays := 0, false
			if name == "LOGS.md" || name == "OPERATING.md" {
				home.connect, stays = logServers(t, doc, home), name == "LOGS.md"
			}
			for i, p := range doc.parts {
				switch {
				case p.kind == "file":
					home.write(t, p)
				case p.kind == "sh" && p.arg == "stays":
					defer stay(t, shell(p, home))()
					stays = true
				case p.kind == "sh" && p.arg != "setup":
					commands(t, name, p, doc.answer(i), home, stays)
					ran++
				}
			}
			if ran == 0 {
				t.Error("the page has no commands")
			}
			if *rewrite {
				if err := doc.write(path); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
}

// surroundings are those of the commands of a page.
type surroundings struct {
	folder, bin string
	connect     string // the address of a server; "": there is none
}

// write writes the file of a block.
func (s surroundings) write(t *testing.T, p *part) {
	t.Helper()
	path := filepath.Join(s.folder, p.arg)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(p.text), 0o644); err != nil {
		t.Fatal(err)
	}
}

// logServers starts three servers, each of which ships the files of a page in the folder of its name. It returns the address of one.
func logServers(t *testing.T, doc *document, home surroundings) string {
	t.Helper()
	for _, p := range doc.parts {
		if p.kind == "file" {
			home.write(t, p)
		}
	}
	c := process.New(t, filepath.Join(home.bin, "rainsql"), process.Options{Servers: 3, Args: []string{"--ship-logs", "--watch-logs", filepath.Join(home.folder, "{name}", "*")}})
	return c.Servers[0].Addr()
}

// shell runs a block.
func shell(p *part, home surroundings) *exec.Cmd {
	cmd := exec.Command("sh", "-e")
	cmd.Dir = home.folder
	cmd.Stdin = strings.NewReader(p.text)
	cmd.Env = []string{"RAINSQL_CONNECT=" + home.connect, "HOME=" + home.folder, "PATH=" + home.bin + string(os.PathListSeparator) + os.Getenv("PATH"), "TMPDIR=" + os.TempDir(), "LC_ALL=C.UTF-8", "TERM=dumb"}
	return cmd
}

// stay starts a block that runs until Ctrl-C, which end is.
func stay(t *testing.T, cmd *exec.Cmd) (end func()) {
	t.Helper()
	cmd.Args = append(cmd.Args, "-c", "exec "+strings.TrimSpace(readAll(cmd.Stdin)))
	cmd.Stdin = nil
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	return func() {
		_ = cmd.Process.Signal(os.Interrupt)
		_ = cmd.Wait() // it was interrupted
	}
}

func readAll(r io.Reader) string {
	b, _ := io.ReadAll(r) // of a string
	return string(b)
}

// commands runs one block. With again it may take a while until it prints what it should.
func commands(t *testing.T, name string, p, answer *part, home surroundings, again bool) {
	t.Helper()
	out, err := shell(p, home).CombinedOutput()
	for began := time.Now(); again && answer != nil && !same(string(out), answer.text) && time.Since(began) < time.Minute; time.Sleep(50 * time.Millisecond) {
		if *rewrite && time.Since(began) > 5*time.Second {
			break
		}
		out, err = shell(p, home).CombinedOutput()
	}
	var status *exec.ExitError
	switch {
	case err != nil && !errors.As(err, &status):
		t.Fatal(err)
	case (err != nil) != (p.arg == "fails"):
		t.Errorf("%s:%d: %v\n%s%s", name, p.line, err, p.text, out)
		return
	case answer == nil:
		return
	}
	if *rewrite && !same(string(out), answer.text) {
		answer.text = string(out)
	}
	if !same(string(out), answer.text) {
		t.Errorf("%s:%d:\n%s--- got\n%s\n--- want\n%s", name, p.line, p.text, out, answer.text)
	}
}
