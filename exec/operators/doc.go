// Package operators holds the operators that tasks run, one a file.
//
// # Groups and keys
//
// exec/operators/group_table.go numbers the distinct keys of aggregates, joins and DISTINCT. It finds them in the first of
// these ways that fits:
//
//   - codes of small dictionaries: an array by the joined codes of a row (group_codes.go)
//   - one integer, the values close together: an array by value (group_dense.go)
//   - one integer, on the finished build side of a join: a bitmap of the values (group_sparse.go)
//   - others: open addressing over the hash; keys are compared as machine words (group_words.go)
//
// A sort moves rows by the digits of the beginning of their first key, and compares only those that agree in it (sorter.go).
// Where only the first rows of each key are wanted, by LIMIT … BY, DISTINCT ON or a filter on row_number or rank, the others
// are left out before the sort (first_rows.go).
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
//
// # Windows
//
// A function with OVER is a column of a logical.Window. Its operator holds the partitions of its task, sorts them once and
// finds each row's frame. The method (exec/operators/window_aggregate.go) depends on function and frame alone, so rounding
// does not depend on parallelism: differences of running sums where exact, a queue for extremes, a Fenwick tree for
// quantiles, else a tree of merged states. list, string_agg, mode and DISTINCT FLOATs over sliding frames read every row of
// each frame.
//
// Partitions are divided by hash, with each row's position in the file, which orders peers and by which the rows are merged
// back (planner/dag/build_window.go). Windows of event time are arithmetic, UNNEST and, for sessions, window functions
// (planner/analyze/event_window.go).
//
// # Joins
//
// The smaller side by estimate is the build side, where the kind leaves the choice. It is read first and held in memory: a
// table of its keys and its rows in one chunk. Without keys every pair is tried, unless the condition compares an order
// (below).
//
// A join runs (planner/dag/build_join.go):
//
//   - in the tasks of the probe side, with the build side broadcast; the order of the probe side stays: the build side has
//     up to 20,000 rows, or half of the other's and a million; there is no key to divide by; or the join is a subquery,
//     which must not change the order. Not if rows of the build side without partner are kept
//   - in as many tasks as the parallelism, both sides divided by the hash of the keys: otherwise
//   - in one task: rows of the build side are kept and there is no key
//
// The tasks of one process hold a broadcast build side once (exec/operators/join_shared.go).
//
// Ranges. Comparisons between the sides (<, <=, >, >=, BETWEEN) become a lower and an upper bound for the build side
// (planner/dag/join_range.go). exec/operators/range_index.go sorts the build rows of each key by one bound and keeps a tree
// of maxima over the other. A lookup takes the logarithm of the rows, and as much again for each partner, however the ranges
// overlap. The index takes up to 64 bytes a row of memory_limit.
//
// A million points and 200,000 ranges take 2.1 s of processor time, DuckDB 1.5.5 1.3 s (medians of five runs in turn,
// start-up included, on two cores of a busy 2.0 GHz Xeon):
//
//	rainsql -c "FROM range(1000000) EXTEND value * 104729077 % 200000000 AS x
//	  JOIN (FROM range(200000) TRANSFORM value * 1000 AS lo, value * 1000 + 899 AS hi) AS r ON x BETWEEN lo AND hi
//	  AGGREGATE count(*) AS n"
package operators
