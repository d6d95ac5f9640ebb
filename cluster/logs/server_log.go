package logs

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"go.uber.org/zap/zapcore"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/internal/grep"
)

// lineFilter selects lines of a log.
type lineFilter struct {
	level   zapcore.Level
	job     uint64
	since   time.Time
	until   time.Time
	pattern *grep.Matcher // nil matches all lines
}

func newLineFilter(req *api.OwnRequest) (*lineFilter, error) {
	w := &lineFilter{
		level: zapcore.DebugLevel, job: req.GetJob(), since: timeFromMicros(req.GetSinceMicros()),
		until: timeFromMicros(req.GetUntilMicros()),
	}
	if req.GetLevel() != "" {
		var err error
		if w.level, err = zapcore.ParseLevel(req.GetLevel()); err != nil {
			return nil, err
		}
	}
	if req.GetPattern() != "" {
		r, err := grep.Compile(grep.Pattern{Text: req.GetPattern(), Dialect: grep.Extended})
		if err != nil {
			return nil, err
		}
		w.pattern = r.Matcher()
	}
	return w, nil
}

// matchLine returns the timestamp of a line and reports whether the line matches the filter. The
// line must include its trailing newline.
func (w *lineFilter) matchLine(text []byte) (time.Time, bool) {
	var l struct {
		Level zapcore.Level `json:"level"`
		Time  time.Time     `json:"time"`
		Job   uint64        `json:"job"`
	}
	if json.Unmarshal(text, &l) != nil || l.Level < w.level ||
		!(timeWindow{since: w.since, until: w.until}).contains(l.Time) || w.job != 0 && l.Job != w.job {
		return l.Time, false
	}
	if w.pattern != nil {
		if from, _ := w.pattern.Next(text); from < 0 {
			return l.Time, false
		}
	}
	return l.Time, true
}

// Own implements api.LogsServer.
func (s *Service) Own(req *api.OwnRequest, stream grpc.ServerStreamingServer[api.OwnResponse]) error {
	ctx := stream.Context()
	if err := s.RequireRole(ctx, identity.Read); err != nil {
		return err
	}
	want, err := newLineFilter(req)
	if err != nil {
		return status.Error(codes.InvalidArgument, err.Error())
	}
	if err := checkPatterns(req.GetFiles()); err != nil {
		return status.Error(codes.InvalidArgument, err.Error())
	}
	if req.GetForwarded() {
		if req.GetWatched() {
			return s.sendWatched(ctx, req, stream.Send)
		}
		return s.sendOwn(ctx, want, req.GetFollow(), stream.Send)
	}
	nodes, err := s.selectNodes(req.GetNodes(), true)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	answers := make([]chan *api.OwnResponse, len(nodes))
	for i, n := range nodes {
		answers[i] = make(chan *api.OwnResponse, 4)
		go s.fetchOwn(ctx, req, n, answers[i])
	}
	if err := mergeByTime(answers, stream.Send); err != nil || !req.GetFollow() {
		return err
	}
	return forwardAll(ctx, answers, stream.Send)
}

