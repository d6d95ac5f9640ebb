package xlsx

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/internal/vfs"
)

// sharedStrings is the table of strings that cells refer to by index. A workbook is opened during
// planning, before there is a memory budget, so only the first maxSharedInMemory bytes stay in
// memory. Writers number strings in order of first use, so frequently used strings tend to be in
// memory.
type sharedStrings struct {
	count    int
	bytes    int // total size of all strings, including stringOverhead
	inMemory []string
	held     int // size of inMemory in bytes

	// The file named texts holds the concatenated strings that are not in memory. The file named
	// offsets holds the offset of each of those strings as a uint32. Both fields are nil until they
	// are needed.
	texts, offsets *tempFile
}

// stringOverhead is the size of a string header.
const stringOverhead = 16

func (s *sharedStrings) add(text string) (err error) {
	s.count++
	switch s.bytes += len(text) + stringOverhead; {
	case s.bytes > maxSharedBytes:
		return limitError("the shared strings take more than %d MB", maxSharedBytes>>20)
	case s.bytes <= maxSharedInMemory:
		s.inMemory, s.held = append(s.inMemory, text), s.bytes
		return nil
	case s.texts == nil:
		if s.texts, err = newTempFile(); err == nil {
			s.offsets, err = newTempFile()
		}
		if err != nil {
			return tempFileError(err)
		}
	}
	if err := s.addOffset(); err != nil {
		return err
	}
	s.texts.size += len(text)
	_, err = s.texts.w.WriteString(text)
	return tempFileError(err)
}

func (s *sharedStrings) addOffset() error {
	w := s.offsets.w
	_, err := w.Write(binary.LittleEndian.AppendUint32(w.AvailableBuffer(), uint32(s.texts.size)))
	return tempFileError(err)
}

// finish completes the table. It must be called after the last string has been added and before the
// first string is looked up.
func (s *sharedStrings) finish() error {
	if s.texts == nil {
		return nil
	}
	if err := s.addOffset(); err != nil { // record the end of the last string
		return err
	}
	return tempFileError(errors.Join(s.texts.w.Flush(), s.offsets.w.Flush()))
}

func (s *sharedStrings) at(i int) (string, error) {
	if i < len(s.inMemory) {
		return s.inMemory[i], nil
	}
	var bounds [8]byte
	if _, err := s.offsets.file.ReadAt(bounds[:], 4*int64(i-len(s.inMemory))); err != nil {
		return "", tempFileError(err)
	}
	from, to := binary.LittleEndian.Uint32(bounds[:]), binary.LittleEndian.Uint32(bounds[4:])
	text := make([]byte, to-from)
	_, err := s.texts.file.ReadAt(text, int64(from))
	return string(text), tempFileError(err)
}

func (s *sharedStrings) close() (err error) {
	for _, f := range []*tempFile{s.texts, s.offsets} {
		if f != nil {
			err = errors.Join(err, f.file.Close())
		}
	}
	return err
}

// tempFile is an unnamed file, which disappears when it is closed.
type tempFile struct {
	file *os.File
	w    *bufio.Writer
	size int
}

func newTempFile() (*tempFile, error) {
	f, err := vfs.CreateUnnamed("rainsql-xlsx-")
	if err != nil {
		return nil, err
	}
	return &tempFile{file: f, w: bufio.NewWriterSize(f, 64<<10)}, nil
}

func tempFileError(err error) error {
	if err == nil {
		return nil
	}
	return &connect.Error{
		Msg:  fmt.Sprintf("cannot store the shared strings in a temporary file: %v", err),
		Hint: "set TMPDIR to a writable directory with free space",
		Err:  err,
	}
}

// readShared reads the shared string table, which is optional.
func (w *workbook) readShared(ctx context.Context) error {
	r, err := w.open(ctx, w.sharedPart)
	if errors.Is(err, errNoPart) {
		return nil
	} else if err != nil {
		return err
	}
	defer r.Close() //nolint:errcheck // read-only
	d := newDecoder(r)
	for {
		name, err := d.nextStart()
		if errors.Is(err, io.EOF) {
			return w.shared.finish()
		} else if err != nil {
			return err
		}
		if name != "si" {
			continue
		}
		c, err := d.content("si")
		if err != nil {
			return err
		}
		if err := w.shared.add(c.text); err != nil {
			return err
		}
	}
}
