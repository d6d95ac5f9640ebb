package functions

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/internal/errkind"
)

// Env holds everything that an expression needs besides its input columns.
type Env struct {
	Now  time.Time       // value of now() and current_date
	Stop <-chan struct{} // closed when the query is canceled; may be nil
}

// A RowError is an error in a single row, such as an overflow, an invalid cast or a division by
// zero. Row is an index into the input columns.
type RowError struct {
	Row int
	Err error
}

// Error omits the row number, which is relative to a batch and not useful to users.
func (e *RowError) Error() string { return e.Err.Error() }

// ErrorKind implements errkind.Classified.
func (e *RowError) ErrorKind() errkind.Kind { return cmp.Or(errkind.Of(e.Err), errkind.InvalidText) }

// Unwrap returns the underlying error.
func (e *RowError) Unwrap() error { return e.Err }

// Vector is an operand: either a column with one value per row, or a constant that applies to all
// rows.
type Vector struct {
	Arr        arrow.Array
	IsConstant bool
	Rows       []int32 // each row's index into Arr, if rows share values; otherwise nil
	zone       string  // time zone for casts to and from TIMESTAMP; "" means UTC
}

// Release releases the column.
func (v Vector) Release() { v.Arr.Release() }

// A kernelCall holds the inputs of a kernel: the operands, each of which is a constant or a column
// of n rows, and the allocator for the result.
type kernelCall struct {
	mem  memory.Allocator
	n    int
	args []Vector
	t    types.Type // result type
	env  *Env
	memo *Memo
	zone string // session time zone, if the function depends on it
}

// Memo caches compiled data, such as a pattern, for one call site. The zero value is empty.
type Memo struct {
	pattern string
	options string
	re      *pattern
	like    *likeMatcher
	formats map[string]*timeFormat // parsed strptime and strftime formats
	zone    cachedZone             // time zone of the previous row
	path    *jsonPath              // JSON path parsed from the pattern field
}

// Run calls the kernel on n rows. t is the result type, and zone is the session's time zone if the
// function depends on it. The caller owns the result.
func (o *Overload) Run(
	mem memory.Allocator, env *Env, memo *Memo, args []Vector, n int, t types.Type, zone string,
) (arrow.Array, error) {
	for i := 0; zone != "" && i < len(args) && len(o.params) > 0; i++ {
		if p := o.param(i); p.kind != exactly || p.t.Kind == types.Timestamp {
			if dt, ok := args[i].Arr.DataType().(*arrow.TimestampType); ok && dt.TimeZone != "" {
				args[i].zone = zone
			}
		}
	}
	return o.run(&kernelCall{mem: mem, n: n, args: args, t: t, env: env, memo: memo, zone: zone})
}

// ErrStopped is returned when a query is canceled in the middle of a batch. Kernels check for
// cancellation because a single row can take a second, as with a regular expression over a long
// string.
var ErrStopped = errors.New("the query was stopped")

// IsStopped reports whether the query has ended. e may be nil.
func (e *Env) IsStopped() bool {
	if e == nil {
		return false
	}
	select {
	case <-e.Stop:
		return true
	default:
		return false
	}
}

// stop returns the channel that is closed when the query is canceled. It may be nil.
func (e *Env) stop() <-chan struct{} {
	if e == nil {
		return nil
	}
	return e.Stop
}

// errNull is returned by a per-row function to indicate a NULL result.
var errNull = errors.New("NULL")

// A column reads a fixed-width operand. For a constant, every row has the same value.
type column[T vec.FixedWidth] struct {
	v    []T
	mask int // 0 for a constant, all ones for a column
	vec.Validity
}

func fixed[T vec.FixedWidth](v Vector) column[T] {
	return column[T]{v: vec.Values[T](v.Arr), mask: v.Mask(), Validity: vec.ValidityOf(v.Arr)}
}

func (c *column[T]) at(i int) T { return c.v[i&c.mask] }

// Mask returns the mask that turns a row number into a position in Arr: i & mask.
func (v Vector) Mask() int {
	if v.IsConstant {
		return 0
	}
	return -1
}

// position returns the index in v.Arr of row i's value. Several rows can share a value only if the
// overload sets SharesList.
func (v Vector) position(i int) int {
	if v.Rows != nil {
		return int(v.Rows[i])
	}
	return i & v.Mask()
}

