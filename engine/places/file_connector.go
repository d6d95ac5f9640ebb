package places

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/multi"
	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
)

// fileConnector is the connector for files of any format in a Place.
type fileConnector struct {
	FileStreams
	place   Place
	session *SessionOpener
}

// FileStreams is the part of the file connectors that implements FOLLOW.
type FileStreams interface {
	connector.Followable
	connector.StreamDescriber
}

// Describe implements connector.Connector. The session keeps the source open for the query and
// records its file versions for workers.
func (c fileConnector) Describe(ctx context.Context, path string, o connect.Options) (*connector.Table, error) {
	o, src, err := Open(ctx, c.place, path, o)
	o.Samples = nil
	if errors.Is(err, connect.ErrEmpty) && strings.HasPrefix(o.Format, "json") {
		return &connector.Table{
			Options: o, Schema: o.Columns, HasNoRows: true, Notices: []string{path + " is empty"},
		}, nil
	}
	if err != nil {
		return nil, err
	}
	t := &connector.Table{Options: WithDetectedReading(o, src), Schema: src.Schema(), Size: src.Size()}
	if many, ok := src.(interface{ Metadata() []*multi.FileMetadata }); ok {
		c.session.Seen.RecordMetadata(path, many.Metadata())
	}
	t.Figures, _ = src.(connect.Statistics)
	t.Version = c.session.batch.versionRead(path)
	if text, ok := src.(interface {
		ParsingAdvice(column, text string) (string, types.Type)
	}); ok {
		t.Reads = text.ParsingAdvice
	}
	if other := t.OtherDelimiter(); other != "" {
		t.Notices = append(t.Notices, fmt.Sprintf(
			"%s has only one column, %q; if its fields are separated by %s, add (delimiter = '%[3]s') after "+
				"the file name", path, t.Schema[0].Name, other))
	}
	t.Notices = slices.Concat(t.Notices, SourceNotices(c.place, path, src), ignoredOptions(path, t.Options))
	if styled, ok := src.(connect.StyledSource); ok {
		t.CSVStyles = styled.CSVStyles()
	}
	if file, ok := src.(interface {
		MayContain(ctx context.Context, text string) (bool, error)
	}); ok && !o.SampleAllRows && strings.HasPrefix(o.Format, "json") {
		t.HasUnsampledKey = func(key string) bool {
			found, err := file.MayContain(ctx, string(text.AppendJSONString(nil, key)))
			return found && err == nil // the row reader reports any error
		}
	}
	switch t.ReadOnce = IsPipeOrTerminal(c.place, path); {
	case t.ReadOnce:
		c.session.KeepPipe(path, src)
		return t, nil
	case o.SampleAllRows:
		return t, src.Close()
	}
	return t, c.session.KeepSource(path, t.Options, src)
}

// Open implements connector.Connector.
func (c fileConnector) Open(ctx context.Context, path string, o connect.Options) (connect.Source, error) {
	_, src, err := Open(ctx, c.place, path, o)
	return src, err
}

// CheckTarget implements connector.Writer.
func (c fileConnector) CheckTarget(path string, o connect.Options, columns types.Schema) (connect.Options, error) {
	return CheckTarget(c.place, path, o, columns)
}

// NewSink implements connector.Writer. The sink's Commit adds its files to the session's
// transaction.
func (c fileConnector) NewSink(
	_ context.Context, path string, schema types.Schema, o connect.Options,
) (connect.Sink, error) {
	return newSink(c.place, path, schema, o)
}

// SourceNotices returns the warnings about a source returned by Open.
func SourceNotices(p Place, path string, src connect.Source) (list []string) {
	if n := Notice(p, path, src); n != "" {
		list = append(list, path+": "+n)
	}
	if text, ok := src.(interface{ UserNotices() []string }); ok {
		for _, n := range text.UserNotices() {
			list = append(list, path+": "+n)
		}
	}
	return list
}

// ignoredOptions returns warnings about source options that do not apply to a file. Such options
// are not errors, because earlier releases accepted them. The format in the options must already be
// resolved.
func ignoredOptions(path string, o connect.Options) (list []string) {
	if o.Sheet != "" && formats.WithoutCompression(o.Format) != "xlsx" {
		list = append(list, path+": the sheet option is ignored because the file is not a workbook")
	}
	// A file without a known extension may have been detected as an archive from its content.
	named, known := formats.DetectByName(path)
	if o.Member != "" && known && !strings.HasSuffix(named, ".zip") && !strings.HasSuffix(o.Format, ".zip") {
		list = append(list, path+": the member option is ignored because the file is not a zip archive")
	}
	return list
}

// WithDetectedReading adds the parsing settings detected while opening a source to the options, so
// that readers do not have to detect them again.
func WithDetectedReading(o connect.Options, src connect.Source) connect.Options {
	o.SampleAllRows, o.FormatFromName = false, false
	if text, ok := src.(interface {
		CompleteReading(connect.Reading) connect.Reading
	}); ok {
		var r connect.Reading
		if o.Reading != nil {
			r = *o.Reading
		}
		if r = text.CompleteReading(r); r.Careful || r.Values || len(r.Dates)+len(r.Folders) > 0 {
			o.Reading = &r
		}
	}
	return o
}
