// Package logs reads log files whose lines have a known form: access logs of web servers, logfmt and syslog.
//
// Each line becomes a line of JSON as the file is read, so that package json gives the columns, and learns about keys
// and types, as for any other file. A line of another form becomes one that is no JSON, which is passed over and counted.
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

// logFormat is how the lines of a log are taken apart.
type logFormat struct {
	columns types.Schema // nil: those that the lines have
	// line appends an object for a line to dst, without the newline; ok is false if it has another form.
	line func(dst, line []byte) (_ []byte, ok bool)
}

func formats() map[string]logFormat {
	return map[string]logFormat{
		"combined": {accessColumns, accessLine},
		"logfmt":   {nil, logfmtLine},
		"syslog":   {syslogColumns, (&syslog{now: time.Now()}).line},
	}
}

// Names lists the formats.
func Names() []string { return []string{"combined", "logfmt", "syslog"} }

// LineAsObject returns a line of a format as a JSON object; ok is false if the line has another form.
func LineAsObject(name string, line []byte) (_ []byte, ok bool) {
	return formats()[name].line(nil, line)
}

// Open returns a source over in, which it owns unless it fails. name is one of Names.
func Open(ctx context.Context, in scan.Input, display, name string, o connect.Options) (*scan.Source, error) {
	o = o.Normalized()
	f := formats()[name]
	start, err := scan.TextStart(in, display)
	if err != nil {
		return nil, err
	}
	if o.OnError == "" {
		o.OnError = "skip" // logs hold lines of other programs, too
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

// objectReader gives the lines of a log as objects.
type objectReader struct {
	in   *bufio.Reader
	line func(dst, line []byte) ([]byte, bool)
	long []byte // a line that is longer than the room of in
	out  []byte
	from int // of out, not given out yet
	err  error
}

// misfit stands for a line of another form: it is no JSON.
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
			o.out = append(o.out[:before], misfit...)
		}
	}
	o.out = append(o.out, '\n')
}

// member appends a key with a value that is text; "-" stands for none.
func member(dst []byte, key string, value []byte) []byte {
	if len(value) == 0 || string(value) == "-" {
		return dst
	}
	return text.AppendJSONString(name(dst, key), value)
}

// numberMember is member for digits.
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
