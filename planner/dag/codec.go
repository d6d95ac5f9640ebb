package dag

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"

	"github.com/rainsql/rainsql/expr"
)

// Version is that of the wire form. A decoder refuses any other.
const Version = 1

// MaxWireBytes bounds what Decode reads.
const MaxWireBytes = 64 << 20

// operatorType is an entry of operatorTypes.
type operatorType struct {
	name   string // on the wire; it must never change
	inputs int
	spec   Spec // a nil pointer of the type
}

const oneOrMore = -1 // inputs

// typeOf returns the entry for s, or nil.
func typeOf(s Spec) *operatorType {
	for i := range operatorTypes {
		if reflect.TypeOf(operatorTypes[i].spec) == reflect.TypeOf(s) {
			return &operatorTypes[i]
		}
	}
	return nil
}

// Name returns the name of a spec on the wire and in EXPLAIN.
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

// Encode writes a graph in its wire form: JSON, the same for equal graphs.
func Encode(g *Graph) ([]byte, error) {
	return json.Marshal(wireGraph{Version: Version, Graph: g})
}

// Decode reads a graph and checks it, so that running it cannot meet a column,
// a type or a function that does not exist. Text that is no graph is an error.
func Decode(b []byte) (*Graph, error) {
	if len(b) > MaxWireBytes {
		return nil, fmt.Errorf("plan of %d bytes is larger than %d", len(b), MaxWireBytes)
	}
	w := wireGraph{Graph: &Graph{}}
	if err := decodeStrictly(b, &w); err != nil {
		return nil, fmt.Errorf("not a plan: %w", err)
	}
	if w.Version != Version {
		return nil, fmt.Errorf("plan of version %d: this program reads version %d", w.Version, Version)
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
		return fmt.Errorf("text after the end")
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
		return fmt.Errorf("operator %q without its spec", w.Op)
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
