package stream

import (
	"errors"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/incremental"
	"github.com/rainsql/rainsql/planner/logical"
	"github.com/rainsql/rainsql/sdfs"
)

// The watermark is held back only by files that may still have earlier rows.
func TestWatermark(t *testing.T) {
	now := time.Date(2026, 1, 1, 10, 0, 0, 0, time.UTC)
	a := newClock(incremental.Clock{Event: true, EventTime: logical.EventTime{
		Path: "a", Delay: 5 * time.Microsecond, Idle: time.Minute,
	}})
	b := newClock(incremental.Clock{Event: true, EventTime: logical.EventTime{
		Path: "b", Idle: time.Minute,
	}})
	st := &continuousQuery{clocks: []*eventClock{a, b}, epoch: incremental.Epoch{Watermark: incremental.NoWatermark}}
	read := func(c *eventClock, name string, latest int64, last bool) {
		c.markActiveFiles([]connect.TableSplit{{Partition: name, Bytes: 1, Last: last}}, now)
		if latest > 0 {
			c.advance(name, latest)
			c.files[name].unread = false
		}
	}
	want := func(what string, at int64) {
		t.Helper()
		if got := st.watermark(now); got != at {
			t.Errorf("%s: %d, not %d", what, got, at)
		}
	}
	want("nothing has come", incremental.NoWatermark)
	read(a, "a1", 100, false)
	want("one source has come", 95)
	read(b, "b1", 50, false)
	want("the least counts", 50)
	read(b, "b1", 0, true)
	want("the last rows of an ended file are still to be read", 50)
	read(b, "b1", 70, true)
	want("an ended file is not waited for", 95)
	read(a, "a2", 60, false)
	want("a new file is", 55)
	now = now.Add(10 * time.Second)
	if d, ok := b.untilNextIdle(now); ok {
		t.Errorf("its only file has ended, and is to be idle in %v", d)
	}
	if d, ok := a.untilNextIdle(now); !ok || d != 50*time.Second {
		t.Errorf("the next file is idle in %v, %v", d, ok)
	}
	now = now.Add(50 * time.Second)
	if d, ok := a.untilNextIdle(now); ok {
		t.Errorf("all files are idle, and another is to be in %v", d)
	}
	want("no file has news", 95)
	st.epoch.Watermark = 200
	want("it never goes back", 200)
}

