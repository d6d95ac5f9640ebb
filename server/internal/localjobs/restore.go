package localjobs

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/sdfs"
)

// Restore copies the jobs in a backup to the embedded store in dir. All other files must already
// have been restored there. A job is skipped if the store already has a job of that name. Restore
// can be run again after an error.
func Restore(ctx context.Context, from, to *sdfs.Store, dir string, report func(string, ...any)) error {
	before, err := fileInfos(ctx, from)
	if err != nil {
		return err
	}
	now, err := fileInfos(ctx, to)
	if err != nil {
		return err
	}
	existing := map[string]bool{}
	for path := range now {
		if _, ok := keyOfDefinition(path); ok {
			if def, err := readDefinition(ctx, to, path); err == nil {
				existing[def.Spec.Name] = true
			}
		}
	}
	for _, path := range slices.Sorted(maps.Keys(before)) {
		key, ok := keyOfDefinition(path)
		if !ok {
			continue
		}
		def, err := readDefinition(ctx, from, path)
		if err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		if existing[def.Spec.Name] {
			report("job %s already exists, so its progress was not restored", def.Spec.Name)
			continue
		}
		if err := setMarker(dir, true); err != nil {
			return err
		}
		if err := restoreJob(ctx, from, to, key, before, now); err != nil {
			return fmt.Errorf("job %s: %w", def.Spec.Name, err)
		}
		report("job %s restored", def.Spec.Name)
	}
	return nil
}

func fileInfos(ctx context.Context, s *sdfs.Store) (map[string]sdfs.FileInfo, error) {
	list, err := s.List(ctx, "")
	infos := make(map[string]sdfs.FileInfo, len(list))
	for _, f := range list {
		infos[f.Name] = f
	}
	return infos, err
}

// restoreJob copies a job's state and then its definition. The checkpoint is rewritten, because it
// identifies the followed files by their IDs in the old store.
func restoreJob(ctx context.Context, from, to *sdfs.Store, key string, before, now map[string]sdfs.FileInfo) error {
	checkpoint := stateDir(key) + engine.ProgressFile
	var files []sdfs.InputFile
	for path, info := range before {
		if strings.HasPrefix(path, stateDir(key)) && path != checkpoint {
			files = append(files, sdfs.InputFile{
				Name: path, Size: info.Size, Replace: true,
				Copy: func(ctx context.Context, w io.Writer) error { return copyFile(ctx, from, path, w) },
			})
		}
	}
	var leftovers []sdfs.FileInfo // files left by an interrupted DROP or restore
	for path, info := range now {
		if strings.HasPrefix(path, stateDir(key)) {
			leftovers = append(leftovers, info)
		}
	}
	if err := removeFiles(ctx, to, leftovers); err != nil {
		return err
	}
	if _, err := to.WriteAll(ctx, files, sdfs.WriteOptions{}); err != nil {
		return err
	}
	for _, path := range []string{checkpoint, definitionPath(key)} {
		if _, ok := before[path]; !ok {
			continue // the job had not completed an epoch
		}
		text, err := readFile(ctx, from, path)
		if err == nil && path == checkpoint {
			text, err = engine.MoveJobProgress(text, before, now)
		}
		if err == nil {
			err = writeFile(ctx, to, path, text)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
