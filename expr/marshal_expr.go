package expr

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strconv"
	"unicode/utf8"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/decimal128"

	"github.com/rainsql/rainsql/expr/types"
)

// maxDepth is the maximum nesting depth of a decoded expression.
const maxDepth = 2000

// MarshalExpr encodes e as JSON. The encoding is lossless, including for 64-bit integers, DECIMALs,
// NaN and bytes. MarshalExpr fails if the Value of a Literal does not match its type.
func MarshalExpr(e Expr) ([]byte, error) {
	w := &wireWriter{}
	w.expr(e)
	return w.b, w.err
}

type wireWriter struct {
	b   []byte
	err error
}

func (w *wireWriter) raw(s string) { w.b = append(w.b, s...) }

// str writes s as a JSON string, or as {"b64": …} if s is not valid UTF-8.
func (w *wireWriter) str(s string) {
	if !utf8.ValidString(s) {
		w.raw(`{"b64":"`)
		w.b = base64.StdEncoding.AppendEncode(w.b, []byte(s))
		w.raw(`"}`)
		return
	}
	b, err := json.Marshal(s)
	if err != nil {
		w.err = err
	}
	w.b = append(w.b, b...)
}

func (w *wireWriter) list(es []Expr) {
	w.raw("[")
	for i, e := range es {
		if i > 0 {
			w.raw(",")
		}
		w.expr(e)
	}
	w.raw("]")
}

// zone writes the time zone field unless the zone name is empty. Versions that predate SET timezone
// reject this field.
func (w *wireWriter) zone(name string) {
	if name != "" {
		w.raw(`,"zone":`)
		w.str(name)
	}
}

func (w *wireWriter) typed(t types.Type) {
	w.raw(`,"t":`)
	w.str(t.String())
	w.raw("}")
}

func (w *wireWriter) expr(e Expr) {
	switch e := e.(type) {
	case *Column:
		w.raw(`{"col":` + strconv.Itoa(e.ID) + `,"name":`)
		w.str(e.Name)
		w.typed(e.T)
	case *Literal:
		w.raw(`{"lit":`)
		w.value(e.Value, e.T)
		w.typed(e.T)
	case *Call:
		w.raw(`{"fn":`)
		w.str(e.Fn)
		w.raw(`,"args":`)
		w.list(e.Args)
		w.zone(e.Zone)
		w.typed(e.T)
	case *Cast:
		w.raw(`{"cast":`)
		w.expr(e.Arg)
		if e.Try {
			w.raw(`,"try":true`)
		}
		w.zone(e.Zone)
		w.typed(e.T)
	case *Case:
		w.raw(`{"case":[`)
		for i, b := range e.Whens {
			if i > 0 {
				w.raw(",")
			}
			w.list([]Expr{b.If, b.Then})
		}
		w.raw("]")
		if e.Else != nil {
			w.raw(`,"else":`)
			w.expr(e.Else)
		}
		w.typed(e.T)
	case *Logic:
		if e.Or {
			w.raw(`{"or":`)
		} else {
			w.raw(`{"and":`)
		}
		w.list(e.Args)
		w.raw("}")
	case *In:
		w.raw(`{"in":`)
		w.expr(e.Arg)
		w.raw(`,"list":`)
		w.list(e.List)
		if e.Not {
			w.raw(`,"not":true`)
		}
		w.raw("}")
	case *Lambda:
		w.raw(`{"lambda":`)
		w.str(e.Fn)
		w.raw(`,"names":[`)
		for i, n := range e.Names {
			if i > 0 {
				w.raw(",")
			}
			w.str(n)
		}
		w.raw(`],"list":`)
		w.expr(e.List)
		w.raw(`,"body":`)
		w.expr(e.Body)
		w.typed(e.T)
	case *Element:
		w.raw(`{"element":` + strconv.Itoa(e.Depth) + `,"name":`)
		w.str(e.Name)
		if e.Place {
			w.raw(`,"place":true`)
		}
		w.typed(e.T)
	default:
		w.err = fmt.Errorf("cannot encode an expression of type %T", e)
	}
}

func (w *wireWriter) value(v any, t types.Type) {
	switch v := v.(type) {
	case nil:
		w.raw("null")
	case bool:
		w.b = strconv.AppendBool(w.b, v)
	case int64:
		w.b = strconv.AppendInt(w.b, v, 10)
	case arrow.Date32:
		w.b = strconv.AppendInt(w.b, int64(v), 10)
	case arrow.Timestamp:
		w.b = strconv.AppendInt(w.b, int64(v), 10)
	case float64:
		w.str(strconv.FormatFloat(v, 'g', -1, 64))
	case decimal128.Num:
		w.str(v.BigInt().String())
	case string:
		w.str(v)
	case []byte:
		w.str(base64.StdEncoding.EncodeToString(v))
	case arrow.MonthDayNanoInterval:
		w.raw(fmt.Sprintf("[%d,%d,%d]", v.Months, v.Days, v.Nanoseconds))
	case []any:
		w.raw("[")
		for i, x := range v {
			if i > 0 {
				w.raw(",")
			}
			switch {
			case t.Kind == types.List:
				w.value(x, *t.Elem)
			case t.Kind == types.Struct && i < len(t.Fields):
				w.value(x, t.Fields[i].Type)
			default:
				w.err = fmt.Errorf("a list of values is not a valid %s", t)
			}
		}
		w.raw("]")
	default:
		w.err = fmt.Errorf("a constant of Go type %T is not a valid %s", v, t)
	}
}
