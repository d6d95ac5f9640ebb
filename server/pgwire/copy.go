package pgwire

import (
	"bytes"
	"context"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/rainsql/rainsql/expr/types"
)

// copyOptions holds the options of a COPY statement.
type copyOptions struct {
	format                         string // text, csv or binary
	delimiter, null, quote, escape string
	header                         bool
	forceAll                       bool // FORCE_QUOTE *
	force                          map[string]bool
}

// copySource is the source or target of a COPY: either a table, or a query in the token range
// [from, to).
type copySource struct {
	from, to       int
	table, columns string // as written in the query; columns may be "*"
	sent           string // the full text sent by the client
	at             int    // offset of the table name in the text that the client sent
}

// selection returns a query that selects the table's rows.
func (s *copySource) selection() *engineText {
	return &engineText{sql: "SELECT " + s.columns + " FROM " + s.table, sent: s.sent, from: s.at, replaced: true}
}

// planCopy plans COPY … TO STDOUT and COPY … FROM STDIN. The engine handles COPY to and from files.
func (c *client) planCopy(w *words) (*plan, error) {
	if !w.accept("COPY") {
		return nil, nil
	}
	source := w.copySource()
	isIn := source.table != "" && w.accept("FROM")
	if isIn && !w.accept("STDIN") || !isIn && !(w.accept("TO") && w.accept("STDOUT")) {
		return nil, nil
	}
	o, err := w.copyOptions()
	if err != nil {
		return nil, err
	}
	if isIn {
		return &plan{begin: func([]parameter) (action, error) { return &copyIn{c, source, *o}, nil }}, nil
	}
	p := &plan{text: source.selection(), kind: kind{rows: true, pure: true, counted: true}}
	if source.table == "" {
		if p, err = c.planQuery(&words{statement: w.statement, at: source.from}, source.to); err != nil {
			return nil, err
		}
	}
	if !p.kind.rows {
		return nil, newError(syntaxError, "", "COPY requires a query that returns rows")
	}
	k := p.kind
	p.kind = kind{}
	p.begin = func(params []parameter) (action, error) {
		return &copyOut{query{client: c, text: p.text, params: params, kind: k}, *o}, nil
	}
	return p, nil
}

// copySource parses the query or table after COPY.
func (w *words) copySource() copySource {
	s := copySource{from: w.at, columns: "*", sent: w.text, at: w.tokens[w.at].Pos.Offset}
	if !w.is("(") {
		for !w.done() && !w.is("(", "TO", "FROM") {
			w.at++
		}
		s.table = w.textOf(s.from, w.at)
		if w.accept("(") {
			begin := w.at
			for !w.done() && !w.is(")") {
				w.at++
			}
			s.columns = w.textOf(begin, w.at)
			w.accept(")")
		}
		return s
	}
	s.from++
	for depth := 0; !w.done(); w.at++ {
		if w.is("(") {
			depth++
		} else if w.is(")") {
			if depth--; depth == 0 {
				break
			}
		}
	}
	s.to = w.at
	w.accept(")")
	return s
}

func (w *words) textOf(from, to int) string {
	return strings.TrimSpace(w.text[w.tokens[from].Pos.Offset:w.tokens[to].Pos.Offset])
}

// copyOptions parses both forms of the options: WITH (FORMAT csv, HEADER) and WITH CSV HEADER.
func (w *words) copyOptions() (*copyOptions, error) {
	w.accept("WITH")
	o := &copyOptions{format: "text", force: map[string]bool{}}
	isList := w.accept("(")
	for !w.done() && !(isList && w.is(")")) {
		name := strings.ToUpper(w.tokens[w.at].Value)
		w.at++
		if err := w.copyOption(o, name); err != nil {
			return nil, err
		}
		if isList && !w.accept(",") && !w.is(")") {
			return nil, w.fail("")
		}
	}
	if isList && !w.accept(")") {
		return nil, w.fail("")
	}
	return o, o.complete(w)
}

