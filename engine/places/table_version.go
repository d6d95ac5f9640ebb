package places

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/registry"
)

// A TableVersion identifies the contents of the files that a path refers to.
type TableVersion struct {
	// Stamp differs between any two versions. It is empty if the storage cannot report a version
	// cheaply.
	Stamp string
	// Recent is set if a local file was modified so recently that another change could leave its
	// modification time unchanged.
	Recent bool
}

// IsSame reports whether the files are known to be unchanged since an earlier version.
func (v TableVersion) IsSame(earlier TableVersion) bool {
	return v.Stamp != "" && v.Stamp == earlier.Stamp && !earlier.Recent
}

// modTimeResolution is the coarsest resolution of modification times among common file systems.
const modTimeResolution = 2 * time.Second

// unversionedLifetime is how long a topic or a database table is assumed not to change.
const unversionedLifetime = 5 * time.Second

// HasTableVersions reports whether TableVersion can detect changes at path.
func HasTableVersions(path string) bool {
	d := registry.Lookup(path)
	return d == registry.Store || d == registry.Disk && !IsPipeOrTerminal(Local{}, path) || IsSingleObject(path)
}

// IsSingleObject reports whether a path names a single object in an object store. Finding the
// version of such an object requires a network request.
func IsSingleObject(path string) bool {
	system := registry.Lookup(path).FileSystem
	return system != nil && system.CanList && !connect.HasPattern(path) && !strings.HasSuffix(path, "/")
}

// objectVersion returns the version of an object by opening it. Listing the object would cost more
// and require an additional permission.
func (s *Store) objectVersion(ctx context.Context, path string) (v TableVersion, err error) {
	_, client, err := s.clients.find(path)
	if err != nil {
		return v, err
	}
	f, err := client.Open(ctx, path, "")
	if errors.Is(err, fs.ErrNotExist) { // this error is reported when the table is read, unless the path is a directory
		return v, nil
	}
	if err != nil {
		return v, explainExternalError(err, path)
	}
	if f.Rest != nil {
		_ = f.Rest.Close() // the body was only read
	}
	return TableVersion{Stamp: f.Version}, nil
}

// TableVersion returns the current version of the files at path, which may be a glob. It does not
// read their rows.
func (s *Store) TableVersion(ctx context.Context, path string) (v TableVersion, err error) {
	if !registry.Lookup(path).Files {
		return TableVersion{Stamp: time.Now().Truncate(unversionedLifetime).String()}, nil
	}
	if !HasTableVersions(path) {
		return v, nil
	}
	if IsSingleObject(path) {
		return s.objectVersion(ctx, path)
	}
	var stamp strings.Builder
	stamp.WriteString("files:")
	if registry.Lookup(path) == registry.Store {
		files, err := s.List(ctx, path)
		for _, f := range files {
			fmt.Fprintf(&stamp, " %d.%d", f.ID, f.Version)
		}
		return TableVersion{Stamp: stamp.String()}, err
	}
	names := []string{path}
	if connect.HasPattern(path) && !(Local{}).Exists(path) {
		if names, err = (Local{}).Glob(path); err != nil {
			return v, err
		}
	}
	for _, name := range names {
		local, err := connect.LocalPath(name)
		if err != nil {
			return v, err
		}
		if info, err := os.Stat(local); err == nil { // a missing file is reported when the table is read
			fmt.Fprintf(&stamp, " %q %d %d", name, info.Size(), info.ModTime().UnixNano())
			v.Recent = v.Recent || time.Since(info.ModTime()).Abs() < modTimeResolution
		}
	}
	v.Stamp = stamp.String()
	return v, nil
}
