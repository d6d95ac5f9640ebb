package wal

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"

	"github.com/rainsql/rainsql/internal/vfs"
)

// A snapshot file starts with the same header as a log file, but with its own magic and the index
// of the last entry that it covers. The header is followed by frames:
//
//	length (4) | CRC32C of length and data (4) | data
//
// The last frame has length 0, and its data is the total length of the other frames as 8 bytes.
const (
	snapMagic = "RSQLSNP\x01"
	frameSize = 64 << 10
)

// A frameWriter splits a stream into frames.
type frameWriter struct {
	f     vfs.File
	off   int64
	total uint64
	buf   []byte // the current frame, including its header
}

func newFrameWriter(f vfs.File, index uint64) (*frameWriter, error) {
	w := &frameWriter{f: f, buf: make([]byte, 8, 8+frameSize)}
	return w, w.writeRaw(appendFileHeader(nil, snapMagic, index))
}

func (w *frameWriter) writeRaw(b []byte) error {
	_, err := w.f.WriteAt(b, w.off)
	w.off += int64(len(b))
	return err
}

func (w *frameWriter) Write(p []byte) (int, error) {
	done := len(p)
	for len(p) > 0 {
		n := min(len(p), cap(w.buf)-len(w.buf))
		w.buf = append(w.buf, p[:n]...)
		p = p[n:]
		if len(w.buf) == cap(w.buf) {
			if err := w.flush(); err != nil {
				return done - len(p), err
			}
		}
	}
	return done, nil
}

func (w *frameWriter) flush() error {
	n := len(w.buf) - 8
	if n == 0 {
		return nil
	}
	w.total += uint64(n)
	binary.LittleEndian.PutUint32(w.buf, uint32(n))
	binary.LittleEndian.PutUint32(w.buf[4:], frameCRC(w.buf))
	err := w.writeRaw(w.buf)
	w.buf = w.buf[:8]
	return err
}

// finish writes the last frame.
func (w *frameWriter) finish() error {
	if err := w.flush(); err != nil {
		return err
	}
	last := binary.LittleEndian.AppendUint64(make([]byte, 8, 16), w.total)
	binary.LittleEndian.PutUint32(last[4:], frameCRC(last))
	return w.writeRaw(last)
}

func frameCRC(frame []byte) uint32 {
	return crc32.Update(crc32.Checksum(frame[:4], castagnoli), castagnoli, frame[8:])
}

// A frameReader reads the output of a frameWriter. It returns only verified data.
type frameReader struct {
	f      vfs.File
	path   string
	off    int64
	total  uint64
	rest   []byte
	done   bool
	failed error
}

func newFrameReader(f vfs.File, path string, index uint64) (*frameReader, error) {
	r := &frameReader{f: f, path: path}
	head := make([]byte, fileHeader)
	if err := r.readExactly(head); err != nil {
		return nil, err
	}
	if found, ok := parseFileHeader(head, snapMagic); !ok || found != index {
		return nil, &DamageError{Path: path, Reason: "invalid file header"}
	}
	return r, nil
}

func (r *frameReader) readExactly(b []byte) error {
	n, err := r.f.ReadAt(b, r.off)
	if n < len(b) && errors.Is(err, io.EOF) {
		return r.damageError("the file is truncated")
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	r.off += int64(n)
	return nil
}

func (r *frameReader) damageError(reason string) error {
	return &DamageError{Path: r.path, Offset: r.off, Reason: reason}
}

func (r *frameReader) Read(p []byte) (int, error) {
	if len(r.rest) == 0 && !r.done && r.failed == nil {
		r.failed = r.readFrame()
	}
	if r.failed != nil {
		return 0, r.failed
	}
	if r.done {
		return 0, io.EOF
	}
	n := copy(p, r.rest)
	r.rest = r.rest[n:]
	return n, nil
}

func (r *frameReader) readFrame() error {
	start := r.off
	head := make([]byte, 8)
	if err := r.readExactly(head); err != nil {
		return err
	}
	n := binary.LittleEndian.Uint32(head)
	size := n
	if n == 0 {
		size = 8
	}
	if n > frameSize {
		r.off = start
		return r.damageError("invalid frame length")
	}
	frame := append(head, make([]byte, size)...)
	if err := r.readExactly(frame[8:]); err != nil {
		return err
	}
	if frameCRC(frame) != binary.LittleEndian.Uint32(frame[4:]) {
		r.off = start
		return r.damageError("frame checksum mismatch")
	}
	if n == 0 {
		r.done = true
		if binary.LittleEndian.Uint64(frame[8:]) != r.total {
			return r.damageError("a frame is missing")
		}
		return nil
	}
	r.total += uint64(n)
	r.rest = frame[8:]
	return nil
}

// checkEnd checks that all data was consumed and that the file ends with the last frame.
func (r *frameReader) checkEnd() error {
	var b [1]byte
	if n, err := r.Read(b[:]); n > 0 {
		return r.damageError("unexpected data after the snapshot")
	} else if !errors.Is(err, io.EOF) {
		return err
	}
	if n, err := r.f.ReadAt(b[:], r.off); n > 0 {
		return r.damageError("unexpected data after the end")
	} else if !errors.Is(err, io.EOF) {
		return err
	}
	return nil
}
