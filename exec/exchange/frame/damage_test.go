package frame

import (
	"encoding/binary"
	"runtime"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
)

// made builds a raw frame from a description section and buffers, adding padding.
func made(kind Kind, rows, columns uint32, describe string, buffers ...string) []byte {
	le := binary.LittleEndian
	b := append([]byte(magic), byte(kind))
	b = le.AppendUint32(b, uint32(headSize+len(describe)))
	b = le.AppendUint64(b, 0)
	b = le.AppendUint64(b, ^uint64(0))
	b = le.AppendUint32(le.AppendUint32(b, rows), columns)
	b = append(b, describe...)
	for _, x := range append([]string{""}, buffers...) {
		b = append(b, x...)
		b = append(b, zeros[:alignToEight(len(b))-len(b)]...)
	}
	return b
}

// decodeBytes decodes b as a received frame.
func decodeBytes(t testing.TB, mem memory.Allocator, d *Decoder, b []byte) (Message, error) {
	t.Helper()
	f := New(mem)
	defer f.Release()
	copy(f.resize(len(b)), b)
	return d.Decode(f)
}

// long returns a string view of n bytes at offset off in buffer buf.
func long(n, buf, off uint32, prefix string) string {
	b := binary.LittleEndian.AppendUint32(nil, n)
	b = append(b, prefix...)
	b = binary.LittleEndian.AppendUint32(b, buf)
	return string(binary.LittleEndian.AppendUint32(b, off))
}

func short(s string) string {
	return string(byte(len(s))) + "\x00\x00\x00" + s + strings.Repeat("\x00", 12-len(s))
}

