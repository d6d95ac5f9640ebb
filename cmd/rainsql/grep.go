package main

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"google.golang.org/grpc"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/terminal/render"
)

// grepFlags are the flags of `rainsql grep`.
type grepFlags struct {
	clusterFlags
	req             api.GrepRequest
	extended, fixed bool
	around          int64
	since, until    timeFlag
}

func newGrep(std streams) *cobra.Command {
	f := &grepFlags{clusterFlags: clusterFlags{std: std}}
	cmd := &cobra.Command{
		Use: "grep PATTERN [FILE…]", Short: "Search the log files on all servers", Args: argumentRange(1, 1<<10),
		Long: `Each server searches its own files, those of --watch-logs or else its own log,
rotated and compressed ones too, and only what matches travels. Lines are shown
as NODE:FILE:LINE. FILE is a pattern for names of files, such as 'app.log*'.

PATTERN and the options are GNU grep's; there are no back-references. --since
and --until take a duration, such as 10m, or a time, such as 14:30 or
'2026-12-22 14:30 UTC'. They go by the time in a line, or else in those above.

The exit status is 0 if lines were selected, 1 if there were none or if a
server did not answer, and 2 if a FILE fits no file. Standard error names what
is missing.`,
		RunE: func(cmd *cobra.Command, args []string) error { return f.run(cmd.Context(), args) },
	}
	f.register(cmd, false)
	fl, r := cmd.Flags(), &f.req
	fl.BoolVarP(&r.IgnoreCase, "ignore-case", "i", false, "ignore upper and lower case")
	fl.BoolVarP(&r.Invert, "invert-match", "v", false, "select the lines that do not match")
	fl.BoolVarP(&r.Count, "count", "c", false, "show how many lines each file has, and last the total")
	fl.BoolVarP(&r.Numbers, "line-number", "n", false, "show the numbers of lines")
	fl.BoolVarP(&f.extended, "extended-regexp", "E", false, "+ ? | { } ( ) are operators without a backslash")
	fl.BoolVarP(&f.fixed, "fixed-strings", "F", false, "PATTERN is text as it stands")
	fl.BoolVarP(&r.Words, "word-regexp", "w", false, "match whole words only")
	fl.BoolVarP(&r.Lines, "line-regexp", "x", false, "match whole lines only")
	fl.BoolVarP(&r.Only, "only-matching", "o", false, "show only the matching part")
	fl.Int64VarP(&r.After, "after-context", "A", 0, "show this many lines after each match")
	fl.Int64VarP(&r.Before, "before-context", "B", 0, "lines before a match")
	fl.Int64VarP(&f.around, "context", "C", 0, "both")
	fl.Int64VarP(&r.Most, "max-count", "m", 0, "stop after this many lines of a file")
	fl.Var(&f.since, "since", "only lines from this time on, such as 10m or 14:30")
	fl.Var(&f.until, "until", "only lines up to this time")
	fl.StringSliceVar(&r.Nodes, "node", nil, "search only these servers, by name")
	return cmd
}

// errIncomplete ends an incomplete search, and errNoMatch one without lines: exit status 1, without a message.
var (
	errIncomplete = errors.New("not all was searched")
	errNoMatch    = errors.New("no line was selected")
)

func (f *grepFlags) run(ctx context.Context, args []string) error {
	r := &f.req
	switch {
	case f.extended && f.fixed:
		return usagef("-E and -F are two ways to read PATTERN: give one")
	case f.extended:
		r.Dialect = api.GrepDialect_EXTENDED
	case f.fixed:
		r.Dialect = api.GrepDialect_FIXED
	}
	if r.Before < 0 || r.After < 0 || f.around < 0 || r.Most < 0 {
		return usagef("numbers of lines are not negative")
	}
	if err := checkSpan(&f.since, &f.until); err != nil {
		return err
	}
	r.Pattern, r.Files = args[0], args[1:]
	r.Before, r.After = max(r.Before, f.around), max(r.After, f.around)
	c, err := f.client(0)
	if err != nil {
		return err
	}
	defer c.Close()
	r.SinceMicros, r.UntilMicros = f.since.micros(), f.until.micros()
	out := &grepOutput{f: f, files: newFileCheck(r.Files), to: bufio.NewWriterSize(standardOut{f.std.out}, 64<<10), clean: isTerminal(f.std.out)}
	err = f.search(ctx, c, out)
	if err == nil && r.Count {
		_, err = fmt.Fprintf(out.to, "total %d\n", out.total)
	}
	if flushed := out.to.Flush(); err == nil {
		err = flushed
	}
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case err != nil:
		return f.explain(ctx, err)
	}
	misnamed := out.files.reportUnmatched(f.std, out.missing)
	switch {
	case out.missing:
		return errIncomplete
	case misnamed:
		return errMisnamed
	case out.total == 0:
		return errNoMatch
	}
	return nil
}