// An argumentReader returns a function that reads an argument's value for each row.
type argumentReader[T any] func(v Vector) func(i int) T

func fixedIn[T vec.FixedWidth](v Vector) func(i int) T {
	vals := vec.Values[T](v.Arr)
	if v.IsConstant {
		x := vals[0]
		return func(int) T { return x }
	}
	return func(i int) T { return vals[i] }
}

// textIn reads strings without copying. They are valid only until the column is released.
func textIn(v Vector) func(i int) string {
	r, mask := vec.Strings(v.Arr), v.Mask()
	return func(i int) string { return r.Str(i & mask) }
}

func bytesIn(v Vector) func(i int) []byte {
	r, mask := vec.Strings(v.Arr), v.Mask()
	return func(i int) []byte { return r.At(i & mask) }
}

func boolIn(v Vector) func(i int) bool {
	b, mask := vec.BoolsOf(v.Arr), v.Mask()
	return func(i int) bool { return b.At(i & mask) }
}

var (
	intIn      argumentReader[int64]                      = fixedIn[int64]
	floatIn    argumentReader[float64]                    = fixedIn[float64]
	dateIn     argumentReader[arrow.Date32]               = fixedIn[arrow.Date32]
	stampIn    argumentReader[arrow.Timestamp]            = fixedIn[arrow.Timestamp]
	intervalIn argumentReader[arrow.MonthDayNanoInterval] = fixedIn[arrow.MonthDayNanoInterval]
)

// A rowSink builds a result column. Either its put method or its null method must be called for
// each row, in order.
type rowSink[T any] struct {
	put     func(i int, v T)
	null    func(i int)
	finish  func() arrow.Array
	release func()
}

// A resultWriter creates the rowSink for one result type.
type resultWriter[T any] func(c *kernelCall) rowSink[T]

func fixedOut[T vec.FixedWidth](c *kernelCall) rowSink[T] {
	b := vec.NewFixedBuilder[T](c.mem, c.t.Arrow(), c.n)
	return rowSink[T]{
		put: func(i int, v T) { b.Values[i] = v },
		null: func(i int) {
			var zero T
			b.Values[i] = zero
			b.Set(i)
		},
		finish: b.Finish, release: b.Release,
	}
}

func boolOut(c *kernelCall) rowSink[bool] {
	b := vec.NewBools(c.mem, c.n)
	return rowSink[bool]{
		put: func(i int, v bool) {
			if v {
				b.SetTrue(i)
			}
		},
		null: b.Set, finish: b.Finish, release: b.Release,
	}
}

func textOut(c *kernelCall) rowSink[string] {
	b := vec.NewViewBuilder(c.mem, c.t.Arrow(), c.n)
	return rowSink[string]{
		put:  func(_ int, v string) { b.AppendString(v) },
		null: func(int) { b.AppendNull() }, finish: b.Finish, release: b.Release,
	}
}

func bytesOut(c *kernelCall) rowSink[[]byte] {
	b := vec.NewViewBuilder(c.mem, c.t.Arrow(), c.n)
	return rowSink[[]byte]{
		put:  func(_ int, v []byte) { b.Append(v) },
		null: func(int) { b.AppendNull() }, finish: b.Finish, release: b.Release,
	}
}

var (
	intOut      resultWriter[int64]                      = fixedOut[int64]
	floatOut    resultWriter[float64]                    = fixedOut[float64]
	dateOut     resultWriter[arrow.Date32]               = fixedOut[arrow.Date32]
	stampOut    resultWriter[arrow.Timestamp]            = fixedOut[arrow.Timestamp]
	intervalOut resultWriter[arrow.MonthDayNanoInterval] = fixedOut[arrow.MonthDayNanoInterval]
)

// anyNull returns a function that reports whether a row has a NULL operand, or nil if no row does.
func (c *kernelCall) anyNull() func(i int) bool {
	type operand struct {
		v    vec.Validity
		mask int
	}
	var ops []operand
	for _, a := range c.args {
		if a.Rows != nil {
			return c.anyNullAmongShared
		}
		if v := vec.ValidityOf(a.Arr); !v.None() {
			ops = append(ops, operand{v, a.Mask()})
		}
	}
	switch len(ops) {
	case 0:
		return nil
	case 1:
		o := ops[0]
		return func(i int) bool { return o.v.Null(i & o.mask) }
	}
	return func(i int) bool {
		for _, o := range ops {
			if o.v.Null(i & o.mask) {
				return true
			}
		}
		return false
	}
}

