// Package formats knows all file formats by name: which one a path has, and
// how to open and write it.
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

// Names lists the formats. Those of text are also read and written compressed,
// as csv.gz or csv.zst.
func Names() []string {
	return []string{"csv", "tsv", "json", "jsonl", "parquet", "arrow", "arrows", "text", "combined", "logfmt", "syslog", "xlsx"}
}

// byExtension maps the ending of a path to its format. An Arrow stream is
// told from a file when it is read; written, it is another format.
var byExtension = map[string]string{
	".csv": "csv", ".tsv": "tsv", ".tab": "tsv",
	".json": "json", ".geojson": "json", ".topojson": "json", ".jsonld": "json", ".har": "json", ".ipynb": "json", ".sarif": "json",
	".jsonl": "jsonl", ".ndjson": "jsonl", ".jsonlines": "jsonl", ".ldjson": "jsonl", ".geojsonl": "jsonl",
	".txt": "text", ".text": "text", ".log": "text",
	".parquet": "parquet", ".pq": "parquet",
	".xlsx": "xlsx", ".xlsm": "xlsx",
	".arrow": "arrow", ".feather": "arrow", ".ipc": "arrow", ".arrows": "arrows",
}

// fileKind is the format of a file, and its compression.
type fileKind struct{ format, compression string }

func (k fileKind) String() string {
	if k.compression != "" {
		return k.format + "." + k.compression
	}
	return k.format
}

func (k fileKind) withArticle() string {
	if k.format == "xlsx" {
		return "an xlsx"
	}
	return "a " + k.format
}

// isText reports whether the format is lines of text or such, to be extended and
// compressed.
func (k fileKind) isText() bool {
	return k.format != "parquet" && k.format != "arrow" && k.format != "arrows" && k.format != "xlsx"
}

// canAppend reports whether rows can be put behind those that are there.
func (k fileKind) canAppend() bool { return k.isText() && k.format != "json" && !k.isLog() }

// isLog reports a format that is read and not written.
func (k fileKind) isLog() bool { return slices.Contains(logs.Names(), k.format) }

// zipped is the "compression" of a file within an archive.
const zipped = "zip"

// cutCompression parts an ending such as .gz from a path or format.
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

// DetectByName returns the format that the ending of a path stands for, as csv or
// csv.gz; ok is false if the ending says nothing.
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

// chooseKind returns the kind to read or write: from the options, or the path.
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
		return k, &connect.Error{File: display, Msg: "its name does not tell its format", Hint: "say it: (format = 'csv'), or " + strings.Join(Names()[1:], ", ")}
	}
	if !slices.Contains(Names(), k.format) {
		return k, &connect.Error{File: display, Msg: fmt.Sprintf("unknown format '%s'", o.Format), Hint: connect.Suggest(k.format, Names())}
	}
	if k.compression != "" && k.compression != zipped && !k.isText() {
		return k, &connect.Error{File: display, Msg: k.withArticle() + " file is not compressed as a whole", Hint: "its columns are compressed inside: leave ." + k.compression + " out"}
	}
	return k, nil
}

// OpenSource opens a file for reading; display is how messages and _file call
// it. ctx bounds the opening only. The caller closes the source.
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

// Open is OpenSource for a file that is open already; path only tells the
// format where the options do not. The source owns the input unless there is
// an error.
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
	in, err := unpack(in, k, display, o)
	if err != nil {
		return nil, err
	}
	var src *scan.Source
	switch k.format {
	case "json", "jsonl":
		src, err = json.Open(ctx, in, display, k.format, o)
	case "text":
		if src, err = lines.Open(ctx, in, display, o); err == nil && o.FormatFromName && !o.FixedColumns && logs.IsAccess(in, src.DataStart) {
			src.Notices = append(src.Notices, "it looks like an access log: with (format = 'combined') behind its name its columns are ip, time, method, path, status and more")
		}
	case "combined", "logfmt", "syslog":
		src, err = logs.Open(ctx, in, display, k.format, o)
	default:
		src, err = csv.Open(ctx, in, display, k.format, o)
	}
	if err != nil {
		return nil, err // not src: a nil *Source would be a Source
	}
	if member, ok := in.(*archive.Member); ok && member.Notice != "" {
		src.Notices = slices.Insert(src.Notices, 0, member.Notice) // of a glob, only the first is shown
	}
	return src, nil
}

// WithoutCompression returns a format of Detect or of resolved options without its
// compression: csv of csv.gz.
func WithoutCompression(format string) string {
	base, _ := cutCompression(format)
	return base
}
