package places

import (
	"context"
	"errors"
	"io/fs"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/internal/secrets"
)

// openSource is like Open, but for a URL.
func (p ExternalPlace) openSource(
	ctx context.Context, path string, o connect.Options,
) (connect.Options, connect.Source, error) {
	if connect.HasPattern(path) {
		names, err := p.Glob(path)
		if err != nil {
			return o, nil, err
		}
		if len(names) != 1 || names[0] != path {
			return openPattern(ctx, p, path, o)
		}
	}
	_, known := formats.DetectByName(path)
	if known = known || o.Format != ""; known {
		var err error
		if o, err = formats.ResolveOptions(path, path, o); err != nil {
			return o, nil, err
		}
	}
	in, labels, err := p.openLabelled(path)
	if errors.Is(err, fs.ErrNotExist) {
		return o, nil, p.explainMissing(path, known, err)
	} else if err != nil {
		return o, nil, err
	}
	defer interruptOnCancel(ctx, in)()
	display, f := secrets.Mask(path), labelledFile{Labels: labels}
	if f.head, _, err = scan.ReadHead(in, 0, labelHeadBytes); err == nil && (o.Format != "text" || o.FormatFromName) {
		err = f.checkIsData(display)
	}
	if err != nil {
		return o, nil, errors.Join(err, in.Close())
	}
	if notice := f.notice(in, o.Format); notice != "" {
		p.seen.setNotice(path, notice)
	}
	if !known {
		return openUnknownFormat(ctx, in, path, path, o, f)
	}
	o = f.withEncoding(o)
	src, err := formats.Open(ctx, in, path, display, o)
	if err != nil {
		return o, nil, errors.Join(err, in.Close())
	}
	return o, src, nil
}

func (p ExternalPlace) explainMissing(path string, hasFormat bool, err error) error {
	if !hasFormat {
		if table := lakeTableError(p, path); table != nil {
			return table
		}
		return err
	}
	if e, ok := errors.AsType[*connect.Error](err); ok && e.Hint != "" {
		return err
	}
	return p.MissingFileError(path)
}

// withEncoding applies the declared charset to resolved options.
func (f labelledFile) withEncoding(o connect.Options) connect.Options {
	if o.Encoding == "" && (strings.HasPrefix(o.Format, "csv") || strings.HasPrefix(o.Format, "tsv")) {
		o.Encoding = f.encoding()
	}
	return o
}
