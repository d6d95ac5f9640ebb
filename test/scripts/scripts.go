// Package scripts runs data-driven tests of a store on a simulated disk. Each file in testdata
// lists commands, each followed by its expected output. The store's package defines its own
// commands and how its state is printed, and this package provides the commands that act on the
// disk.
//
// Each paragraph is a separate script that runs on a new disk. Commands are the lines that start
// with >. A command prefixed with "each fails: " is rerun, along with the commands before it, until
// each of its disk operations has failed once.
package scripts

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/rainsql/rainsql/test/disks"
)

// Say writes one line of a command's output.
type Say func(format string, args ...any)

// Player runs the commands of a script.
type Player interface {
	// Run runs a command, and returns its error.
	Run(verb string, args []string, say Say) error
	// State returns the store's state as pairs of section name and text. Sections that changed are
	// printed after each command. A nil result means that the store is closed.
	State() [][2]string
	// Short abbreviates random or long names in text.
	Short(text string) string
	// File expands an abbreviated file name.
	File(short string) string
	// End closes everything that is still open.
	End()
}

// A World is the environment in which a script's commands run.
type World struct {
	T       testing.TB
	Disk    *disks.Disk
	Context context.Context

	mu     sync.Mutex // guards events
	events []string
	player Player
	hook   func(disks.Op) disks.Fault // disk hook that is installed while a command runs
	state  map[string]string
	files  map[string]int64 // file sizes after the previous command
}

