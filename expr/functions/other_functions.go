package functions

import (
	"time"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

func otherFunctions() []*Entry {
	return []*Entry{
		newEntry("typeof", "the type of the argument", "typeof(1.5)", "DECIMAL(2,1)").addNullOverload("any -> STRING", typeKernel),
		sleepEntry(),
		newEntry("hash", "a number that equal values of one type share, the same on every machine", "hash(1) = hash(1.0::INT)", "true").addNullOverload("any… -> INT", hashKernel),
	}
}

// sleepEntry waits in each row, as people do who try limits of time.
func sleepEntry() *Entry {
	e := newEntry("pg_sleep", "an empty text, after so many seconds", "pg_sleep(0.001)", "").addOverload("FLOAT -> STRING", func(c *kernelCall) (arrow.Array, error) {
		seconds := floatIn(c.args[0])
		return mapRows(c, textOut(c), func(i int) (string, error) {
			wait := time.NewTimer(time.Duration(max(0, min(seconds(i), maxSleep)) * float64(time.Second)))
			defer wait.Stop()
			select {
			case <-wait.C:
				return "", nil
			case <-c.env.stop():
				return "", ErrStopped
			}
		})
	})
	e.Volatile = true
	return e
}

// maxSleep is what a duration has room for, in seconds.
const maxSleep = 1e9

// typeKernel prints the type that the argument's layout stands for.
func typeKernel(c *kernelCall) (arrow.Array, error) {
	t, err := types.FromArrow(c.args[0].Arr.DataType())
	if err != nil {
		return nil, err
	}
	b := vec.NewViewBuilder(c.mem, c.t.Arrow(), c.n)
	for range c.n {
		b.AppendString(t.String())
	}
	return b.Finish(), nil
}

func hashKernel(c *kernelCall) (arrow.Array, error) {
	b := vec.NewFixedBuilder[int64](c.mem, c.t.Arrow(), c.n)
	sums := make([]uint64, c.n)
	for k, a := range c.args {
		arr := a.Arr
		if a.IsConstant {
			var err error
			if arr, err = vec.Take(c.mem, arr, make([]int32, c.n)); err != nil {
				b.Release()
				return nil, err
			}
		} else {
			arr.Retain()
		}
		vec.Hash(arr, sums, k > 0)
		arr.Release()
	}
	for i, h := range sums {
		b.Values[i] = int64(h)
	}
	return b.Finish(), nil
}
