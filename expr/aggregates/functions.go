package aggregates

import (
	"slices"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
)

// A Function describes an aggregate function.
type Function struct {
	Name, Description string
	Example, Result   string   // an example call over x = 1, 2, 3, and its result
	Signatures        []string // same format as in the scalar function table
	Aliases           []string
	Split             bool // partial states can be merged in any order
	Free              bool // needs all rows of a group together, but in any order
	Distinct          bool // DISTINCT affects the result
	Ordered           bool // ORDER BY affects the result
	Replaceable       bool // see functions.Entry
	BoolAsInt         bool // accepts BOOL as 0 or 1

	states func(c *Call) []types.Type
	make   func(c *Call, mem memory.Allocator) (Accumulator, error)
	// collect computes results from buffered rows. It is used with ORDER BY and for aggregates that
	// have no specialized state.
	collect func(c *Call) (resultFunc, error)
}

func agg(name, description, example, result string, sigs ...string) *Function {
	return &Function{
		Name: name, Description: description, Example: example, Result: result, Signatures: sigs, Distinct: true,
	}
}

func stateOf(ts ...types.Type) func(*Call) []types.Type {
	return func(*Call) []types.Type { return ts }
}

// withGroupState configures f to keep a small state for each group.
func (f *Function) withGroupState(
	states func(*Call) []types.Type, make func(*Call, memory.Allocator) (Accumulator, error),
) *Function {
	f.Split, f.states, f.make = true, states, make
	return f
}

// withKeptRow configures f to keep one input row for each group.
func (f *Function) withKeptRow(states func(*Call) []types.Type, better func(c *Call) keepRule) *Function {
	f.states = states
	f.make = func(c *Call, mem memory.Allocator) (Accumulator, error) { return newKeeper(c, better(c), mem), nil }
	return f
}

// withCollectedRows configures f to buffer all input rows.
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

// Functions returns all aggregate functions.
func Functions() []*Function {
	return slices.Concat([]*Function{
		agg("count", "number of rows, or number of non-NULL values of the argument", "count(*)", "3", " -> INT",
			"any -> INT").
			withGroupState(stateOf(types.INT), newCount),
		agg("count_if", "number of rows for which the condition is true", "count_if(x > 1)", "2", "BOOL -> INT").
			withAliases("countif").withGroupState(stateOf(types.INT), newCountIf),
		sumEntry(), avgEntry(),
		agg("product", "product of all values", "product(x)", "6.0", "FLOAT -> FLOAT").
			withGroupState(stateOf(types.FLOAT), newProduct),
		agg("min", "minimum value", "min(x)", "1", "T -> T").withGroupState(argTypes, newExtreme(-1)).ignoreDistinct(),
		agg("max", "maximum value", "max(x)", "3", "T -> T").withGroupState(argTypes, newExtreme(1)).ignoreDistinct(),
		agg("bool_and", "true if all values are true", "bool_and(x > 0)", "true", "BOOL -> BOOL").withAliases("every").
			withGroupState(stateOf(types.BOOL), newBoolAgg(false)).ignoreDistinct(),
		agg("bool_or", "true if any value is true", "bool_or(x > 2)", "true", "BOOL -> BOOL").withAliases("some").
			withGroupState(stateOf(types.BOOL), newBoolAgg(true)).ignoreDistinct(),
		agg("any_value", "an arbitrary non-NULL value: the first one encountered", "any_value(x)", "1", "T -> T").
			withAliases("arbitrary").
			withKeptRow(keepStates, keepFirstValue).withCollectedRows(collectPick(pickFirstValue)).withPartialStates().
			ignoreDistinct(),
		agg("first", "value from the first row", "first(x)", "1", "T -> T").withKeptRow(keepStates, keepFirst).
			withCollectedRows(collectPick(pickFirst)).ignoreDistinct(),
		agg("last", "value from the last row", "last(x)", "3", "T -> T").withKeptRow(keepStates, keepLast).
			withCollectedRows(collectPick(pickLast)).ignoreDistinct(),
		agg("arg_min", "value of the first argument in the row where the second argument is smallest", "arg_min(x, -x)",
			"3", "any, any -> any").withAliases("argmin", "min_by").
			withKeptRow(keepStates, keepArg(-1)).withCollectedRows(collectPick(pickArg(-1))).withPartialStates().
			ignoreDistinct(),
		agg("arg_max", "value of the first argument in the row where the second argument is largest", "arg_max(x, -x)",
			"1", "any, any -> any").withAliases("argmax", "max_by").
			withKeptRow(keepStates, keepArg(1)).withCollectedRows(collectPick(pickArg(1))).withPartialStates().
			ignoreDistinct(),
		agg("list", "collects all values, including NULLs, into a list", "list(x)", "[1,2,3]", "T -> LIST<T>").
			withAliases("array_agg").withCollectedRows(collectList),
		agg("string_agg", "concatenates values as strings with a separator (a comma by default)",
			"string_agg(x::STRING, '-')", "1-2-3", "STRING -> STRING", "STRING, STRING -> STRING",
			"BYTES, BYTES -> BYTES").
			withAliases("listagg", "group_concat").withCollectedRows(collectText),
		agg("median", "median: the middle value, or the average of the two middle values", "median(x)", "2.0",
			"FLOAT -> FLOAT", "TIMESTAMP -> TIMESTAMP", "INTERVAL -> INTERVAL").withUnorderedValues(newQuantiles),
		agg("quantile_cont", "continuous quantile (percentile) at a fraction from 0 to 1, with linear interpolation",
			"quantile_cont(x, 0.25)", "1.5", "FLOAT, FLOAT -> FLOAT", "TIMESTAMP, FLOAT -> TIMESTAMP",
			"INTERVAL, FLOAT -> INTERVAL").withAliases("percentile_cont").
			withUnorderedValues(newQuantiles),
		agg("quantile_disc", "discrete quantile (percentile), which is always one of the input values; "+
			"a negative fraction counts from the largest value", "quantile_disc(x, 0.5)", "2", "T, FLOAT -> T").
			withAliases("quantile", "percentile_disc").
			withUnorderedValues(newRankedValues),
		agg("mode", "most frequent value; ties go to the value encountered first", "mode(x)", "1", "T -> T").
			withValueCounts(newMode).withCollectedRows(collectPick(pickMode)),
		agg("approx_count_distinct", "approximate number of distinct values (HyperLogLog), typically within 2%",
			"approx_count_distinct(x)", "3", "any -> INT").
			withGroupState(stateOf(types.BYTES), newHyperLogLog).ignoreDistinct(),
		agg("approx_quantile", "approximate quantile (percentile), computed in constant memory with a t-digest",
			"approx_quantile(x, 0.5)", "2.0", "FLOAT, FLOAT -> FLOAT").
			withGroupState(stateOf(types.BYTES), newDigest),
	}, momentEntries(), pairEntries(), regressionEntries(), replaceable(slices.Concat(
		bitEntries(), shapeEntries(), averageEntries(), topEntries(), jsonEntries())))
}

