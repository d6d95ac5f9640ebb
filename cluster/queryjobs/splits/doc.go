// Package splits assigns the splits of a scan to the servers of an attempt, preferring servers that
// store the data locally. It also shares the counts of quotes and lines that CSV readers need.
//
// # Assignment
//
// Every worker of a scan opens the source and computes the same splits. The splitter, which runs on
// the server of the stage's first task, assigns the splits in batches that get smaller toward the
// end of the scan. If several splits fail, the splitter also finds the earliest error by rereading
// the preceding splits (exec/task/row_error.go).
//
// # Locality
//
// A server receives splits in source order. It prefers splits whose blocks it owns, and looks for
// them within a window of at most 1,024 splits or 16 blocks
// (cluster/queryjobs/splits/split_order.go). With ten servers and three replicas, 84% of 1,000
// splits and 98% of 10,000 splits are read locally, compared with 30% in random order. Splits are
// assigned strictly in order if file order matters, if an external program may stop reading, or if
// all servers have all the data.
//
// # CSV
//
// A CSV reader needs the parity of the quotes before its split and, for _line, the number of
// preceding lines. It counts its own split, reports the counts to the splitter, and requests the
// sum for all earlier splits (connect.Counts). The counts of a million splits are cached for later
// queries (cluster/queryjobs/splits/count_cache.go). If splits are assigned out of order, each
// split is counted in advance by a server that stores it
// (cluster/queryjobs/splits/count_assignment.go). After waiting three seconds for a count, a server
// reads the split itself. No counts are needed for files without quotes or for other formats.
package splits
