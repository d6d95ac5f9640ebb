// Package queryjobs runs queries on a cluster. Each server acts as a gateway, which coordinates the
// jobs of its clients, and as a worker, which runs parts of jobs for the gateways. Package schedule
// decides which jobs get slots. See docs/CLUSTER.md for an overview.
//
// # Jobs and attempts
//
// A job that writes is recorded in the Raft log, because its files must be committed atomically
// with its completion. Other jobs are recorded only in their gateway's memory (memoryLog), using
// the same entries:
//
//   - JobSubmit is proposed by the gateway. It creates a job under a random key chosen by the
//     client. If the key is already known, the entry moves the job to the new gateway.
//   - JobAttempt is proposed by the leader. It moves a job from queued to running and assigns a
//     server to each slot. The index of the entry is the attempt number.
//   - JobFail is proposed by the gateway when a server or link fails. It requeues the job. The next
//     attempt avoids the servers that caused recent attempts to fail. The job fails after five
//     failed attempts within a minute, or twenty in total.
//   - JobCommit is proposed by the gateway. It atomically makes all of the attempt's files visible
//     and marks the job as done.
//   - JobEnd is proposed by the gateway, or by the server that receives a cancellation. It marks
//     the job as done, failed or cancelled, with a reason.
//
// All entries except JobSubmit are rejected unless they refer to the current attempt, so late
// messages have no effect and duplicates apply only once. Links, split requests and parts also
// carry their attempt number, and a server ends a part when the log has a newer attempt. Graphs are
// not stored in the log, because they are too large. The log retains the last 1,000 finished jobs,
// or up to 10,000 if they finished in the last two minutes, so that a client that reconnects within
// that time does not run its job twice.
//
// An error in the query ends the job. A failed server, a broken link or a failed commit starts a
// new attempt from the beginning. A task that fails with a query error leaves its links open and
// idle, so that the gateway receives that error before any link errors.
//
// # Failures
//
//   - If a worker fails, the next attempt avoids it. A hung worker is abandoned after three seconds
//     or, if rows have already been sent, when gossip declares it dead. If its host refuses
//     connections, it is considered down within half a second.
//   - If a worker resumes after being suspended, its parts end, and the blocks that it wrote are
//     never referenced.
//   - If the leader fails, running jobs are unaffected unless the leader was running their tasks or
//     was their gateway. Jobs wait for the next leader before they can start or finish.
//   - If the gateway fails, the client retries on another server with the same key. The job then
//     gets another attempt, unless it has already finished. A job that writes nothing restarts from
//     scratch. If rows have already been delivered, the query fails with an error that explains
//     this. To make this rare, the client buffers the first rows for up to 64 KB or 250 ms, which
//     is enough for most queries to finish.
//   - If the gateway is cut off from the other servers, it hands the query back to the client after
//     three seconds. An attempt that needs no other server continues.
//   - If the client disconnects, the job is cancelled and its slots are freed within a second. If
//     the gateway also fails, the leader ends the job after ten seconds, and a client that retries
//     later starts a new job.
//
// # Writing results
//
// A sink task writes blocks under its server's lease and reports them to the gateway when it
// finishes. A single JobCommit makes all files visible. The commit is rejected if the attempt is no
// longer current, a lease has expired, or a block has too few replicas.
//
// Uncompressed text formats (csv, tsv, jsonl and text) are written to the store in parallel by all
// tasks of the last stage. A single task writes the output if it has another format, is sorted, or
// is estimated to fit in one split (planner/dag/build_sink.go).
//
//   - When rows are in file order, each process writes one chunk for each range of consecutive
//     splits assigned to it, and no task waits for another (connect/write/ordered.go). Otherwise
//     there is one chunk per task, or one per process if the rows take less than 256 KB.
//   - The gateway concatenates the chunks in order (sdfs.Store.CombineOutputs). The first chunk
//     holds the header and the expected state of the file at commit time, so that two queries
//     cannot both write a header.
//   - The whole commit must fit in one 1 MB log entry, which is about 30,000 blocks, or the query
//     fails. For this reason, a single task writes the rows if there are more than 100,000 splits.
//
// With INTO 'dir/', each task writes its own file, in any format. If the directory changes between
// the gateway's listing and the commit, the commit is retried. Files that other writers add under
// different names are kept.
//
// # Query limits
//
// memory_limit applies on each worker, and a query that exceeds it is not retried elsewhere.
// row_limit is enforced by the gateway, and time_limit by the client. Rows that a slow client has
// not read yet are held in a queue (package resultqueue). When the queue is full, it blocks the
// task that produces the result, and credit-based flow control blocks the upstream tasks. The
// query's slots are released while it is blocked.
//
// # Server memory
//
// Parts charge the memory of their operators to the process's memory budget, and gateways charge
// the memory of their plans to the same budget. Package governor adds any memory that is not
// otherwise accounted for. A gateway asks the governor to admit each attempt once the attempt has
// slots. Workers do not wait for admission, because two queries could then deadlock on different
// servers.
package queryjobs
