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

// Open opens what a path names: a file, or all that a pattern matches. The
// options it returns are complete.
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
	if _, named := formats.DetectByName(there); !named && o.Format == "" && (IsPipeOrTerminal(p, path) || formats.IsPacked(there)) {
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
			err = &connect.Error{File: path, Msg: "is a directory", Hint: "read its files by a pattern: " + strings.TrimSuffix(path, "/") + "/*.csv"}
		} else if !p.Exists(path) {
			err = p.MissingFileError(path)
		}
		return o, nil, err
	}
	src, err := openFile(ctx, p, there, path, resolved)
	if told, ok := errors.AsType[*connect.Error](err); errors.Is(err, fs.ErrNotExist) && !(ok && told.Hint != "") {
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

// interruptOnCancel makes the end of ctx interrupt a blocked read, until stop is called.
func interruptOnCancel(ctx context.Context, in scan.Input) (stop func() bool) {
	if f, ok := in.(interface{ Interrupt() }); ok {
		return context.AfterFunc(ctx, f.Interrupt)
	}
	return func() bool { return false }
}

// openUnknownFormat opens a pipe, a URL or a file such as data.zip, whose name does not determine the
// format. The first lines and the labels do. The lines are read byte by byte, so that a pipe is not
// waited for longer than necessary. It takes ownership of in.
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
	var head []byte
	for lines := 0; lines < 2 && len(head) < maxSniffedBytes && o.Format == ""; {
		var next [1]byte
		if n, _ := in.ReadAt(next[:], int64(len(head))); n == 0 {
			break // the code that reads the rows reports an error
		}
		if head = append(head, next[0]); next[0] == '\n' {
			lines++
		}
		if o.Format = formats.DetectBinary(head); o.Format != "" {
			break
		}
	}
	if o.Format == "" {
		detected, _ := formats.DetectByContent(head)
		o.Format = labels.chooseFormat(detected, head)
	}
	if len(head) == 0 && o.Format == "" {
		o.Format = "jsonl" // without rows it has the columns that the query names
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

// maxSniffedBytes is how many bytes of a pipe are looked at for its format.
const maxSniffedBytes = 64 << 10

// openFileRanges opens the parts of a path for an epoch.
func openFileRanges(ctx context.Context, p Place, path string, o connect.Options) (connect.Source, error) {
	names, err := p.Glob(path)
	if err != nil {
		return nil, err
	}
	schema := o.KnownColumns
	src, err := multi.OpenWithSchema(ctx, schema, names, o, func(ctx context.Context, name string, o connect.Options) (connect.Source, error) {
		there, err := p.Resolve(name)
		if err != nil {
			return nil, err
		}
		return openFile(ctx, p.WithContext(ctx), there, name, o)
	})
	if err != nil {
		return nil, err // not src: a nil *Source would be a Source
	}
	return src, nil
}

// openPattern opens the files of a pattern as one table.
func openPattern(ctx context.Context, p Place, pattern string, o connect.Options) (connect.Options, connect.Source, error) {
	p, names, end, err := matchFiles(p, pattern)
	if err != nil {
		return o, nil, err
	}
	if len(names) == 0 {
		return o, nil, &connect.Error{Msg: fmt.Sprintf("no file matches %q", pattern), Hint: "* stays within a folder, ** goes into them; hidden files are left out", Err: fs.ErrNotExist}
	}
	schema := o.KnownColumns
	o.KnownColumns = nil // the table's columns need not be those of its first file
	if o, err = resolveCommonFormat(pattern, names, o); err != nil {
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
	if schema != nil { // planning has found which of them the files do not have themselves
		if keys = nil; o.Reading != nil {
			keys = o.Reading.Folders
		}
		schema = schema[:len(schema)-len(keys)]
	}
	said := o.Columns
	o.Columns = slices.DeleteFunc(slices.Clone(said), func(c types.Field) bool { return slices.Contains(keys, c.Name) })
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
		return o, nil, errors.Join(err, end()) // not src: a nil *Source would be a Source
	}
	src.OnClose(end)
	o.Columns = said
	own := src.Schema()
	keys = slices.DeleteFunc(keys, func(key string) bool { _, has, _ := own.Index(key); return has })
	if len(keys) > 0 {
		return o, multi.WithFolders(src, names, keys, said), nil
	}
	return o, src, nil
}

// matchFiles finds the files that a pattern matches, and returns the place that has them ready to be opened, until end is called.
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

// resolveCommonFormat decides the one format of many files: said, or told by the
// pattern, or by the files, which must then agree.
func resolveCommonFormat(pattern string, names []string, o connect.Options) (connect.Options, error) {
	if _, ok := formats.DetectByName(pattern); ok || o.Format != "" {
		return formats.ResolveOptions(pattern, pattern, o)
	}
	resolved, err := formats.ResolveOptions(names[0], names[0], o)
	if err != nil {
		return o, err
	}
	for _, name := range names[1:] {
		other, err := formats.ResolveOptions(name, name, o)
		if err != nil {
			return o, err
		}
		if formats.WithoutCompression(other.Format) != formats.WithoutCompression(resolved.Format) {
			return o, &connect.Error{File: name, Msg: fmt.Sprintf("is %s and %s is %s", other.Format, names[0], resolved.Format), Hint: "a pattern reads files of one format: make it narrower, or say (format = '…')"}
		}
	}
	resolved.Format = formats.WithoutCompression(resolved.Format) // each name tells its own compression
	return resolved, nil
}
