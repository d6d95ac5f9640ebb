// Package stdio writes the results and notices of commands, formatting them for a terminal when
// appropriate.
package stdio

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"

	"golang.org/x/term"

	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/listing"
	"github.com/rainsql/rainsql/internal/syserror"
	"github.com/rainsql/rainsql/terminal/render"
)

// IsTerminal reports whether a reader or writer is a terminal.
func IsTerminal(stream any) bool {
	f, ok := stream.(*os.File)
	if !ok {
		return false
	}
	info, err := f.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice != 0 && f.Name() != os.DevNull
}

// SupportsDrawing reports whether the environment allows colors and redrawing lines.
func SupportsDrawing() bool { return os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb" }

// ScreenSize returns the terminal size of the given stream. If that is unavailable, it uses
// $COLUMNS and $LINES, which default to 80 and 24.
func ScreenSize(stream any) (columns, lines int) {
	if f, ok := stream.(*os.File); ok {
		if w, h, err := term.GetSize(int(f.Fd())); err == nil && w > 0 {
			return w, h
		}
	}
	size := func(name string, otherwise int) int {
		if n, err := strconv.Atoi(os.Getenv(name)); err == nil && n > 0 {
			return n
		}
		return otherwise
	}
	return size("COLUMNS", 80), size("LINES", 24)
}

// ErrBrokenPipe indicates that the process reading the results has exited.
var ErrBrokenPipe = errors.New("broken pipe")

// Printer writes results to Out and notices to Err.
type Printer struct{ Out, Err io.Writer }

// Write writes to Out. It returns ErrBrokenPipe if the reader has exited.
func (p Printer) Write(data []byte) (int, error) {
	n, err := p.Out.Write(data)
	if err != nil && syserror.IsBrokenPipe(err) {
		return n, ErrBrokenPipe
	}
	if err != nil {
		err = fmt.Errorf("cannot write to standard output: %w", err)
	}
	return n, err
}

// Sanitizer returns a function that makes untrusted text safe for Out, or nil if Out is not a
// terminal.
func (p Printer) Sanitizer() func(string) string {
	if !IsTerminal(p.Out) {
		return nil
	}
	return render.Clean
}

// UsesColor reports whether results may contain color codes.
func (p Printer) UsesColor() bool { return IsTerminal(p.Out) && SupportsDrawing() }

// Noticef writes a line to Err.
func (p Printer) Noticef(format string, args ...any) {
	fmt.Fprintln(p.Err, p.FitNotice(fmt.Sprintf(format, args...)))
}

// FitNotice wraps text and replaces its control characters if Err is a terminal.
func (p Printer) FitNotice(text string) string {
	if !IsTerminal(p.Err) {
		return text
	}
	columns, _ := ScreenSize(p.Err)
	return render.Wrap(render.Clean(text), columns)
}

// ScreenRows is the number of result rows shown on a terminal.
const ScreenRows = 40

// TableOptions returns options that fit tables to Out, or the zero Options if Out is not a
// terminal.
func (p Printer) TableOptions() render.Options {
	if !IsTerminal(p.Out) {
		return render.Options{}
	}
	columns, lines := ScreenSize(p.Out)
	return render.Options{Width: columns, Height: lines, MaxRows: ScreenRows, Color: SupportsDrawing()}
}

// CheckFormat returns a usage error unless format is empty or is a format that Table supports.
func CheckFormat(format string) error {
	if format == "" {
		return nil
	}
	return errkind.Usage.Wrap(render.Check(format))
}

// Table writes all rows of a listing. The default format is a table on a terminal and CSV
// elsewhere.
func (p Printer) Table(t listing.Table, format string) error {
	if err := CheckFormat(format); err != nil {
		return err
	}
	if format == "" {
		if format = "csv"; IsTerminal(p.Out) {
			format = "table"
		}
	}
	o := p.TableOptions()
	o.MaxRows = 0
	out, err := render.New(p, format, t.Schema, o)
	if err != nil {
		return err
	}
	return t.WriteTo(out)
}
