package sdfs

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"

	"github.com/rainsql/rainsql/internal/vfs"
	"github.com/rainsql/rainsql/sdfs/block"
	"github.com/rainsql/rainsql/sdfs/wal"
)

// prepareDir checks that the directory holds a store, or creates a store if the directory is empty.
// The FORMAT file is written last, so its absence means that nothing was ever stored.
func prepareDir(cfg Config) error {
	disk := cfg.FS
	data, err := vfs.ReadFile(disk, formatName, 4096)
	if err == nil {
		if !isFormat(data) {
			return formatError(disk, data)
		}
		return disk.SyncDir("") // the process that created the store may have crashed before syncing
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := rejectForeignDir(disk); err != nil {
		return err
	}
	for _, dir := range append(block.Dirs(), logDir) {
		if err := disk.Mkdir(dir); err != nil {
			return err
		}
	}
	list, err := disk.List(logDir)
	if err != nil {
		return err
	}
	for _, e := range list {
		if err := disk.Remove(path.Join(logDir, e.Name)); err != nil {
			return err
		}
	}
	if err := wal.Create(logOptions(cfg)); err != nil {
		return err
	}
	if err := disk.SyncDir(""); err != nil {
		return err
	}
	if err := vfs.WriteFile(disk, formatName, []byte(formatText)); err != nil {
		return err
	}
	return disk.SyncDir("")
}

func formatError(disk vfs.FS, data []byte) error {
	return &DamageError{
		Path: disk.Path(formatName),
		Reason: fmt.Sprintf("found %.60q, expected %q; the store may have been written by a newer version",
			data, formatText),
	}
}

// nodeFileName is a file that exists in the data directory of every cluster server.
const nodeFileName = "node.json"

// rejectForeignDir returns an error if a directory without a FORMAT file contains anything other
// than the leftovers of an interrupted prepareDir.
func rejectForeignDir(disk vfs.FS) error {
	list, err := disk.List("")
	if err != nil {
		return err
	}
	ours := append(block.Dirs(), logDir, lockName, formatName+vfs.TmpSuffix, reserveName, reserveName+vfs.TmpSuffix)
	for _, e := range list {
		if e.Name == nodeFileName {
			return fmt.Errorf("%s is the data directory of a server; start it with 'rainsql server' and access its "+
				"files with --connect", disk.Path(""))
		}
	}
	for _, e := range list {
		if !slices.Contains(ours, e.Name) {
			return fmt.Errorf("%s contains %q and is not a file store; choose an empty directory",
				disk.Path(""), e.Name)
		}
	}
	for _, dir := range append(block.Dirs(), logDir) {
		inside, err := disk.List(dir)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return err
		}
		for _, e := range inside {
			const empty = 20 // size of a log file with no records
			if dir != logDir || path.Ext(e.Name) == ".snap" || path.Ext(e.Name) == ".wal" && e.Size > empty {
				return &DamageError{
					Path: disk.Path(formatName),
					Reason: fmt.Sprintf("the file is missing, but %s exists; recreate it with the content %q",
						disk.Path(path.Join(dir, e.Name)), formatText),
				}
			}
		}
	}
	return nil
}
