// Package scan contains the reader logic shared by all text formats. It divides a file into splits,
// reads them in chunks, and builds batches from the rows that the format parses.
//
// # Splits
//
// A file can be split at any byte. A row belongs to the split in which it starts. A row that starts
// exactly at a boundary belongs to the earlier split. A reader reads past the end of its split to
// finish the last row.
//
// A CSV split must know whether it starts inside quotes, which is given by the parity of the quotes
// before it. Counting needs no parsing, so each reader first counts the quotes in its own chunk and
// publishes the count, and only then waits for the total of the preceding splits (see [Counter]).
// This costs one extra pass over a chunk that is already in the CPU cache, and avoids speculative
// parsing. Line numbers are computed the same way for queries that request them. The line number
// for an error is found by rereading the file.
//
// connect/csv/masks.go converts 64 bytes at a time into bit masks of separators, quotes and
// newlines, using AVX2 where available. Fields after the last needed column are only counted.
package scan
