// Package coordinator runs the cluster's state machine under hashicorp/raft: entries are proposed to
// the leader, committed by a majority of voters and applied by every server in the same order. The
// leader also supervises the members (package supervise). docs/CLUSTER.md has the protocol.
//
// # Entries
//
//   - An entry is a version byte and strict CBOR, 1 MB at most; the leader has 8 MB under way, so that a batch reaches a
//     slow disk in time.
//   - A server that cannot decode an entry stops, with the reason and the version that wrote it: skipping it would make
//     another state machine. So the proposer first decodes what it has encoded.
//   - Each entry carries time, client and sequence (sdfs/dedup recognises repeated ones). Log time never goes back, so one
//     wrong clock would end all leases: the leader refuses times more than a minute ahead, and goes by the clocks of most
//     voters if its own is far off. Clients take the time from the cluster.
//
// # Voters
//
// One with up to two servers, three from three on, five from five on, at most --voters (with three voters, two of five
// servers could not be lost at once). The leader makes one change at a time, each after the last has committed, when the new
// voter's log is within 1,000 entries of its own. In this order:
//
//  1. Never take a vote away if the remaining live voters would be no majority.
//  2. A voter that is down keeps its vote until the oldest active non-voter has taken its place.
//  3. Add voters. Then take the vote of the youngest of too many.
//
// After a failed step that server is left alone for some seconds, so it holds up no other. A leader hands leadership over
// before it loses its vote.
//
// # Reads
//
// A linearizable read costs no entry: a new leader passes a Barrier before it answers, and each group of reads then needs
// only a majority's word that it still leads. Followers hear of a commit with the next message, or within 0.1 s. Where
// others wait for it (an attempt, opening a file), the leader adds a Tick at once.
//
// # Snapshots
//
// Snapshots do not stop the log, as the state is immutable. The last two are kept, and the log from the older on.
// A server takes one after 4,096 entries, or more if it has many files, which bounds the time of a restart.
//
// # Safeguards around raft
//
// hashicorp/raft leaves these to its user. Each answers a failure that a test or an experiment has shown; do not remove
// them.
//
//   - raft trusts addresses, so an empty disk at a voter's address would vote in its place: addresses are id@host:port, and
//     a connection begins with the id that is meant (cluster/coordinator/addresses.go, cluster/wire/protocol_mux.go)
//   - a stopped leader that wakes finds old answers in its sockets, which VerifyLeader counts: a read waits for answers to
//     calls that began after it (cluster/coordinator/confirming_transport.go)
//   - raft goes on leading with a disk that hangs or fails: if a write fails or takes 4 s (for each 8 MB), the process ends
//     with status 1 and a reason on standard error (cluster/coordinator/disk_watchdog.go)
//   - raft waits for the server's log file, which may lie on the same disk: lines go through a bounded queue that drops and
//     counts (cluster/logging/queue.go)
//   - a snapshot has old addresses: raft's configuration counts until the log of the start is applied. Servers without a
//     leader tell each other where they are (cluster/node/known_addresses.go)
//   - raft and bbolt trust the bytes that they read: entries, votes and the descriptions of snapshots have checksums
//     (cluster/coordinator/checked_log.go, checked_snapshots.go), and the states of servers are compared (state_checksums.go)
//   - dates count hours without power: eviction goes by how long this leader itself has held a server dead
//   - some futures are never answered when raft ends: all are waited for through Coordinator.await
//
// Only the leader's one goroutine changes raft's configuration, as raft.GetConfiguration tells no index in 1.8.
//
// # Crashes and disks
//
// Log and term (raft/log.db) are on disk before an append is answered, blocks before their entry is proposed. Snapshots,
// node.json and peers.json are written beside, fsynced and renamed.
//
//   - crash before node.json is renamed: the next start makes another id; nothing has seen the first
//   - crash after Join was sent: the restart sends Join with a higher incarnation, which replaces the addresses
//   - the newest snapshot is damaged: the server starts from the one before it and the log. If the log lacks a part of that,
//     it does not start, and says what to do
//   - a damaged entry: dropped with those before it if the newest snapshot has it, else the server does not start. One that is the
//     only voter can be recovered with the entries before
//   - full disk: a reserve of 64 MB is given up, so that entries which remove files still commit. A leader hands over to the
//     oldest ready voter that has room; without one it refuses what adds and takes what removes
//   - a stopped leader wakes: its term is over, so others refuse what it sends
//   - all lose power: each server comes back with its log, and the first majority elects
//   - a majority is lost for good: one server goes on alone under a new id, in a new cluster that begins with its whole log
//     as a snapshot (State.WithOnlyServer). So lost servers that come back may elect a leader, but cannot reach it. The
//     snapshot decides: after a crash before it, the server starts as before; after a later one, any start ends the recovery
package coordinator
