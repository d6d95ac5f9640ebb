package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/internal/logline"
	"github.com/rainsql/rainsql/terminal/render"
)

// logsFlags are the flags of `rainsql logs`.
type logsFlags struct {
	clusterFlags
	req          api.OwnRequest
	since, until timeFlag
	around       int64
	terminal     bool // the lines go to one
}

func newLogs(std streams) *cobra.Command {
	f := &logsFlags{clusterFlags: clusterFlags{std: std}}
	cmd := &cobra.Command{
		Use: "logs [FILE…]", Short: "Show the logs of all servers, by time", Args: argumentRange(0, 1<<10),
		Long: `The lines of all servers' own logs and of the files that they watch, by time.
FILE is a pattern for names of files, such as 'nginx*', of which lines are then
shown. A line without a time, as in a stack trace, is shown with the one above.
--since and --until take a duration, such as 10m, or a time, such as 14:30 or
'2026-12-22 14:30 UTC'. 'rainsql grep' shows lines by file.

The exit status is 1 if a server did not answer, and 2 if a FILE fits no file.
Standard error names what is missing.`,
		RunE: func(cmd *cobra.Command, args []string) error { return f.run(cmd.Context(), args) },
	}
	f.register(cmd, false)
	fl, r := cmd.Flags(), &f.req
	fl.BoolVarP(&r.Follow, "follow", "f", false, "follow new lines until Ctrl-C; without --since show only those")
	fl.StringSliceVar(&r.Nodes, "node", nil, "only these servers, by name")
	fl.StringVar(&r.Level, "level", "", "lowest level shown: debug, info, warn or error")
	fl.Uint64Var(&r.Job, "job", 0, "only lines of the servers' own logs about the job of this id")
	fl.Var(&f.since, "since", "only lines from this time on, such as 10m or 14:30")
	fl.Var(&f.until, "until", "only lines up to this time")
	fl.StringVar(&r.Pattern, "grep", "", "only lines that match an extended regular expression")
	fl.Int64VarP(&r.After, "after-context", "A", 0, "show this many lines of the same file after each selected one")
	fl.Int64VarP(&r.Before, "before-context", "B", 0, "lines before it")
	fl.Int64VarP(&f.around, "context", "C", 0, "both")
	return cmd
}

func (f *logsFlags) run(ctx context.Context, files []string) error {
	r := &f.req
	r.Before, r.After, r.Files = max(r.Before, f.around), max(r.After, f.around), files
	switch {
	case r.Before < 0 || r.After < 0 || f.around < 0:
		return usagef("numbers of lines are not negative")
	case r.Follow && !f.until.at.IsZero():
		return usagef("--follow has no end: leave out --until")
	case r.Job != 0 && (len(files) > 0 || r.Before+r.After > 0):
		return usagef("--job is for the servers' own logs: it goes without FILE and -A, -B and -C")
	}
	if err := checkSpan(&f.since, &f.until); err != nil {
		return err
	}
	c, err := f.client(0)
	if err != nil {
		return err
	}
	defer c.Close()
	r.SinceMicros, r.UntilMicros, r.Watched = f.since.micros(), f.until.micros(), r.Job == 0
	if r.Follow && r.SinceMicros == 0 {
		r.SinceMicros, r.Added = time.Now().UnixMicro(), true
	}
	f.terminal = isTerminal(f.std.out)
	out := bufio.NewWriterSize(standardOut{f.std.out}, 64<<10)
	missing, knows, check := false, !r.Watched, newFileCheck(files)
	var failed error
	err = c.Call(ctx, true, func(ctx context.Context, conn grpc.ClientConnInterface) error {
		stream, err := api.NewLogsClient(conn).Own(ctx, &f.req)
		if err != nil {
			return err
		}
		return receiveAll(ctx, stream, &failed, func(resp *api.OwnResponse) error {
			if why := resp.GetError(); why != "" {
				missing = true
				fmt.Fprintln(f.std.err, f.std.cleanError(resp.GetNode()+" is missing: "+why))
			}
			knows = knows || resp.GetWatched()
			check.markMatched(resp.GetFits())
			for _, l := range resp.GetLines() {
				if _, err := out.WriteString(f.line(l)); err != nil {
					return err
				}
			}
			return out.Flush()
		})
	})
	switch err = errors.Join(err, failed); {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case err != nil:
		return f.explain(ctx, err)
	case !knows:
		fmt.Fprintln(f.std.err, "only the servers' own logs are shown: the version of the one that was asked knows no others")
		return errIncomplete
	}
	misnamed := len(files) > 0 && check.reportUnmatched(f.std, missing)
	switch {
	case missing:
		return errIncomplete
	case misnamed:
		return errMisnamed
	}
	return nil
}

