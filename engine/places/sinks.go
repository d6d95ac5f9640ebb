package places

import (
	"fmt"
	"path/filepath"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/partition"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
)

// CheckTarget checks that a path of a place can be written as asked, and completes the options. columns is nil where they are not known.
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

// checkRolledFolder is CheckTarget for a folder into which a continuous query writes a file after the other.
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

// checkFolderTarget is CheckTarget for a folder of files, one of each task.
func checkFolderTarget(p Place, path string, o connect.Options, columns types.Schema) (connect.Options, error) {
	if _, ok := p.(formats.ParallelWritePlace); !ok {
		return o, &connect.Error{File: path, Msg: "a directory of parts is written in SDFS only", Hint: fmt.Sprintf("where all parts appear in one step: INTO '%s/', or name one file", filepath.Base(path))}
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

// newSink begins a file of a place, or one for each value of the columns that partition it.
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
			return nil, err // not sink: a nil *Sink would be a Sink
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

// newJoint begins what several tasks write, in a place where that is possible.
func newJoint(p Place, path string, schema types.Schema, o connect.Options, sharing connect.Sharing, tasks []int) (connect.JointTarget, error) {
	d, ok := p.(formats.ParallelWritePlace)
	if !ok {
		return nil, errkind.Internal.Errorf("internal: %s is written by several tasks", path)
	}
	return formats.NewJoint(d, path, path, schema, o, sharing, tasks)
}
