package external

import (
	"bufio"
	"compress/flate"
	"compress/zlib"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/andybalholm/brotli"

	"github.com/rainsql/rainsql/connect/compress"
	"github.com/rainsql/rainsql/connect/scan"
)

// maxEncodings limits the number of decoders that one response can require, and therefore their
// memory use.
const maxEncodings = 2

// encodingsOf returns the compression methods listed in Content-Encoding, in the order they were
// applied. It ignores other values, because uploaders often store unrelated ones, such as UTF-8 or
// aws-chunked.
func encodingsOf(h http.Header) (list []string) {
	for name := range strings.SplitSeq(strings.ToLower(strings.Join(h.Values("Content-Encoding"), ",")), ",") {
		switch name = strings.TrimPrefix(strings.TrimSpace(name), "x-"); name {
		case "gzip", "zstd", "deflate", "br":
			list = append(list, name)
		}
	}
	return list
}

// A decodingReader decodes a body according to its Content-Encoding. It creates its decoders on the
// first Read, because creating a decoder reads a header.
type decodingReader struct {
	r         io.Reader
	encodings []string
	started   bool
	err       error
}

func (d *decodingReader) Read(p []byte) (n int, err error) {
	if !d.started {
		d.started, d.err = true, d.start()
	}
	if d.err == nil {
		n, d.err = d.r.Read(p)
	}
	if d.err != nil && !errors.Is(d.err, io.EOF) {
		return n, fmt.Errorf("decoding Content-Encoding %s: %w", strings.Join(d.encodings, ", "), d.err)
	}
	return n, d.err
}

func (d *decodingReader) start() (err error) {
	if len(d.encodings) > maxEncodings {
		return fmt.Errorf("at most %d encodings are supported", maxEncodings)
	}
	for _, encoding := range slices.Backward(d.encodings) {
		if d.r, err = newDecoder(bufio.NewReaderSize(d.r, 64<<10), encoding); err != nil {
			return err
		}
	}
	return nil
}

func newDecoder(r *bufio.Reader, encoding string) (io.Reader, error) {
	head, err := r.Peek(max(compress.HeadBytes, compress.WindowHeadBytes))
	if len(head) == 0 || err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	switch encoding {
	case "br":
		const maxBrotliWindow = 16 << 20
		return brotli.NewReader(r), scan.ClaimMemory("decompression window", maxBrotliWindow)
	case "deflate": // the standard requires a zlib header, which some servers omit
		if len(head) > 1 && head[0]&0x0f == 8 && (int(head[0])<<8|int(head[1]))%31 == 0 {
			return zlib.NewReader(r)
		}
		return flate.NewReader(r), nil
	}
	kind := compress.Detect(head)
	if kind == "" { // the body is mislabeled, or a proxy has already decoded it
		return r, nil
	}
	if err := compress.ClaimWindow(kind, head); err != nil {
		return nil, err
	}
	decoded, _, err := compress.Reader(r, kind, 1) // a synchronous decoder needs no cleanup
	return decoded, err
}
