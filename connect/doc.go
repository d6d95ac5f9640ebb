// Package connect defines how rows are read and written. Its subpackages implement the file formats
// and the storage connectors. A source decodes bytes into Arrow batches, one split at a time, and a
// sink encodes batches as bytes. Both are independent of queries.
//
// Package connect/connector defines the interface to storage systems, and connect/registry lists
// the implementations.
//
// Opening a source reads only enough data to determine its columns. The expensive work of reading
// and parsing is done by readers, one per split, which run concurrently. An engine caches the
// results of sampling text files (SampleCache) and reuses them for later queries over files that
// start with the same bytes.
//
// # Reading files
//
// A connect.Source provides splits and readers. A split is a byte range of a text file, a Parquet
// row group, a run of Arrow record batches, or an entire JSON document or compressed file. A
// formats.Place is a location that holds files: the local disk (formats.Local) or the store
// (places.StorePlace).
//
// Filter conditions that compare a stored column with a constant are pushed down to the reader
// (connect.Condition), which may omit the rows that fail them. The conditions are derived at run
// time (planner/dag/scan_conditions.go). The filter is still applied to every row that the reader
// returns, so a reader is free to ignore the conditions. Some constants become known only while the
// query runs (connect.Bound). A top-k operator requests only rows that sort before the last row
// that it holds, and a join requests only rows whose integer keys occur on its build side (KeySet).
// The scan below a top-k operator reads the most promising split first (exec/task/top_k_bound.go).
//
// Readers validate every size that a file declares, such as that of a page, a footer or a zstd
// window, before they allocate memory for it. A panic in a reader is converted to an error at the
// task boundary.
package connect
