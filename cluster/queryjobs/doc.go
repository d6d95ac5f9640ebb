// Package queryjobs runs queries on a cluster. A server is a worker, for parts of attempts that other servers run, and a gateway, for
// clients whose jobs it runs. Package schedule decides which jobs get slots; docs/CLUSTER.md has the whole.
//
// # Jobs and attempts
//
// A job that writes is in the cluster's log, since its files and its end are one change. Other jobs are in the memory of their
// gateway (memoryLog), with the same entries:
//
//   - JobSubmit: the gateway; begins a job under its client's key, a random number; under a known key it gives the job to
//     another gateway
//   - JobAttempt: the leader; queued to running, with the server of each slot. Its index is the attempt's number
//   - JobFail: the gateway; a server or link failed: queued again, avoiding the servers at fault in the last attempts.
//     Failed after five within a minute, or twenty in all
//   - JobCommit: the gateway; makes all files of the attempt visible in one step, and the job done
//   - JobEnd: the gateway, or the server asked to cancel; done, failed or cancelled, with the reason
//
// All but the first are refused unless the attempt is the current one, so late messages change nothing and repeated ones
// count once. Links, requests for splits and parts name their attempt too, and a server ends a part when the log has a newer
// one. The log has no graphs, which would swell it. It remembers the last thousand ended jobs, and for two minutes up to ten
// thousand: a client that was cut off and asks again in that time does not have its job done twice.
//
// An error of the query ends the job. A lost server, a broken link or a failed commit makes another attempt, from the
// beginning. A task that fails by the query leaves its links open and silent, so that the gateway hears the error before
// complaints about links.
//
// What is lost, and what happens then:
//
//   - a worker: the next attempt avoids it. One that hangs is given up after three seconds; once rows were handed out, when
//     gossip holds it dead. If its machine refuses connections, it counts as down within half a second
//   - a worker that wakes after a stop: its parts end; nothing names what it wrote
//   - the leader: nothing, unless it ran tasks or was a gateway. Jobs wait for the next leader to begin or end
//   - the gateway: the client asks another server under the same key: the job gets another attempt, or is found done; one that
//     writes nothing begins anew. If rows had been handed out, the query fails and says so. So the client holds the first rows back, up to 64 KB or 250 ms,
//     in which most queries end
//   - the gateway's way to the others: after three seconds it hands the query back. An attempt that needs no other server
//     goes on
//   - the client: the job is cancelled, and its slots are free within a second. If the gateway dies too, the leader ends the
//     job after ten seconds; a client that asks later begins a new job
//
// # Writing results
//
// A sink task writes blocks under its server's lease and tells the gateway when it ends. One JobCommit makes all files
// visible, or is refused: the attempt is not current, a lease has ended, or too few servers hold a block.
//
// Text (csv, tsv, jsonl, text; not compressed) is written to the store by as many tasks as the last stage has. One task
// writes other formats, sorted rows, and rows that by estimate fill no more than a split (planner/dag/build_sink.go).
//
//   - Rows in file order: each process writes one piece for each run of splits that it was given, and no task waits for
//     another (connect/write/ordered.go). Other rows: one piece for each task, or for each process if they take less than
//     256 KB.
//   - The gateway joins the pieces in order (sdfs.Store.CombineOutputs). The first has the header, and what the file must be
//     at the commit, so that two queries cannot both write a header.
//   - All is one log entry of 1 MB, some 30,000 blocks; beyond that the query fails. So one task writes the rows of more
//     than 100,000 splits.
//
// Folders. For INTO 'dir/' each task writes a file, in any format. If others change the folder between the gateway's list
// and the entry, the commit is made anew; files that they add under other names stay.
//
// # Limits of a query
//
// memory_limit counts on each worker; a query that exceeds it is not tried elsewhere. row_limit counts at the gateway,
// time_limit at the client. A resultqueue has the rows that a slow client has not read. When it is full it stops the result's
// task, and by credits all that feeds it; the query's slots are free meanwhile.
//
// # Memory of a server
//
// Parts charge their operators to the budget of the process, and gateways their plans. Package governor
// adds what no account covers. A gateway asks it to admit each attempt once that has slots. Workers do
// not wait for admission, because two queries could then wait for each other on different servers.
package queryjobs
