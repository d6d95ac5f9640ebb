package ship

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"os"
	"time"

	"github.com/rainsql/rainsql/connect/compress"
	"github.com/rainsql/rainsql/connect/follow"
	"github.com/rainsql/rainsql/connect/scan"
)

// maxLineBytes is the maximum length of a shipped line. Longer lines are truncated.
const maxLineBytes = 1 << 20

// source is a log file that may have lines to ship.
type source struct {
	file    follow.File
	log     string // path of the log that the file belongs to
	foundAt time.Time
	offset  int64 // offset of the next line; for a compressed file, 0 until the whole file is read

	in   scan.Input // the open file, or nil
	text *bufio.Reader
	stop func() // releases the decompressor
	long []byte // holds a line that exceeds the reader's buffer
}

// open positions s.text at the next line. For a compressed file, the argument named unpacked is the
// number of decompressed bytes to skip.
func (s *source) open(unpacked int64) error {
	if s.text != nil && compressionSuffix(s.file.Name) != "" {
		return nil // continue where the last read stopped
	}
	s.close()
	in, err := s.file.Open()
	if err != nil {
		return err
	}
	s.in = in
	bytes := io.NewSectionReader(in, s.offset, s.file.Size-s.offset)
	if compressionSuffix(s.file.Name) == "" {
		s.text = bufio.NewReaderSize(bytes, 256<<10)
		return nil
	}
	head := make([]byte, 4)
	if _, err := in.ReadAt(head, 0); err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	r, stop, err := compress.Reader(bufio.NewReaderSize(bytes, 256<<10), compress.Detect(head), 1)
	if err != nil {
		return &damagedFileError{err}
	}
	s.stop, s.text = stop, bufio.NewReaderSize(r, 256<<10)
	if _, err := io.CopyN(io.Discard, s.text, unpacked); err != nil {
		return &damagedFileError{err}
	}
	return nil
}

// writtenAt estimates when the next lines were written, so that a missing year in their timestamps
// can be inferred.
func (s *source) writtenAt(now time.Time) time.Time {
	// After a rotation, the file name refers to a newer file.
	if info, err := os.Stat(s.file.Name); err == nil && info.ModTime().Before(now) {
		return info.ModTime()
	}
	return now
}

// damagedFileError is the error for a corrupt compressed file. Retrying would not help.
type damagedFileError struct{ error }

func (d *damagedFileError) Unwrap() error { return d.error }

// nextLine returns the next line without its line ending, and the number of bytes consumed. The
// line is valid until the next call. nextLine returns io.EOF at the end of the file, and also at a
// partial last line, which may be completed later.
func (s *source) nextLine() (line []byte, size int64, err error) {
	s.long = s.long[:0]
	for {
		part, err := s.text.ReadSlice('\n')
		size += int64(len(part))
		if errors.Is(err, bufio.ErrBufferFull) {
			s.long = append(s.long, part[:min(len(part), maxLineBytes-len(s.long))]...)
			continue
		}
		if err != nil && !errors.Is(err, io.EOF) {
			if compressionSuffix(s.file.Name) != "" && !errors.Is(err, follow.ErrTruncated) {
				err = &damagedFileError{err}
			}
			return nil, 0, err
		}
		if errors.Is(err, io.EOF) && (size == 0 || !s.file.Ended) {
			return nil, 0, io.EOF
		}
		line = part
		if len(s.long) > 0 {
			s.long = append(s.long, part[:min(len(part), maxLineBytes-len(s.long))]...)
			line = s.long
		}
		return bytes.TrimSuffix(bytes.TrimSuffix(line, []byte{'\n'}), []byte{'\r'}), size, nil
	}
}

// skipRest closes the source and skips its remaining data.
func (s *source) skipRest() {
	s.close()
	s.offset = s.file.Size
}

func (s *source) close() {
	if s.stop != nil {
		s.stop()
	}
	if s.in != nil {
		_ = s.in.Close() // the file was only read
	}
	s.in, s.text, s.stop = nil, nil, nil
}
