package places

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/multi"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/secrets"
)

// Open opens the file at path, or all matching files if the path is a glob. It returns the fully
// resolved options.
func Open(ctx context.Context, p Place, path string, o connect.Options) (connect.Options, connect.Source, error) {
	o = o.Normalized()
	if o.FixedColumns {
		src, err := openFileRanges(ctx, p, path, o)
		return o, src, err
	}
	if remote, ok := p.(ExternalPlace); ok {
		return remote.openSource(ctx, path, o)
	}
	if connect.HasPattern(path) && !p.Exists(path) {
		return openPattern(ctx, p, path, o)
	}
	there, err := p.Resolve(path)
	if err != nil {
		return o, nil, err
	}
	if _, named := formats.DetectByName(there); !named && o.Format == "" &&
		(IsPipeOrTerminal(p, path) || formats.IsPacked(there)) {
		in, err := p.Open(there, path)
		if err != nil {
			return o, nil, err
		}
		defer interruptOnCancel(ctx, in)()
		return openUnknownFormat(ctx, in, there, path, o, labelledFile{})
	}
	resolved, err := formats.ResolveOptions(there, path, o)
	if err != nil {
		if table := lakeTableError(p, path); table != nil {
			err = table
		} else if _, local := p.(Local); local && IsFolder(there) {
			err = &connect.Error{
				File: path, Msg: "is a directory",
				Hint: "read its files with a glob: " + strings.TrimSuffix(path, "/") + "/*.csv",
			}
		} else if !p.Exists(path) {
			err = p.MissingFileError(path)
		}
		return o, nil, err
	}
	src, err := openFile(ctx, p, there, path, resolved)
	if connErr, ok := errors.AsType[*connect.Error](err); errors.Is(err, fs.ErrNotExist) &&
		!(ok && connErr.Hint != "") {
		err = p.MissingFileError(path)
	}
	return resolved, src, err
}

// Notice returns a warning about the source that Open returned for a path, or "".
func Notice(p Place, path string, src connect.Source) string {
	if many, ok := src.(interface{ Files() []string }); ok {
		return lakeNotice(p, many.Files())
	}
	if remote, ok := p.(ExternalPlace); ok {
		return remote.seen.noticeOf(path)
	}
	return ""
}

// interruptOnCancel interrupts a blocked read when ctx is canceled, until the returned stop
// function is called.
func interruptOnCancel(ctx context.Context, in scan.Input) (stop func() bool) {
	if f, ok := in.(interface{ Interrupt() }); ok {
		return context.AfterFunc(ctx, f.Interrupt)
	}
	return func() bool { return false }
}

// openUnknownFormat opens a pipe, a URL or a file such as data.zip, whose name does not determine
// the format. It detects the format from the first lines and the server's metadata. The lines are
// read one byte at a time, to avoid blocking on a pipe for longer than necessary. It takes
// ownership of the input.
func openUnknownFormat(
	ctx context.Context, in scan.Input, there, path string, o connect.Options, labels labelledFile,
) (_ connect.Options, _ connect.Source, err error) {
	display := secrets.Mask(path)
	if labels.isArchive() {
		there = "download.zip"
	}
	if in, o.Format, err = formats.OpenPackedFile(in, there, display, o); err != nil {
		return o, nil, err
	}
	if o.Format == "" {
		detected, head := sniffFormat(in)
		if o.Format = detected; formats.DetectBinary(head) == "" {
			o.Format = labels.chooseFormat(detected, head)
		}
		if len(head) == 0 && o.Format == "" {
			o.Format = "jsonl" // an empty input has the columns that the query declares
		}
	}
	resolved, err := formats.ResolveOptions(there, path, o)
	if err != nil {
		return o, nil, errors.Join(err, in.Close())
	}
	resolved = labels.withEncoding(resolved)
	content := resolved
	content.Format = formats.WithoutCompression(resolved.Format)
	src, err := formats.Open(ctx, in, "", display, content)
	if err != nil {
		return o, nil, errors.Join(err, in.Close())
	}
	return resolved, src, nil
}

