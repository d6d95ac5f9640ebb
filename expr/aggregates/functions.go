package aggregates

import (
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
)

// Function is an aggregate function.
type Function struct {
	Name, Description string
	Example, Result   string   // an expression over x, which is 1, 2 and 3, and what it gives
	Signatures        []string // as the function table of package expr has them
	Aliases           []string
	Split             bool // states of parts may be merged in any order
	Free              bool // the order of rows does not matter, though all of them are needed at once
	Distinct          bool // DISTINCT changes the result
	Ordered           bool // ORDER BY does
	BoolAsInt         bool // takes BOOL as 0 and 1

	states func(c *Call) []types.Type
	make   func(c *Call, mem memory.Allocator) (Accumulator, error)
	// collect finishes groups whose rows were all kept; it serves ORDER BY, and
	// aggregates that have no states of their own.
	collect func(c *Call) (resultFunc, error)
}

func agg(name, description, example, result string, sigs ...string) *Function {
	return &Function{Name: name, Description: description, Example: example, Result: result, Signatures: sigs, Distinct: true}
}

func stateOf(ts ...types.Type) func(*Call) []types.Type {
	return func(*Call) []types.Type { return ts }
}

// withGroupState makes an aggregate that keeps a small state for each group.
func (f *Function) withGroupState(states func(*Call) []types.Type, make func(*Call, memory.Allocator) (Accumulator, error)) *Function {
	f.Split, f.states, f.make = true, states, make
	return f
}

// withKeptRow makes an aggregate whose state is one row of the input.
func (f *Function) withKeptRow(states func(*Call) []types.Type, better func(c *Call) keepRule) *Function {
	f.states = states
	f.make = func(c *Call, mem memory.Allocator) (Accumulator, error) { return newKeeper(c, better(c), mem), nil }
	return f
}

// withCollectedRows makes an aggregate that keeps all rows.
func (f *Function) withCollectedRows(finish func(c *Call) (resultFunc, error)) *Function {
	f.Ordered, f.collect = true, finish
	return f
}

func (f *Function) ignoreDistinct() *Function {
	f.Distinct = false
	return f
}

func (f *Function) withAliases(alias ...string) *Function {
	f.Aliases = alias
	return f
}

func argTypes(c *Call) []types.Type { return c.Args }

// Functions lists all aggregate functions.
func Functions() []*Function {
	return append(append([]*Function{
		agg("count", "rows, or those where the argument is not NULL", "count(*)", "3", " -> INT", "any -> INT").
			withGroupState(stateOf(types.INT), newCount),
		agg("count_if", "rows for which the condition is true", "count_if(x > 1)", "2", "BOOL -> INT").withAliases("countif").withGroupState(stateOf(types.INT), newCountIf),
		sumEntry(), avgEntry(),
		agg("product", "the product", "product(x)", "6.0", "FLOAT -> FLOAT").withGroupState(stateOf(types.FLOAT), newProduct),
		agg("min", "the least value", "min(x)", "1", "T -> T").withGroupState(argTypes, newExtreme(-1)).ignoreDistinct(),
		agg("max", "the greatest value", "max(x)", "3", "T -> T").withGroupState(argTypes, newExtreme(1)).ignoreDistinct(),
		agg("bool_and", "whether all are true", "bool_and(x > 0)", "true", "BOOL -> BOOL").withAliases("every").withGroupState(stateOf(types.BOOL), newBoolAgg(false)).ignoreDistinct(),
		agg("bool_or", "whether any is true", "bool_or(x > 2)", "true", "BOOL -> BOOL").withAliases("some").withGroupState(stateOf(types.BOOL), newBoolAgg(true)).ignoreDistinct(),
		agg("any_value", "a value that is not NULL, whichever is met first", "any_value(x)", "1", "T -> T").withAliases("arbitrary").
			withKeptRow(keepStates, keepFirstValue).withCollectedRows(collectPick(pickFirstValue)).withPartialStates().ignoreDistinct(),
		agg("first", "the value of the first row", "first(x)", "1", "T -> T").withKeptRow(keepStates, keepFirst).withCollectedRows(collectPick(pickFirst)).ignoreDistinct(),
		agg("last", "the value of the last row", "last(x)", "3", "T -> T").withKeptRow(keepStates, keepLast).withCollectedRows(collectPick(pickLast)).ignoreDistinct(),
		agg("arg_min", "the first argument where the second is least", "arg_min(x, -x)", "3", "any, any -> any").withAliases("argmin", "min_by").
			withKeptRow(keepStates, keepArg(-1)).withCollectedRows(collectPick(pickArg(-1))).withPartialStates().ignoreDistinct(),
		agg("arg_max", "the first argument where the second is greatest", "arg_max(x, -x)", "1", "any, any -> any").withAliases("argmax", "max_by").
			withKeptRow(keepStates, keepArg(1)).withCollectedRows(collectPick(pickArg(1))).withPartialStates().ignoreDistinct(),
		agg("list", "all values, NULLs too, as a list", "list(x)", "[1,2,3]", "T -> LIST<T>").withAliases("array_agg").withCollectedRows(collectList),
		agg("string_agg", "all texts joined, by the second argument or a comma", "string_agg(x::STRING, '-')", "1-2-3", "STRING -> STRING", "STRING, STRING -> STRING").
			withAliases("listagg", "group_concat").withCollectedRows(collectText),
		agg("median", "the middle value, or the mean of the two in the middle", "median(x)", "2.0", "FLOAT -> FLOAT", "TIMESTAMP -> TIMESTAMP", "INTERVAL -> INTERVAL").free(newQuantiles),
		agg("quantile_cont", "the value below which such a part of the values lies, interpolated", "quantile_cont(x, 0.25)", "1.5", "FLOAT, FLOAT -> FLOAT", "TIMESTAMP, FLOAT -> TIMESTAMP", "INTERVAL, FLOAT -> INTERVAL").withAliases("percentile_cont").
			free(newQuantiles),
		agg("quantile_disc", "quantile_cont, but always one of the values; a negative part counts from the greatest", "quantile_disc(x, 0.5)", "2", "T, FLOAT -> T").withAliases("quantile", "percentile_disc").
			free(newRankedValues),
		agg("mode", "the most frequent value, of several the one met first", "mode(x)", "1", "T -> T").
			withValueCounts(newMode).withCollectedRows(collectPick(pickMode)),
		agg("approx_count_distinct", "about how many different values there are, within 2 %", "approx_count_distinct(x)", "3", "any -> INT").
			withGroupState(stateOf(types.BYTES), newHyperLogLog).ignoreDistinct(),
		agg("approx_quantile", "about quantile_cont, from a sketch of constant size", "approx_quantile(x, 0.5)", "2.0", "FLOAT, FLOAT -> FLOAT").
			withGroupState(stateOf(types.BYTES), newDigest),
	}, momentEntries()...), pairEntries()...)
}

