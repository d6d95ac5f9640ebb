// Package formats is the registry of file formats. It determines the format of a path, and opens
// files for reading and writing.
package formats

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/archive"
	"github.com/rainsql/rainsql/connect/compress"
	"github.com/rainsql/rainsql/connect/csv"
	"github.com/rainsql/rainsql/connect/json"
	"github.com/rainsql/rainsql/connect/lines"
	"github.com/rainsql/rainsql/connect/logs"
	"github.com/rainsql/rainsql/connect/scan"
)

// Names returns the names of the formats. Text formats can also be read and written with
// compression, for example as csv.gz or csv.zst.
func Names() []string {
	return []string{
		"csv", "tsv", "json", "jsonl", "parquet", "arrow", "arrows", "text", "combined", "logfmt", "syslog", "xlsx",
	}
}

// byExtension maps file extensions to formats. Arrow files and streams are distinguished
// automatically when reading, but are separate formats when writing.
var byExtension = map[string]string{
	".csv": "csv", ".tsv": "tsv", ".tab": "tsv",
	".json": "json", ".geojson": "json", ".topojson": "json", ".jsonld": "json", ".har": "json", ".ipynb": "json",
	".sarif": "json",
	".jsonl": "jsonl", ".ndjson": "jsonl", ".jsonlines": "jsonl", ".ldjson": "jsonl", ".geojsonl": "jsonl",
	".txt": "text", ".text": "text", ".log": "text",
	".parquet": "parquet", ".pq": "parquet",
	".xlsx": "xlsx", ".xlsm": "xlsx",
	".arrow": "arrow", ".feather": "arrow", ".ipc": "arrow", ".arrows": "arrows",
}

// fileKind is the format and the compression of a file.
type fileKind struct{ format, compression string }

func (k fileKind) String() string {
	if k.compression != "" {
		return k.format + "." + k.compression
	}
	return k.format
}

func (k fileKind) withArticle() string {
	if k.format == "xlsx" || strings.HasPrefix(k.format, "arrow") {
		return "an " + k.format
	}
	return "a " + k.format
}

// isText reports whether the format is text-based and can therefore be compressed as a whole.
func (k fileKind) isText() bool {
	return k.format != "parquet" && k.format != "arrow" && k.format != "arrows" && k.format != "xlsx"
}

// canAppend reports whether rows can be appended to an existing file.
func (k fileKind) canAppend() bool { return k.isText() && k.format != "json" && !k.isLog() }

// isLog reports whether the format is one of the read-only log formats.
func (k fileKind) isLog() bool { return slices.Contains(logs.Names(), k.format) }

// zipped is the compression value for a file inside a zip archive.
const zipped = "zip"

// cutCompression splits a compression extension such as .gz off a path or format name.
func cutCompression(path string) (rest, compression string) {
	switch ext := strings.ToLower(filepath.Ext(path)); ext {
	case ".gz", ".zst", ".bz2", ".xz", ".zip":
		return path[:len(path)-len(ext)], ext[1:]
	case ".gzip":
		return path[:len(path)-len(ext)], compress.Gzip
	case ".zstd":
		return path[:len(path)-len(ext)], compress.Zstd
	}
	return path, ""
}

// DetectByName returns the format that a path's extension indicates, such as csv or csv.gz. The ok
// result is false if the extension is not recognized.
func DetectByName(path string) (format string, ok bool) {
	k, ok := detect(path)
	return k.String(), ok
}

func detect(path string) (fileKind, bool) {
	path = connect.FileName(path)
	rest, compression := cutCompression(path)
	format, ok := byExtension[strings.ToLower(filepath.Ext(rest))]
	return fileKind{format, compression}, ok
}

