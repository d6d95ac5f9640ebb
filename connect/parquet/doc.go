// Package parquet reads and writes Parquet files.
//
// Pages are decoded directly into the engine's layouts. Strings are never copied: they are either
// views into the decompressed page or codes into the chunk's dictionary. A reader holds one page
// per column rather than a whole row group. Row groups that cannot satisfy Scan.Where are skipped
// based on their statistics, and pages are skipped based on their dictionary. If few rows of a
// batch satisfy the conditions, the other rows are omitted, and their values in the remaining
// columns are not decoded.
//
// Every size that a file declares is validated before memory is allocated. Damage is reported as an
// error, and is always detected if the file has checksums.
//
// The package does not use the Parquet implementation in arrow-go. That implementation does not
// verify page checksums, allocates whatever a damaged file declares, copies strings, and writes RLE
// booleans that DuckDB and pyarrow read incorrectly. The tests use it as a reference
// implementation. This choice is worth revisiting if arrow-go gains checksum verification and
// allocation limits. (Arrow files are read by connect/arrowipc and written by arrow-go.)
//
// Parquet types that RQL lacks are mapped to the closest RQL type:
//   - Unsigned integers become the next wider signed type, and UINT64 becomes DECIMAL(20,0).
//   - Times of day and UUIDs become TIME and UUID, which are stored as strings.
//   - MAP becomes LIST<STRUCT<key, value>>.
//   - Timestamps of any kind become microseconds in UTC, with finer digits truncated.
//
// An unsupported column causes an error only if a query reads it.
package parquet
