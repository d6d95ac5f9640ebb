// Package functions implements scalar functions, operators and casts as kernels over Arrow columns,
// with one topic per file. It deals with types and columns but not expression trees. Callers use it
// through package expr, which builds and evaluates calls.
//
// Each function is an entry in the list for its topic, such as textFunctions. An entry has a name,
// a description, a tested example and one kernel per signature. The helpers in kernel.go turn a Go
// function into a kernel. Scalars combines the lists into a table when the first function is looked
// up.
package functions

import (
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/aggregates"
	"github.com/rainsql/rainsql/expr/types"
)

// Function describes an entry of the function table, for SHOW FUNCTIONS,
// completion and the reference.
type Function struct {
	Name        string   // canonical name, or the symbol of an operator
	Aliases     []string // alternative names
	Category    string   // operator, text, number, date, conditional, list, json, other, aggregate
	Signatures  []string // such as "STRING, INT -> STRING"; T is a type parameter, … repeats the last parameter
	Description string   // one line, without a final period
	Example     string   // an expression that reads no columns
	Result      string   // the formatted result of Example
	CanFail     bool     // some input values cause an error
	Volatile    bool     // may return different results for the same arguments
	Aggregate   bool     // see expr.NewAgg
}

// An Entry is a function and its overloads. It is immutable once the function table is built.
type Entry struct {
	Function
	Overloads   []Overload
	Impl        *aggregates.Function // set for an aggregate, whose overloads have no kernels
	TakesLambda bool                 // the second argument is a lambda; implemented by the evaluator
	// The function evaluates its arguments only for the rows that need them. It is implemented by
	// the evaluator.
	Lazy   bool
	Stable bool // constant within a query, but not known before it starts
	// Replaceable lets CREATE FUNCTION define the same name. It must be set for every new function,
	// because existing scripts may already use the name.
	Replaceable  bool
	laterAliases []string // aliases that CREATE FUNCTION may define even if Replaceable is not set
	UsesTimeZone bool     // depends on the session's time zone
	zoned        bool     // converts between timestamps and local times
}

// Overload is one signature of a function, with its kernel.
type Overload struct {
	Signature string
	params    []param
	variadic  bool // the last parameter may be repeated
	result    param
	// typeOf computes the result type from the argument types. If set, it overrides the result
	// field.
	typeOf    func(args []types.Type) (types.Type, error)
	typeWith  func(args []Arg) (types.Type, error) // like typeOf, but can also inspect constant arguments
	check     func(args []Arg) (at int, err error) // validates constant arguments at planning time
	run       kernel
	CanFail   bool
	SeesNulls bool // the kernel handles NULL arguments; otherwise any NULL yields NULL
	// SharesList is set if the kernel reads its first argument, a LIST, through Vector.position. A
	// lambda's body then need not copy the list for each element.
	SharesList bool
	// NoLonger is set if the result is a string that is at most slightly longer than the first
	// argument.
	NoLonger bool
	zoned    bool // takes a time zone as an argument, so it has no DATETIME version
}

// A kernel evaluates a function over a batch. It returns a column of c.n rows that the caller owns.
// An error in a single row is a *RowError whose Row is relative to the rows of this call.
type kernel func(c *kernelCall) (arrow.Array, error)

// A param is the type, or type pattern, of one parameter.
type param struct {
	kind paramKind
	t    types.Type
}

type paramKind uint8

const (
	exactly    paramKind = iota
	anything             // any type
	same                 // T: the common type of all T parameters
	anyDecimal           // DECIMAL of any precision and scale
	listOfSame           // LIST<T>
	anyStruct            // STRUCT with any fields
)

func newEntry(name, description, example, result string) *Entry {
	return &Entry{Function: Function{Name: name, Description: description, Example: example, Result: result}}
}

func (e *Entry) alias(names ...string) *Entry {
	e.Aliases = append(e.Aliases, names...)
	return e
}

// laterAlias adds aliases that earlier releases did not have, which scripts may therefore define.
func (e *Entry) laterAlias(names ...string) *Entry {
	e.laterAliases = append(e.laterAliases, names...)
	return e.alias(names...)
}

// IsReplaceableAs reports whether CREATE FUNCTION may define the given lowercase name of e.
func (e *Entry) IsReplaceableAs(name string) bool {
	return e.Replaceable || slices.Contains(e.laterAliases, name)
}

// replaceable sets Replaceable on the entries.
func replaceable(entries ...*Entry) []*Entry {
	for _, e := range entries {
		e.Replaceable = true
	}
	return entries
}

func (e *Entry) setReplaceable() *Entry { return replaceable(e)[0] }

