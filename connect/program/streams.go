package program

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/internal/human"
)

// write sends rows to the program until the input ends or the program stops reading.
func (r *process) write() {
	defer r.writing.Done()
	err := r.writeAll()
	if cerr := r.stdin.Close(); err == nil {
		err = cerr
	}
	if err != nil && !brokenPipe(err) {
		r.end(&connect.ProgramError{Program: r.p.Path, Msg: "cannot write to its input: " + err.Error()})
	}
	close(r.inputClosed)
	for next := range r.in {
		next.release()
	}
}

func (r *process) writeAll() error {
	o := r.p.Options
	o.Columns = nil
	sink, err := formats.NewWriter(activityWriter{r.stdin, r.noteActivity}, o.Format, r.p.In, o)
	if err != nil {
		return err
	}
	for next := range r.in {
		err := sink.Write(next.cols, next.n)
		next.release()
		if f, ok := sink.(interface{ Flush() error }); ok && err == nil {
			err = f.Flush()
		}
		if err != nil {
			return errors.Join(err, sink.Abort())
		}
	}
	return sink.Commit()
}

// An activityWriter resets the idle timeout on each write.
type activityWriter struct {
	io.Writer
	moved func()
}

func (w activityWriter) Write(p []byte) (int, error) {
	n, err := w.Writer.Write(p)
	w.moved()
	return n, err
}

// outputInput adapts the program's standard output to a sequential scan.Input.
type outputInput struct{ *scan.BufferedStream }

func (outputInput) Size() int64  { return -1 }
func (outputInput) Close() error { return nil } // the process owns and closes the pipe

// read parses the program's output and sends the batches to r.out.
func (r *process) read(mem memory.Allocator) error {
	defer close(r.out)
	o := r.p.Options
	o.KnownColumns, o.DeclaredColumns, o.UsualLayout = r.p.Out, r.p.Out, true
	if o.Header != nil && !*o.Header {
		o.Columns = r.p.Out
	}
	in := outputInput{scan.NewBufferedStream(&programOutput{r, maxPipeBytes})}
	if n, err := in.ReadAt(make([]byte, 1), 0); n == 0 && errors.Is(err, io.EOF) {
		return nil // empty output means no rows, even if a header was expected
	}
	// No cancellation is needed, because the reader stops when the pipe closes.
	ctx := context.Background()
	src, err := formats.Open(ctx, in, "", r.p.Path, o)
	if err != nil {
		return r.withoutFileName(err)
	}
	defer src.Close() //nolint:errcheck // read-only
	columns, err := r.columns(src)
	if err != nil {
		return err
	}
	splits, err := src.Splits(0)
	if err != nil {
		return r.withoutFileName(err)
	}
	for _, s := range splits {
		reader, err := src.Open(ctx, s, connect.Scan{Columns: columns, Alloc: mem})
		if err != nil {
			return r.withoutFileName(err)
		}
		if err := errors.Join(r.emitBatches(reader), reader.Close()); err != nil {
			return err
		}
	}
	return nil
}

func (r *process) emitBatches(reader connect.Reader) error {
	for {
		b, err := reader.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			if err = r.withoutFileName(err); r.rowsRead > 0 {
				err = fmt.Errorf("after %s: %w", human.Count(r.rowsRead, "row"), err)
			}
			return err
		}
		b.Origin = nil // there is no file to reread
		r.rowsRead += int64(b.Rows)
		r.out <- *b
	}
}

// columns finds the columns that the query expects in the program's output.
func (r *process) columns(src connect.Source) ([]connect.Column, error) {
	out := make([]connect.Column, len(r.p.Out))
	have := src.Schema()
	for i, f := range r.p.Out {
		at, ok, _ := have.Index(f.Name)
		if !ok {
			return nil, errors.New("missing column " + f.Name + "; the output has columns " +
				strings.Join(have.Names(), ", "))
		}
		out[i] = connect.Column{Index: at}
	}
	return out, nil
}

// withoutFileName removes the file name from err, because the enclosing error already names the
// program.
func (r *process) withoutFileName(err error) error {
	var ce *connect.Error
	if errors.As(err, &ce) {
		c := *ce
		c.File = ""
		return &c
	}
	return err
}

// tailBytes is the number of trailing bytes of standard error that are kept.
const tailBytes = 2048

// An outputTail keeps the last bytes written to it.
type outputTail struct {
	mu  sync.Mutex
	buf []byte
	cut bool
}

// Write implements io.Writer.
func (t *outputTail) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.buf = append(t.buf, p...)
	if over := len(t.buf) - tailBytes; over > 0 {
		t.buf, t.cut = append(t.buf[:0], t.buf[over:]...), true
	}
	return len(p), nil
}

func (t *outputTail) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	s := strings.ToValidUTF8(string(t.buf), "\uFFFD")
	if t.cut {
		s = "…" + s
	}
	return strings.TrimRight(s, "\r\n")
}