func TestDamage(t *testing.T) {
	const (
		ints  = "\x01\x00\x00\x00\x00\x00\x00\x00\x02\x00\x00\x00\x00\x00\x00\x00"
		say   = "thirteen bytes, and more"
		codes = "\x00\x00\x00\x00\x01\x00\x00\x00"
		big   = "\xff\xff\xff\xff\x0f"
	)
	one := []types.Type{types.INT}
	txt, lst := []types.Type{types.STRING}, []types.Type{types.ListOf(types.INT)}
	two := short("no") + short("yes")
	// This dictionary has two inline values, no string buffers and no NULLs.
	dictionary := "\x00\x00" + "\x02\x00\x05" + "\x02\x20" + "\x00" + "\x00\x00\x00"
	cut := func(b []byte, n int) []byte { return b[:len(b)-n] }
	set := func(b []byte, at int, v ...byte) []byte { copy(b[at:], v); return b }
	for name, c := range map[string]struct {
		types []types.Type
		bytes []byte
		want  string // expected error, or "" if the frame is valid
	}{
		"right":       {one, made(Batch, 2, 1, "\x00\x00\x00", ints), ""},
		"empty":       {one, nil, "too short: 0 bytes"},
		"short":       {one, cut(made(Close, 0, 0, ""), 1), "too short: 31 bytes"},
		"version":     {one, set(made(Close, 0, 0, ""), 2, 2), `invalid magic number or version "RF\x02"`},
		"kind":        {one, made(8, 0, 0, ""), "unknown frame kind 8"},
		"credit":      {one, set(made(Credit, 0, 0, ""), atSplit, 3, 0, 0, 0, 0, 0, 0, 0), ""},
		"no credit":   {one, made(Credit, 0, 0, ""), "invalid credit -1"},
		"credit of 0": {one, set(made(Credit, 0, 0, ""), atSplit, 0, 0, 0, 0, 0, 0, 0, 0), "invalid credit 0"},
		"much credit": {one, set(made(Credit, 0, 0, ""), atSplit, 1, 0, 1, 0, 0, 0, 0, 0),
			"invalid credit 65537"},
		"credit of rows":  {one, made(Credit, 1, 0, ""), "credit has unexpected data"},
		"credit and more": {one, made(Credit, 0, 0, "", "12345678"), "credit has unexpected data"},
		"enough":          {one, made(Enough, 0, 0, ""), ""},
		"enough of a split": {one, set(made(Enough, 0, 0, ""), atSplit, 0, 0, 0, 0, 0, 0, 0, 0),
			"enough has unexpected data"},
		"enough and more":   {one, made(Enough, 0, 0, "", "12345678"), "enough has unexpected data"},
		"in pieces":         {one, announce(2 * MaxMessage), "multi-message frame was not assembled"},
		"in too few pieces": {one, announce(MaxMessage), "invalid size 1572864 for a multi-message frame"},
		"no kind":           {one, made(0, 0, 0, ""), "unknown frame kind 0"},
		"close with rows":   {one, made(Close, 1, 0, ""), "an end-of-stream marker has unexpected data"},
		"close with bytes":  {one, made(Close, 0, 0, "", "x"), "an end-of-stream marker has unexpected data"},
		"error no text":     {one, made(Error, 0, 0, "", "\xff"), "error text is too long or not valid UTF-8"},
		"task":              {one, set(made(Close, 0, 0, ""), atProducer+3, 0x80), "task number is out of range"},
		"split": {one, set(made(Batch, 2, 1, "\x00\x00\x00", ints), atSplit+7, 0x80),
			"split number is out of range"},
		"description": {one, set(made(Batch, 2, 1, "\x00\x00\x00", ints), atDescribe, 0xf0),
			"description length is out of range"},
		"description before": {one, set(made(Batch, 2, 1, "\x00\x00\x00", ints), atDescribe, 8),
			"description length is out of range"},
		"rows": {one, made(Batch, MaxRows+1, 1, "\x00\x00\x00", ints),
			"too many rows in a batch: 4194305"},
		"columns":            {one, made(Batch, 2, 2, "\x00\x00\x00", ints), "batch has 2 columns, expected 1"},
		"no description":     {one, made(Batch, 2, 1, ""), "description is damaged"},
		"half a description": {one, made(Batch, 2, 1, "\x00\x00", ints), "column 1 (INT): description is damaged"},
		"long number":        {one, made(Batch, 2, 1, "\x80\x00\x00\x00", ints), "description is damaged"},
		"endless number":     {one, made(Batch, 2, 1, "\xff\xff\xff\xff\xff\xff\xff", ints), "description is damaged"},
		"more description":   {one, made(Batch, 2, 1, "\x00\x00\x00\x00", ints), "extra data after the last column"},
		"more bytes":         {one, made(Batch, 2, 1, "\x00\x00\x00", ints, "x"), "extra data after the last column"},
		"fewer bytes": {one, made(Batch, 3, 1, "\x00\x00\x00", ints),
			"column 1 (INT): buffer needs 24 bytes, but only 16 remain"},
		"description padding": {one, set(made(Batch, 2, 1, "\x00\x00\x00", ints), 39, 1),
			"frame description has invalid padding"},
		"padding": {[]types.Type{types.INT8}, set(made(Batch, 2, 1, "\x00\x00\x00", "ab"), 45, 1),
			"column 1 (INT8): buffer has invalid padding"},
		"unpadded end": {[]types.Type{types.INT8}, cut(made(Batch, 2, 1, "\x00\x00\x00", "ab"), 1),
			"column 1 (INT8): buffer needs 2 bytes, but only 7 remain"},
		"nulls": {one, made(Batch, 2, 1, "\x00\x00\x01", "\x00", ints),
			"column 1 (INT): found 2 NULLs, but 1 are declared"},
		"all nulls": {one, made(Batch, 2, 1, "\x00\x00\x02", "\x00", ints), ""},
		"too many nulls": {one, made(Batch, 2, 1, "\x00\x00\x03", "\x00", ints),
			"column 1 (INT): description is damaged"},
		"no bitmap": {one, made(Batch, 2, 1, "\x00\x00\x01"),
			"column 1 (INT): validity bitmap: buffer needs 1 bytes, but only 0 remain"},
		"nulls of elements": {[]types.Type{types.ListOf(types.NULL)},
			made(Batch, 1, 1, "\x00\x00\x00\xff\xff\xff\x7f", "\x00\x00\x00\x00\xff\xff\xff\x0f"),
			"column 1[] (NULL): too many zero-width rows: 268435455"},

		"elements of no bytes": {[]types.Type{types.ListOf(types.NULL)},
			made(Batch, 1, 1, "\x00\x00\x00\x80\x80\x80\x02", "\x00\x00\x00\x00\x00\x00\x40\x00"), ""},
		"too many of no bytes": {[]types.Type{types.ListOf(types.NULL)},
			made(Batch, 1, 1, "\x00\x00\x00\x81\x80\x80\x02", "\x00\x00\x00\x00\x01\x00\x40\x00"),
			"column 1[] (NULL): too many zero-width rows: 4194305"},
		"structs of no fields": {[]types.Type{types.ListOf(types.StructOf())},
			made(Batch, 1, 1, "\x00\x00\x00\x81\x80\x80\x02\x00", "\x00\x00\x00\x00\x01\x00\x40\x00"),
			"column 1[] (STRUCT<>): too many zero-width rows: 4194305"},
		"structs of a field": {[]types.Type{types.ListOf(types.StructOf(types.Field{Name: "a", Type: types.INT8}))},
			made(Batch, 1, 1, "\x00\x00\x00\x81\x80\x80\x02\x00\x00", "\x00\x00\x00\x00\x01\x00\x40\x00"),
			"column 1[].a (INT8): buffer needs 4194305 bytes, but only 0 remain"},

		"views": {txt,
			made(Batch, 2, 1, "\x00\x01\x18\x00\x00\x01\x01", say, long(13, 0, 0, "thir")+short("a")), ""},
		"texts":      {txt, made(Batch, 2, 1, "\x00"+big, say), "description is damaged"},
		"more texts": {txt, made(Batch, 2, 1, "\x00\x09", say), "description is damaged"},
		"empty text": {txt, made(Batch, 2, 1, "\x00\x01\x00", say), "description is damaged"},
		"text beyond": {txt, made(Batch, 2, 1, "\x00\x01\x19", say),
			"string data: buffer needs 25 bytes, but only 24 remain"},
		"layout": {txt, made(Batch, 2, 1, "\x00\x01\x18\x03\x00\x01\x01", say, two),
			"column 1 (STRING): description is damaged"},
		"reference": {txt, made(Batch, 2, 1, "\x00\x01\x18\x00\x00\x01\x02", say, two),
			"column 1 (STRING): description is damaged"},
		"references": {txt, made(Batch, 2, 1, "\x00\x01\x18\x00\x00\x7f\x01", say, two),
			"column 1 (STRING): description is damaged"},
		"no views": {txt, made(Batch, 2, 1, "\x00\x00\x00\x00\x00"),
			"column 1 (STRING): buffer needs 32 bytes, but only 0 remain"},
		"buffer": {txt, made(Batch, 2, 1, "\x00\x01\x18\x00\x00\x01\x01", say,
			short("a")+long(13, 1, 0, "thir")), "column 1 (STRING): row 1: view refers to a missing buffer"},
		"negative buffer": {txt, made(Batch, 2, 1, "\x00\x01\x18\x00\x00\x01\x01", say,
			short("a")+long(13, 1<<31, 0, "thir")), "column 1 (STRING): row 1: view refers to a missing buffer"},
		"buffer left out": {txt, made(Batch, 2, 1, "\x00\x01\x18\x00\x00\x01\x00", say,
			short("a")+long(13, 0, 0, "thir")), "column 1 (STRING): row 1: view refers to a missing buffer"},
		"beyond": {txt, made(Batch, 2, 1, "\x00\x01\x18\x00\x00\x01\x01", say,
			short("a")+long(24, 0, 1, "hirt")), "column 1 (STRING): row 1: view is out of bounds"},
		"negative size": {txt, made(Batch, 2, 1, "\x00\x01\x18\x00\x00\x01\x01", say,
			short("a")+long(1<<31, 0, 0, "thir")), "column 1 (STRING): row 1: view is out of bounds"},
		"negative offset": {txt, made(Batch, 2, 1, "\x00\x01\x18\x00\x00\x01\x01", say,
			short("a")+long(13, 0, 1<<31, "thir")), "column 1 (STRING): row 1: view is out of bounds"},
		"prefix": {txt, made(Batch, 2, 1, "\x00\x01\x18\x00\x00\x01\x01", say,
			short("a")+long(13, 0, 1, "thir")), "column 1 (STRING): row 1: view prefix does not match its data"},
		"short padding": {txt, made(Batch, 1, 1, "\x00\x00\x00\x00\x00",
			"\x01\x00\x00\x00a\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00x"),
			"column 1 (STRING): row 0: inline string is not zero-padded"},
		"shorter padding": {txt, made(Batch, 1, 1, "\x00\x00\x00\x00\x00",
			"\x01\x00\x00\x00a\x00\x00x\x00\x00\x00\x00\x00\x00\x00\x00"),
			"column 1 (STRING): row 0: inline string is not zero-padded"},
		"UTF-8": {txt, made(Batch, 1, 1, "\x00\x00\x00\x00\x00", short("ab\xff")),
			"column 1 (STRING): row 0: string is not valid UTF-8"},
		"UTF-8 of bytes": {[]types.Type{types.BYTES},
			made(Batch, 1, 1, "\x00\x00\x00\x00\x00", short("ab\xff")), ""},
		"UTF-8 in a text": {txt, made(Batch, 1, 1, "\x00\x01\x10\x00\x00\x01\x01", "fifteen bytes:\xff ",
			long(15, 0, 0, "fift")), "column 1 (STRING): row 0: string is not valid UTF-8"},
		"UTF-8 behind": {txt,
			made(Batch, 1, 1, "\x00\x01\x10\x00\x00\x01\x01", "fifteen bytes:\xff ", long(14, 0, 0, "fift")), ""},
		"half a rune": {txt, made(Batch, 1, 1, "\x00\x01\x10\x00\x00\x01\x01", "fourteen bytesé",
			long(15, 0, 0, "four")), "column 1 (STRING): row 0: string is not valid UTF-8"},
		"half a rune before": {txt, made(Batch, 1, 1, "\x00\x01\x10\x00\x00\x01\x01", "éfourteen bytes",
			long(15, 0, 1, "\xa9fou")), "column 1 (STRING): row 0: string is not valid UTF-8"},
		"whole runes": {txt,
			made(Batch, 1, 1, "\x00\x01\x10\x00\x00\x01\x01", "fourteen bytesé", long(16, 0, 0, "four")), ""},

		"dictionary": {txt, made(Batch, 2, 1, dictionary, two, codes), ""},
		"code": {txt, made(Batch, 2, 1, dictionary, two, "\x00\x00\x00\x00\x02\x00\x00\x00"),
			"column 1 (STRING): dictionary code out of range"},
		"negative code": {txt, made(Batch, 2, 1, dictionary, two, "\x00\x00\x00\x00\xff\xff\xff\xff"),
			"column 1 (STRING): dictionary code out of range"},
		"code under NULL": {txt, made(Batch, 2, 1, strings.Replace(dictionary, "\x02\x00\x05", "\x02\x01\x05", 1),
			"\x01", two, "\x00\x00\x00\x00\xff\xff\xff\xff"), ""},
		"code not under NULL": {txt, made(Batch, 2, 1, strings.Replace(dictionary, "\x02\x00\x05", "\x02\x01\x05", 1),
			"\x01", two, "\x02\x00\x00\x00\xff\xff\xff\xff"), "column 1 (STRING): row 0: dictionary code out of range"},
		"unknown dictionary": {txt, made(Batch, 2, 1, "\x00\x00\x01\x00\x05", codes),
			"column 1 (STRING): dictionary 5: not defined"},
		"dictionary's number": {txt, made(Batch, 2, 1, "\x00\x00\x01\x00\x40", codes),
			"column 1 (STRING): description is damaged"},
		"forgets": {txt, made(Batch, 2, 1, "\x01\x03\x00", codes),
			"cannot evict dictionary 3: not defined"},
		"forgets many": {txt, made(Batch, 2, 1, "\x41\x03\x00", codes), "description is damaged"},
		"dictionary too long": {txt, made(Batch, 2, 1, strings.Replace(dictionary, "\x20", "\x80\x10", 1), two,
			codes), "column 1 (STRING): dictionary 5: extends past the end of the frame"},
		"dictionary of nothing": {txt, made(Batch, 2, 1, strings.Replace(dictionary, "\x02\x20", "\x00\x20", 1), two,
			codes), "column 1 (STRING): description is damaged"},
		"dictionary not padded": {txt, made(Batch, 2, 1, strings.Replace(dictionary, "\x02\x20", "\x02\x21", 1), two,
			codes), "column 1 (STRING): description is damaged"},
		"dictionary's texts": {txt, made(Batch, 2, 1, strings.Replace(dictionary, "\x02\x20", "\x02\x20\x01\x00", 1),
			two, codes), "column 1 (STRING): description is damaged"},
		"dictionary of codes": {txt, made(Batch, 2, 1, "\x00\x00"+"\x02\x00\x05"+"\x02\x20"+"\x00"+"\x01\x00\x00",
			two, codes), "column 1 (STRING): nested dictionary"},
		"dictionary with NULL": {txt, made(Batch, 2, 1, "\x00\x00"+"\x02\x00\x05"+"\x02\x28"+"\x00"+"\x00\x01\x00",
			"\x01", two, codes), "column 1 (STRING): dictionary 5: damaged"},
		"dictionary and more": {txt, made(Batch, 2, 1, strings.Replace(dictionary, "\x02\x20", "\x02\x28", 1), two,
			codes), "column 1 (STRING): dictionary 5: damaged"},
		"same number twice": {[]types.Type{types.STRING, types.STRING},
			made(Batch, 2, 2, dictionary+dictionary[2:], two, codes, two, codes),
			"column 2 (STRING): dictionary 5: already defined"},
		"of another type": {[]types.Type{types.STRING, types.BYTES},
			made(Batch, 2, 2, dictionary+"\x01\x00\x05", two, codes, codes),
			"column 2 (BYTES): dictionary 5: wrong value type"},
		"codes of numbers": {one, made(Batch, 2, 1, dictionary, two, codes),
			"column 1 (INT): validity bitmap: buffer has invalid padding"},

		"list": {lst,
			made(Batch, 2, 1, "\x00\x00\x00\x02\x00", "\x00\x00\x00\x00\x00\x00\x00\x00\x02\x00\x00\x00", ints), ""},
		"list of how many": {lst, made(Batch, 2, 1, "\x00\x00\x00", "\x00\x00\x00\x00\x00\x00\x00\x00\x02\x00\x00\x00",
			ints), "column 1 (LIST<INT>): description is damaged"},
		"list from 1": {lst, made(Batch, 2, 1, "\x00\x00\x00\x02\x00",
			"\x01\x00\x00\x00\x01\x00\x00\x00\x02\x00\x00\x00", ints),
			"column 1 (LIST<INT>): list offsets do not ascend from 0"},
		"list back": {lst, made(Batch, 2, 1, "\x00\x00\x00\x02\x00",
			"\x00\x00\x00\x00\x03\x00\x00\x00\x02\x00\x00\x00", ints),
			"column 1 (LIST<INT>): list offsets do not ascend from 0"},
		"list negative": {lst, made(Batch, 2, 1, "\x00\x00\x00\x02\x00",
			"\x00\x00\x00\x00\xff\xff\xff\xff\x02\x00\x00\x00", ints),
			"column 1 (LIST<INT>): list offsets do not ascend from 0"},
		"list beyond": {lst, made(Batch, 2, 1, "\x00\x00\x00\x02\x00",
			"\x00\x00\x00\x00\x00\x00\x00\x00\x03\x00\x00\x00", ints),
			"column 1 (LIST<INT>): last list offset does not match the element count"},
		"list's elements": {lst, made(Batch, 2, 1, "\x00\x00\x00\x03\x00",
			"\x00\x00\x00\x00\x00\x00\x00\x00\x03\x00\x00\x00", ints),
			"column 1[] (INT): buffer needs 24 bytes, but only 16 remain"},
		"elements of none": {lst, made(Batch, 0, 1, "\x00\x00\x00\x02\x00", ints),
			"column 1 (LIST<INT>): last list offset does not match the element count"},
		"field": {[]types.Type{
			types.StructOf(types.Field{Name: "a", Type: types.INT8}, types.Field{Name: "b", Type: types.INT}),
		}, made(Batch, 3, 1, "\x00\x00\x00\x00\x00", "abc", ints),
			"column 1.b (INT): buffer needs 24 bytes, but only 16 remain"},
	} {
		t.Run(name, func(t *testing.T) {
			mem := checked(t)
			d, err := NewDecoder(mem, c.types)
			if err != nil {
				t.Fatal(err)
			}
			defer d.Release()
			m, err := decodeBytes(t, mem, d, c.bytes)
			if c.want == "" {
				if err != nil {
					t.Fatal(err)
				}
				if m.Batch != nil {
					for _, a := range m.Batch.Cols {
						valuesOf(a)
					}
					m.Batch.Release()
				}
				return
			}
			if err == nil || err.Error() != "frame: "+c.want {
				t.Fatalf("err = %v, want %s", err, c.want)
			}
			if _, again := decodeBytes(t, mem, d, made(Close, 0, 0, "")); again == nil || again.Error() != err.Error() {
				t.Errorf("the decoder goes on: %v", again)
			}
		})
	}
}

