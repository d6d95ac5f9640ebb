package csv

import (
	"bytes"
	"unicode/utf8"

	"github.com/rainsql/rainsql/connect/csv/layout"
	"github.com/rainsql/rainsql/connect/scan"
)

// encodingAfterHead detects the encoding of a file that starts with valid UTF-8 but has invalid
// UTF-8 later. It examines the first few invalid lines. If the file also contains non-ASCII UTF-8,
// the result is Windows-1252, because the decoder for that encoding accepts UTF-8 too.
func encodingAfterHead(in scan.Input, from int64) (layout.Encoding, error) {
	const piece = 256 << 10
	if in.Size() < 0 { // a stream can be read only once
		return layout.Windows1252, nil
	}
	plain := true
	for at := from; ; {
		text, eof, err := scan.ReadHead(in, at, piece)
		if err != nil {
			return layout.Unknown, err
		}
		if end := bytes.LastIndexByte(text, '\n') + 1; end > 0 && !eof {
			text = text[:end]
		}
		if e, _ := layout.EncodingOf(text, eof); e != layout.UTF8 {
			if plain && e != layout.Unknown {
				return e, nil
			}
			return layout.Windows1252, nil
		}
		if eof || len(text) == 0 {
			return layout.UTF8, nil
		}
		plain = plain && bytes.IndexFunc(text, func(r rune) bool { return r >= utf8.RuneSelf }) < 0
		at += int64(len(text))
	}
}
