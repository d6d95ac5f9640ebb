package csv

import (
	"bytes"
	"strconv"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/csv/layout"
	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// Encoder writes rows as CSV or TSV. It implements write.Encoder.
type Encoder struct {
	dialect
	schema  types.Schema
	special [256]bool // bytes that force a field to be quoted
	scanner specialBytes

	escapeFormulas bool
	bom, crlf      bool
}

// NewEncoder returns an encoder for the given format, which is "csv" or "tsv". The header,
// delimiter, quote and null options have the same meaning as for reading.
func NewEncoder(format string, schema types.Schema, o connect.Options) (*Encoder, error) {
	d, err := newDialect(format, o)
	if err != nil {
		return nil, &connect.Error{Msg: err.Error()}
	}
	if d.sep == layout.None && len(schema) > 1 {
		return nil, &connect.Error{
			Msg:  "delimiter = '' requires a single column, but the output has " + strconv.Itoa(len(schema)),
			Hint: "specify a delimiter character",
		}
	}
	if o.EscapeFormulas && len(o.Key) > 0 {
		return nil, &connect.Error{
			Msg:  "escape_formulas cannot be combined with key, because escaped keys would not match the new rows",
			Hint: "upsert without escape_formulas, then export the table to a second file with it",
		}
	}
	e := &Encoder{dialect: d, schema: schema, escapeFormulas: o.EscapeFormulas, bom: o.BOM, crlf: o.CRLF}
	for _, c := range []byte{d.sep, '\n', '\r'} {
		e.special[c] = true
	}
	if d.quoting {
		e.special[d.quote], e.special[0] = true, true // an unquoted NUL would make the file look binary
	}
	e.scanner = newSpecialBytes(d)
	return e, nil
}

// Header appends the header line, if one is enabled.
func (e *Encoder) Header(dst []byte) []byte {
	if e.bom {
		dst = append(dst, "\ufeff"...)
	}
	if !e.header || len(e.schema) == 0 {
		return dst
	}
	for i, f := range e.schema {
		if i > 0 {
			dst = append(dst, e.sep)
		}
		name, quote := []byte(f.Name), false
		if e.escapeFormulas {
			name, quote = escapeFormula(name)
		}
		if (quote || e.needsQuotes(name)) && e.quoting {
			dst = e.appendQuoted(dst, name)
		} else {
			dst = append(dst, name...)
		}
	}
	return e.endLine(dst)
}

func (e *Encoder) endLine(dst []byte) []byte {
	if e.crlf {
		dst = append(dst, '\r')
	}
	return append(dst, '\n')
}

// encodedColumn is the encoder's view of a column.
type encodedColumn struct {
	col  arrow.Array
	null vec.Validity
	text *vec.StringReader // set for STRING columns that can be copied verbatim
	ints []int64           // set for INT columns whose values never need quotes
	bare bool              // values never need quotes

	escape bool // the values are user text, in which spreadsheet formulas must be escaped
}

// Row returns a function that appends row i of cols to dst.
func (e *Encoder) Row(cols []arrow.Array) (func(dst []byte, i int) ([]byte, error), error) {
	fields := make([]encodedColumn, len(cols))
	for c, col := range cols {
		fields[c] = encodedColumn{col: col, null: vec.ValidityOf(col), bare: e.needsNoQuotes(e.schema[c].Type)}
		kind := e.schema[c].Type.Kind
		fields[c].escape = e.escapeFormulas && (kind == types.String || kind == types.Bytes || kind == types.Json)
		if kind == types.String && !e.escapeFormulas {
			r := vec.Strings(col)
			fields[c].text = &r
		}
		if ints, ok := col.(*array.Int64); ok && fields[c].bare {
			fields[c].ints = ints.Int64Values()
		}
	}
	var scratch []byte
	return func(dst []byte, i int) ([]byte, error) {
		for c := range fields {
			f := &fields[c]
			if c > 0 {
				dst = append(dst, e.sep)
			}
			var v []byte
			switch {
			case f.null.Null(i):
				dst = append(dst, e.null...)
				continue
			case f.ints != nil:
				dst = text.AppendInt(dst, f.ints[i])
				continue
			case f.bare:
				dst = text.AppendValue(dst, f.col, i)
				continue
			case f.text != nil:
				var done bool
				if dst, done = e.scanner.appendPlain(dst, f.text, i); done {
					continue
				}
				v = f.text.At(i)
			default:
				scratch = text.AppendValue(scratch[:0], f.col, i)
				v = scratch
			}
			quote := false
			if f.escape {
				v, quote = escapeFormula(v)
			}
			if (!quote || !e.quoting) && !e.needsQuotes(v) {
				dst = append(dst, v...)
				continue
			}
			if !e.quoting {
				if len(v) == 0 {
					continue
				}
				return dst, &connect.Error{
					Column: e.schema[c].Name, Msg: "a value contains the delimiter or a newline and must be quoted",
					Hint: "remove quote = '', or choose another delimiter",
				}
			}
			dst = e.appendQuoted(dst, v)
		}
		return e.endLine(dst), nil
	}, nil
}

// needsNoQuotes reports whether values of type t never need quoting. This is true for booleans,
// numbers, dates and timestamps, unless the dialect has a NULL string or its delimiter or quote
// character can appear in such values.
func (e *Encoder) needsNoQuotes(t types.Type) bool {
	switch t.Kind {
	case types.Bool, types.Int8, types.Int16, types.Int32, types.Int64, types.Float32, types.Float64, types.Decimal,
		types.Date, types.Timestamp, types.Datetime:
	default:
		return false
	}
	for _, c := range []byte("0123456789+-.:TZaefilnrstu") {
		if e.special[c] {
			return false
		}
	}
	return len(e.null) == 0
}

// needsQuotes reports whether a field must be quoted to be read back unchanged.
func (e *Encoder) needsQuotes(b []byte) bool {
	if len(b) == 0 || e.null != nil && bytes.Equal(b, e.null) {
		return true
	}
	for _, c := range b {
		if e.special[c] {
			return true
		}
	}
	return false
}

func (e *Encoder) appendQuoted(dst, b []byte) []byte {
	dst = append(dst, e.quote)
	for {
		i := bytes.IndexByte(b, e.quote)
		if i < 0 {
			break
		}
		dst = append(append(dst, b[:i+1]...), e.quote)
		b = b[i+1:]
	}
	return append(append(dst, b...), e.quote)
}
