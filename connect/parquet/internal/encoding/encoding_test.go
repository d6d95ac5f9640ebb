package encoding

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/rainsql/rainsql/connect/parquet/internal/meta"
)

// TestHybridByHand decodes examples derived from the format specification: the numbers 0 to 7 with
// a width of 3 bits, and a run of 300 4s with a width of 10 bits.
func TestHybridByHand(t *testing.T) {
	var h Hybrid
	for _, c := range []struct {
		data  []byte
		width int
		want  []int32
	}{
		{[]byte{0x03, 0x88, 0xC6, 0xFA}, 3, []int32{0, 1, 2, 3, 4, 5, 6, 7}},
		{[]byte{0xD8, 0x04, 0x04, 0x00}, 10, slices.Repeat([]int32{4}, 300)},
	} {
		data := append(slices.Clone(c.data), make([]byte, Padding)...)[:len(c.data)]
		if err := h.Reset(data, c.width); err != nil {
			t.Fatal(err)
		}
		got := make([]int32, len(c.want))
		if err := Decode(&h, got); err != nil || !slices.Equal(got, c.want) {
			t.Errorf("%x: %v, %v", c.data, got, err)
		}
		if err := Decode(&h, make([]int32, 1)); err == nil {
			t.Errorf("%x: more values than there are", c.data)
		}
	}
}

// TestHybridOfNoBits checks that zero-width values need no bytes.
func TestHybridOfNoBits(t *testing.T) {
	var h Hybrid
	if err := h.Reset(make([]byte, Padding)[:0], 0); err != nil {
		t.Fatal(err)
	}
	got := []int32{7, 7, 7}
	if err := Decode(&h, got); err != nil || !slices.Equal(got, []int32{0, 0, 0}) {
		t.Error(got, err)
	}
}

// TestHybridRoundTrip encodes values with random runs at every width and decodes them in randomly
// sized reads.
func TestHybridRoundTrip(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for width := range 32 {
		for range 20 {
			var vals []int32
			for len(vals) < 500 {
				v := int32(r.Uint32() & (1<<width - 1))
				vals = append(vals, slices.Repeat([]int32{v}, []int{1, 1, 1, 7, 8, 9, 100}[r.IntN(7)])...)
			}
			data := AppendHybrid(nil, vals, width)
			n := len(data)
			data = append(data, make([]byte, Padding)...)[:n]
			var h Hybrid
			if err := h.Reset(data, width); err != nil {
				t.Fatal(err)
			}
			for at := 0; at < len(vals); {
				k := min(1+r.IntN(50), len(vals)-at)
				if r.IntN(4) == 0 {
					if err := h.Skip(k); err != nil {
						t.Fatal(err)
					}
				} else {
					got := make([]int32, k)
					if err := Decode(&h, got); err != nil || !slices.Equal(got, vals[at:at+k]) {
						t.Fatalf("width %d at %d: %v, want %v: %v", width, at, got, vals[at:at+k], err)
					}
				}
				at += k
			}
		}
	}
}

// TestDelta decodes the examples from the format specification: 1 to 5, and 7 5 3 1 2 3 4 5.
func TestDelta(t *testing.T) {
	for _, c := range []struct {
		data []byte
		want []int64
	}{
		{[]byte{0x80, 0x01, 0x04, 0x05, 0x02, 0x02, 0, 0, 0, 0}, []int64{1, 2, 3, 4, 5}},
		{append([]byte{0x80, 0x01, 0x04, 0x08, 0x0E, 0x03, 2, 0, 0, 0, 0xC0, 0x3F}, make([]byte, 6)...),
			[]int64{7, 5, 3, 1, 2, 3, 4, 5}},
	} {
		var d Delta
		n, err := d.Reset(append(slices.Clone(c.data), make([]byte, Padding)...)[:len(c.data)])
		if err != nil || n != len(c.want) {
			t.Fatalf("%x: %d values: %v", c.data, n, err)
		}
		got := make([]int64, n)
		if err := DecodeDelta(&d, got); err != nil || !slices.Equal(got, c.want) {
			t.Errorf("%x: %v: %v", c.data, got, err)
		}
	}
}

// TestNoValues checks the different ways in which writers encode an all-NULL page.
func TestNoValues(t *testing.T) {
	header := []byte{0x80, 1, 4, 0, 0} // block size 128, four miniblocks, no values
	for name, data := range map[string][]byte{
		"nothing": {}, "header": header, "two headers": append(bytes.Clone(header), header...),
		// This is the form that arrow-go writes.
		"header and an empty block": append(bytes.Clone(header), append(make([]byte, 5), header...)...),
	} {
		data = append(data, make([]byte, Padding)...)[:len(data)]
		var s Strings
		var n Numbers[int64]
		var b Bools
		for _, enc := range []meta.Encoding{meta.DeltaByteArray, meta.DeltaLengthByteArray} {
			if err := s.Page(enc, data, 5); err != nil {
				t.Errorf("%s, encoding %d: %v", name, enc, err)
			}
			if _, err := s.Read(make([]Span, 1), func(n int) []byte { return make([]byte, n) }); err == nil {
				t.Errorf("%s, encoding %d: a value is read", name, enc)
			}
		}
		if err := n.Page(meta.DeltaBinaryPacked, data); err != nil || n.Read(make([]int64, 1)) == nil {
			t.Errorf("%s, numbers: %v", name, err)
		}
		if len(data) > 0 {
			continue
		}
		if err := b.Page(meta.RLE, data); err != nil || b.Read(make([]uint8, 1)) == nil {
			t.Errorf("%s, booleans: %v", name, err)
		}
	}
}

