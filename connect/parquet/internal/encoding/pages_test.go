package encoding

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/rainsql/rainsql/connect/parquet/internal/meta"
)

// appendDelta encodes numbers as DELTA_BINARY_PACKED, using 32 bits for each delta.
func appendDelta(dst []byte, vals []int64) []byte {
	zigzag := func(v int64) { dst = binary.AppendUvarint(dst, uint64(v<<1)^uint64(v>>63)) }
	const block, parts = 128, 4
	for _, n := range []int{block, parts, len(vals)} {
		dst = binary.AppendUvarint(dst, uint64(n))
	}
	zigzag(vals[0])
	for from := 1; from < len(vals); from += block {
		diffs := make([]int64, min(block, len(vals)-from))
		for i := range diffs {
			diffs[i] = vals[from+i] - vals[from+i-1]
		}
		least := slices.Min(diffs)
		zigzag(least)
		dst = append(dst, 32, 32, 32, 32)
		for i := range (len(diffs) + block/parts - 1) / (block / parts) * (block / parts) {
			d := uint32(0)
			if i < len(diffs) {
				d = uint32(diffs[i] - least)
			}
			dst = binary.LittleEndian.AppendUint32(dst, d)
		}
	}
	return dst
}

// splitBytes encodes values as BYTE_STREAM_SPLIT.
func splitBytes(plain []byte, width int) (out []byte) {
	for b := range width {
		for at := b; at < len(plain); at += width {
			out = append(out, plain[at])
		}
	}
	return out
}

// pageReader reads or skips the next values of a page.
type pageReader struct {
	page func(enc meta.Encoding, data []byte) error
	read func(n int) ([]string, error)
	skip func(n int) error
}

func numberReader[T Fixed]() pageReader {
	var p Numbers[T]
	return pageReader{p.Page, func(n int) (out []string, err error) {
		dst := make([]T, n)
		err = p.Read(dst)
		for _, v := range dst {
			out = append(out, fmt.Sprint(v))
		}
		return out, err
	}, p.Skip}
}

func boolReader() pageReader {
	var p Bools
	return pageReader{p.Page, func(n int) (out []string, err error) {
		dst := make([]uint8, n)
		err = p.Read(dst)
		for _, v := range dst {
			out = append(out, fmt.Sprint(v))
		}
		return out, err
	}, p.Skip}
}

func stringReader(width, values int) pageReader {
	var p Strings
	p.SetWidth(width)
	return pageReader{
		func(enc meta.Encoding, data []byte) error { return p.Page(enc, data, values) },
		func(n int) (out []string, err error) {
			dst := make([]Span, n)
			arena, err := p.Read(dst, func(n int) []byte { return make([]byte, n) })
			if arena == nil {
				arena = p.data
			}
			for _, s := range dst {
				out = append(out, string(arena[s.Off:s.Off+s.Len]))
			}
			return out, err
		}, p.Skip,
	}
}

// readCutPage reads a truncated page one value at a time, and also tries to skip all of its values.
// The values before the truncation must be correct, and going past it must fail.
func readCutPage(t *testing.T, name string, open func() pageReader, enc meta.Encoding, data []byte, want []string) {
	t.Helper()
	p, other := open(), open()
	err := p.page(enc, data)
	if again := other.page(enc, data); fmt.Sprint(err) != fmt.Sprint(again) {
		t.Errorf("%s, %d bytes: %v, and then %v", name, len(data), err, again)
	}
	if err != nil {
		return
	}
	read := 0
	for ; read < len(want); read++ {
		got, err := p.read(1)
		if err != nil {
			break
		}
		// For BYTE_STREAM_SPLIT, truncation shifts the byte streams.
		if got[0] != want[read] && enc != meta.ByteStreamSplit {
			t.Errorf("%s, %d bytes: value %d is %s, not %s", name, len(data), read, got[0], want[read])
			return
		}
	}
	if read == len(want) {
		t.Errorf("%s, %d bytes: all values are there", name, len(data))
	}
	if err := other.skip(len(want)); err == nil {
		t.Errorf("%s, %d bytes: all values are skipped", name, len(data))
	}
}

