package prepared

import (
	"context"
	"encoding/hex"
	"strings"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
)

// A Value is a parameter value in a form that can be serialized. The zero value is NULL.
type Value struct {
	// Type is the name of a SQL type. A STRING is converted to the type that its context requires,
	// as a string literal is.
	Type string `pb:"1"`
	// Data is text that can be cast to Type, or the bytes themselves if Type is BYTES.
	Data []byte `pb:"2"`
}

// Of returns the value of the given type that has the given text.
func Of(t types.Type, text string) Value { return Value{t.String(), []byte(text)} }

func (v Value) constant(ctx context.Context) (*expr.Literal, error) {
	if v.Type == "" {
		return expr.Null(types.NULL), nil
	}
	t, err := types.Parse(v.Type)
	if err != nil {
		return nil, err
	}
	if t.Kind == types.Bytes {
		return &expr.Literal{Value: append([]byte{}, v.Data...), T: t}, nil
	}
	cast, err := expr.NewCast(expr.Constant(string(v.Data)), t, false)
	if err != nil {
		return nil, err
	}
	folded, err := expr.Fold(ctx, cast)
	if err != nil {
		return nil, err
	}
	if constant, ok := folded.(*expr.Literal); ok {
		return constant, nil
	}
	return nil, errkind.InvalidText.Errorf("parameter value %q is not a valid %s", v.Data, t)
}

// source returns SQL text for a value whose type is t.
func (v Value) source(t types.Type) string {
	quoted := "'" + strings.ReplaceAll(string(v.Data), "'", "''") + "'"
	switch {
	case t.Kind == types.Null:
		return " NULL "
	case t.IsPlainString():
		return " " + quoted + " "
	case t.Kind == types.Bytes:
		return " unhex('" + hex.EncodeToString(v.Data) + "')"
	}
	return " CAST(" + quoted + " AS " + t.String() + ")"
}

// Size returns an upper bound on the bytes of text and values after Bind.
func (t *Template) Size(values []Value) (n int64) {
	const overhead = 64
	for _, part := range t.parts {
		n += int64(len(part))
	}
	for _, v := range values {
		n += int64(len(v.Data))
	}
	for _, index := range t.indexes {
		if n += overhead; t.defines {
			n += 2 * int64(len(values[index].Data))
		}
	}
	return n
}

// Bind sets the parameters in a session and returns the script to run in it. The caller must pass
// Len values. Values become part of the text only in a script that defines a view, a function or a
// job, because the definition outlives the parameters.
func (t *Template) Bind(ctx context.Context, s *engine.Session, values []Value) (string, error) {
	text, names := t.Unbound()
	var sources []string
	for i, v := range values {
		constant, err := v.constant(ctx)
		if err != nil {
			return "", err
		}
		if t.defines {
			sources = append(sources, v.source(constant.T))
			continue
		}
		s.SetParam(names[i], string(v.Data)) // for paths, options and LIMIT
		if !constant.T.IsPlainString() {
			s.SetTypedParam(names[i], constant)
		}
	}
	if t.defines {
		return t.substitute(sources), nil
	}
	return text, nil
}
