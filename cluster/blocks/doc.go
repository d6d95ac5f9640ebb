// Package blocks stores the blocks of a cluster's file store. Each server keeps blocks on its own
// disk (LocalStore), serves them to other servers (Service), and reads and writes blocks across the
// cluster (ReplicatedStore). The package knows nothing about files. docs/STORE.md describes the
// protocol.
//
// # Block placement
//
// The first 8 bytes of a block's ID are its position on the ring. Its owners are the next three
// distinct servers on the ring (configurable with rainsql set replicas). A server that is down
// keeps its position, so a short outage moves no data. If servers have zones (--zone), the first
// server of each zone is chosen first, then the second of each zone, and so on
// (sdfs/placement/zones.go).
//
//   - A pending server is not on the ring. It fetches the blocks that it will own and then reports
//     that it is ready. A server that has only restarted stays on the ring.
//   - A leaving server stays on the ring until it is evicted, but receives no new blocks. The next
//     owners fetch its blocks first.
//   - An evicted server is off the ring. The new owners fetch its blocks from the other replicas.
//
// The ring is a pure function of the committed membership. Its epoch is the index of the last log
// entry that changed the members or their zones. Every server has the log and can compute which
// blocks it should store, so no digests are exchanged. Computing this takes 0.3 s of CPU time per
// million blocks.
//
// # Writing on a cluster
//
//  1. The writer opens a lease, which protects its blocks from garbage collection. A lease lasts 30
//     minutes and is renewed every ten minutes while its blocks may still be committed. A busy
//     writer opens a new lease every minute, so that abandoned blocks are collected quickly. The
//     leases of a failed or restarted server end immediately.
//  2. The writer sends a block to its first min(3, n) active owners, substituting later servers on
//     the ring for owners that are down. Here, n is the number of active servers with free space,
//     plus the servers on the ring that are only restarting. Each server writes the block, fsyncs
//     it, and responds with its ID and incarnation. A server that fails or stalls for two seconds
//     is replaced by the next server on the ring, which fetches the block from the others. If there
//     is no next server, the writer waits up to 20 seconds for a membership change.
//  3. The log entry lists the blocks, their leases and the holders of each block. The entry is
//     rejected unless all leases are open and min(3, n) holders are still active in the same
//     incarnation. Checking the incarnation excludes a server that has since lost its disk. After a
//     rejection, the writer adds holders and proposes the entry again. From then on, the ring
//     determines where the replicas are, and the namespace needs only 24 bytes per block.
//  4. The write is acknowledged once the leader has committed and applied the entry.
//
// If the writer dies before proposing the entry, its blocks are collected when the lease ends:
// within 30 minutes, or within seconds if the writer was a server. If the leader or the client's
// server dies, the client resends the block or the request. A holder that dies later fetches its
// missing blocks when it comes back.
package blocks