// TestPaddingOfShortTexts puts a nonzero byte directly after inline strings of each length.
func TestPaddingOfShortTexts(t *testing.T) {
	for size := range 12 {
		mem := checked(t)
		d, err := NewDecoder(mem, []types.Type{types.STRING})
		if err != nil {
			t.Fatal(err)
		}
		view := []byte(short(strings.Repeat("a", size)))
		view[4+size] = 'x'
		_, err = decodeBytes(t, mem, d, made(Batch, 1, 1, "\x00\x00\x00\x00\x00", string(view)))
		if want := "frame: column 1 (STRING): row 0: inline string is not zero-padded"; err == nil ||
			err.Error() != want {
			t.Errorf("%d bytes: %v, want %s", size, err, want)
		}
		d.Release()
	}
}

// Tiny frames that declare huge sizes must not cause large allocations.
func TestBombs(t *testing.T) {
	many := make([]types.Type, 2000)
	nested := types.STRING
	for range maxDepth - 1 {
		nested = types.ListOf(nested)
	}
	for i := range many {
		many[i] = nested
	}
	mem := &counting{Allocator: memory.NewGoAllocator()}
	for _, describe := range []string{
		"\x00\x80\x08", "\x00\x00\x02\x00\x05\x80\x80\x10\x80\x80\x80\x10",
		"\x00\x00\x00" + strings.Repeat("\x00\xff\xff\xff\x7f", 60),
	} {
		d, err := NewDecoder(mem, many)
		if err != nil {
			t.Fatal(err)
		}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		if m, err := decodeBytes(t, mem, d, made(Batch, MaxRows, 2000, describe)); err == nil {
			t.Errorf("comes as %+v", m)
		}
		runtime.ReadMemStats(&after)
		if n := after.TotalAlloc - before.TotalAlloc; n > 1<<20 {
			t.Errorf("%d bytes are allocated for %d", n, len(describe))
		}
		d.Release()
	}
	if mem.most > 4096 {
		t.Errorf("%d bytes are allocated at once", mem.most)
	}
}

type counting struct {
	memory.Allocator
	most int
}

func (c *counting) Allocate(n int) []byte {
	c.most = max(c.most, n)
	return c.Allocator.Allocate(n)
}
