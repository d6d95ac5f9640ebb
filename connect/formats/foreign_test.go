package formats_test

import (
	"strings"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/internal/conntest"
)

// TestForeign checks that unreadable files are identified by their name or contents, and that the
// error suggests a fix.
func TestForeign(t *testing.T) {
	for _, tc := range []struct{ name, data, what, hint string }{
		{"a.xlsx", "PK\x03\x04", "not an Excel workbook", "specify its actual format"},
		{"a.csv", "PK\x03\x04\x14\x00[Content_Types].xml", "is an Excel workbook", "format = 'xlsx'"},
		{"my book.xls", "", "is a legacy Excel workbook", "'my book.xls'"},
		{"a.csv", "PK\x03\x04\x14\x00a.csv", "is a zip archive", "format = 'csv.zip'"},
		{"a.csv", "\x28\xB5\x2F\xFD\x24\x04\x21", "is compressed with zstd", "format = 'csv.zst'"},
		{"a.csv", "BZh9\x00", "is compressed with bzip2", "format = 'csv.bz2'"},
		{"a.csv", "\xFD7zXZ\x00", "is compressed with xz", "format = 'csv.xz'"},
		{"a.csv", "SQLite format 3\x00", "is an SQLite database", "sqlite3 -header -csv a.csv"},
		{"a.csv", "\n<!DOCTYPE html><html>", "is a web page", "download the data file itself"},
		{"a.csv", "PAR1\x15\x00", "is a Parquet file", "format = 'parquet'"},
	} {
		_, err := formats.Open(t.Context(), conntest.File{Data: []byte(tc.data)}, tc.name, tc.name, connect.Options{})
		if err == nil || !strings.Contains(err.Error(), tc.what) || !strings.Contains(err.Error(), tc.hint) {
			t.Errorf("%s %q: %v", tc.name, tc.data, err)
		}
	}
	// A text file may happen to start with the same magic bytes.
	if src, err := formats.Open(t.Context(), conntest.File{Data: []byte("ORC,BZh\n1,2\n")}, "a.csv", "a.csv",
		connect.Options{}); err != nil {
		t.Error(err)
	} else if err := src.Close(); err != nil {
		t.Error(err)
	}
}
