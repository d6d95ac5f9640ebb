package connect_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
)

// identified is a fake file that identifies a prefix by its literal bytes. If its stream field is
// set, its size is unknown.
type identified struct {
	text   string
	stream bool
	lost   bool // makes IdentifyHead fail
}

func (f identified) Size() int64 {
	if f.stream {
		return -1
	}
	return int64(len(f.text))
}

func (f identified) IdentifyHead(n int64) (string, bool) { return f.text[:n], !f.lost }

// TestSampleCache checks that a cached sample applies only to files that start with the sampled
// bytes. If the sample reached the end of the file, the size must match too.
func TestSampleCache(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	random := func() string { return strings.Repeat("a", r.IntN(4)) + strings.Repeat("b", r.IntN(3)) }
	for range 2000 {
		c, sampled, other, read := connect.NewSampleCache(), random(), random(), int64(r.IntN(8))
		c.Add(identified{text: sampled}, "t", connect.Options{}, read, "found")
		want := other == sampled
		if read < int64(len(sampled)) {
			want = strings.HasPrefix(other, sampled[:read])
		}
		if found, ok := c.Find(identified{text: other}, "t", connect.Options{}); ok != want || ok && found != "found" {
			t.Fatalf("%d bytes of %q, then %q: %v, %t", read, sampled, other, found, ok)
		}
	}
}

// TestSamplesNotKept checks that samples are not cached for files that cannot be identified, or for
// reads that depend on other files or on all rows.
func TestSamplesNotKept(t *testing.T) {
	schema := types.Schema{{Name: "a", Type: types.INT}}
	notes := map[string]connect.PlanningNotes{
		"columns of another file": {KnownColumns: schema}, "more columns": {HasOtherColumns: true},
		"declared columns": {DeclaredColumns: schema}, "some columns": {PartialColumns: true},
		"all rows": {SampleAllRows: true}, "a growing file": {Growing: true}, "the usual layout": {UsualLayout: true},
		"fixed columns": {FixedColumns: true},
	}
	file := identified{text: "abc"}
	for name, n := range notes {
		c, o := connect.NewSampleCache(), connect.Options{PlanningNotes: n}
		c.Add(file, "t", o, 3, 1)
		if _, ok := c.Find(file, "t", o); ok {
			t.Errorf("%s: the sample is kept", name)
		}
	}
	for _, in := range []any{identified{text: "abc", stream: true}, identified{text: "abc", lost: true}, "no file"} {
		c := connect.NewSampleCache()
		c.Add(in, "t", connect.Options{}, 0, 1)
		if _, ok := c.Find(in, "t", connect.Options{}); ok {
			t.Errorf("%+v: the sample is kept", in)
		}
	}
	c := connect.NewSampleCache()
	c.Add(file, "t", connect.Options{}, math.MaxInt64, 1)
	if _, ok := c.Find(file, "t", connect.Options{}); ok {
		t.Error("a sample of unknown length is kept")
	}
	c.Add(file, "t", connect.Options{}, 3, 1)
	for name, o := range map[string]connect.Options{"t": {Format: "csv"}, "u": {}} {
		if _, ok := c.Find(file, name, o); ok {
			t.Errorf("the sample counts for %s read as %s", name, fmt.Sprint(o.Format))
		}
	}
	if none := (*connect.SampleCache)(nil); true {
		none.Add(file, "t", connect.Options{}, 3, 1)
		if _, ok := none.Find(file, "t", connect.Options{}); ok {
			t.Error("there is no cache")
		}
	}
}
