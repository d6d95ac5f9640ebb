package admin

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"google.golang.org/grpc"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
)

// Grep searches the log files of all servers.
func (a *Admin) Grep(ctx context.Context, r *api.GrepRequest) error {
	out := &grepOutput{
		req: r, out: a.Out, files: newFileCheck(r.Files), to: bufio.NewWriterSize(a.Out, 64<<10),
		clean: a.Out.Sanitizer(),
	}
	err := grepOnAnyServer(ctx, a.Client, out)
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
		return err
	}
	misnamed := out.files.reportUnmatched(a.Out, out.missing)
	switch {
	case out.missing:
		return ErrIncomplete
	case misnamed:
		return ErrNoSuchFile
	case out.total == 0:
		return ErrNoMatch
	}
	return nil
}

// grepOnAnyServer sends the search to one server. It fails over to another server only if no part
// of the response has arrived.
func grepOnAnyServer(ctx context.Context, c *client.Client, out *grepOutput) error {
	var failed error
	err := c.Call(ctx, true, func(ctx context.Context, conn grpc.ClientConnInterface) error {
		stream, err := api.NewLogsClient(conn).Grep(ctx, out.req)
		if err != nil {
			return err
		}
		return receiveAll(ctx, stream, &failed, out.add)
	})
	return errors.Join(err, failed)
}

// grepOutput writes the search results from the servers.
type grepOutput struct {
	req     *api.GrepRequest
	out     Output
	to      *bufio.Writer
	clean   func(string) string // see Output.Sanitizer
	total   int64
	files   *patternCheck
	missing bool
	more    bool // the next line continues the previous line
	buf     []byte
}

func (o *grepOutput) add(resp *api.GrepResponse) error {
	if why := resp.GetError(); why != "" {
		o.missing = true
		where := resp.GetNode()
		if resp.GetFile() != "" {
			where += ":" + resp.GetFile()
		}
		o.out.Noticef("%s", where+" was not searched: "+why)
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
	if o.req.Count {
		_, err := o.to.WriteString(o.text(resp.GetNode()+":"+resp.GetFile()+":") +
			strconv.FormatInt(resp.GetCount(), 10) + "\n")
		return err
	}
	return nil
}

// plain writes the matching lines in resp, without line numbers or context lines.
func (o *grepOutput) plain(resp *api.GrepResponse) error {
	before := o.text(resp.GetNode() + ":" + resp.GetFile() + ":")
	for text := resp.GetPlain(); len(text) > 0; {
		end := bytes.IndexByte(text, '\n') + 1
		o.buf = append(o.buf[:0], before...)
		if o.clean != nil {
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
		if o.req.Numbers {
			o.buf = append(strconv.AppendInt(o.buf, l.GetNumber(), 10), mark...)
		}
	}
	if o.clean != nil {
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
	if o.clean == nil {
		return s
	}
	return o.clean(strings.TrimSuffix(s, "\r"))
}
