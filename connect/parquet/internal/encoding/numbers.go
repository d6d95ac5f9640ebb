package encoding

import (
	"encoding/binary"
	"errors"
	"fmt"
	"unsafe"

	"github.com/rainsql/rainsql/connect/parquet/internal/meta"
)

// ErrCode indicates that a dictionary code is out of range.
var ErrCode = errors.New("a dictionary index is out of range")

// Fixed is the set of Go types that have the same representation as a stored number.
type Fixed interface {
	int32 | int64 | float32 | float64
}

// Numbers decodes the values of pages that are stored as T.
type Numbers[T Fixed] struct {
	dict  []T
	enc   meta.Encoding
	plain []byte // unread plain-encoded values, or the whole page for BYTE_STREAM_SPLIT
	codes Hybrid
	delta Delta
	split int // total number of values, for BYTE_STREAM_SPLIT
	at    int // number of values returned, for BYTE_STREAM_SPLIT
	all   []T // scratch space for ReadPicked
}

// Few is the number of values to decode at a time. It is small enough that the values are still in
// the L1 cache for the next step.
const Few = 512

func size[T any]() int {
	var t T
	return int(unsafe.Sizeof(t))
}

// Dictionary sets the dictionary to the n plain values in data. The slice must be aligned for T and
// must remain valid until the next call.
func (p *Numbers[T]) Dictionary(data []byte, n int) error {
	if n < 0 || n > len(data)/size[T]() {
		return ErrEnd
	}
	if n == 0 {
		p.dict = []T{}
		return nil
	}
	p.dict = unsafe.Slice((*T)(unsafe.Pointer(&data[0])), n)
	return nil
}

// copyPlain fills dst from little-endian bytes. It assumes a little-endian machine.
func copyPlain[T any](dst []T, data []byte) {
	if len(dst) > 0 {
		copy(unsafe.Slice((*byte)(unsafe.Pointer(&dst[0])), len(dst)*size[T]()), data)
	}
}

// Page starts decoding the values of a page. The data must remain valid until the next call.
func (p *Numbers[T]) Page(enc meta.Encoding, data []byte) error {
	p.enc, p.plain = enc, data
	switch enc {
	case meta.Plain:
		return nil
	case meta.PlainDictionary, meta.RLEDictionary:
		return Codes(&p.codes, data, p.dict != nil)
	case meta.DeltaBinaryPacked:
		var t T
		switch any(t).(type) {
		case int32, int64:
			_, err := p.delta.Reset(data)
			return err
		}
	case meta.ByteStreamSplit:
		p.split, p.at = len(data)/size[T](), 0
		return nil
	}
	return Unknown(enc)
}

// Codes starts decoding the dictionary codes of a page, which consist of a bit width byte followed
// by runs.
func Codes(h *Hybrid, data []byte, hasDict bool) error {
	if !hasDict {
		return errors.New("the page refers to a missing dictionary")
	}
	if len(data) == 0 { // an all-NULL page has no codes to read
		return h.Reset(data, 1)
	}
	return h.Reset(data[1:], int(data[0]))
}

// Unknown returns the error for an encoding that is not supported for a column's type.
func Unknown(enc meta.Encoding) error {
	return fmt.Errorf("page encoding %d is not supported for this type", enc)
}

// Read fills dst with the next values.
func (p *Numbers[T]) Read(dst []T) error {
	switch p.enc {
	case meta.PlainDictionary, meta.RLEDictionary:
		return Gather(&p.codes, p.dict, dst)
	case meta.DeltaBinaryPacked:
		switch dst := any(dst).(type) {
		case []int32:
			return DecodeDelta(&p.delta, dst)
		case []int64:
			return DecodeDelta(&p.delta, dst)
		}
	case meta.ByteStreamSplit:
		if len(dst) > p.split-p.at {
			return ErrEnd
		}
		gatherByteStreams(dst, p.plain, p.split, p.at)
		p.at += len(dst)
		return nil
	}
	n := len(dst) * size[T]()
	if n > len(p.plain) {
		return ErrEnd
	}
	copyPlain(dst, p.plain[:n])
	p.plain = p.plain[n:]
	return nil
}

// DictionaryValues returns the values that were passed to Dictionary.
func (p *Numbers[T]) DictionaryValues() []T { return p.dict }