// line is a line for people: time, level, server, message, and the fields in their order.
func (f *logsFlags) line(l *api.OwnLine) string {
	if l.GetFile() != "" {
		return f.formatWatchedLine(l)
	}
	level, text := jsonText(l.GetText())
	return f.formatLine(l, level, text)
}

// jsonText is an object for people: its level in capitals, and its message with the other fields in their order.
func jsonText(object []byte) (level, text string) {
	msg := ""
	var fields strings.Builder
	if !json.Valid(object) || object[0] != '{' {
		return "", string(object)
	}
	logline.EachField(object, func(key string, value []byte) {
		text := string(value)
		if value[0] == '"' {
			text = logline.TextOfValue(value)
		}
		switch key {
		case "level":
			level = strings.ToUpper(text)
		case "time":
		case "msg":
			msg = text
		default:
			if strings.ContainsAny(text, " \"=\n\t") {
				text = strconv.Quote(text)
			}
			fields.WriteString(" " + key + "=" + text)
		}
	})
	return level, msg + fields.String()
}

// formatWatchedLine formats a line of a file that a server watches: time, level, server, file, and the rest as it is written.
func (f *logsFlags) formatWatchedLine(l *api.OwnLine) string {
	all := string(l.GetText())
	first, _, _ := strings.Cut(all, "\n")
	text := string(logline.AfterTime([]byte(first)))
	if strings.HasPrefix(first, "{") && json.Valid([]byte(first)) {
		line := logline.Parse([]byte(first), time.Now())
		_, fields := jsonText(line.Fields)
		text = strings.TrimSpace(string(line.Message) + fields)
	}
	return f.formatLine(l, strings.ToUpper(l.GetLevel()), l.GetFile()+": "+text+all[len(first):])
}

func (f *logsFlags) formatLine(l *api.OwnLine, level, text string) string {
	text = fmt.Sprintf("%s %-5s %s %s", time.UnixMicro(l.GetTimeMicros()).UTC().Format("2006-01-02T15:04:05.000Z"), level, l.GetNode(), text)
	if !f.terminal {
		return text + "\n"
	}
	lines := strings.Split(text, "\n")
	for i := range lines {
		lines[i] = render.Clean(lines[i])
	}
	text = strings.Join(lines, "\n")
	if color := map[string]string{"FATAL": "31", "ERROR": "31", "WARN": "33", "DEBUG": "2", "TRACE": "2"}[level]; color != "" && supportsDrawing() {
		text = "\x1b[" + color + "m" + text + "\x1b[0m"
	}
	return text + "\n"
}

// receiveAll handles the messages of a server's stream. Once a part of the answer has come, another server must not begin anew: a later error is left in failed.
func receiveAll[T any](ctx context.Context, stream grpc.ServerStreamingClient[T], failed *error, handle func(*T) error) error {
	for begun := false; ; begun = true {
		resp, err := stream.Recv()
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case status.Code(err) == codes.Unimplemented:
			return status.Error(codes.FailedPrecondition, "the server's version cannot do that yet")
		case err != nil && begun:
			*failed = errors.New(status.Convert(err).Message())
			return nil
		case err != nil:
			return err
		}
		client.StayWithNode(ctx)
		if *failed = handle(resp); *failed != nil {
			return nil //nolint:nilerr // nor for output that cannot be written
		}
	}
}
