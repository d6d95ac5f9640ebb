package xlsx

import (
	"bufio"
	"encoding/xml"
	"errors"
	"io"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf16"
)

// decoder reads the XML tokens of one part of a workbook. Package encoding/xml enforces no limits,
// so the decoder limits the token size and the nesting depth while reading.
type decoder struct {
	xml        *xml.Decoder
	in         *tokenLimiter
	attributes []xml.Attr // attributes of the last start element
	open       []int      // cumulative size of the start tags of the open elements
}

func newDecoder(r io.Reader) *decoder {
	in := &tokenLimiter{Reader: bufio.NewReader(r)}
	return &decoder{xml: xml.NewDecoder(in), in: in}
}

// Token implements xml.TokenReader.
func (d *decoder) Token() (xml.Token, error) {
	d.in.start, d.in.inTag = d.xml.InputOffset(), false
	t, err := d.xml.Token()
	switch t.(type) {
	case xml.StartElement:
		bytes := d.tokenBytes()
		if len(d.open) > 0 {
			bytes += d.open[len(d.open)-1] // the names and namespaces of open elements stay in memory
		}
		if d.open = append(d.open, bytes); len(d.open) > maxDepth {
			return nil, limitError("XML elements are nested more than %d levels deep", maxDepth)
		}
		if bytes > maxTagBytes {
			return nil, longTagError()
		}
	case xml.EndElement:
		d.open = d.open[:len(d.open)-1]
	}
	return t, err
}

// tokenBytes returns the size of the last token in the XML.
func (d *decoder) tokenBytes() int { return int(d.xml.InputOffset() - d.in.start) }

// tokenLimiter fails as soon as the current token is too long. It relies on encoding/xml reading
// one byte at a time.
type tokenLimiter struct {
	*bufio.Reader
	offset   int64
	start    int64 // offset of the current token
	previous byte
	inTag    bool // set inside a tag; tags have a lower limit because attributes use much more memory
}

// ReadByte implements io.ByteReader.
func (l *tokenLimiter) ReadByte() (byte, error) {
	b, err := l.Reader.ReadByte()
	if err != nil {
		return 0, err
	}
	switch n := l.offset - l.start; {
	case n == 1:
		l.inTag = l.previous == '<' && b != '!' // comments and CDATA count as text
	case n <= maxTagBytes:
	case l.inTag:
		return 0, longTagError()
	case n > maxRowBytes:
		return 0, longTextError()
	}
	l.offset, l.previous = l.offset+1, b
	return b, nil
}

func longTagError() error {
	return limitError("an XML tag and its parent tags are longer than %d MB", maxTagBytes>>20)
}

func longTextError() error {
	return limitError("a cell value or other XML text is longer than %d MB", maxRowBytes>>20)
}

// nextStart returns the local name of the next start element.
func (d *decoder) nextStart() (string, error) {
	for {
		name, start, err := d.next()
		if err != nil || start {
			return name, err
		}
	}
}

// next returns the local name of the next start or end element.
func (d *decoder) next() (name string, start bool, err error) {
	for {
		t, err := d.Token()
		if err != nil {
			return "", false, err
		}
		switch t := t.(type) {
		case xml.StartElement:
			d.attributes = t.Attr
			return t.Name.Local, true, nil
		case xml.EndElement:
			return t.Name.Local, false, nil
		}
	}
}

func (d *decoder) attribute(name string) string {
	for _, a := range d.attributes {
		if a.Name.Local == name {
			return a.Value
		}
	}
	return ""
}

// content holds the contents of a cell or a shared string.
type content struct {
	value   string // contents of <v>
	text    string // concatenated <t> runs, excluding phonetic guides
	inline  bool   // a <t> or <is> element is present
	formula bool
}

// content reads the rest of an element whose start tag was the last token.
func (d *decoder) content(element string) (c content, err error) {
	var value, text strings.Builder
	var into *strings.Builder
	phonetic := false
	for {
		t, err := d.Token()
		if err != nil {
			return c, truncated(err)
		}
		switch t := t.(type) {
		case xml.StartElement:
			into = nil
			switch t.Name.Local {
			case "v":
				into = &value
			case "t":
				into, c.inline = &text, true
			case "is":
				c.inline = true
			case "f":
				c.formula = true
			case "rPh":
				phonetic = true
			}
		case xml.EndElement:
			if t.Name.Local == element {
				c.value, c.text = unescapeText(value.String()), unescapeText(text.String())
				return c, nil
			}
			into, phonetic = nil, phonetic && t.Name.Local != "rPh"
		case xml.CharData:
			if into != nil && !phonetic {
				if value.Len()+text.Len()+len(t) > maxRowBytes {
					return c, longTextError()
				}
				into.Write(t)
			}
		}
	}
}

func truncated(err error) error {
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}

// unescapeText decodes _xHHHH_, the escape for characters that XML does not allow.
func unescapeText(text string) string {
	if !strings.Contains(text, "_x") {
		return text
	}
	var out strings.Builder
	for text != "" {
		r, ok := escapedRune(text)
		if !ok {
			out.WriteByte(text[0])
			text = text[1:]
			continue
		}
		text = text[escapeLength:]
		if low, ok := escapedRune(text); ok && utf16.DecodeRune(r, low) != unicode.ReplacementChar {
			r, text = utf16.DecodeRune(r, low), text[escapeLength:]
		}
		out.WriteRune(r)
	}
	return out.String()
}

const escapeLength = len("_xHHHH_")

// escapedRune returns the UTF-16 code unit of the escape at the start of the text, if there is one.
func escapedRune(text string) (rune, bool) {
	if len(text) < escapeLength || text[0] != '_' || text[1] != 'x' || text[6] != '_' {
		return 0, false
	}
	code, err := strconv.ParseUint(text[2:6], 16, 16)
	return rune(code), err == nil
}