// sniffFormat reads the first lines of an input and returns the detected format and those lines.
func sniffFormat(in scan.Input) (format string, head []byte) {
	for lines := 0; lines < 2 && len(head) < maxSniffedBytes; {
		var next [1]byte
		if n, _ := in.ReadAt(next[:], int64(len(head))); n == 0 {
			break // the row reader reports any error
		}
		if head = append(head, next[0]); next[0] == '\n' {
			lines++
		}
		if format = formats.DetectBinary(head); format != "" {
			return format, head
		}
	}
	format, _ = formats.DetectByContent(head)
	return format, head
}

// maxSniffedBytes is the maximum number of bytes read to detect a format.
const maxSniffedBytes = 64 << 10

// openFileRanges opens the file ranges that one epoch reads from path.
func openFileRanges(ctx context.Context, p Place, path string, o connect.Options) (connect.Source, error) {
	names, err := p.Glob(path)
	if err != nil {
		return nil, err
	}
	schema := o.KnownColumns
	src, err := multi.OpenWithSchema(ctx, schema, names, o,
		func(ctx context.Context, name string, o connect.Options) (connect.Source, error) {
			there, err := p.Resolve(name)
			if err != nil {
				return nil, err
			}
			return openFile(ctx, p.WithContext(ctx), there, name, o)
		})
	if err != nil {
		return nil, err // returning src would wrap a nil pointer in a non-nil interface
	}
	return src, nil
}

// openPattern opens the files that match a glob as one table.
func openPattern(
	ctx context.Context, p Place, pattern string, o connect.Options,
) (connect.Options, connect.Source, error) {
	unprepared := p // avoid opening a file twice through the snapshot or prefetcher, which would disturb them
	p, names, end, err := matchFiles(p, pattern)
	if err != nil {
		return o, nil, err
	}
	if len(names) == 0 {
		return o, nil, &connect.Error{
			Msg:  fmt.Sprintf("no file matches %q", pattern),
			Hint: "* matches within one directory and ** matches subdirectories; hidden files are skipped",
			Err:  fs.ErrNotExist,
		}
	}
	schema := o.KnownColumns
	o.KnownColumns = nil // the table's columns may differ from the first file's
	if o, err = resolveCommonFormat(ctx, unprepared, pattern, names, o); err != nil {
		return o, nil, errors.Join(err, end())
	}
	open := func(ctx context.Context, name string, o connect.Options) (connect.Source, error) {
		there, err := p.Resolve(name)
		if err != nil {
			return nil, err
		}
		return openFile(ctx, p.WithContext(ctx), there, name, o)
	}
	keys := multi.FolderKeys(names)
	if schema != nil { // planning has determined which columns come from directory names
		if keys = nil; o.Reading != nil {
			keys = o.Reading.Folders
		}
		schema = schema[:len(schema)-len(keys)]
	}
	declared := o.Columns
	o.Columns = slices.DeleteFunc(slices.Clone(declared), func(c types.Field) bool {
		return slices.Contains(keys, c.Name)
	})
	var src *multi.Source
	switch looks := knownMetadata(p, pattern); {
	case schema == nil:
		src, err = multi.Open(ctx, names, o, open)
	case len(looks) == len(names):
		src, err = multi.OpenWithMetadata(ctx, schema, names, looks, o, open)
	default:
		src, err = multi.OpenWithSchema(ctx, schema, names, o, open)
	}
	if err != nil {
		return o, nil, errors.Join(err, end()) // returning src would wrap a nil pointer in a non-nil interface
	}
	src.OnClose(end)
	o.Columns = declared
	own := src.Schema()
	keys = slices.DeleteFunc(keys, func(key string) bool { _, has, _ := own.Index(key); return has })
	if len(keys) > 0 {
		return o, multi.WithFolders(src, names, keys, declared), nil
	}
	return o, src, nil
}

