// Package json reads and writes JSON objects whose keys are the columns, either one per line
// (jsonl) or as the elements of an array (json). It also reads any other sequence of JSON values.
// Parsing strictly follows RFC 8259.
//
// # Reading
//
// connect/json/marks.go builds bit masks of quotes, brackets and backslashes, 64 bytes at a time,
// slightly ahead of the walker (object.go, read_values.go). The walker descends a tree of the keys
// that the scan requests, and predicts that keys appear in the same order as in the previous row.
// It skips everything else using the bracket masks, so values that the query does not read are
// validated only if the on_error option is set to skip rows. If a row looks malformed, syntax.go
// reparses it from the start to produce the error.
//
// Lists and structs are recorded leaf by leaf (connect/column/nested_tree.go), so that each leaf is
// converted as a separate column. The optimizer's nested-fields rule makes a scan produce only the
// fields that the query reads, at any depth (connect.Column). If a struct is read in full and the
// data has a key that the struct's type lacks, the inferred type counts as a wrong guess.
//
// # Layouts
//
// The first 4 KB of a file determine whether each value is on its own line. If the values are not
// on separate lines, a single task reads the file. The same bytes also determine whether the rows
// are objects, arrays or scalars (connect/json/layout.go). A later line that contains a partial
// value or several values also counts as a wrong guess.
package json