// fetchOwn sends the lines of one server's own log to a channel, and then closes the channel.
func (s *Service) fetchOwn(ctx context.Context, req *api.OwnRequest, n *state.Node, to chan<- *api.OwnResponse) {
	defer close(to)
	knows := !req.GetWatched()
	send := func(resp *api.OwnResponse) error {
		knows = knows || resp.GetWatched()
		resp.Node = n.Name
		for _, l := range resp.GetLines() {
			l.Node = n.Name
		}
		select {
		case to <- resp:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	err := s.callNode(ctx, n, func(ctx context.Context, c api.LogsClient) error {
		stream, err := c.Own(ctx, &api.OwnRequest{
			Level: req.Level, Job: req.Job, SinceMicros: req.SinceMicros, Pattern: req.Pattern, Follow: req.Follow,
			Forwarded:   true,
			UntilMicros: req.UntilMicros, Watched: req.Watched, Files: req.Files, Before: req.Before, After: req.After,
			Added: req.Added,
		})
		return receiveAll(stream, err, send)
	}, func() error {
		if req.GetWatched() {
			return s.sendWatched(ctx, req, send)
		}
		want, err := newLineFilter(req)
		if err != nil {
			return err
		}
		return s.sendOwn(ctx, want, req.GetFollow(), send)
	})
	if err == nil && !knows {
		err = status.Error(codes.Unimplemented, "the server runs an older version that can show only its own log")
	}
	if err != nil && ctx.Err() == nil {
		if n.Status == state.Down || n.Status == state.Evicted {
			if found, bad := s.sendShipped(ctx, n.Name, req, send); bad == nil && (found || n.Status == state.Evicted) {
				return
			}
		}
		// The send fails only if the client has disconnected.
		_ = send(&api.OwnResponse{Node: n.Name, Error: status.Convert(err).Message()})
	}
}

// mergeByTime sends the lines of several servers in time order, until each server has either
// finished or reached the current end of its log.
func mergeByTime(from []chan *api.OwnResponse, send func(*api.OwnResponse) error) error {
	heads := make([][]*api.OwnLine, len(from)) // pending lines from each server
	over := make([]bool, len(from))
	var out []*api.OwnLine
	for {
		first := -1
		for i := range from {
			for len(heads[i]) == 0 && !over[i] {
				resp, ok := <-from[i]
				over[i] = !ok || resp.GetNow()
				if resp.GetError() != "" || resp.GetWatched() {
					if err := send(resp); err != nil {
						return err
					}
				}
				heads[i] = resp.GetLines()
			}
			if len(heads[i]) > 0 && (first < 0 || heads[i][0].GetTimeMicros() < heads[first][0].GetTimeMicros()) {
				first = i
			}
		}
		if first >= 0 {
			out = append(out, heads[first][0])
			heads[first] = heads[first][1:]
		}
		if len(out) > 0 && (first < 0 || len(out) == 256) {
			if err := send(&api.OwnResponse{Lines: out}); err != nil {
				return err
			}
			out = nil
		}
		if first < 0 {
			return nil
		}
	}
}

// forwardAll sends the lines of several servers as they arrive.
func forwardAll(ctx context.Context, from []chan *api.OwnResponse, send func(*api.OwnResponse) error) error {
	all := make(chan *api.OwnResponse)
	for _, c := range from {
		go func() {
			for resp := range c {
				select {
				case all <- resp:
				case <-ctx.Done():
				}
			}
		}()
	}
	for {
		select {
		case resp := <-all:
			if err := send(resp); err != nil {
				return err
			}
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// pollInterval is how often a log is checked for new lines.
const pollInterval = 200 * time.Millisecond

// sendOwn sends the matching lines of this server's log. It reads the rotated files first, in the
// order of the timestamps in their names, and then the current file.
func (s *Service) sendOwn(ctx context.Context, want *lineFilter, follow bool, send func(*api.OwnResponse) error) error {
	old, err := filepath.Glob(filepath.Join(escapePattern(s.OwnLog), "*-*.log"))
	if err != nil {
		return err
	}
	slices.Sort(old)
	r := &filteredReader{want: want, send: send}
	for _, path := range old {
		// the file was removed or is too old
		if info, err := os.Stat(path); err != nil || info.ModTime().Before(want.since) {
			continue
		}
		if err := r.readFile(ctx, path); err != nil {
			return err
		}
	}
	var f *os.File
	defer func() {
		if f != nil {
			_ = f.Close() // the file is read-only
		}
	}()
	path := filepath.Join(s.OwnLog, "rainsql.log")
	for caughtUp := false; ; {
		if f == nil {
			if f, err = os.Open(path); err != nil && !errors.Is(err, os.ErrNotExist) {
				return err
			}
		}
		if f != nil {
			now, err := os.Stat(path)
			if err != nil && !errors.Is(err, os.ErrNotExist) {
				return err
			}
			mine, err := f.Stat()
			if err != nil {
				return err
			}
			if err := r.read(ctx, f); err != nil {
				return err
			}
			if now != nil && !os.SameFile(now, mine) { // the file was rotated and has now been read to the end
				_ = f.Close() // the file is read-only
				f, r.rest = nil, nil
				continue
			}
		}
		if !follow {
			return nil
		}
		if !caughtUp {
			caughtUp, want.since = true, time.Time{} // send all new lines, regardless of their timestamps
			if err := send(&api.OwnResponse{Now: true}); err != nil {
				return err
			}
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(pollInterval):
		}
	}
}

// filteredReader reads files and sends the lines that match a filter.
type filteredReader struct {
	want *lineFilter
	send func(*api.OwnResponse) error
	rest []byte // incomplete last line
}

func (r *filteredReader) readFile(ctx context.Context, path string) error {
	f, err := os.Open(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer f.Close() //nolint:errcheck // nothing was written
	r.rest = nil
	return r.read(ctx, f)
}

// read sends the matching lines from the current offset of f to its end.
func (r *filteredReader) read(ctx context.Context, f *os.File) error {
	buf := make([]byte, 64<<10)
	for {
		n, err := f.Read(buf)
		r.rest = append(r.rest, buf[:n]...)
		var lines []*api.OwnLine
		for {
			end := bytes.IndexByte(r.rest, '\n')
			if end < 0 {
				break
			}
			if at, ok := r.want.matchLine(r.rest[:end+1]); ok {
				lines = append(lines, &api.OwnLine{TimeMicros: at.UnixMicro(), Text: bytes.Clone(r.rest[:end])})
			}
			r.rest = r.rest[end+1:]
		}
		if len(lines) > 0 {
			if err := r.send(&api.OwnResponse{Lines: lines}); err != nil {
				return err
			}
		}
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		}
	}
}
