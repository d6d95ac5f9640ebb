package places

import (
	"fmt"
	"os"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
)

// maxRemoteLakeChecks limits how many directories are listed for one glob in order to detect data
// lake tables. The limit applies in the store and in object stores. The shallowest directories are
// checked first.
const maxRemoteLakeChecks = 16

// lakeKind describes how to recognize a table format from the files in its metadata directory.
type lakeKind struct {
	name, directory string
	globs           []string
}

var (
	deltaLake = lakeKind{"a Delta Lake", "_delta_log", []string{"*"}}
	iceberg   = lakeKind{
		"an Iceberg", "metadata", []string{"*.metadata.json*", "version-hint.text", "snap-*.avro", "*-m0.avro"},
	}
)

// lakeTable is a directory that may be the root of a table.
type lakeTable struct {
	kind *lakeKind
	root string // empty, or ends with a slash
}

func (t lakeTable) existsIn(p Place) bool {
	return slices.ContainsFunc(fileNamesIn(p, t.root+t.kind.directory), func(name string) bool {
		return slices.ContainsFunc(t.kind.globs, func(glob string) bool {
			ok, _ := path.Match(glob, name)
			return ok
		})
	})
}

// lakeNotice returns a warning if any files matched by a glob belong to a Delta Lake or Iceberg
// table. Such tables retain obsolete files that contain deleted rows, and only the table's metadata
// identifies those files.
func lakeNotice(p Place, files []string) string {
	candidates := lakeCandidates(files)
	if _, local := p.(Local); !local {
		candidates = candidates[:min(len(candidates), maxRemoteLakeChecks)]
	}
	for batch := range slices.Chunk(candidates, maxRemoteLakeChecks) {
		found := make([]bool, len(batch))
		var checks sync.WaitGroup
		for i, t := range batch {
			checks.Go(func() { found[i] = t.existsIn(p) })
		}
		checks.Wait()
		if i := slices.Index(found, true); i >= 0 {
			return fmt.Sprintf("warning: these files belong to %s table, whose metadata rainsql does not read: "+
				"the result may include deleted and overwritten rows; export the current snapshot of '%s' to "+
				"Parquet first",
				batch[i].kind.name, batch[i].root)
		}
	}
	return ""
}

// lakeCandidates returns the possible root directories of lake tables that contain the given data
// files.
func lakeCandidates(files []string) (list []lakeTable) {
	seen := map[lakeTable]bool{}
	add := func(kind *lakeKind, components []string) {
		root := strings.Join(append(slices.Clip(components), ""), "/")
		if t := (lakeTable{kind, root}); !seen[t] && !strings.HasSuffix(root, ":/") && !strings.HasSuffix(root, "://") {
			seen[t], list = true, append(list, t)
		}
	}
	for _, file := range files {
		dirs := strings.Split(file, "/")
		dirs = dirs[:len(dirs)-1]
		if format, _ := formats.DetectByName(file); format != "parquet" || slices.Contains(dirs, deltaLake.directory) {
			continue
		}
		for i, dir := range dirs {
			if dir == "data" {
				add(&iceberg, dirs[:i])
			}
		}
		for len(dirs) > 0 && (strings.Contains(dirs[len(dirs)-1], "=") || dirs[len(dirs)-1] == "_change_data") {
			dirs = dirs[:len(dirs)-1]
		}
		if len(dirs) > 0 && len(dirs[len(dirs)-1]) == 2 {
			// Delta Lake's column mapping uses random two-letter directories.
			add(&deltaLake, dirs[:len(dirs)-1])
		}
		add(&deltaLake, dirs)
	}
	slices.SortStableFunc(list, func(a, b lakeTable) int {
		return strings.Count(a.root, "/") - strings.Count(b.root, "/")
	})
	return list
}

// fileNamesIn returns the names of some of the files in a directory. It ignores errors, because
// permission to read the data files does not imply permission to list sibling directories.
func fileNamesIn(p Place, directory string) (names []string) {
	switch p := p.(type) {
	case Local:
		local, _ := p.Resolve(directory)
		entries, _ := os.ReadDir(local)
		for _, e := range entries {
			names = append(names, e.Name())
		}
	case StorePlace:
		found, _ := p.store.List(p.ctx, globEscaper.Replace(directory)+"/*")
		for _, f := range found {
			names = append(names, path.Base(f.Name))
		}
	case ExternalPlace:
		entries, _ := p.clients.browse(p.ctx, directory+"/")
		for _, e := range entries {
			names = append(names, path.Base(e.Address))
		}
	}
	return names
}

var globEscaper = strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`, "{", `\{`)

// lakeTableError returns an error if a path that could not be read as a file is the root of a lake
// table.
func lakeTableError(p Place, name string) error {
	for _, kind := range []*lakeKind{&deltaLake, &iceberg} {
		if (lakeTable{kind, strings.TrimSuffix(name, "/") + "/"}).existsIn(p) {
			return &connect.Error{
				File: name, Msg: "is " + kind.name + " table, which rainsql cannot read",
				Hint: "export its current snapshot to Parquet first; a glob over its files would include deleted rows",
			}
		}
	}
	return nil
}