// Test runs the scripts in testdata. If rewrite is true, it updates their expected output instead
// of comparing it.
func Test(t *testing.T, rewrite bool, start func(*World) Player) {
	// Handoffs between a store's goroutines are several times faster on a single processor.
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	files, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatal("no scripts", err)
	}
	for _, name := range files {
		t.Run(strings.TrimSuffix(filepath.Base(name), ".txt"), func(t *testing.T) {
			text, err := os.ReadFile(name)
			if err != nil {
				t.Fatal(err)
			}
			var out []string
			for script := range strings.SplitSeq(strings.TrimSpace(string(text)), "\n\n") {
				var got string
				synctest.Test(t, func(t *testing.T) { got = play(t, script, start) })
				if got != script && !rewrite {
					t.Errorf("this script\n%s\n\ngives\n%s", script, got)
				}
				out = append(out, got)
			}
			if rewrite {
				if err := os.WriteFile(name, []byte(strings.Join(out, "\n\n")+"\n"), 0o600); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
}

func begin(t *testing.T, start func(*World) Player) *World {
	w := &World{T: t, Disk: disks.New(), Context: t.Context(), state: map[string]string{}}
	w.player = start(w)
	w.changedFiles()
	return w
}

func play(t *testing.T, script string, start func(*World) Player) string {
	var out, done []string
	w := begin(t, start)
	for line := range strings.Lines(script) {
		line = strings.TrimSpace(line)
		command, ok := strings.CutPrefix(line, "> ")
		if !ok {
			if strings.HasPrefix(line, "#") && len(done) == 0 {
				out = append(out, line) // keep the script's title
			}
			continue
		}
		out = append(out, line)
		if how, each, ok := strings.Cut(command, ": "); ok {
			out = append(out, eachFails(t, done, each, how, start)...)
			continue
		}
		out = append(out, w.do(command)...)
		done = append(done, command)
	}
	w.player.End()
	return strings.Join(out, "\n")
}

var failures = map[string]syscall.Errno{
	"each fails": syscall.EIO, "each finds no room": syscall.ENOSPC, "each finds no memory": syscall.ENOMEM,
	"each finds no memory once": syscall.ENOMEM,
	"each is forbidden":         syscall.EACCES, "each fails, in any order": syscall.EIO,
	"each finds no room, in any order": syscall.ENOSPC,
}

// A call identifies the nth disk operation of a given kind on a given file.
type call struct {
	what   string // operation kind and file name
	number int
}

// eachFails reruns a command and the commands before it, once for each disk operation that the
// command performs. Each run fails a different operation. Unless the "how" argument ends in "once",
// later operations of the same kind on the same file also fail. The result describes how each run
// differs from a successful one.
//
// If the "how" argument ends in "in any order", the output is sorted. This is meant for commands
// with concurrent operations. Operations on the trash are then ignored, because a background
// goroutine scans it at unpredictable times.
func eachFails(t *testing.T, before []string, command, how string, start func(*World) Player) []string {
	fault, ok := failures[how]
	if !ok {
		t.Fatalf("unknown failure %q", how)
	}
	how, anyOrder := strings.CutSuffix(how, ", in any order")
	var calls []call
	attempt := func(failing call) []string {
		w, counts := begin(t, start), map[string]int{}
		defer w.player.End()
		for _, c := range before {
			w.do(c)
		}
		w.hook = func(op disks.Op) disks.Fault {
			if fault == syscall.ENOSPC && !slices.Contains([]string{"create", "write", "rename", "mkdir"}, op.Kind) {
				return disks.Fault{}
			}
			c := call{what: w.short(op.Kind + " " + op.Path)}
			counts[c.what]++
			if c.number = counts[c.what]; failing.number == 0 && !(anyOrder && strings.Contains(op.Path, "trash")) {
				calls = append(calls, c)
			}
			if c == failing || !strings.HasSuffix(how, "once") && c.what == failing.what && c.number > failing.number {
				return disks.Fault{Err: fault}
			}
			return disks.Fault{}
		}
		return w.do(command)
	}
	good := attempt(call{})
	var out []string
	for _, c := range calls {
		line, got := c.what+": ", attempt(c)
		if slices.Equal(got, good) {
			line += "no difference"
		} else {
			line += strings.Join(slices.DeleteFunc(got, func(s string) bool { return slices.Contains(good, s) }), " | ")
		}
		if !slices.Contains(out, line) {
			out = append(out, line)
		}
	}
	if anyOrder {
		slices.Sort(out)
	}
	return out
}

var longNumber = regexp.MustCompile(`\b0{8,15}([1-9a-f][0-9a-f]*)\b`)

// Event records a background event, which is printed after the current command.
func (w *World) Event(format string, args ...any) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.events = append(w.events, fmt.Sprintf(format, args...))
}

func (w *World) short(text string) string {
	return strings.ReplaceAll(longNumber.ReplaceAllString(w.player.Short(text), "$1"), "\n", "; ")
}

// do runs a command and returns its output.
func (w *World) do(command string) []string {
	words := strings.Fields(command)
	var out []string
	say := func(format string, args ...any) { out = append(out, w.short(fmt.Sprintf(format, args...))) }
	disk := w.Disk
	disk.SetHook(w.hook)
	known, err := w.run(words[0], words[1:])
	if !known {
		err = w.player.Run(words[0], words[1:], say)
	}
	synctest.Wait() // wait for background work that the command started
	disk.SetHook(nil)
	if err != nil {
		say("error: %v", err)
	}
	w.mu.Lock()
	for _, e := range w.events {
		say("event: %s", e)
	}
	w.events = nil
	w.mu.Unlock()
	if changed := w.changedFiles(); changed != "" {
		say("files: %s", changed)
	}
	state := w.player.State()
	if held := w.Disk.Used() - w.size(); state == nil && held != 0 {
		say("%d bytes are in use though their files are gone", held)
	}
	for _, part := range state {
		if was := w.state[part[0]]; part[1] != was {
			w.state[part[0]] = part[1]
			say("%s: %s", part[0], part[1])
		}
	}
	return out
}

// run runs a built-in command. The "known" result is false for commands that the Player must
// handle.
func (w *World) run(verb string, args []string) (known bool, err error) {
	switch verb {
	case "stop": // cancel the context
		ctx, stop := context.WithCancel(w.Context)
		stop()
		w.Context = ctx
	case "go-on":
		w.Context = w.T.Context()
	case "fail": // fail one kind of operation on a file until the next "fail"
		w.hook = nil
		if len(args) == 2 {
			file := w.player.File(args[1])
			w.hook = func(op disks.Op) disks.Fault {
				if op.Kind == args[0] && op.Path == file {
					return disks.Fault{Err: syscall.EIO}
				}
				return disks.Fault{}
			}
		}
	case "flip": // flip a bit in the given byte
		err = w.Disk.FlipBit(w.player.File(args[0]), int64(Number(args[1]))*8)
	case "resize":
		err = w.resize(w.player.File(args[0]), Number(args[1]))
	case "add": // create a zero-filled file or a directory
		name := w.player.File(args[0])
		if args[1] == "folder" {
			return true, w.Disk.Mkdir(name)
		}
		f, err := w.Disk.Create(name)
		if err != nil {
			return true, err
		}
		_ = f.Close() // never fails
		return true, w.resize(name, Number(args[1]))
	case "remove":
		err = w.Disk.Remove(w.player.File(args[0]))
	default:
		return false, nil
	}
	return true, err
}

func (w *World) resize(name string, size int) error {
	f, err := w.Disk.OpenWrite(name)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // never fails
	return f.Truncate(int64(size))
}

// changedFiles describes the files that were added, resized or removed since the previous call.
func (w *World) changedFiles() string {
	var list, gone []string
	now := map[string]int64{}
	for _, name := range w.Disk.Files() {
		e, err := w.Disk.Stat(name)
		if err != nil {
			w.T.Fatal(err)
		}
		now[name] = e.Size
		if was, ok := w.files[name]; !ok || was != e.Size {
			list = append(list, w.short(fmt.Sprintf("%s %d", name, e.Size)))
		}
	}
	for name := range w.files {
		if _, ok := now[name]; !ok {
			gone = append(gone, w.short(name+" is gone"))
		}
	}
	w.files = now
	slices.Sort(list) // sort by abbreviated name
	slices.Sort(gone)
	return strings.Join(append(list, gone...), ", ")
}

// size returns the total size of all files in bytes.
func (w *World) size() (sum int64) {
	for _, size := range w.files {
		sum += size
	}
	return sum
}

// Number parses an integer argument of a script and panics if it is invalid.
func Number(text string) int {
	n, err := strconv.Atoi(text)
	if err != nil {
		panic(err)
	}
	return n
}

// LongName expands a file name with a numeric base name to its full form of 16 hex digits. Other
// names are returned unchanged.
func LongName(short string) string {
	dir, base := filepath.Split(short)
	n, suffix, ok := strings.Cut(base, ".")
	if !ok || n == "" || strings.Trim(n, "0123456789") != "" {
		return short
	}
	return fmt.Sprintf("%s%016x.%s", dir, Number(n), suffix)
}
