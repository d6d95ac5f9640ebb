package places

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/shippedlogs"
	"github.com/rainsql/rainsql/sdfs"
)

// countedSource counts calls to Close. It cannot be opened. It needs split counts only if a scan
// requests line numbers.
type countedSource struct {
	connect.Source
	connect.CountingSource
	closed int
}

func (s *countedSource) Close() error       { s.closed++; return nil }
func (*countedSource) Schema() types.Schema { return shippedlogs.Schema }

func (*countedSource) NeedsCounts(scan connect.Scan) bool {
	return slices.ContainsFunc(scan.Columns, func(c connect.Column) bool { return c.Pseudo == connect.PseudoLine })
}

func (*countedSource) Open(context.Context, connect.Split, connect.Scan) (connect.Reader, error) {
	return nil, fs.ErrClosed
}

// Each kept source is closed exactly once, and the number of open sources is bounded.
func TestKeptSourcesAreClosed(t *testing.T) {
	h := NewSessionOpener(NewStore(sdfs.Config{}, nil, false), false)
	sources, open := make([]countedSource, 4*maxKeptSources), 0
	for i := range sources {
		must(t, h.KeepSource(fmt.Sprint("./", i/2), connect.Options{}, &sources[i]))
		open += 1 - sources[i].closed
	}
	if open != maxKeptSources {
		t.Errorf("%d are open", open)
	}
	must(t, h.Close())
	for i, s := range sources {
		if s.closed != 1 {
			t.Errorf("source %d is closed %d times", i, s.closed)
		}
	}
}

// A logSource passes on the errors and the NeedsCounts result of its underlying file.
func TestLogSourceAsksItsFile(t *testing.T) {
	s := &logSource{Source: &countedSource{}, nameColumns: map[string]string{"node": "n1"}}
	node, _, _ := shippedlogs.Schema.Index("node")
	scan := connect.Scan{Columns: []connect.Column{{Index: node}}}
	if _, err := s.Open(t.Context(), connect.Split{}, scan); !errors.Is(err, fs.ErrClosed) {
		t.Error(err)
	}
	if s.NeedsCounts(scan) || !s.NeedsCounts(connect.Scan{
		Columns: []connect.Column{{Index: -1, Pseudo: connect.PseudoLine}},
	}) {
		t.Error("counts are needed for the numbers of lines, and for nothing else")
	}
}

// prefixedPlace is a local Place that resolves paths under a directory. If the directory name is
// empty, Resolve fails.
type prefixedPlace struct {
	Local
	folder string
}

func (p prefixedPlace) WithContext(context.Context) Place { return p }
func (prefixedPlace) Glob(string) ([]string, error)       { return []string{"a.csv"}, nil }

func (p prefixedPlace) Resolve(path string) (string, error) {
	if p.folder == "" {
		return "", fs.ErrInvalid
	}
	return p.folder + "/" + path, nil
}

// The files of a glob are opened at their resolved paths, even within an epoch or without a
// transaction.
func TestMatchesAreResolved(t *testing.T) {
	dir := t.TempDir()
	must(t, os.WriteFile(dir+"/a.csv", []byte("n\n1\n"), 0o600))
	for _, epoch := range []bool{false, true} {
		for _, tc := range []struct {
			place Place
			want  error
		}{{prefixedPlace{folder: dir}, nil}, {prefixedPlace{}, fs.ErrInvalid}, {Local{}, nil}} {
			o := connect.Options{Format: "csv"}
			if o.FixedColumns = epoch; epoch {
				o.KnownColumns = oneColumn
			}
			_, src, err := Open(t.Context(), tc.place, dir+"/*.csv", o)
			if err == nil {
				err = errors.Join(errorOf(src.Splits(0)), src.Close())
			}
			if !errors.Is(err, tc.want) {
				t.Errorf("%+v, for an epoch: %t: %v", tc.place, epoch, err)
			}
		}
	}
}
