package join

import (
	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/exec/internal/hashtable"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/vec"
)

// inListKeys tracks what is needed for the NULL semantics of x IN (…). For each combination of the
// other join keys, it records whether the list has any rows and whether it contains a NULL.
type inListKeys struct {
	table   *hashtable.Table
	hasNull []bool
}

func (k *inListKeys) open(env *op.Env) { k.table = hashtable.New(env.Alloc, nil) }

// add records rows of the list. The first key is the one compared with x.
func (k *inListKeys) add(keys []arrow.Array, n int) error {
	groups := make([]uint32, n)
	if err := k.table.Insert(keys[1:], n, groups); err != nil {
		return err
	}
	for len(k.hasNull) < k.table.Len() {
		k.hasNull = append(k.hasNull, false)
	}
	null := vec.ValidityOf(keys[0])
	for i, g := range groups {
		if null.Null(i) {
			k.hasNull[g] = true
		}
	}
	return nil
}

// nullResults reports, for each row, whether x IN (…) is NULL when x is not found. That is the case
// if the list is not empty and either x is NULL or the list contains a NULL.
func (k *inListKeys) nullResults(keys []arrow.Array, n int) []bool {
	groups := make([]int32, n)
	k.table.Find(keys[1:], n, groups)
	null := vec.ValidityOf(keys[0])
	out := make([]bool, n)
	for i, g := range groups {
		out[i] = g != hashtable.NotFound && (null.Null(i) || k.hasNull[g])
	}
	return out
}

func (k *inListKeys) close() {
	if k.table != nil {
		k.table.Release()
	}
}
