// Package sdfs implements rainsql's file store. A file is a name and an ordered list of immutable
// blocks. Every namespace change is a single log entry, which is atomic and is durable before it is
// acknowledged. This package contains the embedded store, which uses one process and one disk. See
// docs/STORE.md for the protocol and its durability guarantees.
//
// # Small appends
//
// A small append writes one block to the open segment and one log entry. That takes two fsyncs,
// both of which are shared with concurrent appends. Recent small blocks are read from memory. After
// every 256 blocks appended to a file, a background merge copies a run of them into one block and
// swaps it in with a single entry. The file's bytes and offsets do not change.
//
// # Full disks
//
// On a full disk, writes fail with an error that explains what to do, but reads and removals still
// work. If there is no space for a removal's log entry, the reserve file is deleted. Until it is
// recreated, only removals and compaction are allowed.
//
// Before a write fails, the store compacts away dead blocks, using the reserve as scratch space,
// and retries. This works for segments whose live blocks total at most half the reserve (2 MB).
// Other segments are reclaimed as more files are removed.
//
// # Writing a file
//
//  1. The blocks are written. A large block gets its own disk file, which is written under a
//     temporary name, given a footer with a CRC32C for each 64 KB, synced, and renamed. All large
//     blocks share one fsync of the directory. Small blocks go into the open segment, with one
//     fsync per group.
//  2. A single log entry references the blocks. If a file has several writers, their blocks are
//     concatenated in order of position. When writing a directory, the entry either removes the
//     files being replaced or assigns unused numbers to the new ones. A replacement is conditional
//     on the versions that were listed, so that two concurrent replacements cannot leave a mix of
//     files (see combine_outputs.go).
//  3. The write is acknowledged.
//
// The process holds one lease, which is opened with the first entry that needs it and closed by
// Close. After a crash, the next process closes any remaining leases.
//
// # Crash recovery
//
// Reopening a store handles a crash at each point as follows:
//
//   - During step 1, temporary files and a torn segment may remain. The temporary files are
//     removed, and the segment is truncated after its last referenced block.
//   - Between steps 1 and 2, complete but unreferenced blocks remain. They are moved to the trash.
//   - During the fsync of step 2, the entry may be torn or complete. A torn entry is handled like
//     the previous case. If the entry is complete, the file exists even though the write was never
//     acknowledged.
//   - While a segment is being sealed, its final name or its index may be missing. The segment is
//     scanned and sealed again, or left without an index if the disk is full.
//   - While a segment is being compacted, a block may have two copies. The older copy is used,
//     because the newer one may be torn.
//   - While a snapshot is being written, a temporary file or obsolete log files may remain. They
//     are removed.
//   - While a store is being created, directories may exist without a FORMAT file. The store is
//     created again.
//
// If a referenced block is missing, nothing is truncated or discarded. The store still opens,
// reading that block fails, and Check reports it. A segment that contains anything other than
// valid records and a torn tail is left untouched.
//
// # Backups
//
// The backup command copies a snapshot of all files and verifies the copy by reading it back. Later
// backups to the same directory copy only new blocks. The directory holds one version, the last
// completed backup, even if a later backup is killed. To keep several versions, use several
// directories or hard-linked copies (cp -al). With --check, the command reads the entire backup and
// recopies damaged blocks. It requires -f to overwrite the backup of a different store.
//
// The backup directory is a read-only file store, so it can be used without a server. For example,
// rainsql --data /mnt/saved queries it, and rainsql fs check --data /mnt/saved verifies it.
//
// The restore command copies the files to any cluster or, without --connect, to the embedded store.
// It skips files that already have the same content, so it can be repeated after an error. It
// always replaces files with lost blocks, and with -f also files that differ or are damaged. It
// reports the files that are damaged in the backup and restores the others.
//
// Settings, tokens and continuous jobs are saved in a separate file next to the store (see
// cmd/rainsql/backup_cluster.go). A job's progress refers to files by ID, and a restore assigns new
// IDs, so engine.MoveJobProgress rewrites them.
package sdfs