// An epoch's counters are summed over the statistics of all clocks. Future-dated rows count once
// even if several clocks see them.
func TestClockNotes(t *testing.T) {
	mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
	defer mem.AssertSize(t, 0)
	h := places.NewSessionOpener(places.NewStore(sdfs.Config{}, nil, false), false)
	h.Memory = places.NewMemoryTables(mem, 0)
	defer h.Memory.Close()
	write := func(name string, notes ...clockNote) {
		t.Helper()
		b := array.NewRecordBuilder(mem, arrow.NewSchema([]arrow.Field{
			{Type: arrow.BinaryTypes.String}, {Type: types.TIMESTAMP.Arrow()}, {Type: arrow.PrimitiveTypes.Int64},
			{Type: arrow.PrimitiveTypes.Int64}, {Type: arrow.PrimitiveTypes.Int64}, {Type: arrow.PrimitiveTypes.Int64},
			{Type: types.TIMESTAMP.Arrow()},
		}, nil))
		defer b.Release()
		for _, n := range notes {
			b.Field(0).(*array.StringBuilder).Append(n.file)
			for i, v := range []int64{n.latest, n.rows, n.late, n.untimed, n.ahead, n.furthest} {
				switch b := b.Field(i + 1).(type) {
				case *array.Int64Builder:
					b.Append(v)
				case *array.TimestampBuilder:
					b.Append(arrow.Timestamp(v))
				}
			}
		}
		r := b.NewRecordBatch()
		defer r.Release()
		sink, err := h.NewSink(t.Context(), places.MemoryPath+name, logical.ClockSchema(), connect.Options{})
		if err == nil {
			err = sink.Write(r.Columns(), len(notes))
		}
		if err = errors.Join(err, sink.Commit()); err != nil {
			t.Fatal(err)
		}
	}
	write("first", clockNote{
		file: "a", latest: 10, rows: 50, late: 1, untimed: 2, ahead: 4, furthest: 900,
	}, clockNote{file: "b", latest: 30, rows: 5, late: 10, untimed: 20, ahead: 40, furthest: 800})
	write("second", clockNote{
		file: "a", latest: 20, rows: 7, late: 100, untimed: 200, ahead: 1, furthest: 700,
	}, clockNote{file: "a", latest: 15, rows: 8, ahead: 2, furthest: 1000})
	write("plain", clockNote{file: "c", latest: 5, rows: 1000, late: 1000, ahead: 9999, furthest: 9999})
	write("used", clockNote{file: "a", latest: 99, rows: 60, untimed: 6, late: 5, ahead: 5})
	h.Memory.Commit()
	for _, counts := range []bool{false, true} {
		told := &notices{}
		st := &continuousQuery{
			h: told, state: memoryState{tables: h.Memory},
			info:  &incremental.Description{Closes: counts},
			total: Counts{Read: 3, Late: 3, Untimed: 3, Ahead: 3, Used: 3, Furthest: 5},
		}
		if counts {
			st.env.Job = &Job{}
		}
		for _, c := range []incremental.Clock{
			{Notes: "first", Event: true, Superseded: true, Read: 1}, {Notes: "second", Event: true, Read: -1},
			{Notes: "plain"}, {Notes: "used", Used: true, Read: 1},
		} {
			st.clocks = append(st.clocks, newClock(c))
		}
		st.clocks[0].markActiveFiles([]connect.TableSplit{{Partition: "a", Bytes: 1}}, time.Now())
		if err := st.readClockNotes(t.Context(), time.Time{}); err != nil {
			t.Fatal(err)
		}
		want := Counts{Read: 3, Late: 3 + 1111, Untimed: 3 + 222, Ahead: 3 + 44, Used: 3 + 54, Furthest: 1000}
		if counts {
			want.Read = 3 + 55 - 15
		}
		if st.total != want || st.held != counts {
			t.Errorf("counts: %v: %+v, not %+v", counts, st.total, want)
		}
		if a := st.clocks[0]; a.latest != 30 || a.files["a"].latest != 10 || a.files["a"].unread ||
			st.clocks[1].latest != 20 || st.clocks[3].latest != incremental.NoWatermark {
			t.Errorf("the clocks are at %d, %d and %d", a.latest, st.clocks[1].latest, st.clocks[3].latest)
		}
		if got := strings.Join(told.list, "\n"); !strings.HasPrefix(got,
			"1,111 rows arrived after the window closed; ") ||
			!strings.Contains(got, "\n222 rows had no event time ") ||
			!strings.Contains(got, "\n44 rows had a timestamp in the future, up to 1970-01-01T00:00:00Z, ") {
			t.Errorf("told %s", got)
		}
	}
}

// notices is an Output that records notices.
type notices struct {
	Output
	list []string
}

func (n *notices) Notice(text string) { n.list = append(n.list, text) }

// A query wakes up when the first unfinished file becomes idle. An idle file keeps its event time,
// and if the file grows, it holds back the watermark again.
func TestIdleFiles(t *testing.T) {
	now := time.Date(2026, 1, 1, 10, 0, 0, 0, time.UTC)
	c := newClock(incremental.Clock{Event: true, EventTime: logical.EventTime{Idle: time.Minute}})
	for i := range 50 {
		name := strconv.Itoa(i)
		c.markActiveFiles([]connect.TableSplit{{Partition: name, Bytes: 1, Last: i == 0}},
			now.Add(time.Duration(i)*time.Second))
		c.advance(name, int64(100+i))
	}
	for range 10 { // repeat, because map iteration order is random
		if d, ok := c.untilNextIdle(now.Add(50 * time.Second)); !ok || d != 11*time.Second {
			t.Fatalf("the next file is idle in %v, %v", d, ok)
		}
	}
	now = now.Add(time.Hour)
	if at, waits := c.watermark(now); at != 149 || waits {
		t.Errorf("all are idle: %d, %v", at, waits)
	}
	c.markActiveFiles([]connect.TableSplit{{Partition: "0", Bytes: 1}}, now)
	if at, waits := c.watermark(now); at != 100 || !waits {
		t.Errorf("a file whose rows were not read has grown: %d, %v", at, waits)
	}
}

// Without new rows, an epoch runs only when the passing of processing time closes a window.
func TestEpochsOfProcessingTime(t *testing.T) {
	last := time.Date(2026, 1, 1, 10, 0, 20, 0, time.UTC)
	st := &continuousQuery{
		held: true, info: &incremental.Description{Step: time.Minute.Microseconds()},
		epoch: incremental.Epoch{Time: last, Watermark: incremental.NoWatermark},
	}
	for after, want := range map[time.Duration]bool{
		0: false, 40*time.Second - time.Microsecond: false, 40 * time.Second: true, time.Hour: true,
	} {
		if got := st.isEpochDue(last.Add(after)); got != want {
			t.Errorf("after %v: %v", after, got)
		}
	}
}
