// Package follow watches the local files that match a path or glob and reports the bytes appended
// to them. It handles rotation by rename or by copy and truncate, removed files, retargeted
// symlinks, and directories created later. It works with bytes and has no notion of rows.
//
// The caller runs a loop. FindChanges polls for files with new data, Read records how much of a
// file the caller has consumed, and Wait blocks until it is worth polling again.
//
// Rotation by rename loses no data. Rotation by copy and truncate loses the rows written between
// the two steps, which no reader can prevent. If a symlink is retargeted twice between polls, the
// intermediate file is missed.
//
// # File rotation
//
// A file is identified by its content, not by its name or age.
//
//   - After rotation by rename, the old file is read to its end, including rows written later, and
//     then the new file is read.
//   - After rotation by copy and truncate, rows written between the two steps are lost.
//   - A compressed copy of a rotated file is recognized and not read again.
//   - A new file that matches the glob is read when it appears.
//   - If a file is rewritten with its old rows plus new ones, as by rsync, cp or rainsql fs put -f,
//     only the new rows are read.
//   - If a file is rewritten with different rows, all of its rows count as new. A notice is issued
//     if this happens more than once.
//   - If a Parquet, Arrow or compressed file is rewritten, all of its rows are read and a notice is
//     issued.
//   - A final row without a newline is read once its file is rotated or removed. In the store,
//     where the file can still be appended to, the row is read when the job is drained.
//   - If a file in a cluster's store is replaced, renamed or removed, its old content is still read
//     to the end. The servers keep only the last 128 such file versions, so a paused or failing job
//     may miss some of them. In that case, a notice is issued.
package follow