func (w *words) copyOption(o *copyOptions, name string) error {
	text := func(to *string) error {
		w.accept("AS")
		v, ok := w.value()
		if !ok {
			return w.fail("")
		}
		*to = v
		return nil
	}
	switch name {
	case "FORMAT":
		return text(&o.format)
	case "CSV", "BINARY", "TEXT":
		o.format = strings.ToLower(name)
	case "DELIMITER", "DELIMITERS":
		return text(&o.delimiter)
	case "NULL":
		if err := text(&o.null); err != nil {
			return err
		}
		o.null = "=" + o.null // the prefix distinguishes an empty value from an unset one
	case "QUOTE":
		return text(&o.quote)
	case "ESCAPE":
		return text(&o.escape)
	case "ENCODING":
		var encoding string
		if err := text(&encoding); err != nil {
			return err
		}
		_, err := checkValue("client_encoding", encoding)
		return err
	case "FREEZE":
		w.accept("TRUE", "ON", "1")
	case "HEADER":
		o.header = !w.accept("FALSE", "OFF", "0")
		w.accept("TRUE", "ON", "1")
	case "FORCE", "FORCE_QUOTE":
		if name == "FORCE" && !w.accept("QUOTE") {
			return w.fail("")
		}
		if o.forceAll = w.accept("*"); o.forceAll {
			return nil
		}
		inBrackets := w.accept("(")
		for {
			v, ok := w.value()
			if !ok {
				return w.fail("")
			}
			o.force[strings.ToLower(v)] = true
			if !w.accept(",") {
				break
			}
		}
		if inBrackets && !w.accept(")") {
			return w.fail("")
		}
	default:
		w.at--
		return w.fail("the supported options are FORMAT, HEADER, DELIMITER, NULL, QUOTE, ESCAPE, " +
			"FORCE_QUOTE and ENCODING")
	}
	return nil
}

// complete fills in defaults and validates the options.
func (o *copyOptions) complete(w *words) error {
	o.format = strings.ToLower(o.format)
	delimiter, null := "\t", `\N`
	switch o.format {
	case "text":
		if o.quote != "" || o.escape != "" || o.forceAll || len(o.force) > 0 {
			return newError(featureNotSupported, "", "COPY quote and escape are available only in CSV mode")
		}
	case "csv":
		delimiter, null = ",", ""
	case "binary":
		if o.header || o.delimiter != "" || o.null != "" {
			return newError(syntaxError, "", "cannot specify HEADER, DELIMITER or NULL in BINARY mode")
		}
	default:
		return newError(invalidParameterValue, "use text, csv or binary", "COPY format %q not recognized", o.format)
	}
	if o.delimiter == "" {
		o.delimiter = delimiter
	}
	if v, isSet := strings.CutPrefix(o.null, "="); isSet {
		null = v
	}
	o.null = null
	if o.quote == "" {
		o.quote = `"`
	}
	if o.escape == "" {
		o.escape = o.quote
	}
	if len(o.delimiter) != 1 || len(o.quote) != 1 || len(o.escape) != 1 || strings.ContainsAny(o.delimiter, "\r\n") {
		return newError(featureNotSupported, "",
			"COPY delimiter, quote and escape must each be a single one-byte character")
	}
	return nil
}

// copyOut is the action for COPY … TO STDOUT.
type copyOut struct {
	query
	options copyOptions
}

// describe implements action. COPY data is not a result set.
func (*copyOut) describe(context.Context) (types.Schema, bool, error) { return nil, false, nil }

// binaryHeader starts binary COPY data. It holds the signature, the flags and a zero extension
// length. Clients expect it in the same message as the first row or, if there are no rows, the
// trailer.
const binaryHeader = "PGCOPY\n\xff\r\n\x00\x00\x00\x00\x00\x00\x00\x00\x00"

