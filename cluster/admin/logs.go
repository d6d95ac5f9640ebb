package admin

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

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/internal/logline"
)

// Logs prints the logs of all servers, merged by time.
func (a *Admin) Logs(ctx context.Context, r *api.OwnRequest) error {
	r.Watched = r.Job == 0
	if r.Follow && r.SinceMicros == 0 {
		r.SinceMicros, r.Added = time.Now().UnixMicro(), true
	}
	format := logFormat{clean: a.Out.Sanitizer(), color: a.Out.UsesColor()}
	out := bufio.NewWriterSize(a.Out, 64<<10)
	missing, knows, check := false, !r.Watched, newFileCheck(r.Files)
	var failed error
	err := a.Client.Call(ctx, true, func(ctx context.Context, conn grpc.ClientConnInterface) error {
		stream, err := api.NewLogsClient(conn).Own(ctx, r)
		if err != nil {
			return err
		}
		return receiveAll(ctx, stream, &failed, func(resp *api.OwnResponse) error {
			if why := resp.GetError(); why != "" {
				missing = true
				a.Out.Noticef("%s", resp.GetNode()+" is missing from the output: "+why)
			}
			knows = knows || resp.GetWatched()
			check.markMatched(resp.GetFits())
			for _, l := range resp.GetLines() {
				if _, err := out.WriteString(format.line(l)); err != nil {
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
		return err
	case !knows:
		a.Out.Noticef("showing only server logs: the connected server runs an older version that cannot show " +
			"watched files")
		return ErrIncomplete
	}
	misnamed := len(r.Files) > 0 && check.reportUnmatched(a.Out, missing)
	switch {
	case missing:
		return ErrIncomplete
	case misnamed:
		return ErrNoSuchFile
	}
	return nil
}

// logFormat formats log lines for an Output.
type logFormat struct {
	clean func(string) string
	color bool
}

// line formats a log line for display: time, level, server, message, and then the fields in their
// original order.
func (lf logFormat) line(l *api.OwnLine) string {
	if l.GetFile() != "" {
		return lf.formatWatchedLine(l)
	}
	level, text := jsonText(l.GetText())
	return lf.formatLine(l, level, text)
}

// jsonText formats a JSON log record for display. It returns the level in uppercase, and the
// message followed by the other fields in their original order.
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

// formatWatchedLine formats a line from a watched file: time, level, server, file name, and then
// the rest of the line.
func (lf logFormat) formatWatchedLine(l *api.OwnLine) string {
	all := string(l.GetText())
	first, _, _ := strings.Cut(all, "\n")
	text := string(logline.AfterTime([]byte(first)))
	if strings.HasPrefix(first, "{") && json.Valid([]byte(first)) {
		line := logline.Parse([]byte(first), time.Now())
		_, fields := jsonText(line.Fields)
		text = strings.TrimSpace(string(line.Message) + fields)
	}
	return lf.formatLine(l, strings.ToUpper(l.GetLevel()), l.GetFile()+": "+text+all[len(first):])
}

func (lf logFormat) formatLine(l *api.OwnLine, level, text string) string {
	text = fmt.Sprintf("%s %-5s %s %s", time.UnixMicro(l.GetTimeMicros()).UTC().Format("2006-01-02T15:04:05.000Z"),
		level, l.GetNode(), text)
	if lf.clean == nil {
		return text + "\n"
	}
	lines := strings.Split(text, "\n")
	for i := range lines {
		lines[i] = lf.clean(lines[i])
	}
	text = strings.Join(lines, "\n")
	if color := map[string]string{
		"FATAL": "31", "ERROR": "31", "WARN": "33", "DEBUG": "2", "TRACE": "2",
	}[level]; color != "" && lf.color {
		text = "\x1b[" + color + "m" + text + "\x1b[0m"
	}
	return text + "\n"
}

// receiveAll handles each message in a server's response stream. Once part of the response has
// arrived, the call must not be retried on another server, so a later error is not returned. It is
// reported through the parameter named failed.
func receiveAll[T any](
	ctx context.Context, stream grpc.ServerStreamingClient[T], failed *error, handle func(*T) error,
) error {
	for begun := false; ; begun = true {
		resp, err := stream.Recv()
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case status.Code(err) == codes.Unimplemented:
			return status.Error(codes.FailedPrecondition,
				"the server runs an older version that does not support this command")
		case err != nil && begun:
			*failed = errors.New(status.Convert(err).Message())
			return nil
		case err != nil:
			return err
		}
		client.StayWithNode(ctx)
		if *failed = handle(resp); *failed != nil {
			return nil //nolint:nilerr // returning the write error would retry on another server
		}
	}
}
