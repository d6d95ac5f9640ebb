// Package csv reads and writes delimited text such as CSV and TSV.
//
// The reader is optimized for speed. It first classifies a chunk, 64 bytes at a time, into bit
// masks of separators, newlines and quotes. A prefix sum over the quotes masks out the separators
// and newlines inside quoted fields. It then walks the rows using the masks and touches only the
// requested fields.
package csv

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/csv/layout"
)

// dialect describes how a file separates and quotes its fields.
type dialect struct {
	sep     byte
	quote   byte // used only if quoting is enabled
	quoting bool
	header  bool
	null    []byte // unquoted text that means NULL, in addition to an empty field
	policy  connect.OnError
	skip    int    // number of lines before the header or first row; set when a detected layout is reused
	spare   int    // number of surplus fields in each row, which do not map to columns
	odd     error  // cause to attach to errors for misplaced quotes; nil if there is no fallback reader
	other   string // the likely delimiter if the first row has only one field; used in error messages
}

// newDialect builds a dialect from the options. The format is "csv" or "tsv".
func newDialect(format string, o connect.Options) (dialect, error) {
	d := dialect{sep: ',', quote: '"', quoting: true, header: o.Header == nil || *o.Header}
	if format == "tsv" {
		d.sep = '\t'
	}
	if o.Delimiter != nil {
		switch v := *o.Delimiter; {
		case v == `\t`:
			d.sep = '\t'
		case v == "":
			d.sep = layout.None
		case len(v) == 1:
			d.sep = v[0]
		default:
			return d, fmt.Errorf("delimiter = '%s' is not a single byte: use one character, '\\t', "+
				"or '' for a single column", v)
		}
	}
	if o.Quote != nil {
		switch v := *o.Quote; len(v) {
		case 0:
			d.quoting = false
		case 1:
			d.quote = v[0]
		default:
			return d, fmt.Errorf("quote = '%s' is not a single byte: use one character, or '' for none", v)
		}
	}
	if o.Reading != nil && o.Reading.Written != nil {
		d.setLayout(o.Reading.Written)
	}
	for _, c := range []byte{d.sep, d.quote} {
		if c == '\n' || c == '\r' || c == 0 {
			return d, fmt.Errorf("the delimiter and the quote cannot be a newline or NUL")
		}
	}
	if d.quoting && d.sep == d.quote {
		return d, fmt.Errorf("delimiter and quote are both '%c': they must differ", d.sep)
	}
	if o.Null != nil && *o.Null != "" {
		d.null = []byte(*o.Null)
	}
	var err error
	d.policy, err = o.ErrorPolicy()
	return d, err
}

// setLayout applies a previously detected layout, which already reflects the options.
func (d *dialect) setLayout(w *connect.TextLayout) {
	if w.Delimiter != "" {
		d.sep = w.Delimiter[0]
	}
	if d.quoting = w.Quote != ""; d.quoting {
		d.quote = w.Quote[0]
	}
	d.header, d.skip = w.Header, w.Skip
}

// strayQuoteHint returns the hint for a misplaced quote. If the layout was detected, the hint
// suggests the escape option. Setting that option selects the fallback reader, which accepts such
// quotes. This works even if the escape character equals the quote character.
func (d *dialect) strayQuoteHint() string {
	if d.odd != nil {
		return "escape = '" + strings.ReplaceAll(string(rune(d.quote)), "'", "''") +
			"' would read such quotes as literal characters"
	}
	return "double any quote inside a quoted field, or use quote = '' to disable quoting"
}

// parseSingleByte parses an option whose value is one character or empty.
func parseSingleByte(name string, v *string) (byte, error) {
	switch {
	case v == nil || *v == "":
		return 0, nil
	case len(*v) == 1 && (*v)[0] != '\n' && (*v)[0] != '\r':
		return (*v)[0], nil
	}
	return 0, fmt.Errorf("%s = '%s' is not a single byte: use one character, or '' for none", name, *v)
}

// unescape appends src to dst, replacing each doubled quote with a single one.
func (d *dialect) unescape(dst, src []byte) []byte {
	for {
		i := bytes.IndexByte(src, d.quote)
		if i < 0 || i+1 >= len(src) {
			return append(dst, src...)
		}
		dst = append(dst, src[:i+1]...)
		src = src[i+2:]
	}
}
