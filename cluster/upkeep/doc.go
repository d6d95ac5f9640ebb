// Package upkeep maintains a server's blocks in the background. It fetches missing blocks, deletes
// blocks that belong elsewhere or that no file references, and periodically scrubs all blocks.
// Every server follows the log and can compute which blocks it should have, so it queries other
// servers only before deleting a replica. docs/STORE.md describes the rules.
//
// # Removing replicas
//
// A server deletes a replica that belongs elsewhere only under two conditions. First, no server may
// be joining or leaving. Second, each of the block's owners must have just confirmed its own
// replica, by reading it from disk in the same ring epoch. A server deletes nothing while it is
// confirming replicas, so two servers cannot each rely on the other's replica. A leaving server
// first verifies all its blocks in the same way.
//
// A server deletes an unreferenced replica once the replica's lease has ended and the leader has
// approved the deletion. The leader checks that no entry references the block and that no reader
// has an older pin. For blocks found at startup, all leases that were open at that time must have
// ended.
//
// A pin is the lowest log index at which a session has a file open. The leader keeps pins in memory
// for a minute, and readers renew them every 20 seconds. A new leader allows no deletions for a
// minute. A reader that is disconnected for longer than that may find its blocks deleted.
// Conversely, a reader that runs for an hour prevents the deletion of all blocks released during
// that hour.
//
// Deleted blocks stay in the trash for a while. Small blocks are reclaimed when their segment is
// compacted, which happens once the segment is full, or once it reaches 8 MB and less than an
// eighth of its data is live.
//
// # Repair
//
// Each server compares the blocks that it has with those that it should have. It does so when the
// membership changes or a replica is damaged, and otherwise every five seconds while the log is
// changing, using at most 5% of a core. It fetches missing blocks at --repair-mb MB per second. It
// scrubs all its blocks once a day, at no more than 16 MB per second.
//
// A disk with less than --min-free-mb free accepts no new blocks, because the disk also holds the
// Raft log. The server records this in the log within a second (a Room entry), and then counts as
// down for writes. With one full disk out of three, two replicas suffice, but full disks never
// reduce the requirement below two. The disk accepts blocks again once it has 25% more free space
// than the minimum. Room entries are not written until all servers support them. Until then, a
// single full disk in a three-server cluster prevents all writes.
package upkeep
