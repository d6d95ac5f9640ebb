// Package namespace is the file store's deterministic state machine. It tracks file names and their
// blocks, leases, and the results of recent requests. It uses no disk, network or clock, so
// applying the same entries in the same order always produces the same state, whether in one
// process or under a cluster's replicated log.
//
// # Entries
//
// An [Entry] creates, replaces, appends to, renames, removes or merges a file, or it opens, renews
// or closes a lease. A commit applies a list of entries atomically. An entry is rejected if the
// names, generations, versions, blocks or leases that it expects do not exist, or if a name that
// must be unused is taken. Entries that reference blocks require an open lease.
//
// [Apply] is a pure function shared by the embedded store and the cluster. It is defined for every
// entry and rejects malformed or malicious ones. Log time is the latest timestamp of any entry so
// far. Retried requests are recognized by client and sequence number. Up to 64 results per client
// are kept for 10 minutes of log time, and older requests are rejected as stale.
//
// # Memory
//
// Every file uses memory on every server. A million small files take 0.7 GB, or 1.3 GB of process
// memory including garbage. A server with that many files is ready 8 seconds after it starts and
// uses 0.4% of a core while idle (measured on two cores, December 2026).
package namespace