func replaceable(list []*Function) []*Function {
	for _, f := range list {
		f.Replaceable = true
	}
	return list
}

func (f *Function) withPartialStates() *Function {
	f.Split = true
	return f
}

// withUnorderedValues configures f as an aggregate that needs all values of a group together, in
// any order.
func (f *Function) withUnorderedValues(make func(*Call, memory.Allocator) (Accumulator, error)) *Function {
	f.Free = true
	return f.withValueCounts(make)
}

// withValueCounts configures f to buffer all values of a group, each with a count of its
// occurrences.
func (f *Function) withValueCounts(make func(*Call, memory.Allocator) (Accumulator, error)) *Function {
	f.states, f.make = valueCounts, make
	return f
}

func sumEntry() *Function {
	e := agg("sum", "sum of all values; an INT sum is exact, and overflow is an error", "sum(x)", "6", "INT -> INT",
		"DECIMAL -> DECIMAL", "FLOAT -> FLOAT", "INTERVAL -> INTERVAL")
	e.BoolAsInt = true
	return e.withGroupState(sumStates, newSum)
}

func avgEntry() *Function {
	e := agg("avg", "average (arithmetic mean)", "avg(x)", "2.0", "INT -> FLOAT", "DECIMAL -> FLOAT", "FLOAT -> FLOAT",
		"INTERVAL -> INTERVAL").withAliases("mean")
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
		entry("var_samp", "sample variance", "1.0", varSamp, "variance"),
		entry("var_pop", "population variance", "0.6666666666666666", varPop),
		entry("stddev_samp", "sample standard deviation", "1.0", squareRootOf(varSamp), "stddev"),
		entry("stddev_pop", "population standard deviation", "0.816496580927726", squareRootOf(varPop)),
	}
}

func pairEntries() []*Function {
	entry := func(name, description, result string, of func(pairMoments) (float64, bool)) *Function {
		f := types.FLOAT
		return agg(name, description, name+"(x, x)", result, "FLOAT, FLOAT -> FLOAT").
			withGroupState(stateOf(types.INT, f, f, f, f, f), newPairMoments(of))
	}
	return []*Function{
		entry("corr", "Pearson correlation coefficient", "1.0", correlation),
		entry("covar_pop", "population covariance", "0.6666666666666666", covarPop),
		entry("covar_samp", "sample covariance", "1.0", covarSamp),
	}
}