// DictionaryCodes returns the codes of the current page, or nil if the page has another encoding.
func (p *Numbers[T]) DictionaryCodes() *Hybrid {
	if p.enc == meta.PlainDictionary || p.enc == meta.RLEDictionary {
		return &p.codes
	}
	return nil
}

// Gather fills dst with the dictionary values of the next codes.
func Gather[T any](h *Hybrid, dict, dst []T) error {
	const longRun = 64
	var codes [Few]int32
	for len(dst) > 0 {
		code, n, err := h.Run()
		if err != nil {
			return err
		}
		if n >= longRun {
			if int64(code) >= int64(len(dict)) {
				return ErrCode
			}
			n = min(n, len(dst))
			fill(dst[:n], dict[code])
			h.run -= n
		} else {
			n = min(len(dst), Few)
			if err := Decode(h, codes[:n]); err != nil {
				return err
			}
			if err := lookUp(dst, dict, codes[:n]); err != nil {
				return err
			}
		}
		dst = dst[n:]
	}
	return nil
}

// lookUp writes the dictionary value of each code to dst.
func lookUp[T any](dst, dict []T, codes []int32) error {
	n := uint(len(dict))
	for ; len(codes) >= 4 && len(dst) >= 4; codes, dst = codes[4:], dst[4:] {
		a, b, c, d := uint(codes[0]), uint(codes[1]), uint(codes[2]), uint(codes[3])
		if a >= n || b >= n || c >= n || d >= n {
			return ErrCode
		}
		dst[0], dst[1], dst[2], dst[3] = dict[a], dict[b], dict[c], dict[d]
	}
	for i, c := range codes {
		if uint(c) >= n {
			return ErrCode
		}
		dst[i] = dict[c]
	}
	return nil
}

// fill sets every element of dst to v.
func fill[T any](dst []T, v T) {
	n := min(len(dst), 16)
	for i := range dst[:n] {
		dst[i] = v
	}
	for n < len(dst) {
		n += copy(dst[n:], dst[:n])
	}
}

// gatherByteStreams decodes BYTE_STREAM_SPLIT, which stores the first bytes of all values, then the
// second bytes, and so on.
func gatherByteStreams[T any](dst []T, data []byte, n, at int) {
	w := size[T]()
	for i := range dst {
		var v [8]byte
		for b := range w {
			v[b] = data[b*n+at+i]
		}
		dst[i] = *(*T)(unsafe.Pointer(&v))
	}
}

// Skip skips n values.
func (p *Numbers[T]) Skip(n int) error {
	switch p.enc {
	case meta.PlainDictionary, meta.RLEDictionary:
		return p.codes.Skip(n)
	case meta.DeltaBinaryPacked:
		return SkipDelta(&p.delta, n)
	case meta.ByteStreamSplit:
		if n > p.split-p.at {
			return ErrEnd
		}
		p.at += n
		return nil
	}
	if n > len(p.plain)/size[T]() {
		return ErrEnd
	}
	p.plain = p.plain[n*size[T]():]
	return nil
}

// Bools decodes BOOLEAN pages into bytes that are 0 or 1.
type Bools struct {
	rle  bool
	runs Hybrid
	bits []byte
	at   int
}

// Page starts decoding the values of a page.
func (p *Bools) Page(enc meta.Encoding, data []byte) error {
	switch enc {
	case meta.Plain:
		*p = Bools{bits: data}
		return nil
	case meta.RLE:
		if len(data) == 0 { // an all-NULL page
			*p = Bools{}
			return nil
		}
		if len(data) < 4 || int64(binary.LittleEndian.Uint32(data)) > int64(len(data)-4) {
			return ErrEnd
		}
		p.rle = true
		return p.runs.Reset(data[4:4+binary.LittleEndian.Uint32(data)], 1)
	}
	return Unknown(enc)
}

// Read fills dst with the next values.
func (p *Bools) Read(dst []uint8) error {
	if p.rle {
		return Decode(&p.runs, dst)
	}
	if len(dst) > len(p.bits)*8-p.at {
		return ErrEnd
	}
	for i := range dst {
		dst[i] = p.bits[p.at>>3] >> (p.at & 7) & 1
		p.at++
	}
	return nil
}

// Skip skips n values.
func (p *Bools) Skip(n int) error {
	if p.rle {
		return p.runs.Skip(n)
	}
	if n > len(p.bits)*8-p.at {
		return ErrEnd
	}
	p.at += n
	return nil
}
