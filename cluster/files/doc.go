// Package files implements a cluster's file store. Backend is an sdfs.Store backend that keeps
// blocks on many servers and the namespace in the Raft log. Service exposes the store to external
// clients. docs/STORE.md describes the protocol.
//
// # Small appends
//
// The server that receives small appends batches them into groups (cluster/files/appender.go). A
// group is stored at one random ring position, so three servers write it with one fsync each, and
// one Batch entry commits all its appends. Each append succeeds or fails independently. Appends
// stay in order if the writer waits for each one. A slow server receives one group at a time
// (cluster/blocks/slow_servers.go), and a server rejects further groups while 64 MB are waiting for
// its disk. The first owner of a file's first block merges the file's small blocks.
//
// # Reading
//
// To open a file, a server asks the leader for an index that covers all acknowledged changes. The
// leader confirms its leadership with a majority and records a pin. The server returns the list of
// blocks once it has applied that index.
//
// A block is read from the local disk if possible. Otherwise, the server tries the active owners,
// then servers that are leaving, then the servers after the owners on the ring, and finally all
// others (sdfs/placement/readers.go). Unresponsive servers are skipped. A server that finds its
// replica damaged quarantines it immediately and fetches a new one. If no server has an intact
// replica, the error names the block and each server's response. If servers that may have a replica
// do not respond, the error reports this and the client keeps retrying. A server that has just
// started or has no leader waits two seconds for its log before reporting a block as lost.
//
// OpenMany opens up to 4,096 files under one pin, and includes the contents of files of up to 64
// KB. The last 128 replaced or removed file versions are retained
// (sdfs/namespace/last_generation.go), so that a continuous job can open them by ID and generation
// while their blocks still exist.
//
// # Commands
//
// fs check makes every server read all its blocks, and exits with status 1 if it finds a damaged
// replica or an under-replicated block. Servers replace damaged replicas automatically within
// seconds. With --repair, missing replicas are also restored immediately, on other servers if the
// owners are down. Replicas on a server that is down do not count, so its blocks are reported as
// under-replicated until it comes back or is evicted. Files may change during a check.
//
// fs locate NAME lists the replicas of each block with their states: here, missing (the server
// should have it), unknown (the server is not responding) or stand-in (the replica belongs
// elsewhere).
//
// fs multiappend appends exactly once, even after failures. A relative path is resolved against the
// server's working directory. If one server fails, the rows from the other servers are still
// appended, and the exit status is 1. Without certificates, the command accepts only world-readable
// files in world-searchable directories, unless --allow-private-files is set.
package files
