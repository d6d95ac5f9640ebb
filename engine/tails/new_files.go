package tails

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/expr/types"
)

// A newFileChecker checks each file that appears while a query runs. The file must share some
// columns with the earlier files, and a CSV file must use the same dialect.
type newFileChecker struct {
	columns types.Schema
	notice  func(string)
	known   map[string]bool // columns that were already reported
}

// check inspects the first rows of a range, if the range starts a file.
func (l *newFileChecker) check(ctx context.Context, in scan.Input, p FileRange, o connect.Options) error {
	var settled *connect.TextLayout
	switch formats.WithoutCompression(o.Format) {
	case "parquet", "arrow", "arrows":
		settled = &connect.TextLayout{Header: true}
	case "csv", "tsv":
		if o.Reading != nil && o.Reading.Written != nil {
			settled = o.Reading.Written
			o.Header = &settled.Header
		}
	}
	if settled == nil || p.From > 0 || p.Empty() {
		return nil
	}
	o.FixedColumns, o.Growing, o.Reading, o.Columns, o.KnownColumns = false, true, nil, nil, l.columns
	src, err := formats.Open(ctx, unclosedInput{in}, p.Name, p.Name, o)
	if err != nil {
		return nil //nolint:nilerr // the row reader reports the error
	}
	var how *connect.TextLayout
	if text, ok := src.(interface {
		Written() (*connect.TextLayout, error)
	}); ok {
		how, err = text.Written()
	}
	names := src.Schema().Names()
	if err = errors.Join(err, src.Close()); err != nil {
		return connect.WithFile(err, p.Name)
	}
	if how != nil {
		if err := settled.CheckSame("earlier files have", p.Name, how); err != nil {
			return err
		}
	}
	if !settled.Header {
		return nil
	}
	extra := slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		_, ok, _ := l.columns.Index(name)
		return ok
	})
	if len(extra) == len(names) {
		return &connect.Error{
			File: p.Name, Msg: fmt.Sprintf("has none of the expected columns %s; its columns are %s",
				strings.Join(l.columns.Names(), ", "), strings.Join(names, ", ")),
			Hint: "narrow the glob, or give the CSV file the same header as the other files",
		}
	}
	extra = slices.DeleteFunc(extra, func(name string) bool { return l.known[name] })
	if len(extra) == 0 || len(l.known) >= maxKnownKeys {
		return nil
	}
	if l.known == nil {
		l.known = map[string]bool{}
	}
	for _, name := range extra {
		l.known[name] = true
	}
	l.notice(fmt.Sprintf("%s has new columns, which are ignored: %s", p.Name, strings.Join(extra, ", ")))
	return nil
}

// An unclosedInput wraps an input that someone else owns. Its Close does nothing.
type unclosedInput struct{ scan.Input }

// Close implements scan.Input.
func (unclosedInput) Close() error { return nil }
