package vec

import (
	"reflect"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/types"
)

// TestTextsAsWords converts strings to words and back to a column. It covers short strings, long
// strings, and strings that need a dedicated block.
func TestTextsAsWords(t *testing.T) {
	mem := checked(t)
	vals := []any{"", "a", "exactly twelv", "twelve bytes", nil}
	for i := range 60 {
		vals = append(vals, strings.Repeat(string(rune('a'+i%26)), []int{3, 40, 700, 5000, 13}[i%5]))
	}
	vals = append(vals, strings.Repeat("x", 3<<20), "and a last long text")
	for name, a := range layouts(t, mem, types.STRING, vals) {
		r := Strings(a)
		heap := TextHeap{Mem: mem}
		const stride, from = 3, 2
		words := make([]uint64, stride*(len(vals)-from))
		if !r.Words(words, stride, from, len(vals)) {
			t.Errorf("%s: no long text", name)
		}
		bytes := int64(0)
		for i := from; i < len(vals); i++ {
			w := words[(i-from)*stride:]
			v, _ := vals[i].(string)
			if w[2] != 0 {
				t.Fatalf("%s: row %d has more than two words", name, i)
			}
			if vals[i] == nil {
				w[0], w[1] = 0, 0
				continue
			}
			head, tail := TextWords([]byte(v))
			if long := len(v) > 12; w[0] != head || IsLong(head) != long || long && (tail != 0 || w[1] != uint64(i)) ||
				!long && w[1] != tail {
				t.Fatalf("%s: %.20q is %x, %x in row %d, and %x, %x alone", name, v, w[0], w[1], i, head, tail)
			}
			if IsLong(head) {
				w[1] = heap.Add([]byte(v))
				bytes += int64(len(v))
				if got := heap.At(head, w[1]); string(got) != v {
					t.Fatalf("%s: %.20q is kept as %.20q", name, v, got)
				}
			}
		}
		if heap.Bytes() < bytes {
			t.Errorf("%s: %d bytes for %d", name, heap.Bytes(), bytes)
		}
		for _, begin := range []int{0, 30, len(vals) - from - 1, len(vals) - from} {
			n := len(vals) - from - begin
			nulls := NewNulls(mem, n)
			for i := range n {
				if vals[from+begin+i] == nil {
					nulls.Set(i)
				}
			}
			col := heap.Column(arrow.BinaryTypes.StringView, n, func(i int) (head, tail uint64) {
				w := words[(begin+i)*stride:]
				return w[0], w[1]
			}, &nulls)
			if got := read(col); !reflect.DeepEqual(got, append([]any{}, vals[from+begin:]...)) {
				t.Errorf("%s: from row %d on they come back as others", name, begin)
			}
			col.Release()
		}
		heap.Release()
		if heap.Bytes() != 0 {
			t.Errorf("%d bytes after the release", heap.Bytes())
		}
		a.Release()
	}
	short := build(t, mem, types.STRING, []any{"short"})
	defer short.Release()
	if r := Strings(short); r.Words(make([]uint64, 2), 2, 0, 1) {
		t.Error("a short text is long")
	}
}
