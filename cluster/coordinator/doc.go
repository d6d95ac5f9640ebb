// Package coordinator runs the cluster's state machine on hashicorp/raft. Entries are proposed to
// the leader, committed by a majority of voters, and applied by every server in the same order. The
// leader also supervises the members (see package supervise). docs/CLUSTER.md describes the
// protocol.
//
// # Entries
//
//   - An entry is a version byte followed by strict CBOR, at most 1 MB in total. The leader keeps
//     at most 8 MB in flight, so that a slow disk can write a batch in time.
//   - A server that cannot decode an entry stops and reports the reason and the version that wrote
//     the entry, because skipping it would make the state diverge. The proposer therefore verifies
//     that it can decode its own encoding.
//   - Each entry carries a time, a client ID and a sequence number, which sdfs/dedup uses to detect
//     retries. Log time never decreases, so a single wrong clock could expire all leases. The
//     leader rejects times more than a minute ahead, and uses the time of the majority of voters if
//     its own clock is far off. Clients get the time from the cluster.
//
// # Voters
//
// The number of voters depends on the number of servers: one voter for up to two servers, three for
// three or four servers, and five for five or more. The --voters flag sets an upper limit. (With
// only three voters, a cluster of five could not survive every loss of two servers.) The leader
// makes one change at a time and waits for it to commit. It promotes a server only when that
// server's log is within 1,000 entries of the leader's log. The rules, in order of priority, are:
//
//  1. Never demote a voter if the remaining live voters would not be a majority.
//  2. A voter that is down keeps its vote until the oldest active non-voter has replaced it.
//  3. Add missing voters first. Then, if there are too many, demote the youngest.
//
// If a step fails, its server is skipped for a few seconds so that it does not block other steps. A
// leader transfers leadership before it is demoted.
//
// # Reads
//
// A linearizable read does not write to the log. A new leader completes a Barrier before serving
// reads, and after that each batch of reads only needs a majority to confirm its leadership.
// Followers learn of a commit with the next message, or within 0.1 s. When other nodes are waiting
// for a commit, for example to start an attempt or open a file, the leader immediately appends a
// Tick.
//
// # Snapshots
//
// Snapshots do not block the log, because the state is immutable. A server keeps the last two
// snapshots and the log entries since the older one. To bound the restart time, it takes a snapshot
// every 4,096 entries, or less often if there are many files.
//
// # Safeguards around Raft
//
// hashicorp/raft leaves the following problems to its users. Each safeguard prevents a failure that
// was observed in a test or an experiment, so do not remove them.
//
//   - Raft trusts addresses, so a server with an empty disk at a voter's address would vote in its
//     place. Addresses therefore have the form id@host:port, and each connection starts with the
//     expected ID (cluster/coordinator/addresses.go, cluster/wire/protocol_mux.go).
//   - A paused leader finds stale responses in its sockets when it resumes, and VerifyLeader counts
//     them. A read therefore waits for responses to calls that started after the read
//     (cluster/coordinator/confirming_transport.go).
//   - A Raft leader does not step down when its disk hangs or fails. If a write fails or takes more
//     than 4 s per 8 MB, the process prints the reason to standard error and exits with status 1
//     (cluster/coordinator/disk_watchdog.go).
//   - Raft blocks on writes to the server's log file, which may be on the same disk. Log lines
//     therefore go through a bounded queue that drops and counts any overflow
//     (cluster/logging/queue.go).
//   - A snapshot contains old addresses. The Raft configuration takes precedence until the node has
//     applied all entries that were in its log at startup, and servers without a leader exchange
//     their addresses directly (cluster/node/known_addresses.go).
//   - Raft and bbolt trust the bytes that they read. Entries, votes and snapshot metadata therefore
//     have checksums (cluster/coordinator/checked_log.go, checked_snapshots.go), and servers
//     compare their states (state_checksums.go).
//   - Timestamps include time during which the cluster was powered off. Eviction is therefore based
//     on how long the current leader has itself seen a server as dead.
//   - Some futures never complete when Raft shuts down, so all waits go through Coordinator.await.
//
// Only one goroutine on the leader changes the Raft configuration, because raft.GetConfiguration
// does not return an index in version 1.8.
//
// # Crashes and disk failures
//
// The log and the term (raft/log.db) are on disk before an append is acknowledged, and blocks are
// on disk before their entry is proposed. Snapshots, node.json and peers.json are written to a
// temporary name, fsynced and renamed.
//
//   - If a server crashes before node.json is renamed, it generates a new ID at the next start. No
//     other server has seen the first ID.
//   - If a server crashes after a Join, it sends another Join with a higher incarnation when it
//     restarts, which replaces its addresses.
//   - If the newest snapshot is damaged, the server starts from the previous snapshot and the log.
//     If the log is incomplete, the server refuses to start and explains what to do.
//   - If a damaged entry is covered by the newest snapshot, it is dropped along with all earlier
//     entries. Otherwise, the server refuses to start. If the server is the only voter, it can be
//     recovered from the entries before the damaged one.
//   - When the disk is full, a 64 MB reserve is released so that entries that remove files can
//     still commit. A leader transfers leadership to the oldest ready voter with free space. If
//     there is none, it accepts only entries that remove data.
//   - When a paused leader resumes, its term is over, so the other servers reject its messages.
//   - If all servers lose power, each restarts from its log, and the first majority elects a
//     leader.
//   - If a majority is permanently lost, one server continues alone under a new ID, in a new
//     cluster whose first snapshot contains its entire log (State.WithOnlyServer). Lost servers
//     that come back may elect a leader, but cannot reach the recovered server. Writing the
//     snapshot is the commit point. If the server crashes before that point, it restarts unchanged.
//     If it crashes later, the next start completes the recovery.
package coordinator
