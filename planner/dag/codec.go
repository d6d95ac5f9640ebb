package dag

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"

	"github.com/rainsql/rainsql/expr"
)

// Version is the version of the wire format. Decode rejects any other version.
const Version = 1

// MaxWireBytes is the maximum size of an encoded graph that Decode accepts.
const MaxWireBytes = 64 << 20

// operatorType is an entry of operatorTypes.
type operatorType struct {
	name   string // name in the wire format; must never change
	inputs int
	spec   Spec // nil pointer of the spec's type
}

const oneOrMore = -1 // value of operatorType.inputs for a variadic operator

// typeOf returns the operatorTypes entry for s, or nil.
func typeOf(s Spec) *operatorType {
	for i := range operatorTypes {
		if reflect.TypeOf(operatorTypes[i].spec) == reflect.TypeOf(s) {
			return &operatorTypes[i]
		}
	}
	return nil
}

// Name returns the name of a spec as used in the wire format and in EXPLAIN.
func Name(s Spec) string {
	if t := typeOf(s); t != nil {
		return t.name
	}
	return fmt.Sprintf("%T", s)
}

type wireGraph struct {
	Version int `json:"version"`
	*Graph
}

// Encode returns the wire format of a graph, which is JSON. Equal graphs have identical encodings.
func Encode(g *Graph) ([]byte, error) {
	return json.Marshal(wireGraph{Version: Version, Graph: g})
}

// Decode parses and validates a graph, so that running it cannot encounter an unknown column, type
// or function. It returns an error for malformed input.
func Decode(b []byte) (*Graph, error) {
	if len(b) > MaxWireBytes {
		return nil, fmt.Errorf("plan of %d bytes exceeds the limit of %d", len(b), MaxWireBytes)
	}
	w := wireGraph{Graph: &Graph{}}
	if err := decodeStrictly(b, &w); err != nil {
		return nil, fmt.Errorf("not a plan: %w", err)
	}
	if w.Version != Version {
		return nil, fmt.Errorf("plan has version %d, but this binary only supports version %d", w.Version, Version)
	}
	if w.Graph == nil {
		return nil, fmt.Errorf("not a plan: it is empty")
	}
	if err := w.Check(); err != nil {
		return nil, fmt.Errorf("not a plan: %w", err)
	}
	return w.Graph, nil
}

func decodeStrictly(b []byte, target any) error {
	d := json.NewDecoder(bytes.NewReader(b))
	d.DisallowUnknownFields()
	if err := d.Decode(target); err != nil {
		return err
	}
	if d.More() {
		return fmt.Errorf("unexpected trailing data")
	}
	return nil
}

type wireOp struct {
	Op     string          `json:"op"`
	Inputs []int           `json:"inputs,omitempty"`
	Spec   json.RawMessage `json:"spec"`
}

// MarshalJSON implements json.Marshaler.
func (o Op) MarshalJSON() ([]byte, error) {
	spec, err := json.Marshal(o.Spec)
	if err != nil {
		return nil, err
	}
	return json.Marshal(wireOp{Op: Name(o.Spec), Inputs: o.Inputs, Spec: spec})
}

// UnmarshalJSON implements json.Unmarshaler.
func (o *Op) UnmarshalJSON(b []byte) error {
	var w wireOp
	if err := decodeStrictly(b, &w); err != nil {
		return err
	}
	i := slices.IndexFunc(operatorTypes, func(t operatorType) bool { return t.name == w.Op })
	if i < 0 {
		return fmt.Errorf("unknown operator %q", w.Op)
	}
	o.Spec, o.Inputs = reflect.New(reflect.TypeOf(operatorTypes[i].spec).Elem()).Interface().(Spec), w.Inputs
	if len(w.Spec) == 0 {
		return fmt.Errorf("operator %q has no spec", w.Op)
	}
	return decodeStrictly(w.Spec, o.Spec)
}

// MarshalJSON implements json.Marshaler.
func (e Expr) MarshalJSON() ([]byte, error) { return expr.MarshalExpr(e.Expr) }

// UnmarshalJSON implements json.Unmarshaler.
func (e *Expr) UnmarshalJSON(b []byte) (err error) {
	e.Expr, err = expr.UnmarshalExpr(b)
	return err
}

// MarshalJSON implements json.Marshaler.
func (a Agg) MarshalJSON() ([]byte, error) { return expr.MarshalAgg(a.AggCall) }

// UnmarshalJSON implements json.Unmarshaler.
func (a *Agg) UnmarshalJSON(b []byte) (err error) {
	a.AggCall, err = expr.UnmarshalAgg(b)
	return err
}
