// Package operators implements the operators that tasks run, one per file. Joins and window
// functions have their own packages below this one. The shared building blocks are in
// exec/internal: hashtable, sorter and rowstore.
//
// When only the first rows of each key are needed (LIMIT … BY, DISTINCT ON, or a filter on
// row_number or rank), the other rows are dropped before the sort (first_rows.go).
//
// # More than memory
//
// Operators write to a temporary file without a name (exec/spill, in TMPDIR), which cannot outlive the process.
//
//   - SORT: runs of rows in order, merged at the end (exec/merge)
//   - AGGREGATE, DISTINCT: rows whose group is not in the table yet, divided by the hash of their keys into 16 parts. Each
//     is aggregated alone, and divided again if need be. If the groups in the table keep growing, they are
//     evicted to the same parts (aggregate_evict.go). Partial aggregations pass their groups on early instead
//   - JOIN: the rows of both sides, divided alike
//   - INTERSECT, EXCEPT: those of both sides that are not in the table yet, divided alike
//   - DISTINCT ON, LIMIT … BY: rows whose key is not in the table yet, divided alike; the results are merged by the position
//     of the rows
//   - OVER: all rows, divided by the hash of their partition; the results are merged by the position of the rows
//
// Each holds a 32nd of the limit, 4 MB at most, even if others use all of it: else it would write row by row. Rows that
// belong together must fit: one group per task (a list, the values of a median), the rows of one key in a join, one
// partition of OVER, and the build side of a join that keeps the order of its rows, as those of subqueries do. logictest
// also runs every query with all of it on disk.
//
// The values of count(DISTINCT x) … BY k need not fit. Rule group-values has rows grouped by k and x first, which leaves
// each value once, and then by k. Each x has a branch of the plan, as have the aggregates without DISTINCT; behind them the
// states of all are merged. So it is for up to four branches if the states of all aggregates can be merged.
package operators
