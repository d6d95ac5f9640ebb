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

// ResolveOptions validates the options for a path and returns them with the format filled in. The
// display argument is the path to use in errors.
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
	sheet := k.format == "xlsx" // a sheet is read as CSV with a known layout
	for name, given := range map[string]bool{
		"header":    o.Header != nil && k.format != "json" && k.format != "jsonl" && !sheet,
		"delimiter": o.Delimiter != nil, "quote": o.Quote != nil, "null": o.Null != nil && !sheet,
		"escape": o.Escape != nil, "comment": o.Comment != nil, "skip": o.Skip != nil && !sheet,
		"encoding":        o.Encoding != "",
		"escape_formulas": o.EscapeFormulas,
	} {
		if given {
			return o, connect.WithFile(optionFormatError(name, k.format), display)
		}
	}
	return o, nil
}

// optionFormatError returns the error for a CSV option that is used with another format.
func optionFormatError(option, format string) error {
	return &connect.Error{
		Msg:  fmt.Sprintf("option %s does not apply to format %s", option, format),
		Hint: "it applies only to csv and tsv",
	}
}

// CheckSink returns an error if rows with the given schema cannot be written with the options,
// which must come from ResolveOptions. It does not create anything.
func CheckSink(display string, schema types.Schema, o connect.Options) error {
	k, err := chooseKind("", display, o)
	if err != nil {
		return err
	}
	if err := k.checkMode(o); err != nil {
		return connect.WithFile(err, display)
	}
	if o.Sheet != "" && k.format != "xlsx" {
		return &connect.Error{
			File: display, Msg: "option sheet does not apply to format " + k.format, Hint: "it applies only to xlsx",
		}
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

// CheckWritableName returns an error if a format supports writing in general, but cannot be written
// to a file with the extension of the given path.
func CheckWritableName(path string) error {
	if strings.HasSuffix(strings.ToLower(connect.FileName(path)), ".xlsm") {
		return &connect.Error{File: path, Msg: "cannot write a workbook with macros", Hint: "use the extension .xlsx"}
	}
	return nil
}

// HoldsOneResult reports whether a format is binary, in which case a second table cannot be written
// after the first.
func HoldsOneResult(format string) bool {
	return format == "parquet" || format == "arrow" || format == "xlsx"
}

// checkMode returns an error if files of this kind cannot be written in the mode that the options
// specify.
func (k fileKind) checkMode(o connect.Options) error {
	mode, err := o.WriteMode()
	if err != nil {
		return &connect.Error{Msg: err.Error()}
	}
	if err := k.checkWritable(); err != nil {
		return err
	}
	if mode == connect.Append && !k.canAppend() && !o.AddsRowGroups {
		return &connect.Error{
			Msg:  "mode = 'append': " + k.withArticle() + " file cannot be appended to",
			Hint: "use jsonl or csv, or write a second file and read both with a glob",
		}
	}
	return nil
}

// CanWrite reports whether the given format supports writing. The format is one of those that Names
// returns.
func CanWrite(format string) bool {
	rest, compression := cutCompression(format)
	return fileKind{rest, compression}.checkWritable() == nil
}

// checkWritable returns an error if files of this kind are read-only.
func (k fileKind) checkWritable() error {
	switch {
	case k.isLog():
		return &connect.Error{
			Msg: "format " + k.format + " can be read but not written", Hint: "write jsonl, csv or parquet instead",
		}
	case k.compression != "" && k.compression != compress.Gzip && k.compression != compress.Zstd:
		return &connect.Error{
			Msg:  "." + k.compression + " can be read but not written",
			Hint: "use .zst, which compresses equally well, or .gz",
		}
	}
	return nil
}
