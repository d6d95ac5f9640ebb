// Package node implements one server of a cluster. It combines the node's identity, gossip, the
// coordinator and the services, starts them in order, and stops them in reverse order. See
// docs/CLUSTER.md for an overview.
//
// # Known limitations
//
//   - A broken connection does not speed up failure detection.
//   - If an expression fails on rows that came from another server, the error does not include the
//     file and line.
//   - Without a quorum, a restarted server serves local reads from its entire log, which may
//     include uncommitted changes, because raft-boltdb does not persist the commit index.
//   - If half of the voters have wrong clocks, or too few voters respond, the leader's clock is
//     used. A client takes the time from the first server that it contacts, whose clock may be
//     wrong.
//   - A lagging server accepts a revoked token until it applies the revocation.
//   - Small batches are not coalesced before they are sent over a link, and dictionaries in links
//     do not count toward the query's memory.
//   - A job keeps its slots while its client is reading slowly.
//   - If several servers write a file with TEE, a scan that feeds only a LIMIT still runs to
//     completion after the LIMIT has enough rows.
//
// # Identity
//
// The file node.json in the data directory holds the server's ID (128 random bits, generated once),
// the cluster ID, the incarnation, and two flags: whether the server bootstrapped the cluster, and
// whether its Raft log has ever had entries. The incarnation is incremented and fsynced at every
// start, before anything is sent. If node.json is damaged, node.copy.json is read instead. A server
// whose disk was wiped has no ID, so it is a new server regardless of its name. The file peers.json
// holds the addresses of the last committed members, so that a restarted server can find its
// cluster without --join.
//
// # Startup and shutdown
//
// The startup order is: lock, identity, log files, state, listeners, gossip, join, coordinator,
// services, ready. If a step fails, the earlier steps are undone and the error names the step.
//
// Shutdown (SIGTERM) completes within --drain:
//
//  1. The server stops reporting itself as ready and announces the shutdown through gossip. It gets
//     no new tasks, and its continuous jobs move to other servers.
//  2. The server rejects new queries and query parts. Queries in progress are allowed to finish.
//     Queries that do not finish in time are retried through other servers, as if this server had
//     failed.
//  3. The server closes the file store, transfers leadership to another voter, finishes other
//     requests, and then stops gossip, the services and Raft. Finally it closes its files and
//     releases the lock.
//
// /healthz reports whether the process is alive. /readyz reports whether the server can serve
// requests, which requires that it is an active member and has heard from the leader in the last
// ten seconds.
//
// # Recovery
//
// With --recover, a server continues alone. It first polls the other servers for five seconds, and
// refuses to recover if a quorum is available or if another surviving server has a longer log. On
// two cores, the server is ready 7 s after startup with a few files and 17 s after startup with
// 200,000 files, including the five seconds of polling. The flag takes effect once per data
// directory, and later starts only warn that it is still set. To recover again after another loss
// of quorum, first remove recovery.json from the directory.
package node
