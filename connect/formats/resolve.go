package formats

import (
	"fmt"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/arrowipc"
	"github.com/rainsql/rainsql/connect/compress"
	"github.com/rainsql/rainsql/connect/parquet"
	"github.com/rainsql/rainsql/connect/xlsx"
	"github.com/rainsql/rainsql/expr/types"
)

// ResolveOptions completes the options for path: the format is decided. display is how
// errors call the path.
func ResolveOptions(path, display string, o connect.Options) (connect.Options, error) {
	o = o.Normalized()
	k, err := chooseKind(path, display, o)
	if err != nil {
		return o, err
	}
	o.FormatFromName = o.FormatFromName || o.Format == ""
	o.Format = k.String()
	if k.format == "csv" || k.format == "tsv" {
		return o, nil
	}
	sheet := k.format == "xlsx" // which is read as a csv whose writing is known
	for name, given := range map[string]bool{
		"header": o.Header != nil && k.format != "json" && k.format != "jsonl" && !sheet, "delimiter": o.Delimiter != nil, "quote": o.Quote != nil, "null": o.Null != nil && !sheet,
		"escape": o.Escape != nil, "comment": o.Comment != nil, "skip": o.Skip != nil && !sheet, "encoding": o.Encoding != "",
		"escape_formulas": o.EscapeFormulas,
	} {
		if given {
			return o, connect.WithFile(optionFormatError(name, k.format), display)
		}
	}
	return o, nil
}

// optionFormatError is the error about an option that a format has not.
func optionFormatError(option, format string) error {
	return &connect.Error{Msg: fmt.Sprintf("option %s does not belong to format %s", option, format), Hint: "it is for csv and tsv"}
}

// CheckSink reports whether rows of schema can be written with the options,
// which Resolve has completed. Nothing is created.
func CheckSink(display string, schema types.Schema, o connect.Options) error {
	k, err := chooseKind("", display, o)
	if err != nil {
		return err
	}
	if err := k.checkMode(o); err != nil {
		return connect.WithFile(err, display)
	}
	if o.Sheet != "" && k.format != "xlsx" {
		return &connect.Error{File: display, Msg: "option sheet does not belong to format " + k.format, Hint: "it is for xlsx"}
	}
	switch k.format {
	case "parquet":
		err = parquet.Check(schema)
	case "arrow", "arrows":
		err = arrowipc.Check(schema)
	case "xlsx":
		if err = xlsx.Check(schema, o); err == nil {
			err = CheckWritableName(display)
		}
	default:
		_, err = newEncoder(k.format, schema, o)
	}
	return connect.WithFile(err, display)
}

// CheckWritableName rejects a file name whose format is writable, but not under that extension.
func CheckWritableName(path string) error {
	if strings.HasSuffix(strings.ToLower(connect.FileName(path)), ".xlsm") {
		return &connect.Error{File: path, Msg: "a workbook with macros cannot be written", Hint: "use the extension .xlsx"}
	}
	return nil
}

// HoldsOneResult reports whether a format is binary and cannot be followed by a second table.
func HoldsOneResult(format string) bool {
	return format == "parquet" || format == "arrow" || format == "xlsx"
}

// checkMode reports whether files of the kind can be written in the mode.
func (k fileKind) checkMode(o connect.Options) error {
	mode, err := o.WriteMode()
	if err != nil {
		return &connect.Error{Msg: err.Error()}
	}
	if err := k.checkWritable(); err != nil {
		return err
	}
	if mode == connect.Append && !k.canAppend() {
		return &connect.Error{Msg: "mode = 'append': " + k.withArticle() + " file cannot be extended", Hint: "write jsonl or csv, or another file and read both by a pattern"}
	}
	return nil
}

// CanWrite reports whether a format of Names is written, too.
func CanWrite(format string) bool {
	rest, compression := cutCompression(format)
	return fileKind{rest, compression}.checkWritable() == nil
}

// checkWritable reports whether files of the kind are written at all.
func (k fileKind) checkWritable() error {
	switch {
	case k.isLog():
		return &connect.Error{Msg: "format " + k.format + " is read and not written", Hint: "write jsonl, csv or parquet"}
	case k.compression != "" && k.compression != compress.Gzip && k.compression != compress.Zstd:
		return &connect.Error{Msg: "." + k.compression + " is read and not written", Hint: "write .zst, which is as small, or .gz"}
	}
	return nil
}
