// Package operators implements the operators that tasks run. Each operator has its own file. Joins
// and window functions are in subpackages. The shared building blocks are in exec/internal:
// hashtable, sorter and rowstore.
//
// When only the first rows of each key are needed (LIMIT … BY, DISTINCT ON, or a filter on
// row_number or rank), the other rows are dropped before the sort (first_rows.go).
//
// # Spilling
//
// Operators spill to unlinked temporary files in TMPDIR (exec/spill), which cannot outlive the
// process.
//
//   - SORT writes sorted runs and merges them at the end (exec/merge).
//   - AGGREGATE and DISTINCT spill the rows whose group is not in the table yet into 16 hash
//     partitions. Each partition is aggregated separately, and partitioned again if necessary. If
//     the groups in the table keep growing, they are evicted to the same partitions
//     (aggregate_evict.go). Partial aggregations flush their groups early instead of spilling.
//   - JOIN partitions the rows of both sides in the same way.
//   - INTERSECT and EXCEPT partition the rows of both sides that are not in the table yet.
//   - DISTINCT ON and LIMIT … BY partition the rows whose key is not in the table yet, and merge
//     the results by row position.
//   - OVER partitions all rows by the hash of their PARTITION BY key, and merges the results by row
//     position.
//
// Each operator may hold 1/32 of the memory limit, up to 4 MB, even if other operators have used up
// the budget. Without this allowance, it would spill one row at a time.
//
// Rows that must be processed together have to fit in memory: one group per task (such as a list or
// the values of a median), the rows of one key in a join, one partition of OVER, and the build side
// of an order-preserving join, such as the join for a subquery. The logictest suite also runs every
// query with spilling forced.
//
// The values of count(DISTINCT x) … BY k need not fit in memory. The group-values rule groups the
// rows by k and x first, which removes duplicates, and then by k. Each distinct x gets its own
// branch of the plan, as do the aggregates without DISTINCT, and the states of all branches are
// then merged. The rule applies to at most four branches, and only if the states of all aggregates
// can be merged.
package operators
