package json

import (
	"fmt"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
)

// Encoder writes each row as a JSON object on its own line. For the json format, it wraps the
// objects in an array. It implements write.Encoder and write.Footer.
type Encoder struct {
	keys     [][]byte // quoted keys, each followed by a colon
	optional []bool   // columns whose key is omitted if the value is NULL
	array    bool
	any      bool // a row has been written
}

// NewEncoder returns an encoder for the json or jsonl format. Column names become keys, so they
// must be unique. For the columns listed in the argument named optional, the key is omitted if the
// value is NULL.
func NewEncoder(format string, schema types.Schema, optional []string) (*Encoder, error) {
	e := &Encoder{array: format == "json"}
	seen := map[string]bool{}
	for _, f := range schema {
		if seen[f.Name] {
			return nil, &connect.Error{
				Msg:  fmt.Sprintf("%s cannot store two columns named %q", format, f.Name),
				Hint: "RENAME one of them, or write csv",
			}
		}
		seen[f.Name] = true
		e.keys = append(e.keys, append(text.AppendJSONString(nil, f.Name), ':'))
		e.optional = append(e.optional, slices.Contains(optional, f.Name))
	}
	return e, nil
}

// Header opens the array, if there is one.
func (e *Encoder) Header(dst []byte) []byte {
	if e.array {
		return append(dst, '[')
	}
	return dst
}

// Footer closes the array, if there is one.
func (e *Encoder) Footer(dst []byte) []byte {
	if e.array {
		return append(dst, "\n]\n"...)
	}
	return dst
}

// Row returns a function that appends row i of cols to dst.
func (e *Encoder) Row(cols []arrow.Array) (func(dst []byte, i int) ([]byte, error), error) {
	return func(dst []byte, i int) ([]byte, error) {
		dst = append(e.appendSeparator(dst), '{')
		first := len(dst)
		for c, col := range cols {
			if e.optional[c] && col.IsNull(i) {
				continue
			}
			if len(dst) > first {
				dst = append(dst, ',')
			}
			dst = text.AppendJSON(append(dst, e.keys[c]...), col, i)
		}
		if e.array {
			return append(dst, '}'), nil
		}
		return append(dst, '}', '\n'), nil
	}, nil
}

func (e *Encoder) appendSeparator(dst []byte) []byte {
	if !e.array {
		return dst
	}
	if e.any {
		dst = append(dst, ',')
	}
	e.any = true
	return append(dst, '\n')
}
