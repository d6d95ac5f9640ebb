// Package incremental turns the plan of a bounded query into the plans of a continuous query's
// epochs. After each epoch, the output equals the result of the bounded query over all input so
// far. The work per epoch is proportional to the size of the change.
//
// A query with FOLLOW is bound and optimized once, like any other. [Plan.Epoch] then rewrites the
// optimized plan node by node. The rewrite is a pure function that takes microseconds, and the
// resulting plans differ between epochs only in their leaves and constants.
//
// # Relations
//
// Each node becomes one of three kinds of relation (relation.go):
//
//   - An append-only stream produces the rows that are new in the epoch.
//   - A changing stream also has a weight column, which is 1 for an insertion and -1 for a
//     deletion. An update is a deletion and an insertion.
//   - A bounded relation produces all of its rows in every epoch.
//
// Filters, projections and UNNEST apply to streams unchanged. The other operators become
// logical.Stateful nodes, whose bodies are the bounded operators themselves.
//
// A deletion must equal the row that it deletes. Expressions such as now() and random() therefore
// never run over a changing stream. The stream is converted to a bounded relation first.
//
// # Order
//
// An append-only stream is ordered by arrival, just as a file is ordered by position. A SORT does
// not sort its input. It only records the sort keys, and the node that depends on the order stores
// its rows in that order.
//
// The rows of a keyed source are ordered by the arrival of their latest versions. The rows of a
// followed table have no order, because deleting one row would otherwise move all later rows.
//
// # Time
//
// A column of an append-only stream can have a mark, which bounds its future values by a function
// of the watermark (watermarks.go). Marks pass through nondecreasing expressions, windows and
// joins. Operators use them in three ways:
//
//   - State expires once the bound passes one of its columns (expiry.go, interval_join.go).
//   - Rows are held back until the bound passes them, and are then complete and in time order.
//   - Rows in time order are processed with a few rows that are carried over from earlier epochs
//     (carry.go, over.go, sessions.go).
//
// # State and edited queries
//
// A checkpoint identifies each state by its description (see [State]), so descriptions are part of
// the checkpoint format. They must not depend on file sizes, which is why New hides the sizes from
// the optimizer. A change to the optimizer that alters them needs a migration; TestStateIdentities
// detects such changes.
//
// A state that is fed by a changing stream is called derived, because it can be rebuilt by
// replaying the upstream states. All other states summarize input that is no longer available, so
// an edited query must keep them.
package incremental
