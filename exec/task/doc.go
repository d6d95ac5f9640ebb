// Package task runs a stage graph. It creates the operators of each task, connects the tasks with
// exchanges, and ensures that a query takes effect completely or not at all.
//
// # The path of a batch
//
// This section follows the rows of the query below through one process.
//
//	FROM './visits.csv' FILTER status >= 500
//	AGGREGATE count(*) AS n BY host INTO './out.csv'
//
// The plan has three stages. The first scans, filters and computes partial counts, the second
// computes the final counts, and the third writes them. A file with a single split needs only one
// stage.
//
//   - The session plans the statement, which opens the file, and runs the graph
//     (engine/run_script.go, engine/run_query.go, engine/catalog.go).
//   - RunGraph creates the exchanges and operators, takes over the source that planning opened,
//     starts the tasks, and finally commits (exec/task/run_graph.go, exec/task/run_part.go,
//     engine/places/session_opener.go).
//   - A goroutine for each scanning task claims the next split and reads up to three batches ahead
//     (exec/task/leaf.go, exec/task/splits.go, exec/task/split_queue.go).
//   - The split's reader loads the bytes and finds the rows and fields. Regular rows are processed
//     in bulk, and irregular rows one at a time (connect/scan/reader.go, connect/scan/chunks.go,
//     and masks.go, resolve_quotes.go, even_rows.go and walker.go in connect/csv).
//   - The reader converts the fields to Arrow columns, which form a batch. The batch is tagged with
//     its split number, so that file order can be restored (connect/column/column_set.go,
//     exec/task/splits.go).
//   - The task pushes the batch through the filter, which selects rows, and into the partial
//     aggregate, which counts them. It then releases the batch (exec/task/task.go,
//     exec/operators/filter.go, exec/operators/aggregate.go).
//   - At the end of the input, or earlier if there are many groups, the groups are sent on as
//     batches. The hash of a group's key determines which task receives it (Finish in
//     exec/operators/aggregate.go, and send.go, pipe.go and receive.go in exec/exchange).
//   - The receiving task adds up the counts of each group. A second exchange sends the results to
//     the single writing task (exec/operators/aggregate.go).
//   - The sink, chosen by the path's extension, encodes the rows into a temporary file in the
//     target's directory (exec/operators/sink.go, engine/places/sinks.go, connect/write/sink.go,
//     connect/csv/encode.go, connect/local/create.go).
//   - When all tasks have succeeded, the buffered data is flushed and the file is renamed into
//     place (exec/task/run_part.go, and Commit in connect/write/sink.go and
//     connect/local/create.go).
//
// Without INTO, the last steps are exec/operators/result.go, engine/statement_result.go and
// terminal/render, which prints the rows.
//
// On a cluster, cluster/queryclient/run_query.go sends the graph to a server. Servers do not read
// local files, so a local source is rejected. Batches are sent between servers as frames
// (cluster/link/pair_sender.go, exec/exchange/frame/encoder.go, cluster/link/receiver.go). Stored
// files are written through engine/places/store_place.go. They are committed by
// engine/places/store_transaction.go in a single process, and by the gateway's JobCommit on a
// cluster (cluster/queryjobs/finish_job.go).
//
// # File order
//
// Only SORT defines an order, but users expect a FILTER over a file to preserve the file's order,
// as grep does. The plan records whether each stream is still in file order. If it is, the last
// exchange is a gather by split.
//
// Tasks claim the splits of a scan in order, and mark the start and end of each split. The gather
// waits for the next message from every task and takes the one with the lowest split. Tasks that
// are ahead block on their bounded channels. This cannot deadlock, because the task with the lowest
// split never blocks. The same holds for several gathers after one scan (TEE INTO), because each
// gather sees the markers even if a filter drops all rows.
//
// Order-dependent aggregates (first, and string_agg and list without ORDER BY) receive their rows
// the same way, in a single task. This is slower but deterministic.
//
// Sorts are stable. If the rows are still in file order, Position numbers them by split and row
// before the sort, the merge uses that number as the last key, and a projection drops it.
//
// # Atomicity
//
// Sinks write to temporary files next to their targets, and nothing is visible until every task has
// succeeded. An error or Ctrl-C discards everything. On success, places.SessionOpener commits in
// this order:
//
//   - Local files are synced and locked, and those that the query has read must be unchanged
//     (connect/local/transaction.go). After a conflict with another writer, the query is replanned
//     and run again (engine/replan.go).
//   - All stored files of the query are committed in one log entry. Again, any file that the query
//     has read must be unchanged.
//   - Local files are renamed into place. If there are several, a journal is written to their
//     common directory (connect/local/journal.go). If the process is killed, the next reader or
//     writer under that directory completes the renames.
//
// Readers open all files of a glob as a consistent snapshot (connect/local/snapshot.go). Several
// tasks can write one stored file in parallel (connect.JointTarget).
package task
