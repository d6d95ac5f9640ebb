package formats

import (
	"context"
	"errors"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/archive"
	"github.com/rainsql/rainsql/connect/arrowipc"
	"github.com/rainsql/rainsql/connect/parquet"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/connect/xlsx"
)

// openBinary opens a file in a format that needs random access. An archive member is extracted
// first.
func openBinary(
	ctx context.Context, in scan.Input, k fileKind, display string, o connect.Options,
) (_ connect.Source, err error) {
	if k.compression == zipped {
		if in, err = decompress(in, k, display, o); err != nil {
			return nil, err
		}
	}
	member, inArchive := in.(*archive.Member)
	if inArchive && member.Notice != "" && k.format != "xlsx" {
		// The sources for these formats cannot report which archive member was chosen.
		return nil, &connect.Error{
			File: display, Msg: "the archive contains multiple files",
			Hint: "select the " + k.format + " file with (member = '…')",
		}
	}
	if inArchive {
		var discard func() error
		if in, discard, err = member.Extract(ctx); err != nil {
			return nil, err
		}
		defer func() {
			if err != nil {
				err = errors.Join(err, discard())
			}
		}()
	}
	switch k.format {
	case "parquet":
		return parquet.Open(ctx, in, display, o)
	case "xlsx":
		src, err := xlsx.OpenSource(ctx, in, display, o)
		if err != nil {
			return nil, err // avoid returning a nil *Source as a non-nil interface
		}
		if inArchive && member.Notice != "" {
			src.Notices = append(src.Notices, member.Notice)
		}
		return src, nil
	}
	return arrowipc.Open(ctx, in, display, o)
}
