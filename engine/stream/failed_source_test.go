package stream

import (
	"context"
	"errors"
	"io"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
)

// scriptedSource has two splits, each with one batch of clock statistics. It can fail one of its
// calls.
type scriptedSource struct {
	connect.Source
	rows  []int // row count of each split
	calls int
	fails int // 1-based index of the failing call, or 0
}

var errSource = errors.New("the source is broken")

func (s *scriptedSource) call() error {
	if s.calls++; s.calls == s.fails {
		return errSource
	}
	return nil
}

func (s *scriptedSource) Schema() types.Schema {
	return types.Schema{{Name: "file", Type: types.STRING}}
}
func (s *scriptedSource) Close() error { return nil }

func (s *scriptedSource) Splits(int64) ([]connect.Split, error) {
	return []connect.Split{{Ordinal: 0}, {Ordinal: 1}}, s.call()
}

func (s *scriptedSource) Open(_ context.Context, split connect.Split, _ connect.Scan) (connect.Reader, error) {
	if err := s.call(); err != nil {
		return nil, err
	}
	return &scriptedReader{source: s, rows: s.rows[split.Ordinal]}, nil
}

type scriptedReader struct {
	connect.Reader
	source *scriptedSource
	rows   int
	ended  bool
}

func (r *scriptedReader) Close() error { return r.source.call() }

func (r *scriptedReader) Next() (*connect.Batch, error) {
	if err := r.source.call(); err != nil {
		return nil, err
	}
	if r.ended {
		return nil, io.EOF
	}
	r.ended = true
	return &connect.Batch{Rows: r.rows, Columns: []arrow.Array{array.NewNull(r.rows)}}, nil
}

// TestFailedCallsOfSource fails each source call in turn while a stream reads its state files. The
// error must be returned.
func TestFailedCallsOfSource(t *testing.T) {
	for name, tc := range map[string]struct {
		read func(connect.Source) error
		rows []int
		want error
	}{
		"notes": {func(src connect.Source) error {
			return forEachClockNote(src, func(clockNote) {})
		}, []int{1, 2}, nil},
		"some rows": {func(src connect.Source) error {
			return connect.CheckHasRows(t.Context(), src)
		}, []int{0, 2}, nil},
		"no rows": {func(src connect.Source) error {
			return connect.CheckHasRows(t.Context(), src)
		}, []int{0, 0}, connect.ErrEmpty},
	} {
		whole := &scriptedSource{rows: tc.rows}
		if err := tc.read(whole); !errors.Is(err, tc.want) {
			t.Errorf("%s: %v, not %v", name, err, tc.want)
		}
		for at := 1; at <= whole.calls; at++ {
			if err := tc.read(&scriptedSource{rows: tc.rows, fails: at}); !errors.Is(err, errSource) {
				t.Errorf("%s, call %d of %d: %v", name, at, whole.calls, err)
			}
		}
	}
}
