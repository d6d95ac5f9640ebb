package formats_test

import (
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/compress"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/connect/scan"
)

// servedFile is a file from a server, whose compression is detected from its contents.
type servedFile struct {
	conntest.File
	kind string
}

func (f servedFile) Compression() string { return f.kind }

// streamedFile is a stream that can be downloaded.
type streamedFile struct {
	conntest.File
	broken error
}

func (f streamedFile) Download() (scan.Input, error) {
	if f.broken != nil {
		return nil, f.broken
	}
	return conntest.File{Data: f.Data}, nil
}

// TestPackedFiles opens compressed files. The compression is determined by the file name, unless
// the file's contents indicate otherwise.
func TestPackedFiles(t *testing.T) {
	gz, zst := packed(t, compress.Gzip, small), packed(t, compress.Zstd, small)
	archive := zipOf(t, "t.csv", small)
	file := func(text string) conntest.File { return conntest.File{Data: []byte(text)} }
	stream := func(text string, err error) streamedFile {
		return streamedFile{conntest.File{Data: []byte(text), Stream: true}, err}
	}
	errLost := errors.New("lost")
	for i, c := range []struct {
		in           scan.Input
		path, format string
		err          string
	}{
		{file(gz), "t.gz", "", ""}, {file(zst), "t.zst", "", ""}, {file(archive), "t.zip", "csv", ""},
		{stream(archive, nil), "t.zip", "csv", ""}, {file(small), "t", "", ""},
		{servedFile{file(small), ""}, "t.gz", "", ""}, {servedFile{file(gz), compress.Gzip}, "t", "", ""},
		{servedFile{file(zst), compress.Zstd}, "t.gz", "", ""},
		{stream(archive, errLost), "t.zip", "", "shown: read failed: lost"},
		{file(small), "t.zip", "", "shown: not a valid zip archive"},
		{servedFile{file(small), compress.Gzip}, "t", "", "shown: the file is not gzip data"},
		{file(small), "t.gz", "", "shown: the file is not gzip data"},
	} {
		content, format, err := formats.OpenPackedFile(c.in, c.path, "shown", connect.Options{})
		text := make([]byte, 100)
		if err == nil {
			var n int
			if n, err = content.ReadAt(text, 0); errors.Is(err, io.EOF) {
				err = nil
			}
			text = text[:n]
			err = errors.Join(err, content.Close())
		}
		if c.err == "" && (err != nil || string(text) != small || format != c.format) ||
			c.err != "" && (err == nil || !strings.HasPrefix(err.Error(), c.err)) {
			t.Errorf("%d, %s: %q, %s, %v, want %q", i, c.path, text, format, err, c.err)
		}
	}
	// Repeat with an explicit format.
	for i, c := range []struct {
		in     scan.Input
		format string
		err    string
	}{
		{servedFile{file(small), ""}, "csv.gz", ""}, {servedFile{file(zst), compress.Zstd}, "csv", ""},
		{servedFile{file(archive), ""}, "csv.zip", ""}, {stream(archive, nil), "csv.zip", ""},
		{stream(small, nil), "csv", ""},
		{stream(archive, errLost), "csv.zip", "t: read failed: lost"},
		{stream(small, nil), "parquet", "t: not a Parquet file"},
		{stream(small, nil), "xlsx", "t: not an Excel workbook"},
	} {
		src, err := formats.Open(t.Context(), c.in, "t", "t", connect.Options{Format: c.format})
		var rows [][]string
		if err == nil {
			var got conntest.Result
			got, err = conntest.Read(src, 0, memory.DefaultAllocator, conntest.Columns(src), 0)
			rows, err = got.Rows, errors.Join(err, src.Close())
		}
		if c.err == "" && (err != nil || len(rows) != 2) ||
			c.err != "" && (err == nil || !strings.HasPrefix(err.Error(), c.err)) {
			t.Errorf("%d, %s: %q, %v, want %q", i, c.format, rows, err, c.err)
		}
	}
	for path, want := range map[string]bool{
		"a.csv.gz": true, "a.ZIP": true, "a.xz": true, "a.csv": false, "gz": false, "https://h/a.gz?x=.csv": true,
	} {
		if formats.IsPacked(path) != want {
			t.Errorf("%s is compressed: %t", path, !want)
		}
	}
}

// TestTableAmongOtherFiles checks that plain text and compressed members are ignored when selecting
// the data file in an archive.
func TestTableAmongOtherFiles(t *testing.T) {
	for _, other := range []string{"README.txt", "old.csv.gz"} {
		content, format, err := formats.OpenPackedFile(conntest.File{
			Data: []byte(zipOf(t, other, "x", "t.csv", small)),
		}, "t.zip", "shown", connect.Options{})
		if err != nil || format != "csv" {
			t.Fatalf("beside %s: %s, %v", other, format, err)
		}
		content.Close()
	}
}
