package expr

import (
	"errors"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// dictionaryResults caches the result of a call for each value of a dictionary. The batches of a
// row group share their dictionary.
type dictionaryResults struct {
	dict    arrow.Array
	results arrow.Array // nil until the results are computed
	mask    []bool      // whether each result is true; nil until a filter needs it
	rows    int         // number of rows that have used the dictionary without cached results
	skip    bool        // the function failed for a value, or its results are too large to cache
}

const (
	// maxCachedResultBytes bounds the size of cached results, which are not accounted for.
	maxCachedResultBytes = 1 << 20
	// maxDictionaryBytes is the size limit for evaluating a whole dictionary that has more values
	// than a batch has rows.
	maxDictionaryBytes = 2 << 20
)

func (r *dictionaryResults) release() {
	vec.ReleaseAll([]arrow.Array{r.dict, r.results})
	*r = dictionaryResults{}
}

// dictionaryOf returns the call's only non-constant argument if it is dictionary-encoded, or nil.
func (c *callNode) dictionaryOf(args []vector) *array.Dictionary {
	if c.dict < 0 || args[c.dict].IsConstant {
		return nil
	}
	d, _ := args[c.dict].Arr.(*array.Dictionary)
	return d
}

// resultsOfValues returns the result of the call for each value of d's dictionary, or nil if the
// rows should be evaluated instead. The caller releases the array.
func (c *callNode) resultsOfValues(f *frame, d *array.Dictionary, args []vector) (arrow.Array, error) {
	dict, last := d.Dictionary(), &c.last
	if last.dict == nil || !vec.SameValues(last.dict, dict) {
		last.release()
		dict.Retain()
		last.dict = dict
	}
	if last.results != nil {
		last.results.Retain()
		return last.results, nil
	}
	// Evaluate row by row until the rows seen reach the number of dictionary values. This at most
	// doubles the work.
	last.rows += f.n
	reusable := !last.skip && last.rows >= dict.Len() && c.isSafeForAnyValue(c.dict) &&
		vec.Bytes(dict) <= maxDictionaryBytes
	if !reusable && (dict.Len() > f.n || c.o.CanFail) {
		return nil, nil
	}
	with := append([]vector(nil), args...)
	with[c.dict] = vector{Arr: dict}
	results, err := c.runKernel(f, with, dict.Len())
	if _, inRow := errors.AsType[*RowError](err); inRow && c.o.CanFail { // the failing value might not occur in any row
		last.skip = true
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if last.skip = vec.Bytes(results) > maxCachedResultBytes; !last.skip {
		results.Retain()
		last.results = results
	}
	return results, nil
}

// isSafeForAnyValue reports whether the call uses little memory regardless of the given argument's
// value. If so, it is safe to evaluate the call on dictionary values that no row uses. Arguments
// after the first can be patterns, which are expensive to compile.
func (c *callNode) isSafeForAnyValue(argument int) bool {
	if c.t.Kind == types.Bool || c.t.IsInt() {
		return argument == 0 || !c.o.CanFail
	}
	return argument == 0 && c.o.NoLonger
}

// mapCodes returns the value for each code of d. Strings stay dictionary-encoded.
func mapCodes(f *frame, d *array.Dictionary, values arrow.Array) (arrow.Array, error) {
	valid := vec.ValidityOf(d)
	if vec.IsText(values.DataType()) && vec.ValidityOf(values).None() && values.DataType().ID() != arrow.DICTIONARY {
		nulls := vec.NewNulls(f.ev.mem, d.Len())
		nulls.Merge(valid)
		return vec.NewDictionary(f.ev.mem, vec.Codes(d), values, &nulls), nil
	}
	if valid.None() {
		return vec.Take(f.ev.mem, values, vec.Codes(d))
	}
	idx := make([]int32, d.Len())
	for i, code := range vec.Codes(d) {
		if idx[i] = code; valid.Null(i) {
			idx[i] = -1
		}
	}
	return vec.Take(f.ev.mem, values, idx)
}

// filter implements filterNode. For a dictionary-encoded argument, it evaluates the condition once
// per dictionary value and selects rows by their codes.
func (c *callNode) filter(f *frame, dst []int32) ([]int32, error) {
	if c.dict < 0 || c.t.Kind != types.Bool {
		return filterByValue(c, f, dst)
	}
	args, err := c.evalArguments(f)
	if err != nil {
		return dst, err
	}
	defer releaseVectors(args)
	if d := c.dictionaryOf(args); d != nil && !c.hasNullConstant(args) {
		if results, err := c.resultsOfValues(f, d, args); err != nil {
			return dst, err
		} else if results != nil {
			defer results.Release()
			dst, out := grow(dst, f.n)
			return dst[:len(dst)+pickCodes(d, c.last.maskOf(results), out)], nil
		}
		// Undo the count, because evaluating the rows below counts them again.
		c.last.rows -= f.n
	}
	v, err := c.apply(f, args)
	if err != nil {
		return dst, err
	}
	defer v.Release()
	return appendTrueRows(dst, v, f.n), nil
}

// maskOf converts the results of a condition to a mask that is set where the result is true.
func (r *dictionaryResults) maskOf(results arrow.Array) []bool {
	if r.mask == nil {
		r.mask = make([]bool, results.Len())
		bits, valid := vec.BoolsOf(results), vec.ValidityOf(results)
		for i := range r.mask {
			r.mask[i] = bits.At(i) && valid.Valid(i)
		}
	}
	return r.mask
}

// pickCodes finds the rows whose dictionary codes are set in the mask. It writes their positions to
// the out slice and returns how many it wrote.
func pickCodes(d *array.Dictionary, mask []bool, out []int32) (found int) {
	codes, valid := vec.Codes(d), vec.ValidityOf(d)
	if valid.None() {
		for i, code := range codes {
			step := 0 // computing the step avoids an unpredictable branch
			if mask[code] {
				step = 1
			}
			out[found] = int32(i)
			found += step
		}
		return found
	}
	for i, code := range codes {
		if out[found] = int32(i); valid.Valid(i) && mask[code] {
			found++
		}
	}
	return found
}