// execute implements action.
func (q *copyOut) execute(ctx context.Context, _ delivery) (string, bool, error) {
	c := q.client
	columns, _, err := q.start(ctx)
	if err != nil {
		return "", false, err
	}
	isBinary := q.options.format == "binary"
	hello := &pgproto3.CopyOutResponse{ColumnFormatCodes: make([]uint16, len(columns))}
	begun := false
	format := rowFormat{write: q.options.writer(columns, &begun)}
	if isBinary {
		hello.OverallFormat, format.formats = 1, []int16{1}
		for i := range columns {
			hello.ColumnFormatCodes[i] = 1
		}
	}
	c.send(hello)
	if q.options.header {
		c.send(&pgproto3.CopyData{Data: q.options.appendHeader(nil, columns)})
	}
	n, _, err := c.sendRows(ctx, q.result, 0, format)
	if err != nil {
		return "", false, err
	}
	if isBinary {
		end := []byte{0xff, 0xff}
		if !begun {
			end = append([]byte(binaryHeader), end...)
		}
		c.send(&pgproto3.CopyData{Data: end})
	}
	c.send(&pgproto3.CopyDone{})
	c.sendNotices(q.result)
	return fmt.Sprint("COPY ", n), false, nil
}

// writer returns a function that appends a row as a CopyData message. In binary format, the
// returned function also writes the header before the first row, and records that in *begun.
func (o *copyOptions) writer(columns types.Schema, begun *bool) writer {
	var scratch []byte
	forced := make([]bool, len(columns))
	for i, c := range columns {
		forced[i] = o.forceAll || o.force[strings.ToLower(c.Name)]
	}
	return func(dst []byte, values []columnValues, row int) ([]byte, error) {
		start := len(dst)
		dst = append(dst, 'd', 0, 0, 0, 0)
		if o.format == "binary" {
			if !*begun {
				dst, *begun = append(dst, binaryHeader...), true
			}
			return finishRow(appendValues(dst, values, row), start)
		}
		for i := range values {
			if i > 0 {
				dst = append(dst, o.delimiter...)
			}
			if values[i].isNull(row) {
				dst = append(dst, o.null...)
				continue
			}
			scratch = values[i].append(scratch[:0], row)
			if o.format == "csv" {
				dst = o.appendField(dst, scratch, forced[i], len(values) == 1)
			} else {
				dst = o.appendEscaped(dst, scratch)
			}
		}
		return finishRow(append(dst, '\n'), start)
	}
}

func (o *copyOptions) appendHeader(dst []byte, columns types.Schema) []byte {
	for i, c := range columns {
		if i > 0 {
			dst = append(dst, o.delimiter...)
		}
		if o.format == "csv" {
			dst = o.appendField(dst, []byte(c.Name), false, len(columns) == 1)
		} else {
			dst = o.appendEscaped(dst, []byte(c.Name))
		}
	}
	return append(dst, '\n')
}

// appendField appends a CSV field, quoting it if necessary.
func (o *copyOptions) appendField(dst, v []byte, force, alone bool) []byte {
	if !force && string(v) != o.null && !bytes.ContainsAny(v, o.delimiter+o.quote+"\r\n") &&
		!(alone && string(v) == `\.`) {
		return append(dst, v...)
	}
	dst = append(dst, o.quote...)
	for _, c := range v {
		if c == o.quote[0] || c == o.escape[0] {
			dst = append(dst, o.escape...)
		}
		dst = append(dst, c)
	}
	return append(dst, o.quote...)
}

// escapeOf returns the letter of the backslash escape for c, or 0 if c needs no escape.
func escapeOf(c byte) byte {
	switch c {
	case '\b':
		return 'b'
	case '\f':
		return 'f'
	case '\n':
		return 'n'
	case '\r':
		return 'r'
	case '\t':
		return 't'
	case '\v':
		return 'v'
	case '\\':
		return '\\'
	}
	return 0
}

// appendEscaped appends a field in COPY's text format.
func (o *copyOptions) appendEscaped(dst, v []byte) []byte {
	done := 0
	for i, c := range v {
		if c >= ' ' && c != '\\' && c != o.delimiter[0] {
			continue
		}
		letter := escapeOf(c)
		if letter == 0 && c == o.delimiter[0] {
			letter = c
		}
		if letter != 0 {
			dst = append(append(dst, v[done:i]...), '\\', letter)
			done = i + 1
		}
	}
	return append(dst, v[done:]...)
}
