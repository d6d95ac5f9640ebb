package archive

import (
	"archive/zip"
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/ulikunitz/xz/lzma"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/compress"
	"github.com/rainsql/rainsql/connect/scan"
)

// Compression methods and flags, from sections 4.4.4 and 4.4.5 of PKWARE's APPNOTE.TXT.
const (
	methodDeflate64 = 9
	methodLZMA      = 14

	flagEncrypted     = 1 << 0
	flagLZMAEndMarker = 1 << 1
)

// streamMethods lists the zip compression methods whose data has the same format as a standalone
// compressed file.
var streamMethods = map[uint16]string{12: compress.Bzip2, 93: compress.Zstd, 95: compress.Xz}

// OpenFile is like f.Open but supports more compression methods. The file f must be an entry of
// archive z, and OpenFile must not be called concurrently for the same archive. The returned reader
// verifies the size and the checksum.
func OpenFile(z *zip.Reader, f *zip.File) (io.ReadCloser, error) {
	if f.Flags&flagEncrypted != 0 {
		return nil, &connect.Error{
			Msg: f.Name + " is encrypted", Hint: "extract it with its password first", Err: errors.ErrUnsupported,
		}
	}
	var failed error // the error is saved here, because a zip.Decompressor cannot return one
	register := func(open func(io.Reader) (io.Reader, func(), error)) {
		z.RegisterDecompressor(f.Method, func(compressed io.Reader) io.ReadCloser {
			d := &decompressor{}
			d.Reader, d.stop, failed = open(compressed)
			return d
		})
	}
	switch kind := streamMethods[f.Method]; {
	case f.Method == methodDeflate64:
		register(func(r io.Reader) (io.Reader, func(), error) { return newDeflate64Reader(r), func() {}, nil })
	case f.Method == methodLZMA:
		register(func(r io.Reader) (io.Reader, func(), error) {
			content, err := newLZMAReader(r, f)
			return content, func() {}, err
		})
	case kind != "":
		register(func(r io.Reader) (io.Reader, func(), error) {
			buffered := bufio.NewReader(r)
			head, _ := buffered.Peek(compress.WindowHeadBytes) // the decompressor reports any read error
			if err := compress.ClaimWindow(kind, head); err != nil {
				return nil, nil, err
			}
			return compress.Reader(buffered, kind, 1)
		})
	}
	r, err := f.Open()
	if failed != nil {
		return nil, failed
	}
	return r, err
}

type decompressor struct {
	io.Reader
	stop func()
}

// Close implements io.Closer.
func (d *decompressor) Close() error {
	d.stop()
	return nil
}

// newLZMAReader returns a reader for an LZMA member. It converts the header described in section
// 5.8.8 of APPNOTE.TXT to a .lzma file header.
func newLZMAReader(r io.Reader, f *zip.File) (io.Reader, error) {
	var h struct {
		Version, PropertiesSize uint16
		Properties              byte
		Dictionary              uint32
	}
	if err := binary.Read(r, binary.LittleEndian, &h); err != nil {
		return nil, err
	}
	if h.PropertiesSize != 5 {
		return nil, errors.New("invalid LZMA header")
	}
	dictionary := max(min(uint64(h.Dictionary), f.UncompressedSize64), lzma.MinDictCap)
	if dictionary > compress.MaxWindow {
		return nil, fmt.Errorf("its LZMA dictionary exceeds the limit of %d MB", compress.MaxWindow>>20)
	}
	if err := scan.ClaimMemory("decompression window", int64(dictionary)); err != nil {
		return nil, err
	}
	size := f.UncompressedSize64
	if f.Flags&flagLZMAEndMarker != 0 {
		size = 1<<64 - 1
	}
	header := binary.LittleEndian.AppendUint32([]byte{h.Properties}, uint32(dictionary))
	header = binary.LittleEndian.AppendUint64(header, size)
	return lzma.ReaderConfig{
		DictCap: int(dictionary),
	}.NewReader(bufio.NewReader(io.MultiReader(bytes.NewReader(header), r)))
}
