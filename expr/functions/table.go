// Package functions implements the scalar functions, operators and casts as kernels over Arrow
// columns, one topic per file. It knows types and columns but not expression trees. Programs use it
// through package expr, which builds and evaluates calls.
//
// A function is an entry in the list of its topic, such as textFunctions: a name, a description, a
// tested example and one kernel per signature. kernel.go has helpers that turn a Go function into a
// kernel. Scalars collects the topics into a table when the first function is looked up.
package functions

import (
	"strings"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/aggregates"
	"github.com/rainsql/rainsql/expr/types"
)

// Function describes an entry of the function table, for SHOW FUNCTIONS,
// completion and the reference.
type Function struct {
	Name        string   // canonical; operators are named by their sign
	Aliases     []string // other names that mean the same
	Category    string   // operator, text, number, date, conditional, list, json, other, aggregate
	Signatures  []string // "STRING, INT -> STRING"; T is any one type, … repeats the last
	Description string   // one line, without a full stop
	Example     string   // an expression without columns
	Result      string   // what Example gives, as text
	CanFail     bool     // some values are errors
	Volatile    bool     // two calls with the same arguments may differ
	Aggregate   bool     // see NewAgg
}

// Entry is a function with its overloads. It does not change once its table is built.
type Entry struct {
	Function
	Overloads    []Overload
	Impl         *aggregates.Function // of an aggregate, whose overloads have no kernels
	TakesLambda  bool                 // as its second argument; the evaluator implements the function
	Lazy         bool                 // evaluates an argument only for the rows that need it; the evaluator implements it
	Stable       bool                 // constant within a query, but not known before it starts
	UsesTimeZone bool                 // depends on the session's time zone
	zoned        bool                 // converts between timestamps and local times
}

// Overload is one signature of a function, with its kernel.
type Overload struct {
	Signature string
	params    []param
	variadic  bool // the last parameter may be repeated
	result    param
	typeOf    func(args []types.Type) (types.Type, error) // in place of result where it must compute
	typeWith  func(args []Arg) (types.Type, error)        // where it depends on constants, too
	check     func(args []Arg) (at int, err error)        // looks at constant arguments before anything runs
	run       kernel
	CanFail   bool
	SeesNulls bool // the kernel handles NULL arguments; otherwise any NULL gives NULL
	// SharesList is set if run reads its first argument, a LIST, through Vector.position. A
	// lambda's body then need not copy the list for each element.
	SharesList bool
}

// kernel evaluates a function over a batch. It returns a column of c.n rows
// that its caller owns. An error about one row is a *RowError whose Row counts
// within the batch of the call.
type kernel func(c *kernelCall) (arrow.Array, error)

// param is the type of one parameter, or a pattern of types.
type param struct {
	kind paramKind
	t    types.Type
}

type paramKind uint8

const (
	exactly    paramKind = iota
	anything             // any type at all
	same                 // T: the common type of all parameters that say so
	anyDecimal           // DECIMAL of any precision and scale
	listOfSame           // LIST<T>
	anyStruct            // STRUCT of any fields
)

func newEntry(name, description, example, result string) *Entry {
	return &Entry{Function: Function{Name: name, Description: description, Example: example, Result: result}}
}

func (e *Entry) alias(names ...string) *Entry {
	e.Aliases = append(e.Aliases, names...)
	return e
}

// addOverload adds an overload that cannot fail.
func (e *Entry) addOverload(sig string, run kernel) *Entry {
	return e.add(Overload{Signature: sig, run: run})
}

// addFailingOverload adds an overload that fails for some values.
func (e *Entry) addFailingOverload(sig string, run kernel) *Entry {
	return e.add(Overload{Signature: sig, run: run, CanFail: true})
}

// addNullOverload adds an overload whose kernel deals with NULL arguments itself.
func (e *Entry) addNullOverload(sig string, run kernel) *Entry {
	return e.add(Overload{Signature: sig, run: run, SeesNulls: true})
}

// addTypedOverload adds an overload whose result type is computed.
func (e *Entry) addTypedOverload(sig string, typeOf func([]types.Type) (types.Type, error), fails bool, run kernel) *Entry {
	return e.add(Overload{Signature: sig, run: run, typeOf: typeOf, CanFail: fails})
}

// shareList has the last overload's kernel read its first argument by Vector.position.
func (e *Entry) shareList() *Entry {
	e.Overloads[len(e.Overloads)-1].SharesList = true
	return e
}

// setResultType gives the last overload a result type that depends on its arguments.
func (e *Entry) setResultType(f func(args []Arg) (types.Type, error)) *Entry {
	e.Overloads[len(e.Overloads)-1].typeWith = f
	return e
}