func (f *Function) withPartialStates() *Function {
	f.Split = true
	return f
}

// free makes an aggregate that needs all rows at once, whose order does not matter.
func (f *Function) free(make func(*Call, memory.Allocator) (Accumulator, error)) *Function {
	f.Free = true
	return f.withValueCounts(make)
}

// withValueCounts makes an aggregate that needs all values of a group at once, each with its number.
func (f *Function) withValueCounts(make func(*Call, memory.Allocator) (Accumulator, error)) *Function {
	f.states, f.make = valueCounts, make
	return f
}

func sumEntry() *Function {
	e := agg("sum", "the sum; of INTs exact, an error if it does not fit INT", "sum(x)", "6", "INT -> INT", "DECIMAL -> DECIMAL", "FLOAT -> FLOAT", "INTERVAL -> INTERVAL")
	e.BoolAsInt = true
	return e.withGroupState(sumStates, newSum)
}

func avgEntry() *Function {
	e := agg("avg", "the mean", "avg(x)", "2.0", "INT -> FLOAT", "DECIMAL -> FLOAT", "FLOAT -> FLOAT", "INTERVAL -> INTERVAL").withAliases("mean")
	e.BoolAsInt = true
	return e.withGroupState(func(c *Call) []types.Type {
		if c.Args[0].Kind == types.Interval {
			return sumStates(c)
		}
		return append(sumStates(c), types.INT)
	}, newAvg)
}

func momentEntries() []*Function {
	entry := func(name, description, result string, of func(moments) (float64, bool), alias ...string) *Function {
		return agg(name, description, name+"(x)", result, "FLOAT -> FLOAT").withAliases(alias...).
			withGroupState(stateOf(types.INT, types.FLOAT, types.FLOAT), newMoments(of))
	}
	return []*Function{
		entry("var_samp", "variance of a sample", "1.0", varSamp, "variance"),
		entry("var_pop", "variance of all there are", "0.6666666666666666", varPop),
		entry("stddev_samp", "standard deviation of a sample", "1.0", squareRootOf(varSamp), "stddev"),
		entry("stddev_pop", "standard deviation of all there are", "0.816496580927726", squareRootOf(varPop)),
	}
}

func pairEntries() []*Function {
	entry := func(name, description, result string, of func(pairMoments) (float64, bool)) *Function {
		f := types.FLOAT
		return agg(name, description, name+"(x, x)", result, "FLOAT, FLOAT -> FLOAT").
			withGroupState(stateOf(types.INT, f, f, f, f, f), newPairMoments(of))
	}
	return []*Function{
		entry("corr", "correlation of both", "1.0", correlation),
		entry("covar_pop", "covariance of all there are", "0.6666666666666666", covarPop),
		entry("covar_samp", "covariance of a sample", "1.0", covarSamp),
	}
}
