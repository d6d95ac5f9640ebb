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
	"github.com/rainsql/rainsql/test/services"
)

// TestCommands runs the shell blocks (```sh) of each page from top to bottom, in an empty directory
// that is also $HOME. Their combined output must match the ```text block that follows. The word
// after "sh" changes how a block runs:
//   - "fails": the block must fail.
//   - "setup": the block is skipped, because it installs rainsql or uses fixed ports.
//   - "stays": the block keeps running, and later blocks are retried until their output matches.
//     A block marked "text live" is compared with the output of the running block.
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
	for _, name := range []string{
		"TUTORIAL.md", "RECIPES.md", "QUICKSTART-STREAMS.md", "QUICKSTART-CLUSTER.md", "INSTALL.md", "OPERATING.md",
		"LOGS.md", "PIPELINES.md", "../README.md",
	} {
		t.Run(filepath.Base(name), func(t *testing.T) {
			path, err := filepath.Abs(name)
			if err != nil {
				t.Fatal(err)
			}
			doc, err := readDocument(path)
			if err != nil {
				t.Fatal(err)
			}
			home := surroundings{dir: t.TempDir(), bin: bin}
			liveOutput := filepath.Join(t.TempDir(), "output")
			ran, stays := 0, false
			if name == "LOGS.md" || name == "OPERATING.md" || name == "QUICKSTART-CLUSTER.md" {
				home.connect, stays = logServers(t, doc, home), name != "OPERATING.md"
			}
			if name == "PIPELINES.md" {
				home.connectServices(t)
				stays = true
			}
			for i, p := range doc.parts {
				switch {
				case p.kind == "file":
					home.write(t, p)
				case p.kind == "sh" && p.arg == "stays":
					defer stay(t, shell(p, home), liveOutput)()
					stays = true
				case p.kind == "text" && p.arg == "live":
					commands(t, name, &part{text: "cat '" + liveOutput + "'", line: p.line}, p, home, true)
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

// surroundings is the environment in which the commands of a page run.
type surroundings struct {
	dir, bin string
	connect  string // server address; empty if there is no cluster
	env      []string
}

// connectServices starts a Kafka broker, a database, and a rainsql server that is allowed to
// connect to both.
func (s *surroundings) connectServices(t *testing.T) {
	t.Helper()
	db, broker := services.StartPostgres(t, "fsync=off"), services.StartKafka(t)
	c := process.New(t, filepath.Join(s.bin, "rainsql"), process.Options{
		Servers: 1, Args: []string{"--allow-places", broker.URL + "," + db.URL},
	})
	s.connect, s.env = c.Servers[0].Addr(), []string{"KAFKA=" + broker.URL, "DB=" + db.URL}
	// add this directory to the search path so that psql is found
	s.bin += string(os.PathListSeparator) + services.PostgresDir(t)
}

// write creates the file that is described by a file block of the page.
func (s surroundings) write(t *testing.T, p *part) {
	t.Helper()
	path := filepath.Join(s.dir, p.arg)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(p.text), 0o644); err != nil {
		t.Fatal(err)
	}
}

// logServers starts three servers. Each server ships the page's log files from the directory named
// after that server. The result is the address of one of the servers.
func logServers(t *testing.T, doc *document, home surroundings) string {
	t.Helper()
	for _, p := range doc.parts {
		if p.kind == "file" {
			home.write(t, p)
		}
	}
	c := process.New(t, filepath.Join(home.bin, "rainsql"), process.Options{
		Servers: 3, Args: []string{"--ship-logs", "--watch-logs", filepath.Join(home.dir, "{name}", "*")},
	})
	return c.Servers[0].Addr()
}

// shell returns the command that runs a block.
func shell(p *part, home surroundings) *exec.Cmd {
	cmd := exec.Command("sh", "-e")
	cmd.Dir = home.dir
	cmd.Stdin = strings.NewReader(p.text)
	cmd.Env = []string{
		"RAINSQL_CONNECT=" + home.connect, "HOME=" + home.dir, "PATH=" + home.bin + string(os.PathListSeparator) +
			os.Getenv("PATH"), "TMPDIR=" + os.TempDir(), "LC_ALL=C.UTF-8", "TERM=dumb",
	}
	cmd.Env = append(cmd.Env, home.env...)
	return cmd
}

// stay starts a shell block that keeps running in the background, with its standard output
// redirected to a file. It returns a function that interrupts the block.
func stay(t *testing.T, cmd *exec.Cmd, output string) (end func()) {
	t.Helper()
	out, err := os.Create(output)
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close()
	cmd.Stdout = out
	cmd.Args = append(cmd.Args, "-c", "exec "+strings.TrimSpace(readAll(cmd.Stdin)))
	cmd.Stdin = nil
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	return func() {
		_ = cmd.Process.Signal(os.Interrupt)
		_ = cmd.Wait() // Wait returns an error because of the interrupt
	}
}

func readAll(r io.Reader) string {
	b, _ := io.ReadAll(r) // reading a string cannot fail
	return string(b)
}

// commands runs one block and checks its output. If the argument named again is true, it retries
// for up to a minute.
func commands(t *testing.T, name string, p, answer *part, home surroundings, again bool) {
	t.Helper()
	out, err := shell(p, home).CombinedOutput()
	for began := time.Now(); again && answer != nil && !same(string(out), answer.text) &&
		time.Since(began) < time.Minute; time.Sleep(50 * time.Millisecond) {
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