// TestPagesInPieces alternately reads and skips values up to the end of a page, and checks the
// values in every encoding.
func TestPagesInPieces(t *testing.T) {
	const values = 200
	r := rand.New(rand.NewPCG(5, 6))
	var numbers, bits, texts, codes []string
	var ints, lengths, shared, rest []int64
	var plainInts, plainBits, plainTexts, fixed, joined, suffixes []byte
	last := ""
	for i := range values {
		v := int64(r.IntN(1<<20)) - 1<<19
		ints, numbers = append(ints, v), append(numbers, fmt.Sprint(v))
		plainInts = binary.LittleEndian.AppendUint64(plainInts, uint64(v))
		bit := byte(r.IntN(2))
		bits = append(bits, fmt.Sprint(bit))
		if i%8 == 0 {
			plainBits = append(plainBits, 0)
		}
		plainBits[i/8] |= bit << (i % 8)
		code := fmt.Sprintf("%05d", r.IntN(100_000))
		codes, fixed = append(codes, code), append(fixed, code...)
		s := last[:r.IntN(len(last)+1)] + code[r.IntN(6):]
		common := 0
		for common < min(len(s), len(last)) && s[common] == last[common] {
			common++
		}
		texts, lengths = append(texts, s), append(lengths, int64(len(s)))
		plainTexts = append(binary.LittleEndian.AppendUint32(plainTexts, uint32(len(s))), s...)
		joined = append(joined, s...)
		shared, rest, suffixes = append(shared, int64(common)), append(rest, int64(len(s)-common)),
			append(suffixes, s[common:]...)
		last = s
	}
	for _, tc := range []struct {
		name string
		open func() pageReader
		enc  meta.Encoding
		data []byte
		want []string
	}{
		{"numbers", numberReader[int64], meta.Plain, plainInts, numbers},
		{"split numbers", numberReader[int64], meta.ByteStreamSplit, splitBytes(plainInts, 8), numbers},
		{"differences", numberReader[int64], meta.DeltaBinaryPacked, appendDelta(nil, ints), numbers},
		{"short differences", numberReader[int32], meta.DeltaBinaryPacked, appendDelta(nil, ints), numbers},
		{"bits", boolReader, meta.Plain, plainBits, bits},
		{"texts", func() pageReader { return stringReader(0, values) }, meta.Plain, plainTexts, texts},
		{"texts of one length", func() pageReader { return stringReader(5, values) }, meta.Plain, fixed, codes},
		{"split texts", func() pageReader { return stringReader(5, values) }, meta.ByteStreamSplit,
			splitBytes(fixed, 5), codes},
		{"lengths first", func() pageReader { return stringReader(0, values) }, meta.DeltaLengthByteArray,
			append(appendDelta(nil, lengths), joined...), texts},
		{"front-coded", func() pageReader { return stringReader(0, values) }, meta.DeltaByteArray,
			append(appendDelta(appendDelta(nil, shared), rest), suffixes...), texts},
	} {
		data := append(slices.Clone(tc.data), make([]byte, Padding)...)[:len(tc.data)]
		for range 20 {
			p := tc.open()
			if err := p.page(tc.enc, data); err != nil {
				t.Fatalf("%s: %v", tc.name, err)
			}
			for at := 0; at < values; {
				n := min(1+r.IntN(60), values-at)
				if r.IntN(2) == 0 {
					if err := p.skip(n); err != nil {
						t.Fatalf("%s: %d values from %d on are not skipped: %v", tc.name, n, at, err)
					}
				} else if got, err := p.read(n); err != nil || !slices.Equal(got, tc.want[at:at+n]) {
					t.Fatalf("%s from %d on: %q, not %q, %v", tc.name, at, got, tc.want[at:at+n], err)
				}
				at += n
			}
			if p.skip(1) == nil {
				t.Errorf("%s: one value more is skipped", tc.name)
			}
			if _, err := p.read(1); err == nil {
				t.Errorf("%s: one value more is read", tc.name)
			}
		}
		for cut := 0; cut < len(data); cut += 1 + len(data)/150 {
			readCutPage(t, tc.name, tc.open, tc.enc,
				append(slices.Clone(data[:cut]), make([]byte, Padding)...)[:cut], tc.want)
		}
	}
}

// TestTooManyLengths checks that a page is rejected if it has more lengths than its declared number
// of values.
func TestTooManyLengths(t *testing.T) {
	data := append(appendDelta(nil, []int64{1, 1, 1}), "abc"...)
	data = append(data, make([]byte, Padding)...)[:len(data)]
	for _, enc := range []meta.Encoding{meta.DeltaLengthByteArray, meta.DeltaByteArray} {
		var p Strings
		if err := p.Page(enc, data, 2); err == nil || err.Error() != "the page has 3 lengths for 2 values" {
			t.Errorf("encoding %d: %v", enc, err)
		}
	}
}

func padded(data string) []byte { return append([]byte(data), make([]byte, Padding)...)[:len(data)] }

// TestWrongLengths reads two values from pages whose lengths or codes are out of range.
func TestWrongLengths(t *testing.T) {
	frontCoded := func(shared, rest []int64) string {
		return string(appendDelta(appendDelta(nil, shared), rest)) + "abcdef"
	}
	var coded Numbers[int32]
	if err := coded.Dictionary(padded("\x07\x00\x00\x00"), 1); err != nil {
		t.Fatal(err)
	}
	codes := pageReader{
		page: coded.Page, read: func(n int) ([]string, error) { return nil, coded.Read(make([]int32, n)) },
	}
	for _, c := range []struct {
		name   string
		reader pageReader
		enc    meta.Encoding
		data   string
		want   error
	}{
		{"a whole prefix", stringReader(0, 2), meta.DeltaByteArray, frontCoded([]int64{0, 2}, []int64{2, 1}), nil},
		{"a prefix longer than the value before", stringReader(0, 2), meta.DeltaByteArray,
			frontCoded([]int64{0, 3}, []int64{2, 1}), ErrEnd},
		{"a negative suffix", stringReader(0, 2), meta.DeltaByteArray,
			frontCoded([]int64{0, 2}, []int64{2, -1}), ErrEnd},
		{"lengths with a damaged header", stringReader(0, 2), meta.DeltaLengthByteArray, "\x01\x01\x02\x00", errDelta},
		{"booleans", boolReader(), meta.RLE, "\x02\x00\x00\x00\x04\x01", nil},
		{"booleans beyond the page", boolReader(), meta.RLE, "\x03\x00\x00\x00\x04\x01", ErrEnd},
		{"two codes", codes, meta.RLEDictionary, "\x01\x04\x00", nil},
		{"one code", codes, meta.RLEDictionary, "\x01\x02\x00", ErrEnd},
	} {
		err := c.reader.page(c.enc, padded(c.data))
		if err == nil {
			_, err = c.reader.read(2)
		}
		if !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", c.name, err, c.want)
		}
	}
}

// TestNoBooleans checks that an all-NULL page may have RLE data with a length prefix of 0.
func TestNoBooleans(t *testing.T) {
	var p Bools
	if err := errors.Join(p.Page(meta.RLE, padded("\x00\x00\x00\x00")), p.Read(nil)); err != nil {
		t.Error(err)
	}
}
