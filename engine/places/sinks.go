package places

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/local"
	"github.com/rainsql/rainsql/connect/partition"
	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/secrets"
)

// CheckTarget checks that a path can be written with the given options, and returns the resolved
// options. The columns argument is nil if the schema is unknown.
func CheckTarget(p Place, path string, o connect.Options, columns types.Schema) (connect.Options, error) {
	if o.Roll != "" && strings.HasSuffix(path, "/") {
		return checkRolledFolder(p, path, o, columns)
	}
	if strings.HasSuffix(path, "/") {
		return checkFolderTarget(p, path, o, columns)
	}
	if len(o.PartitionBy) > 0 {
		if err := partition.CheckPath(path, o.PartitionBy, columns); columns != nil && err != nil {
			return o, err
		}
	} else if err := p.CheckTarget(path); err != nil {
		return o, err
	}
	there, err := p.Resolve(path)
	if err != nil {
		return o, err
	}
	if o, err = formats.ResolveOptions(there, path, o); err != nil {
		return o, err
	}
	if columns != nil {
		if err := formats.CheckSink(path, columns, o); err != nil {
			return o, err
		}
	}
	return o, nil
}

// checkRolledFolder is like CheckTarget, but for a directory into which a continuous query writes
// rolling files.
func checkRolledFolder(p Place, path string, o connect.Options, columns types.Schema) (connect.Options, error) {
	folder := path
	if len(o.PartitionBy) > 0 {
		if err := partition.CheckPath(path, o.PartitionBy, columns); columns != nil && err != nil {
			return o, err
		}
		folder = partition.Folder(path)
	}
	if err := p.CheckTarget(folder + "part"); err != nil {
		return o, err
	}
	o.Mode = ""
	o, err := formats.FolderFormat(path, path, o)
	if err == nil && columns != nil {
		err = formats.CheckParts(path, columns, o)
	}
	return o, err
}

// checkFolderTarget is like CheckTarget, but for a directory with one file per task.
func checkFolderTarget(p Place, path string, o connect.Options, columns types.Schema) (connect.Options, error) {
	if _, ok := p.(formats.ParallelWritePlace); !ok {
		return o, &connect.Error{
			File: path, Msg: "a directory of part files can only be written to the file store",
			Hint: fmt.Sprintf("use INTO '%s/' to write it to the file store atomically, or write a single file",
				filepath.Base(path)),
		}
	}
	if err := p.CheckTarget(strings.TrimSuffix(path, "/")); err != nil {
		return o, err
	}
	o, err := formats.FolderFormat(path, path, o)
	if err == nil && columns != nil {
		err = formats.CheckParts(path, columns, o)
	}
	return o, err
}

// newSink starts writing a file, or one file per value of the partition columns.
func newSink(p Place, path string, schema types.Schema, o connect.Options) (connect.Sink, error) {
	if len(o.Key) > 0 {
		return newUpsertSink(p, path, schema, o)
	}
	if by := o.PartitionBy; len(by) > 0 {
		o.PartitionBy = nil
		sink, err := partition.New(path, by, schema, nil, func(path string) (connect.Sink, error) {
			if err := p.CreateFolder(path); err != nil {
				return nil, err
			}
			return newSink(p, path, schema, o)
		})
		if err != nil {
			return nil, err // returning sink would wrap a nil pointer in a non-nil interface
		}
		return sink, nil
	}
	switch in := p.(type) {
	case StorePlace:
		in.over = o.Normalized().ReplacedVersion
		p = in
	case Local:
		in.New = o.Normalized().ReplacedVersion != nil
		p = in
	}
	there, err := p.Resolve(path)
	if err != nil {
		return nil, err
	}
	return formats.NewSink(p, there, path, schema, o)
}

// newJoint starts a target that several tasks write in parallel. The Place must support parallel
// writes.
func newJoint(
	p Place, path string, schema types.Schema, o connect.Options, sharing connect.Sharing, tasks []int,
) (connect.JointTarget, error) {
	d, ok := p.(formats.ParallelWritePlace)
	if !ok {
		return nil, errkind.Internal.Errorf("internal: %s cannot be written by multiple tasks", path)
	}
	return formats.NewJoint(d, path, path, schema, o, sharing, tasks)
}

// maxHeaderBytes limits how much of a file is read to check whether it has more than a header.
const maxHeaderBytes = 64 << 10

// SizeIfHasRows returns the size of an appendable file, or 0 if it has no rows.
func (s *Store) SizeIfHasRows(ctx context.Context, path string) int64 {
	var place formats.Place = formats.Local{}
	name := path
	if connect.IsLocal(path) {
		var err error
		if name, err = connect.LocalPath(path); err != nil {
			return 0
		}
		if info, err := os.Stat(name); err != nil || !info.Mode().IsRegular() { // never open a pipe
			return 0
		}
	} else {
		place = s.Place(ctx)
	}
	f, err := place.Open(name, path)
	if err != nil {
		return 0
	}
	defer f.Close() //nolint:errcheck // read-only
	head := make([]byte, min(f.Size(), maxHeaderBytes))
	if _, err := f.ReadAt(head, 0); err != nil && !errors.Is(err, io.EOF) {
		return 0
	}
	csv := strings.HasSuffix(path, ".csv") || strings.HasSuffix(path, ".tsv")
	if _, rows, _ := bytes.Cut(head, []byte("\n")); csv && len(rows) == 0 && f.Size() <= maxHeaderBytes {
		return 0
	}
	return f.Size()
}

// HidesLocalFile reports whether writing to a path would create a stored file that shadows a local
// file of the same name.
func (s *Store) HidesLocalFile(ctx context.Context, path string) bool {
	if registry.Lookup(path) != registry.Store || s.Remote {
		return false
	}
	info, err := os.Stat(path)
	return err == nil && !info.IsDir() && !s.Place(ctx).Exists(path)
}

// IsWrittenDirectly reports whether a target, such as a pipe, receives rows before the query
// commits.
func IsWrittenDirectly(path string) bool { return connect.IsLocal(path) && local.IsDirect(path) }

// DescribeTarget formats a written path for a notice. For a stored file, it includes the command to
// download the file.
func DescribeTarget(path string) string {
	switch {
	case registry.Lookup(path) != registry.Store:
		return secrets.Mask(path)
	case strings.ContainsAny(path, " '\"\\$`*?[]{}()&|;<>!#~") || strings.HasSuffix(path, "/"):
		// Omit the download command, because the path needs quoting or is a directory.
		return path + " in the file store"
	}
	return path + " in the file store; run 'rainsql fs get " + path + " .' to download it"
}
