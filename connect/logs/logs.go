// Package logs reads log files in known line formats: web server access logs, logfmt and syslog.
//
// Each line is converted to a line of JSON as the file is read, so that package json builds the
// columns and infers keys and types as it does for any other file. A line that does not match the
// format is converted to invalid JSON, which is skipped and counted.
package logs

import (
	"bufio"
	"context"
	"errors"
	"io"
	"slices"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/json"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
)

// logFormat describes how to parse the lines of a log.
type logFormat struct {
	columns types.Schema // nil if the columns are inferred from the lines
	// line appends the JSON object for a line to dst, without a newline. The ok result is false if
	// the line does not match the format.
	line func(dst, line []byte) (_ []byte, ok bool)
}

func formats() map[string]logFormat {
	return map[string]logFormat{
		"combined": {accessColumns, accessLine},
		"logfmt":   {nil, logfmtLine},
		"syslog":   {syslogColumns, (&syslog{now: time.Now()}).line},
	}
}

// Names returns the names of the log formats.
func Names() []string { return []string{"combined", "logfmt", "syslog"} }

// LineAsObject converts a line in the named format to a JSON object. The ok result is false if the
// line does not match the format.
func LineAsObject(name string, line []byte) (_ []byte, ok bool) {
	return formats()[name].line(nil, line)
}

// Open returns a source that reads from the input, and takes ownership of the input on success. The
// format name must be one of those that Names returns.
func Open(ctx context.Context, in scan.Input, display, name string, o connect.Options) (*scan.Source, error) {
	o = o.Normalized()
	f := formats()[name]
	start, err := scan.TextStart(in, display)
	if err != nil {
		return nil, err
	}
	if o.OnError == "" {
		o.OnError = "skip" // logs often contain lines from other programs
	}
	if f.columns != nil && o.KnownColumns == nil {
		o.KnownColumns = slices.Clone(f.columns)
	}
	if slice, ok := in.(scan.Slice); ok {
		start = max(start, slice.From())
	}
	lines := scan.Rewrite(in, start, func(r io.Reader) io.Reader {
		return &objectReader{in: bufio.NewReaderSize(r, 256<<10), line: f.line}
	})
	src, err := json.Open(ctx, lines, display, "jsonl", o)
	if err != nil {
		return nil, describeMisfit(err, name)
	}
	objects := src.Nested
	src.Nested = func(wanted []scan.WantedColumn, all bool) scan.Walker {
		return &walker{objects(wanted, all).(objectWalker), name}
	}
	return src, nil
}

// objectReader converts the lines of a log to JSON objects.
type objectReader struct {
	in   *bufio.Reader
	line func(dst, line []byte) ([]byte, bool)
	long []byte // holds a line that exceeds the reader's buffer
	out  []byte
	from int // offset of the first unread byte in the output buffer
	err  error
}

// misfit is a prefix that is added to a line that does not match the format, so that the line
// becomes invalid JSON.
const misfit = "?"

// Read implements io.Reader.
func (o *objectReader) Read(p []byte) (int, error) {
	if o.from == len(o.out) {
		o.out, o.from = o.out[:0], 0
		for len(o.out) < 64<<10 && o.err == nil {
			o.next()
		}
		if len(o.out) == 0 {
			return 0, o.err
		}
	}
	n := copy(p, o.out[o.from:])
	o.from += n
	return n, nil
}

func (o *objectReader) next() {
	line, err := o.in.ReadSlice('\n')
	if errors.Is(err, bufio.ErrBufferFull) && len(o.long) < scan.MaxRow {
		o.long = append(o.long, line...)
		return
	}
	o.err = err
	if len(o.long) > 0 {
		line = append(o.long, line...)
		o.long = o.long[:0]
	}
	if len(line) == 0 {
		return
	}
	for len(line) > 0 && (line[len(line)-1] == '\n' || line[len(line)-1] == '\r') {
		line = line[:len(line)-1]
	}
	if len(line) > 0 {
		before := len(o.out)
		var ok bool
		if o.out, ok = o.line(o.out, line); !ok {
			o.out = append(append(o.out[:before], misfit...), line...)
		}
	}
	o.out = append(o.out, '\n')
}

// member appends a JSON object member with a string value. It appends nothing if the value is empty
// or "-".
func member(dst []byte, key string, value []byte) []byte {
	if len(value) == 0 || string(value) == "-" {
		return dst
	}
	return text.AppendJSONString(name(dst, key), value)
}

// numberMember is like the member function, but for an integer value.
func numberMember(dst []byte, key string, value []byte) []byte {
	if !text.IsWhole(value) {
		return dst
	}
	return append(name(dst, key), value...)
}

func name(dst []byte, key string) []byte {
	if dst[len(dst)-1] != '{' {
		dst = append(dst, ',')
	}
	return append(text.AppendJSONString(dst, key), ':')
}
