// Package wal implements the file store's write-ahead log. It makes entries durable using group
// commit, writes snapshots of the resulting state, and replays both on opening. It does not
// interpret entries.
//
// # Durability
//
// Entries that arrive during an fsync share the next fsync. An entry is applied and acknowledged
// only after the fsync that covers it. Each record also has a "durable" field, which stores the
// highest index known to be on disk when it was written.
//
// A snapshot is taken when the records since the previous snapshot exceed both LogBytes and that
// snapshot's size. It does not block other work. It is written to a temporary file, synced and
// renamed, and then older log files are removed.
//
// A failed fsync is never retried, even if the cause is a full disk. The store becomes read-only,
// later writes report the cause, and reopening determines what reached the disk. If a write fails
// because the disk is full, the partial write is truncated and the truncation is synced before the
// entries are rejected.
//
// # Recovery
//
// On opening, a record that is incomplete or fails its CRC is truncated as a torn, unacknowledged
// write only if all of these conditions hold:
//
//   - It is in the last log file.
//   - Its index is above the commit mark, which advances after each group's fsync. The mark has two
//     slots in separate disk pages, which are written alternately and synced only on closing. It is
//     exact after a process crash, and may be stale after a power loss.
//   - No later valid record has a "durable" field that proves this record was on disk.
//
// Otherwise the log is damaged, and opening fails with an error that names the file and offset. As
// a result, only damage to the last group before a power loss can be mistaken for a torn write. The
// log must also extend at least to the mark.
//
// Valid records after the mark are applied even though they were never acknowledged. They are first
// rewritten and synced. After a failed fsync, the operating system may treat the cached pages as
// clean, so a second fsync alone would succeed without writing them.
package wal
