package arrowipc

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/internal/damage"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// smallDisk is an output with limited capacity that counts the bytes written.
type smallDisk struct {
	damage.Out
	capacity int
}

var errFull = errors.New("full")

func (d *smallDisk) Write(p []byte) (int, error) {
	if d.capacity -= len(p); d.capacity < 0 {
		return 0, errFull
	}
	return d.Out.Write(p)
}

// TestRecordBatches writes many rows, or long rows, in one call. It checks that the record batches
// are bounded in size and that a full disk at any point causes an error.
func TestRecordBatches(t *testing.T) {
	for name, c := range map[string]struct {
		rows, length int // the length field is the size of each string
		batches      []int
	}{
		"few":  {recordRows, 0, []int{recordRows}},
		"many": {2*recordRows + 1, 0, []int{recordRows, recordRows, 1}},
		"long": {3, recordBytes/2 - 100, []int{1, 2}},
		"none": {0, 0, nil},
	} {
		texts := vec.NewViewBuilder(checked(t), arrow.BinaryTypes.StringView, c.rows)
		long := strings.Repeat("x", c.length)
		for range c.rows {
			texts.AppendString(long)
		}
		col := texts.Finish()
		write := func(room int) (*smallDisk, error) {
			out := &smallDisk{capacity: room}
			s, err := NewSink(out, types.Schema{{Name: "s", Type: types.STRING}}, connect.Options{}, false)
			if err != nil {
				return out, err
			}
			if err := s.Write([]arrow.Array{col}, c.rows); err != nil {
				if again := s.Write([]arrow.Array{col}, c.rows); !errors.Is(again, err) {
					t.Errorf("%s: a write behind a failed one: %v", name, again)
				}
			}
			err = s.Commit()
			if out.Committed == (err != nil) || out.Aborted != (err != nil) {
				t.Errorf("%s: %v, committed: %t, given up: %t", name, err, out.Committed, out.Aborted)
			}
			return out, err
		}
		out, err := write(1 << 30)
		if err != nil {
			t.Fatal(err)
		}
		for _, room := range []int{0, out.Len() / 2, out.Len() - 1} {
			if _, err := write(room); !errors.Is(err, errFull) {
				t.Errorf("%s: a disk with room for %d of %d bytes: %v", name, room, out.Len(), err)
			}
		}
		src := open(t, out.Bytes(), connect.Options{}).(*Source)
		var batches []int
		for _, b := range src.blocks {
			h, err := src.batchHead(b.off, new(int64))
			if err != nil {
				t.Fatal(err)
			}
			batches = append(batches, int(h.rows))
		}
		if !slices.Equal(batches, c.batches) {
			t.Errorf("%s: record batches of %v rows, not %v", name, batches, c.batches)
		}
		col.Release()
	}
}
