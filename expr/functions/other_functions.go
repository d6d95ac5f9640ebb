package functions

import (
	"time"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

func otherFunctions() []*Entry {
	return []*Entry{
		newEntry("typeof", "name of the argument's data type", "typeof(1.5)", "DECIMAL(2,1)").
			addNullOverload("any -> STRING", typeKernel),
		sleepEntry(),
		newEntry("hash", "hash of the arguments; equal values of the same type have the same hash on every machine",
			"hash(1) = hash(1.0::INT)", "true").addNullOverload("any… -> INT", hashKernel),
	}
}

// sleepEntry defines pg_sleep, which sleeps once per row and is useful for testing timeouts.
func sleepEntry() *Entry {
	e := newEntry("pg_sleep", "sleeps for the given number of seconds and returns an empty string", "pg_sleep(0.001)",
		"").addOverload("FLOAT -> STRING", func(c *kernelCall) (arrow.Array, error) {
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

// maxSleep is the longest sleep in seconds, chosen to fit in a time.Duration.
const maxSleep = 1e9

// typeKernel implements typeof. It derives the type from the argument's Arrow layout.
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
	b := vec.NewUnclearedBuilder[uint64](c.mem, c.t.Arrow(), c.n)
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
		vec.Hash(arr, b.Values, k > 0)
		arr.Release()
	}
	return b.Finish(), nil
}
