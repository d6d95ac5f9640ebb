// Package connect reads and writes rows: it has the file formats and the places
// that hold files. A source turns bytes into Arrow batches split by
// split, a sink turns batches into bytes; neither knows of queries.
//
// Package connect/connector is the interface to the systems that hold rows, and connect/registry lists them.
//
// Opening a source reads just enough to know its columns. The expensive work
// (reading, parsing) is done by readers, one per split, which run concurrently.
// An engine keeps what the first rows of text have shown (SampleCache), for the
// next queries over files that begin with the same bytes.
//
// # Reading files
//
// A connect.Source hands out splits and readers. A split is a range of bytes of text, a row group of Parquet, a run of
// record batches of Arrow, or a whole JSON document or compressed file. formats.Place is where files lie: the disk
// (formats.Local) or the store (places.StorePlace).
//
// Conditions of a filter that compare a stored column with a constant also go to the reader (connect.Condition), which may
// leave out rows that they exclude. They are derived at run time (exec/task/reader_conditions.go): the filter still sees
// every row that comes, so a reader that ignores them is right, too. Other constants are found as the query runs
// (connect.Bound): a top-k asks for rows that come before the last that it holds, and a join for integer keys between the
// least and the greatest of its build side. The scan below a top-k first reads the split that promises the best rows
// (exec/task/top_k_bound.go).
//
// Readers bound each size that a file declares (of a page, a footer, a window of zstd) before they allocate memory for it. A
// panic in a reader becomes an error at the task's edge.
package connect