// search has a server search, and another if it does not answer, but not once there is something of an answer.
func (f *grepFlags) search(ctx context.Context, c *client.Client, out *grepOutput) error {
	var failed error
	err := c.Call(ctx, true, func(ctx context.Context, conn grpc.ClientConnInterface) error {
		stream, err := api.NewLogsClient(conn).Grep(ctx, &f.req)
		if err != nil {
			return err
		}
		return receiveAll(ctx, stream, &failed, out.add)
	})
	return errors.Join(err, failed)
}

// grepOutput writes what servers answer.
type grepOutput struct {
	f       *grepFlags
	to      *bufio.Writer
	clean   bool // control characters in the files must not reach a terminal
	total   int64
	files   *patternCheck
	missing bool
	more    bool // the next line goes on with the last one
	buf     []byte
}

func (o *grepOutput) add(resp *api.GrepResponse) error {
	if why := resp.GetError(); why != "" {
		o.missing = true
		where := resp.GetNode()
		if resp.GetFile() != "" {
			where += ":" + resp.GetFile()
		}
		fmt.Fprintln(o.f.std.err, o.f.std.cleanError(where+" was not searched: "+why))
	}
	if resp.GetFile() != "" {
		o.files.has(resp.GetFile())
	}
	if err := o.plain(resp); err != nil {
		return err
	}
	for _, l := range resp.GetLines() {
		if err := o.line(resp, l); err != nil {
			return err
		}
	}
	if !resp.GetEnded() {
		return o.to.Flush()
	}
	o.total += resp.GetCount()
	if o.f.req.Count {
		_, err := o.to.WriteString(o.text(resp.GetNode()+":"+resp.GetFile()+":") + strconv.FormatInt(resp.GetCount(), 10) + "\n")
		return err
	}
	return nil
}

// plain writes lines that are no more than text.
func (o *grepOutput) plain(resp *api.GrepResponse) error {
	before := o.text(resp.GetNode() + ":" + resp.GetFile() + ":")
	for text := resp.GetPlain(); len(text) > 0; {
		end := bytes.IndexByte(text, '\n') + 1
		o.buf = append(o.buf[:0], before...)
		if o.clean {
			o.buf = append(append(o.buf, o.text(string(text[:end-1]))...), '\n')
		} else {
			o.buf = append(o.buf, text[:end]...)
		}
		if _, err := o.to.Write(o.buf); err != nil {
			return err
		}
		text = text[end:]
	}
	return nil
}

func (o *grepOutput) line(resp *api.GrepResponse, l *api.LogLine) error {
	if l.GetKind() == api.LineKind_GAP {
		_, err := o.to.WriteString("--\n")
		return err
	}
	o.buf = o.buf[:0]
	if !o.more {
		mark := ":"
		if l.GetKind() == api.LineKind_AROUND {
			mark = "-"
		}
		o.buf = append(o.buf, o.text(resp.GetNode()+mark+resp.GetFile()+mark)...)
		if o.f.req.Numbers {
			o.buf = append(strconv.AppendInt(o.buf, l.GetNumber(), 10), mark...)
		}
	}
	if o.clean {
		o.buf = append(o.buf, o.text(string(l.GetText()))...)
	} else {
		o.buf = append(o.buf, l.GetText()...)
	}
	if o.more = l.GetMore(); !o.more {
		o.buf = append(o.buf, '\n')
	}
	_, err := o.to.Write(o.buf)
	return err
}

func (o *grepOutput) text(s string) string {
	if !o.clean {
		return s
	}
	return render.Clean(strings.TrimSuffix(s, "\r"))
}
