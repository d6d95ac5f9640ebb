package thrift

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
)

// writeFields writes random fields of all types to an open struct and returns their values as a
// string. Types that Parquet does not use are encoded by hand.
func writeFields(r *rand.Rand, w *Writer, depth int) string {
	var text strings.Builder
	id := int16(0)
	for range r.IntN(6) {
		id += int16([]int{1, 2, 15, 16, 300}[r.IntN(5)])
		value := ""
		switch n := []int64{0, -1, 127, -128, math.MaxInt32, math.MinInt32, r.Int64()}[r.IntN(7)]; r.IntN(12) {
		case 0:
			w.I8(id, int8(n))
			value = fmt.Sprint(int8(n))
		case 1:
			w.I16(id, int16(n))
			value = fmt.Sprint(int16(n))
		case 2:
			w.I32(id, int32(n))
			value = fmt.Sprint(int32(n))
		case 3:
			w.I64(id, n)
			value = fmt.Sprint(n)
		case 4:
			w.Bool(id, n > 0)
			value = fmt.Sprint(n > 0)
		case 5, 6:
			s := strings.Repeat("x", r.IntN(200))
			w.Bytes(id, []byte(s))
			value = s
		case 7:
			length := []int{0, 3, 14, 15, 200}[r.IntN(5)]
			w.List(id, I32, length)
			for i := range length {
				w.Int(n + int64(i))
				value += fmt.Sprint(n+int64(i), " ")
			}
		case 8:
			w.field(id, Double)
			w.Buf = binary.LittleEndian.AppendUint64(w.Buf, uint64(n))
			value = "skipped"
		case 9:
			w.field(id, UUID)
			w.Buf = append(w.Buf, make([]byte, 16)...)
			value = "skipped"
		case 10:
			w.field(id, Map)
			if w.Buf = append(w.Buf, 0); n > 0 { // write a map with two string-to-boolean entries
				w.Buf = append(w.Buf[:len(w.Buf)-1], 2, byte(Binary)<<4|byte(True), 1, 'a', 1, 2, 'b', 'c', 2)
			}
			value = "skipped"
		case 11:
			if depth == 0 {
				w.field(id, Set) // a set of booleans
				w.Buf = append(w.Buf, 2<<4|byte(False), 1, 2)
				value = "skipped"
				break
			}
			w.Struct(id)
			value = "{" + writeFields(r, w, depth-1) + "}"
			w.End()
		}
		fmt.Fprintf(&text, "%d=%s;", id, value)
	}
	return text.String()
}

func readFields(r *Reader) string {
	var text strings.Builder
	r.Fields(Struct, func(id int16, t Type) {
		value := "skipped"
		switch t {
		case I8, I16, I32, I64:
			value = fmt.Sprint(r.Int(t))
		case True, False:
			value = fmt.Sprint(r.Bool(t))
		case Binary:
			value = string(r.Bytes(t))
		case List:
			value = ""
			r.Elements(t, func(t Type) { value += fmt.Sprint(r.Int(t), " ") })
		case Struct:
			value = "{" + readFields(r) + "}"
		default:
			r.Skip(t)
		}
		fmt.Fprintf(&text, "%d=%s;", id, value)
	})
	return text.String()
}

// TestRandomValues checks that random structs can be read back and skipped, and that truncated
// input is reported as ErrShort.
func TestRandomValues(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 9))
	for n := range 500 {
		w := &Writer{}
		w.Begin()
		want := writeFields(r, w, 3)
		w.End()
		all := append(w.Buf, 0xff)
		if got := NewReader(all); readFields(got) != want || got.Err() != nil || got.Pos() != len(w.Buf) {
			t.Fatalf("%d: %s, %v, want %s", n, readFields(NewReader(all)), got.Err(), want)
		}
		if over := NewReader(all); len(over.Raw(Struct)) != len(w.Buf) || over.Err() != nil {
			t.Fatalf("%d: %d of %d bytes are skipped, %v", n, over.Pos(), len(w.Buf), over.Err())
		}
		for range 10 {
			cut := w.Buf[:r.IntN(len(w.Buf))]
			over, read := NewReader(cut), NewReader(cut)
			over.Skip(Struct)
			if readFields(read); !errors.Is(over.Err(), ErrShort) || !errors.Is(read.Err(), ErrShort) {
				t.Fatalf("%d: %d of %d bytes: %v, %v", n, len(cut), len(w.Buf), over.Err(), read.Err())
			}
		}
	}
}

// TestWrongValues checks that invalid or mistyped values cause an error, and that later calls
// preserve the first error.
func TestWrongValues(t *testing.T) {
	deep := func(n int) string { return strings.Repeat("\x1c", n-1) + strings.Repeat("\x00", n) }
	for _, c := range []struct {
		bytes string
		read  func(r *Reader)
		want  string
	}{
		{"\x00", func(r *Reader) { r.Int(Binary) }, "metadata has type 8, expected a number"},
		{"\x00", func(r *Reader) { r.Bool(I8) }, "metadata has type 3, expected a boolean"},
		{"\x00", func(r *Reader) { r.Bytes(List) }, "metadata has type 9, expected a string"},
		{"\x00", func(r *Reader) { r.Fields(Binary, nil) }, "metadata has type 8, expected a struct"},
		{"\x00", func(r *Reader) { r.Elements(Struct, nil) }, "metadata has type 12, expected a list"},
		{"\x00", func(r *Reader) { r.Skip(14) }, "metadata has type 14, expected a known type"},
		{"\xfe\xff\xff\xff\x0f", func(r *Reader) { r.Int32(I64) }, ""},
		{"\x80\x80\x80\x80\x10", func(r *Reader) { r.Int32(I64) }, "metadata value 2147483648 does not fit in 32 bits"},
		{strings.Repeat("\xff", 11), func(r *Reader) { r.Int(I64) }, "metadata contains a number larger than 64 bits"},
		{deep(maxDepth + 1), func(r *Reader) { r.Skip(Struct) }, "metadata is nested more than 32 levels deep"},
		{deep(maxDepth), func(r *Reader) { r.Skip(Struct) }, ""},
		// The input consists of deeply nested maps.
		{strings.Repeat("\x01\x3b\x00", maxDepth+1) + "\x00", func(r *Reader) { r.Skip(Map) },
			"metadata is nested more than 32 levels deep"},
	} {
		r := NewReader([]byte(c.bytes))
		c.read(r)
		if err := r.Err(); (err == nil) != (c.want == "") || err != nil && err.Error() != c.want {
			t.Errorf("%x: %v, want %s", c.bytes, err, c.want)
		}
		if first := r.Err(); first != nil {
			if n := r.Int(I32); n != 0 || len(r.Bytes(Binary)) > 0 || r.Err() != first { //nolint:errorlint // must be the identical error
				t.Errorf("%x: behind an error %d is read, %v", c.bytes, n, r.Err())
			}
		}
	}
}
