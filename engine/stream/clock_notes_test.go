package stream

import (
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/planner/incremental"
)

// Event time statistics that were written by earlier releases may lack some columns.
func TestClockNotesOfEarlierVersions(t *testing.T) {
	names := array.NewStringBuilder(memory.DefaultAllocator)
	names.Append("a.log")
	numbers := array.NewInt64Builder(memory.DefaultAllocator)
	numbers.Append(7)
	file, number := names.NewArray(), numbers.NewArray()
	defer file.Release()
	defer number.Release()
	for columns, want := range map[int]clockNote{
		1: {file: "a.log", latest: incremental.NoWatermark},
		2: {file: "a.log", latest: 7},
		5: {file: "a.log", latest: 7, rows: 7, late: 7, untimed: 7},
		7: {file: "a.log", latest: 7, rows: 7, late: 7, untimed: 7, ahead: 7, furthest: 7},
	} {
		b := &connect.Batch{Rows: 1, Columns: []arrow.Array{file}}
		for len(b.Columns) < columns {
			b.Columns = append(b.Columns, number)
		}
		decodeClockNotes(b, func(got clockNote) {
			if got != want {
				t.Errorf("%d columns: %+v, not %+v", columns, got, want)
			}
		})
	}
}

type noticeCounter struct {
	Output
	notices int
}

func (h *noticeCounter) Notice(string) { h.notices++ }

// A session gets one notice about late rows. A job counts them in its status instead.
func TestNoticeOfLateRows(t *testing.T) {
	for want, cfg := range []streamConfig{{report: func(*continuousQuery) {}}, {}} {
		h := &noticeCounter{}
		st := &continuousQuery{h: h, cfg: cfg}
		st.reportUnusedRows(clockNote{late: 1})
		st.reportUnusedRows(clockNote{late: 2})
		if h.notices != want {
			t.Errorf("%d notices, not %d", h.notices, want)
		}
	}
}