// TestDeltaWidths decodes deltas of every width that were packed bit by bit according to the
// specification.
func TestDeltaWidths(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	for width := range 65 {
		want := []int64{int64(r.Uint64())}
		data := binary.AppendUvarint(binary.AppendUvarint(binary.AppendUvarint(nil, 128), 4), 129)
		data = binary.AppendVarint(data, want[0])
		least := int64(r.Uint64()) >> r.IntN(64)
		data = append(binary.AppendVarint(data, least), byte(width), byte(width), byte(width), byte(width))
		packed := make([]byte, 128*width/8)
		for i := range 128 {
			more := r.Uint64() >> (64 - width)
			for bit := range width {
				packed[(i*width+bit)/8] |= byte(more>>bit&1) << ((i*width + bit) % 8)
			}
			want = append(want, want[i]+least+int64(more))
		}
		var d Delta
		got := make([]int64, len(want))
		if n, err := d.Reset(append(append(data, packed...), make([]byte, Padding)...)[:len(data)+
			len(packed)]); err != nil || n != len(want) {
			t.Fatalf("%d bits: %d numbers, %v", width, n, err)
		}
		if err := DecodeDelta(&d, got); err != nil || !slices.Equal(got, want) {
			t.Errorf("%d bits: %v, %v, want %v", width, err, got, want)
		}
	}
}

// TestDeltaHeaders checks valid and invalid block and miniblock sizes.
func TestDeltaHeaders(t *testing.T) {
	for _, c := range []struct {
		block, miniblocks, values uint64
		valid                     bool
	}{
		{128, 4, 1, true}, {128, 1, 1<<31 - 1, true}, {1 << 20, 4, 1, true},
		{0, 1, 1, false}, {64, 2, 1, false}, {1 << 40, 4, 1, false}, {128, 0, 1, false}, {128, 256, 1, false},
		{128, 15, 1, false},
		{384, 32, 1, false}, {128, 4, 1 << 31, false},
	} {
		header := binary.AppendUvarint(binary.AppendUvarint(binary.AppendUvarint(nil, c.block), c.miniblocks), c.values)
		var d Delta
		if n, err := d.Reset(padded(string(header) + "\x00")); c.valid && (err != nil || n != int(c.values)) ||
			!c.valid && !errors.Is(err, errDelta) {
			t.Errorf("%+v: %d values, %v", c, n, err)
		}
	}
}

// TestDeltaAfterEmptyRead checks decoding after an initial read of zero values, which happens for
// an all-NULL batch.
func TestDeltaAfterEmptyRead(t *testing.T) {
	var d Delta
	_, err := d.Reset(padded(string(appendDelta(nil, []int64{7, 9}))))
	got := make([]int64, 2)
	if err := errors.Join(err, DecodeDelta(&d, got[:0]), DecodeDelta(&d, got)); err != nil ||
		!slices.Equal(got, []int64{7, 9}) {
		t.Error(got, err)
	}
}

// TestHybridLimits checks the maximum width, an overlong run, and a skip past the end.
func TestHybridLimits(t *testing.T) {
	var h Hybrid
	got := make([]int32, 1)
	if err := errors.Join(h.Reset(padded("\x02\x78\x56\x34\x12"), 32), Decode(&h, got)); err != nil ||
		got[0] != 0x12345678 {
		t.Errorf("32 bits: %x, %v", got, err)
	}
	if err := h.Skip(1); !errors.Is(err, ErrEnd) {
		t.Errorf("a skip beyond the end: %v", err)
	}
	if err := errors.Join(h.Reset(padded(string(binary.AppendUvarint(nil, 1<<32))+"\x01"), 1),
		Decode(&h, got)); !errors.Is(err, ErrEnd) {
		t.Errorf("a run of 2^31 values: %v", err)
	}
}

// TestDictionaryLength checks that a numeric dictionary must be large enough for the values that it
// declares.
func TestDictionaryLength(t *testing.T) {
	for n, fits := range map[int]bool{-1: false, 0: true, 2: true, 3: false} {
		var p Numbers[int32]
		if err := p.Dictionary(make([]byte, 11, 64), n); (err == nil) != fits {
			t.Errorf("%d values in 11 bytes: %v", n, err)
		}
	}
}

// TestCutRunHeader checks that a page that ends within a run header is an error at every width.
func TestCutRunHeader(t *testing.T) {
	for _, width := range []int{0, 1, 8} {
		var h Hybrid
		if err := errors.Join(h.Reset(padded("\x80"), width), h.Skip(1)); !errors.Is(err, ErrEnd) {
			t.Errorf("width %d: %v", width, err)
		}
	}
}

// TestSkipFrontCoded checks that skipping works for front-coded fixed-width values, which are not
// at fixed offsets in the page.
func TestSkipFrontCoded(t *testing.T) {
	// The values are ab, ac and de.
	page := append(appendDelta(appendDelta(nil, []int64{0, 1, 0}), []int64{2, 1, 2}), "abcde"...)
	var p Strings
	p.SetWidth(2)
	if err := errors.Join(p.Page(meta.DeltaByteArray, padded(string(page)), 3), p.Skip(1)); err != nil {
		t.Fatal(err)
	}
	spans := make([]Span, 1)
	arena, err := p.Read(spans, func(n int) []byte { return make([]byte, n) })
	if err != nil || string(arena[spans[0].Off:][:spans[0].Len]) != "ac" {
		t.Errorf("%q at %v, %v", arena, spans, err)
	}
}
