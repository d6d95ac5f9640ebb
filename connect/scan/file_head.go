package scan

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"

	"github.com/rainsql/rainsql/connect"
)

// ReadError returns what tells a user that reading the file display failed. An
// input may have told it better already.
func ReadError(err error, display string) error {
	if told := (*connect.Error)(nil); errors.As(err, &told) {
		return connect.WithFile(err, display)
	}
	if errors.Is(err, io.EOF) {
		return &connect.Error{File: display, Msg: "became shorter while it was read", Hint: "run the query again", Err: io.ErrUnexpectedEOF}
	}
	return &connect.Error{File: display, Msg: "read failed: " + err.Error(), Err: err}
}

// ReadHead reads up to n bytes from off on; eof tells that the file ends with them.
func ReadHead(in Input, off int64, n int) (head []byte, eof bool, err error) {
	if size := in.Size(); size >= 0 {
		n = int(min(int64(n), size-off+1))
	}
	if err := ClaimMemory("read buffer", 2*int64(n)); err != nil { // callers make a decoded copy
		return nil, false, err
	}
	head = make([]byte, n)
	got, err := in.ReadAt(head, off)
	if errors.Is(err, io.EOF) {
		return head[:got], true, nil
	}
	return head[:got], false, err
}

// TextStart returns where the text of a file begins, behind a byte order mark,
// or an error if this is not text that can be read.
func TextStart(in Input, display string) (int64, error) {
	head, _, err := ReadHead(in, 0, enoughHead)
	if err != nil {
		return 0, ReadError(err, display)
	}
	bom, err := CheckHead(head, display)
	return int64(bom), err
}

// BOMEnd returns where a text begins of unknown content: a log that was
// truncated under its writer begins with as many NUL bytes as it had.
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

// enoughHead is how much of a file is looked at for signs that it is no text.
const enoughHead = 4096

// BOM is the mark of UTF-8 that some programs put before the first byte.
var BOM = []byte("\xEF\xBB\xBF")

// CheckHead looks at the first bytes of what should be text. It returns how
// long a byte order mark is, which is not part of the text, or an error if
// this is not text that can be read.
func CheckHead(head []byte, display string) (bom int, err error) {
	switch {
	case bytes.HasPrefix(head, BOM):
		bom = len(BOM)
	case bytes.HasPrefix(head, []byte("\xFF\xFE")), bytes.HasPrefix(head, []byte("\xFE\xFF")):
		return 0, &connect.Error{File: display, Msg: "is UTF-16 text", Hint: "convert it first: iconv -f UTF-16 -t UTF-8"}
	}
	if err := checkForeign(head, display); err != nil {
		return 0, err
	}
	return bom, checkNUL(head, display)
}

// CheckText is CheckHead for a file whose encoding is known: text is what head stands for in UTF-8.
func CheckText(head, text []byte, display string) error {
	if err := checkForeign(head, display); err != nil {
		return err
	}
	return checkNUL(text, display)
}

func checkNUL(text []byte, display string) error {
	if i := strayNUL(text[:min(len(text), enoughHead)]); i >= 0 {
		line := int64(bytes.Count(text[:i], []byte{'\n'})) + 1
		return &connect.Error{File: display, Line: line, Msg: "holds NUL bytes, so it is not text", Hint: "give its true format: (format = '…')"}
	}
	return nil
}

// strayNUL finds a byte that text has not; -1: there is none. A few between quotes belong to a value.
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

// FindFirstLine is Walker.Begin for formats whose rows are lines: pos is where the
// first begins, 0 if none does.
func FindFirstLine(c Chunk) (b ChunkSummary, pos int) {
	b, pos = FindFirstLineOnly(c)
	b.High = hasNonASCII(c.Data)
	return b, pos
}

// FindFirstLineOnly is FindFirstLine without a look at all bytes: it leaves ChunkSummary.High to the caller.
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

// hasNonASCII reports whether data has a byte beyond ASCII.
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
