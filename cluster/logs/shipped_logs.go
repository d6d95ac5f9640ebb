package logs

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"path"
	"slices"
	"time"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/internal/logline"
	"github.com/rainsql/rainsql/internal/shippedlogs"
	"github.com/rainsql/rainsql/sdfs"
)

// sendShipped sends the shipped log lines of an unavailable server, and reports whether the server
// has any shipped logs.
func (s *Service) sendShipped(
	ctx context.Context, node string, req *api.OwnRequest, send func(*api.OwnResponse) error,
) (found bool, err error) {
	sel, err := newSelection(req)
	if err != nil {
		return false, err
	}
	all, err := s.Files.List(ctx, shippedlogs.Folder+node+"/**")
	if err != nil {
		return false, err
	}
	var files []shippedlogs.File
	resp := &api.OwnResponse{Watched: true}
	for _, info := range all {
		f, ok := shippedlogs.Parse(info.Name)
		if !ok || !req.GetWatched() && !isOwnLog(f.Log) {
			continue
		}
		found = true
		fits := slices.DeleteFunc(slices.Clone(req.GetFiles()), func(p string) bool { return !MatchesFile(p, f.Log) })
		resp.Fits = append(resp.Fits, fits...)
		if len(fits) > 0 || len(req.GetFiles()) == 0 {
			files = append(files, f)
		}
	}
	if req.GetWatched() {
		slices.Sort(resp.Fits)
		resp.Fits = slices.Compact(resp.Fits)
		if err := send(resp); err != nil {
			return found, err
		}
	}
	slices.SortFunc(files, func(a, b shippedlogs.File) int { // sort in the order in which the files were written
		return cmp.Or(a.From.Compare(b.From), cmp.Compare(a.Span, b.Span), cmp.Compare(a.Log, b.Log))
	})
	var list []logFile
	for _, f := range files {
		list = append(list, logFile{
			path: f.Log, own: isOwnLog(f.Log), written: f.End(), open: func() (io.ReadCloser, error) {
				return s.openShipped(ctx, f)
			},
		})
	}
	if job := req.GetJob(); job != 0 {
		sel.job = job
	}
	return found, sendMerged(ctx, groupByLog(list), sel, func(path string, err error) error {
		if errors.Is(err, sdfs.ErrNotFound) { // the file has just expired
			return nil
		}
		return err
	}, send)
}

// isOwnLog reports whether a shipped log is a server's own log, based on its path.
func isOwnLog(log string) bool {
	own, _ := path.Match("rainsql*.log", path.Base(log))
	return own && path.Base(path.Dir(log)) == "logs"
}

// openShipped opens a shipped log file and converts it back to its original format.
func (s *Service) openShipped(ctx context.Context, of shippedlogs.File) (io.ReadCloser, error) {
	f, err := s.Files.OpenFile(ctx, of.Name())
	if err != nil {
		return nil, err
	}
	return &shippedLogReader{
		rows: bufio.NewReaderSize(io.NewSectionReader(f, 0, f.Size()), 256<<10), Closer: f, own: isOwnLog(of.Log),
	}, nil
}

// shippedLogReader converts the rows of a shipped log back to the original log lines.
type shippedLogReader struct {
	io.Closer
	own  bool // this is a server's own log, so all lines are JSON
	rows *bufio.Reader
	text []byte
	err  error
}

// Read implements io.Reader.
func (l *shippedLogReader) Read(p []byte) (int, error) {
	for len(l.text) == 0 {
		if l.err != nil {
			return 0, l.err
		}
		var row []byte
		if row, l.err = l.rows.ReadBytes('\n'); len(row) > 0 {
			l.text = append(originalLine(row, l.own), '\n')
		}
	}
	n := copy(p, l.text)
	l.text = l.text[n:]
	return n, nil
}

// originalLine reconstructs the original log line from a shipped row.
func originalLine(row []byte, isJSON bool) []byte {
	r, ok := shippedlogs.ParseRow(row)
	if !ok {
		return nil
	}
	if _, ok := logline.Time(r.Message, time.Unix(0, 0)); !isJSON && len(r.Fields) == 0 && (ok || len(r.Level) == 0) {
		return r.Message // the original line was plain text
	}
	text := logline.AppendText([]byte(`{"level":`), r.Level)
	text = logline.AppendText(append(text, `,"time":`...), r.Time)
	text = logline.AppendText(append(text, `,"msg":`...), r.Message)
	if fields := bytes.TrimPrefix(r.Fields, []byte{'{'}); len(fields) > 1 {
		return append(append(text, ','), fields...)
	}
	return append(text, '}')
}
