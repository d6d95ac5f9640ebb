// Package task runs a stage graph: it makes the operators of each task, joins
// tasks by links, and makes sure that a query ends whole or not at all.
//
// # The path of a batch
//
// This is the way of the rows of FROM './visits.csv' FILTER status >= 500 AGGREGATE count(*) AS n BY host INTO './out.csv'
// in one process. The plan has three stages: scan, filter and first counts; final counts; writing. (A file of one split
// needs only one.)
//
//   - 1: the session plans the statement, for which it opens the file, and runs the graph; engine/run_script.go, engine/run_query.go,
//     engine/catalog.go
//   - 2: Graph makes exchanges and operators, takes over the source that planning opened, starts the tasks, and commits in
//     the end; exec/task/run_graph.go, exec/task/run_part.go, engine/places/session_opener.go
//   - 3: a goroutine beside each scanning task takes the next split and reads ahead, three batches at most;
//     exec/task/leaf.go, exec/task/splits.go, exec/task/split_queue.go
//   - 4: its reader loads the bytes and finds rows and fields: regular rows many at a time, the others one by one;
//     connect/scan/reader.go, connect/scan/chunks.go, connect/csv/masks.go, resolve_quotes.go, even_rows.go and walker.go
//     beside it
//   - 5: the reader has the fields made into Arrow columns, and these are a batch. It gets the number of its split, by which
//     file order can be restored; connect/column/column_set.go, exec/task/splits.go
//   - 6: the task pushes the batch through the filter, which selects rows, and into the first aggregate, which counts them;
//     then it releases the batch; exec/task/task.go, exec/operators/filter.go, exec/operators/aggregate.go
//   - 7: at the end of the input, or sooner if there are many, the groups travel on as batches. The hash of its key decides
//     which task gets a group; exec/operators/aggregate.go (Finish), exec/exchange/send.go, exec/exchange/pipe.go,
//     exec/exchange/receive.go
//   - 8: there the counts of each group are added up. A second exchange brings the results to the one task that writes;
//     exec/operators/aggregate.go
//   - 9: the sink, made by the path's ending, encodes them into a temporary file in the folder of the target;
//     exec/operators/sink.go, engine/places/sinks.go, connect/write/sink.go, connect/csv/encode.go, connect/local/create.go
//   - 10: when all tasks have succeeded, what is left in memory is written, and the file gets its name;
//     exec/task/run_part.go, connect/write/sink.go and connect/local/create.go (Commit)
//
// Without INTO the last steps are exec/operators/result.go, engine/statement_result.go, and terminal/render, which prints.
//
// On a cluster, cluster/queryclient/run_query.go sends the graph to a server. The servers read only the store, so a local
// source is refused. Batches travel between them as frames: cluster/link/pair_sender.go, exec/exchange/frame/encoder.go,
// cluster/link/receiver.go. Files of the store are written through engine/places/store_place.go. In one process they appear
// through engine/places/store_transaction.go, on a cluster by the gateway's JobCommit (cluster/queryjobs/finish_job.go).
//
// # The order of a file
//
// Only SORT defines an order, but a FILTER over a file is expected to keep the file's, as grep does. The plan notes for each
// stream whether its rows still have file order; if so, the last exchange is gather by split. The splits of a scan are
// handed out in order, each to the task that asks, and tasks mark where a split begins and ends. The gather waits until it
// knows the next message of every task, and takes the one with the lowest split; tasks that are ahead wait on their bounded
// channels. This cannot deadlock, since the task with the lowest split never waits; with several gathers behind one scan
// (TEE INTO) neither, as each sees the marks even where a filter drops all rows.
//
// Aggregates that depend on order (first, and string_agg and list without ORDER BY) get their rows the same way, in one
// task: slower, but the answer is always the same.
//
// Stable sorts. Where rows still have file order, Position numbers them (split, row) before the sort, the merge compares
// that number last, and a projection drops it.
//
// # All or nothing
//
// Sinks write beside their targets, and nothing is visible until every task has succeeded. An error or Ctrl-C anywhere drops
// it all. places.SessionOpener then commits in this order:
//
//  1. Files of the disk are synced and locked, and those that the query has read must still be the same
//     (connect/local/transaction.go). A load that was overtaken is planned and run again (engine/replan.go).
//  2. Files of the store appear, all of a query in one log entry. They too must be what the query has read.
//  3. Files of the disk get their names. Of several there is a journal in the folder that they have in common
//     (connect/local/journal.go): if the process is killed, the next reader or writer below that folder goes on with it.
//
// Readers open all files of a pattern as they are at one moment (connect/local/snapshot.go). Several tasks can write one
// file of the store (connect.Joint).
package task
