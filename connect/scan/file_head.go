package scan

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"

	"github.com/rainsql/rainsql/connect"
)

// ReadError returns a user-facing error for a failed read of the named file. If err is already a
// *connect.Error, ReadError only adds the file name.
func ReadError(err error, display string) error {
	if known := (*connect.Error)(nil); errors.As(err, &known) {
		return connect.WithFile(err, display)
	}
	if errors.Is(err, io.EOF) {
		return &connect.Error{
			File: display, Msg: "was truncated while being read", Hint: "run the query again", Err: io.ErrUnexpectedEOF,
		}
	}
	return &connect.Error{File: display, Msg: "read failed: " + err.Error(), Err: err}
}

// ReadHead reads up to n bytes starting at off. The eof result reports whether the read reached the
// end of the file.
func ReadHead(in Input, off int64, n int) (head []byte, eof bool, err error) {
	if size := in.Size(); size >= 0 {
		n = int(min(int64(n), size-off+1))
	}
	// Claim twice the size, because callers make a decoded copy.
	if err := ClaimMemory("read buffer", 2*int64(n)); err != nil {
		return nil, false, err
	}
	head = make([]byte, n)
	got, err := in.ReadAt(head, off)
	if errors.Is(err, io.EOF) {
		return head[:got], true, nil
	}
	return head[:got], false, err
}

// TextStart returns the offset at which a file's text starts, after any byte order mark. It returns
// an error if the file is not readable text.
func TextStart(in Input, display string) (int64, error) {
	head, _, err := ReadHead(in, 0, enoughHead)
	if err != nil {
		return 0, ReadError(err, display)
	}
	bom, err := CheckHead(head, display)
	return int64(bom), err
}

// BOMEnd is like TextStart, but does not validate the content. A log that was truncated while its
// writer had it open can start with any number of NUL bytes.
func BOMEnd(in Input, display string) (int64, error) {
	head, _, err := ReadHead(in, 0, len(BOM))
	if err != nil {
		return 0, ReadError(err, display)
	}
	if bytes.Equal(head, BOM) {
		return int64(len(BOM)), nil
	}
	return 0, nil
}

// enoughHead is the number of leading bytes examined to detect binary files.
const enoughHead = 4096

// BOM is the UTF-8 byte order mark.
var BOM = []byte("\xEF\xBB\xBF")

// CheckHead validates the first bytes of a text file and returns the length of its byte order mark,
// if any. It returns an error if the file is not readable text.
func CheckHead(head []byte, display string) (bom int, err error) {
	switch {
	case bytes.HasPrefix(head, BOM):
		bom = len(BOM)
	case bytes.HasPrefix(head, []byte("\xFF\xFE")), bytes.HasPrefix(head, []byte("\xFE\xFF")):
		return 0, &connect.Error{
			File: display, Msg: "is UTF-16 text", Hint: "convert it first: iconv -f UTF-16 -t UTF-8",
		}
	}
	if err := checkForeign(head, display); err != nil {
		return 0, err
	}
	return bom, checkNUL(head, display)
}

// CheckText is like CheckHead, but for a file whose encoding is known. The head argument holds the
// first bytes of the file, and the text argument holds the same bytes converted to UTF-8.
func CheckText(head, text []byte, display string) error {
	if err := checkForeign(head, display); err != nil {
		return err
	}
	return checkNUL(text, display)
}

func checkNUL(text []byte, display string) error {
	if i := strayNUL(text[:min(len(text), enoughHead)]); i >= 0 {
		line := int64(bytes.Count(text[:i], []byte{'\n'})) + 1
		return &connect.Error{
			File: display, Line: line, Msg: "contains NUL bytes, so it is not a text file",
			Hint: "specify its actual format: (format = '…')",
		}
	}
	return nil
}

// strayNUL returns the index of a NUL byte that indicates binary data, or -1. A few NUL bytes
// inside quotes are allowed.
func strayNUL(head []byte) int {
	first := bytes.IndexByte(head, 0)
	if first < 0 || bytes.Count(head, []byte{0}) > 8+len(head)/16 {
		return first
	}
	quoted := false
	for i, c := range head {
		switch {
		case c == '"':
			quoted = !quoted
		case c == 0 && !quoted:
			return i
		}
	}
	return -1
}

// FindFirstLine implements Walker.Begin for formats with one row per line. The pos result is the
// start of the first row, or 0 if no row starts in the chunk.
func FindFirstLine(c Chunk) (b ChunkSummary, pos int) {
	b, pos = FindFirstLineOnly(c)
	b.High = hasNonASCII(c.Data)
	return b, pos
}

// FindFirstLineOnly is like FindFirstLine, but does not scan the entire chunk. The caller must set
// ChunkSummary.High.
func FindFirstLineOnly(c Chunk) (b ChunkSummary, pos int) {
	if c.Mid {
		if pos = bytes.IndexByte(c.Data, '\n') + 1; pos == 0 {
			b.Start = -1
		} else {
			b.Start = pos
		}
	}
	return b, pos
}

// hasNonASCII reports whether data contains a non-ASCII byte.
func hasNonASCII(data []byte) bool {
	var or uint64
	for len(data) >= 8 {
		or |= binary.LittleEndian.Uint64(data)
		data = data[8:]
	}
	for _, c := range data {
		or |= uint64(c)
	}
	return or&0x8080808080808080 != 0
}