// setArgumentCheck adds to the last overload a test of its constant arguments.
func (e *Entry) setArgumentCheck(f func(args []Arg) (at int, err error)) *Entry {
	e.Overloads[len(e.Overloads)-1].check = f
	return e
}

func (e *Entry) add(o Overload) *Entry {
	e.Overloads = append(e.Overloads, o.parsed())
	e.Signatures = append(e.Signatures, o.Signature)
	e.CanFail = e.CanFail || o.CanFail
	return e
}

// parsed is o with the types from its signature.
func (o Overload) parsed() Overload {
	left, right, _ := strings.Cut(o.Signature, "->")
	left, o.params = strings.TrimSpace(left), nil
	if rest, ok := strings.CutSuffix(left, "…"); ok {
		left, o.variadic = rest, true
	}
	if left != "" {
		for p := range strings.SplitSeq(left, ", ") {
			o.params = append(o.params, parseParam(p))
		}
	}
	o.result = parseParam(strings.TrimSpace(right))
	return o
}

// addDatetimes gives each overload for TIMESTAMPs a twin for DATETIMEs, whose result is a DATETIME where that of the other is a TIMESTAMP: both lie in memory
// alike. The twins are not listed.
func (e *Entry) addDatetimes() {
	if e.zoned {
		return
	}
	for _, o := range e.Overloads {
		if left, _, _ := strings.Cut(o.Signature, "->"); strings.Contains(left, "TIMESTAMP") {
			o.Signature = strings.ReplaceAll(o.Signature, "TIMESTAMP", "DATETIME")
			e.Overloads = append(e.Overloads, o.parsed())
		}
	}
}

func parseParam(text string) param {
	switch text {
	case "any":
		return param{kind: anything}
	case "T":
		return param{kind: same}
	case "DECIMAL":
		return param{kind: anyDecimal}
	case "LIST<T>":
		return param{kind: listOfSame}
	case "STRUCT":
		return param{kind: anyStruct}
	}
	t, err := types.Parse(text)
	if err != nil {
		panic("function table: " + err.Error()) // a fault of the table, found by any test
	}
	return param{t: t}
}

func (p param) String() string {
	switch p.kind {
	case anything:
		return "any"
	case same:
		return "T"
	case anyDecimal:
		return "DECIMAL"
	case listOfSame:
		return "LIST<T>"
	case anyStruct:
		return "STRUCT"
	}
	return p.t.String()
}

// Scalars builds the table of scalar functions and operators, by lowercase name and alias.
func Scalars(bind ListAggregateBinder) map[string]*Entry {
	all := map[string]*Entry{}
	for _, group := range []struct {
		category string
		entries  []*Entry
	}{
		{"operator", operators()},
		{"text", textFunctions()},
		{"text", regexpFunctions()},
		{"number", numberFunctions()},
		{"number", bitFunctions()},
		{"date", dateFunctions()},
		{"date", dateFormatFunctions()},
		{"date", zoneFunctions()},
		{"date", intervalFunctions()},
		{"conditional", conditionalFunctions()},
		{"list", listFunctions()},
		{"list", lambdaFunctions()},
		{"list", listOrderFunctions()},
		{"list", listSetFunctions()},
		{"list", listAggregateFunctions(bind)},
		{"list", seriesFunctions()},
		{"list", structFunctions()},
		{"json", jsonFunctions()},
		{"other", otherFunctions()},
	} {
		for _, e := range group.entries {
			e.Category, e.UsesTimeZone = group.category, calendarFunctions[e.Name] || e.UsesTimeZone
			e.addDatetimes()
			all[e.Name] = e
			for _, a := range e.Aliases {
				all[a] = e
			}
		}
	}
	return all
}

// Aggregates builds the table of aggregate functions, by name and alias.
func Aggregates() map[string]*Entry {
	all := map[string]*Entry{}
	for _, f := range aggregates.Functions() {
		e := newEntry(f.Name, f.Description, f.Example, f.Result)
		e.Aggregate, e.Category, e.Aliases, e.Impl = true, "aggregate", f.Aliases, f
		for _, sig := range f.Signatures {
			if sig == "DECIMAL -> DECIMAL" { // a sum has as many digits as there are
				e.addTypedOverload(sig, func(ts []types.Type) (types.Type, error) {
					return types.DecimalOf(types.MaxPrecision, ts[0].Scale), nil
				}, true, nil)
			} else {
				e.addOverload(sig, nil)
			}
		}
		e.addDatetimes()
		all[e.Name] = e
		for _, a := range e.Aliases {
			all[a] = e
		}
	}
	return all
}
