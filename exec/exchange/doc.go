// Package exchange moves batches between the tasks of adjacent stages. Within a process it uses
// bounded channels. Senders and receivers work the same way when the tasks of an edge run in
// several processes; see [RemoteEdges].
//
// # Kinds of exchanges
//
//   - forward: from task i to task i. Used for TEE, UNION ALL and DISTINCT aggregates, and with a
//     spool for tables that are read twice.
//   - hash: partitioned by the hash of key columns. Used for final aggregation, set operations,
//     joins and OVER.
//   - gather: from all tasks to one, in any order. Used for the results of aggregates.
//   - gather by split: from all tasks to one, in file order. Used for FILTER and TRANSFORM over
//     files.
//   - ordered merge: from sorted streams to one task. Used for SORT and top-k.
//   - rebalance: round-robin by batch. Used for UNION ALL of unequal inputs.
//   - broadcast: every row to every task. Used for the small side of a join.
//
// # Spools
//
// Some operators read one input to the end before reading the other: joins, INTERSECT, EXCEPT and
// ordered UNION. If both inputs come from the same shared table, this would deadlock the table's
// stage. Each output of such a stage therefore has a spool (spool.go), a queue that never blocks
// its writer. A spool holds up to 32 MB in memory and the rest in a temporary file. Graph.Check
// rejects a plan that lacks a required spool.
package exchange