// matchFiles finds the files that match a glob. It returns a Place that snapshots or prefetches
// those files until the returned cleanup function is called.
func matchFiles(p Place, pattern string) (ready Place, names []string, end func() error, err error) {
	end = func() error { return nil }
	if in, ok := p.(Local); ok && in.Transaction != nil {
		in.Snapshot, _, err = in.Transaction.Snapshot(func() (paths []string, err error) {
			if names, err = p.Glob(pattern); err != nil {
				return nil, err
			}
			for _, name := range names {
				path, err := p.Resolve(name)
				if err != nil {
					return nil, err
				}
				paths = append(paths, path)
			}
			return paths, nil
		})
		return in, names, in.Snapshot.Close, err
	}
	names, err = p.Glob(pattern)
	if in, ok := p.(StorePlace); ok && in.store.Remote && len(names) > 0 {
		in.ahead = newFilePrefetcher(names)
		return in, names, in.ahead.close, nil
	}
	if in, ok := p.(ExternalPlace); ok && len(names) > 1 {
		in.ahead = newExternalPrefetcher(in.ctx, names, in.openFile)
		return in, names, in.ahead.close, nil
	}
	return p, names, end, err
}

// resolveCommonFormat determines the format of the files that match a glob. It uses the options,
// the glob's extension, or the files themselves. In the last case, all files must have the same
// format.
func resolveCommonFormat(
	ctx context.Context, p Place, pattern string, names []string, o connect.Options,
) (connect.Options, error) {
	if _, ok := formats.DetectByName(pattern); ok || o.Format != "" {
		return formats.ResolveOptions(pattern, pattern, o)
	}
	policy, _ := o.FileErrorPolicy() // an invalid policy is reported when the files are opened
	var resolved connect.Options
	var first string
	var skipped error
	for _, name := range names {
		if ctx.Err() != nil {
			return o, context.Cause(ctx)
		}
		other := o
		var err error
		if _, named := formats.DetectByName(name); !named && formats.IsPacked(name) {
			other.Format, err = compressedFormat(p, name, o)
			if errors.Is(err, connect.ErrEmpty) || err != nil && policy == connect.SkipRows {
				skipped = err // the error is reported when the file is opened
				continue
			} else if err != nil {
				return o, err
			}
		}
		switch other, err = formats.ResolveOptions(name, name, other); {
		case err != nil:
			return o, err
		case first == "":
			resolved, first = other, name
		case formats.WithoutCompression(other.Format) != formats.WithoutCompression(resolved.Format):
			return o, &connect.Error{
				File: name, Msg: fmt.Sprintf("has format %s, but %s has format %s", other.Format, first,
					resolved.Format), Hint: "all files of a glob must have the same format; " +
					"narrow the glob or specify (format = '…')",
			}
		}
	}
	if first == "" {
		return o, skipped
	}
	resolved.Format = formats.WithoutCompression(resolved.Format) // each file's extension determines its compression
	return resolved, nil
}

// compressedFormat returns the format of the data inside a file such as data.zip or data.gz.
func compressedFormat(p Place, name string, o connect.Options) (format string, err error) {
	there, err := p.Resolve(name)
	if err != nil {
		return "", err
	}
	in, err := p.Open(there, name)
	if err != nil {
		return "", err
	}
	if in, format, err = formats.OpenPackedFile(in, there, secrets.Mask(name), o); err != nil {
		return "", err
	}
	if format == "" {
		var head []byte
		if format, head = sniffFormat(in); len(head) == 0 {
			err = &connect.Error{
				File: name, Msg: "is empty", Hint: "set its format: (format = '…')", Err: connect.ErrEmpty,
			}
		}
	}
	return format, errors.Join(err, in.Close())
}