// addOverload adds an overload that cannot fail.
func (e *Entry) addOverload(sig string, run kernel) *Entry {
	return e.add(Overload{Signature: sig, run: run})
}

// addFailingOverload adds an overload that fails for some values.
func (e *Entry) addFailingOverload(sig string, run kernel) *Entry {
	return e.add(Overload{Signature: sig, run: run, CanFail: true})
}

// addNullOverload adds an overload whose kernel handles NULL arguments itself.
func (e *Entry) addNullOverload(sig string, run kernel) *Entry {
	return e.add(Overload{Signature: sig, run: run, SeesNulls: true})
}

// addTypedOverload adds an overload whose result type is computed.
func (e *Entry) addTypedOverload(
	sig string, typeOf func([]types.Type) (types.Type, error), fails bool, run kernel,
) *Entry {
	return e.add(Overload{Signature: sig, run: run, typeOf: typeOf, CanFail: fails})
}

// shareList sets SharesList on the most recently added overload.
func (e *Entry) shareList() *Entry {
	e.Overloads[len(e.Overloads)-1].SharesList = true
	return e
}

// setResultType sets the function that computes the result type of the most recently added
// overload.
func (e *Entry) setResultType(f func(args []Arg) (types.Type, error)) *Entry {
	e.Overloads[len(e.Overloads)-1].typeWith = f
	return e
}

// setArgumentCheck sets the function that validates constant arguments of the most recently added
// overload.
func (e *Entry) setArgumentCheck(f func(args []Arg) (at int, err error)) *Entry {
	e.Overloads[len(e.Overloads)-1].check = f
	return e
}

// setZoneArgument declares that the most recently added overload takes the name of a time zone as
// the argument with the given index.
func (e *Entry) setZoneArgument(at int) *Entry {
	e.Overloads[len(e.Overloads)-1].zoned = true
	return e.setArgumentCheck(checkZone(at))
}

// setNoLonger sets Overload.NoLonger for all overloads added so far.
func (e *Entry) setNoLonger() *Entry {
	for i := range e.Overloads {
		e.Overloads[i].NoLonger = true
	}
	return e
}

func (e *Entry) add(o Overload) *Entry {
	e.Overloads = append(e.Overloads, o.parsed())
	e.Signatures = append(e.Signatures, o.Signature)
	e.CanFail = e.CanFail || o.CanFail
	return e
}

// parsed returns a copy of o with the parameter and result types parsed from its signature.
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

// addDatetimes adds a DATETIME version of each overload that takes a TIMESTAMP. Both versions share
// a kernel, because the types have the same memory layout. The added overloads are not listed in
// Signatures.
func (e *Entry) addDatetimes() {
	if e.zoned {
		return
	}
	for _, o := range e.Overloads {
		if left, _, _ := strings.Cut(o.Signature, "->"); strings.Contains(left, "TIMESTAMP") && !o.zoned {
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
		panic("function table: " + err.Error()) // a bug in the function table, which any test detects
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
		{"text", []*Entry{similarToEntry()}},
		{"text", replaceable(textEditingFunctions()...)},
		{"text", replaceable(textDistanceFunctions()...)},
		{"text", replaceable(regexpMatchFunctions()...)},
		{"text", replaceable(printfFunctions()...)},
		{"text", replaceable(templateFunctions()...)},
		{"text", replaceable(binaryTextFunctions()...)},
		{"text", replaceable(base64Functions()...)},
		{"text", replaceable(networkFunctions()...)},
		{"number", numberFunctions()},
		{"number", replaceable(mathFunctions()...)},
		{"number", bitFunctions()},
		{"date", dateFunctions()},
		{"date", dateFormatFunctions()},
		{"date", zoneFunctions()},
		{"date", intervalFunctions()},
		{"date", replaceable(timeOfDayFunctions()...)},
		{"date", replaceable(dateConstructors()...)},
		{"date", replaceable(justifyFunctions()...)},
		{"conditional", conditionalFunctions()},
		{"list", listFunctions()},
		{"list", lambdaFunctions()},
		{"list", listOrderFunctions()},
		{"list", listSetFunctions()},
		{"list", listAggregateFunctions(bind)},
		{"list", seriesFunctions()},
		{"list", structFunctions()},
		{"json", jsonFunctions()},
		{"json", replaceable(jsonEditingFunctions()...)},
		{"json", replaceable(jsonbFunctions()...)},
		{"json", replaceable(jsonbOperators()...)},
		{"other", otherFunctions()},
		{"other", replaceable(uuidFunctions()...)},
		{"other", replaceable(postgresFunctions()...)},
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
		e.Replaceable = f.Replaceable
		for _, sig := range f.Signatures {
			if sig == "DECIMAL -> DECIMAL" { // a sum has the maximum precision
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