func (c *kernelCall) anyNullAmongShared(i int) bool {
	return slices.ContainsFunc(c.args, func(a Vector) bool { return vec.ValidityOf(a.Arr).Null(a.position(i)) })
}

// mapRows calls f for each row without a NULL argument.
func mapRows[R any](c *kernelCall, s rowSink[R], f func(i int) (R, error)) (arrow.Array, error) {
	return mapRowsExceptNull(c, c.anyNull(), s, f)
}

// rowsPerStopCheck is the number of rows between cancellation checks. Checking every row would be
// too slow, because a check costs as much as a cheap function. Functions that can be slow on a
// single row do their own checks.
const rowsPerStopCheck = 16

// mapRowsExceptNull is like mapRows, but takes a function that reports which rows are NULL. If that
// function is nil, f is called for every row.
func mapRowsExceptNull[R any](
	c *kernelCall, null func(i int) bool, s rowSink[R], f func(i int) (R, error),
) (arrow.Array, error) {
	for i := range c.n {
		if i%rowsPerStopCheck == 0 && c.env.IsStopped() {
			s.release()
			return nil, ErrStopped
		}
		if null != nil && null(i) {
			s.null(i)
			continue
		}
		switch v, err := f(i); {
		case err == nil:
			s.put(i, v)
		case errors.Is(err, errNull):
			s.null(i)
		default:
			s.release()
			return nil, &RowError{Row: i, Err: err}
		}
	}
	return s.finish(), nil
}

// unaryKernel, binaryKernel and ternaryKernel build kernels from per-row functions that cannot
// fail. The variants with "try" in their names accept functions that can fail or return errNull.
// These helpers are for functions that do not need a specialized loop.
func unaryKernel[A, R any](a argumentReader[A], r resultWriter[R], f func(A) R) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		x := a(c.args[0])
		return mapRows(c, r(c), func(i int) (R, error) { return f(x(i)), nil })
	}
}

func tryUnaryKernel[A, R any](a argumentReader[A], r resultWriter[R], f func(A) (R, error)) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		x := a(c.args[0])
		return mapRows(c, r(c), func(i int) (R, error) { return f(x(i)) })
	}
}

func binaryKernel[A, B, R any](a argumentReader[A], b argumentReader[B], r resultWriter[R], f func(A, B) R) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		x, y := a(c.args[0]), b(c.args[1])
		return mapRows(c, r(c), func(i int) (R, error) { return f(x(i), y(i)), nil })
	}
}

func tryBinaryKernel[A, B, R any](
	a argumentReader[A], b argumentReader[B], r resultWriter[R], f func(A, B) (R, error),
) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		x, y := a(c.args[0]), b(c.args[1])
		return mapRows(c, r(c), func(i int) (R, error) { return f(x(i), y(i)) })
	}
}

func ternaryKernel[A, B, C, R any](
	a argumentReader[A], b argumentReader[B], d argumentReader[C], r resultWriter[R], f func(A, B, C) R,
) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		x, y, z := a(c.args[0]), b(c.args[1]), d(c.args[2])
		return mapRows(c, r(c), func(i int) (R, error) { return f(x(i), y(i), z(i)), nil })
	}
}

func tryTernaryKernel[A, B, C, R any](
	a argumentReader[A], b argumentReader[B], d argumentReader[C], r resultWriter[R], f func(A, B, C) (R, error),
) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		x, y, z := a(c.args[0]), b(c.args[1]), d(c.args[2])
		return mapRows(c, r(c), func(i int) (R, error) { return f(x(i), y(i), z(i)) })
	}
}

// appendText builds a string-to-string kernel that reuses one output buffer. The "times" argument
// is the expected ratio of output length to input length.
func appendText(times int, f func(dst, s []byte) []byte) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		x := bytesIn(c.args[0])
		var buf []byte
		return mapRows(c, bytesOut(c), func(i int) (_ []byte, err error) {
			s := x(i)
			if times*len(s) > cap(buf) {
				if buf, err = growSlice(c, buf[:0], times*len(s)); err != nil {
					return nil, err
				}
			}
			buf = f(buf[:0], s)
			return buf, nil
		})
	}
}