// chooseKind returns the format and compression to use, taken from the options or else from the
// path.
func chooseKind(path, display string, o connect.Options) (fileKind, error) {
	k, ok := detect(path)
	if o.Format != "" {
		format, compression := cutCompression(strings.ToLower(o.Format))
		if compression != "" {
			k.compression = compression
		}
		k.format = map[string]string{"ndjson": "jsonl"}[format]
		if k.format == "" {
			k.format = format
		}
		ok = true
	}
	if !ok {
		if err := scan.CheckName(path, display); err != nil {
			return k, err
		}
		return k, &connect.Error{
			File: display, Msg: "cannot determine the format from the file name",
			Hint: "specify (format = 'csv') or one of " + strings.Join(Names()[1:], ", "),
		}
	}
	if !slices.Contains(Names(), k.format) {
		return k, &connect.Error{
			File: display, Msg: fmt.Sprintf("unknown format '%s'", o.Format), Hint: connect.Suggest(k.format, Names()),
		}
	}
	if k.compression != "" && k.compression != zipped && !k.isText() {
		return k, &connect.Error{
			File: display, Msg: k.withArticle() + " file cannot be compressed as a whole",
			Hint: "the format uses internal compression: remove ." + k.compression,
		}
	}
	return k, nil
}

// OpenSource opens a file for reading. The display argument is the file name used in messages and
// in _file. The context applies only to opening. The caller must close the source.
func OpenSource(ctx context.Context, place Place, path, display string, o connect.Options) (connect.Source, error) {
	in, err := place.Open(path, display)
	if err != nil {
		return nil, err
	}
	if f, ok := in.(interface{ Interrupt() }); ok {
		defer context.AfterFunc(ctx, f.Interrupt)()
	}
	src, err := Open(ctx, in, path, display, o)
	if err != nil {
		return nil, errors.Join(err, in.Close())
	}
	if text, ok := src.(*scan.Source); ok {
		text.RememberRanges(in, o)
	}
	return src, nil
}

// Open is like OpenSource, but for a file that is already open. The path is used only to determine
// the format if the options do not specify one. On success, the source takes ownership of the
// input.
func Open(ctx context.Context, in scan.Input, path, display string, o connect.Options) (connect.Source, error) {
	o = o.Normalized()
	k, err := chooseKind(path, display, o)
	if err != nil {
		return nil, err
	}
	return open(ctx, in, k, display, o)
}

func open(ctx context.Context, in scan.Input, k fileKind, display string, o connect.Options) (connect.Source, error) {
	if err := k.checkSlice(in, display); err != nil {
		return nil, err
	}
	if o.Growing {
		var err error
		if in, err = k.wholeRows(ctx, in, display, o); err != nil {
			return nil, err
		}
	}
	if !k.isText() || k.compression == zipped {
		if stream, ok := in.(streamedInput); ok {
			return openDownloaded(ctx, stream, k, display, o)
		}
	}
	if !k.isText() {
		return openBinary(ctx, in, k, display, o)
	}
	in, err := decompress(in, k, display, o)
	if err != nil {
		return nil, err
	}
	var src *scan.Source
	switch k.format {
	case "json", "jsonl":
		src, err = json.Open(ctx, in, display, k.format, o)
	case "text":
		if src, err = lines.Open(ctx, in, display, o); err == nil && o.FormatFromName && !o.FixedColumns &&
			logs.IsAccess(in, src.DataStart) {
			src.Notices = append(src.Notices,
				"the file looks like an access log; add (format = 'combined') after its name to get columns such as "+
					"ip, time, method, path and status")
		}
	case "combined", "logfmt", "syslog":
		src, err = logs.Open(ctx, in, display, k.format, o)
	default:
		src, err = csv.Open(ctx, in, display, k.format, o)
	}
	if err != nil {
		return nil, err // avoid returning a nil *Source as a non-nil interface
	}
	if member, ok := in.(*archive.Member); ok && member.Notice != "" {
		// Insert at the front, because only the first notice is shown for a glob.
		src.Notices = slices.Insert(src.Notices, 0, member.Notice)
	}
	return src, nil
}

// WithoutCompression strips the compression from a format name, for example returning csv for
// csv.gz.
func WithoutCompression(format string) string {
	base, _ := cutCompression(format)
	return base
}
