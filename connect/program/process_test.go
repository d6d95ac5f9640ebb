package program_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"
	"go.uber.org/goleak"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/program"
	"github.com/rainsql/rainsql/expr/types"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// ints is the schema that the test programs read and write.
var ints = types.Schema{{Name: "n", Type: types.INT}}

func script(text string) *connect.Program {
	return &connect.Program{
		Path: "sh", Args: []string{"-c", text}, Options: connect.Options{Format: "jsonl"}, In: ints, Out: ints,
	}
}

// pass sends the integers 0 to count-1 through a program in batches of 100, and counts the rows
// returned.
func pass(t *testing.T, p *connect.Program, count int) (rows int, err error) {
	t.Helper()
	mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
	defer mem.AssertSize(t, 0)
	proc, err := program.Start(t.Context(), p, mem)
	if err != nil {
		return 0, err
	}
	defer func() {
		if cerr := proc.Close(); cerr != nil {
			t.Error(cerr)
		}
	}()
	emit := func(b *connect.Batch) error {
		rows += b.Rows
		return nil
	}
	for from := 0; from < count; from += 100 {
		b := array.NewInt64Builder(mem)
		for i := range 100 {
			b.Append(int64(from + i))
		}
		col := b.NewArray()
		more, err := proc.Push(t.Context(), []arrow.Array{col}, 100, emit)
		col.Release()
		b.Release()
		if err != nil {
			return rows, err
		}
		if !more {
			break
		}
	}
	return rows, proc.Finish(t.Context(), emit)
}

// TestLargerThanPipes checks that data larger than the pipe buffers does not cause a deadlock.
func TestLargerThanPipes(t *testing.T) {
	const many = 200_000 // about 2 MB of rows; a pipe holds 64 KB
	for text, want := range map[string]int{
		"cat":                    many,
		"sort -r":                many, // produces no output until it has read all input
		"sed p":                  2 * many,
		"cat > /dev/null":        0,
		"head -n 3":              3, // stops reading early
		"exec <&-; echo '{}'":    1,
		"echo '{\"n\":1}'; cat":  many + 1,
		"cat; yes noise >&2 & :": many, // standard error is drained concurrently
	} {
		got, err := pass(t, script(text), many)
		if err != nil || got != want {
			t.Errorf("%s: %d rows, want %d: %v", text, got, want, err)
		}
	}
}

// TestLeftBehind checks that a program's background children do not delay its completion.
func TestLeftBehind(t *testing.T) {
	for _, text := range []string{"cat; sleep 100 &", "cat; setsid sleep 3 &"} {
		if got, err := pass(t, script(text), 100); err != nil || got != 100 {
			t.Errorf("%s: %d rows: %v", text, got, err)
		}
	}
}

// TestSlowReader checks that no output is lost if a program exits while its last rows are still in
// the pipe.
func TestSlowReader(t *testing.T) {
	defer program.SetGrace(time.Millisecond)()
	// Try many row counts, so that at least one leaves rows in the 64 KB pipe after a 512 KB read.
	for count := 60_000; count < 105_000; count += 4_000 {
		proc, err := program.Start(t.Context(), script("cat"), memory.DefaultAllocator)
		if err != nil {
			t.Fatal(err)
		}
		rows := 0
		emit := func(b *connect.Batch) error {
			time.Sleep(2 * time.Millisecond)
			rows += b.Rows
			return nil
		}
		col := numbers(count)
		_, err = proc.Push(t.Context(), []arrow.Array{col}, count, emit)
		col.Release()
		if err := errors.Join(err, proc.Finish(t.Context(), emit), proc.Close()); err != nil || rows != count {
			t.Errorf("%d rows of %d: %v", rows, count, err)
		}
	}
}

func numbers(n int) arrow.Array {
	b := array.NewInt64Builder(memory.DefaultAllocator)
	defer b.Release()
	for i := range n {
		b.Append(int64(i))
	}
	return b.NewArray()
}

func TestCancelled(t *testing.T) {
	ctx, cancel := context.WithCancel(context.Background())
	p := script("cat; cat < /dev/zero > /dev/null")
	mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
	defer mem.AssertSize(t, 0)
	proc, err := program.Start(ctx, p, mem)
	if err != nil {
		t.Fatal(err)
	}
	b := array.NewInt64Builder(mem)
	b.Append(1)
	col := b.NewArray()
	b.Release()
	_, err = proc.Push(ctx, []arrow.Array{col}, 1, nil)
	col.Release()
	if err != nil {
		t.Fatal(err)
	}
	cancel()
	if err := proc.Finish(ctx, nil); err == nil {
		t.Error("the program went on")
	}
	if err := proc.Close(); err != nil {
		t.Error(err)
	}
}

func TestErrors(t *testing.T) {
	const many = 20_000 // more than one batch
	for text, want := range map[string]string{
		"exit 7":                        "exited with status 7",
		"cat; echo because >&2; exit 1": "exited with status 1\nits standard error ended with:\nbecause",
		"kill -TERM $$":                 "signal: terminated",
		"cat; echo nonsense":            "rows: invalid JSON",
	} {
		_, err := pass(t, script(text), many)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
}

// TestFailedStart checks the errors for a missing program and for an executable file that is not a
// valid program.
func TestFailedStart(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "text"), []byte("no program\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"missing": "no such file", "text": "cannot be run: "} {
		p := script("")
		p.Path = filepath.Join(dir, name)
		if _, err := pass(t, p, 100); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", name, err, want)
		}
	}
}

// TestFormatsOfPrograms checks the errors for rows that the format cannot represent, malformed
// output, and a mismatched header.
func TestFormatsOfPrograms(t *testing.T) {
	yes := true
	for _, c := range []struct {
		options    connect.Options
		text, want string
	}{
		{connect.Options{Format: "text"}, "cat", "exactly one STRING column"},
		{connect.Options{Format: "csv"}, `cat > /dev/null; echo '"n'`, "unterminated quoted field"},
		{connect.Options{Format: "csv", Header: &yes}, "cat > /dev/null; echo other; echo 1", "other"},
	} {
		p := script(c.text)
		p.Options = c.options
		if rows, err := pass(t, p, 100); err == nil || !strings.Contains(err.Error(), c.want) ||
			strings.Contains(err.Error(), "columns = ") {
			t.Errorf("%s: %d rows, %v, want %q", c.text, rows, err, c.want)
		}
	}
}
