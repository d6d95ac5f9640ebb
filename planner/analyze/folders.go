package analyze

import (
	"strings"

	"github.com/rainsql/rainsql/connect/partition"
	"github.com/rainsql/rainsql/connect/registry"
)

// isWithinTarget reports that a path is that of a target, or that of a file, or of files, in a folder that is one.
func isWithinTarget(path, target string) bool {
	return path == target || strings.HasSuffix(target, "/") && registry.Lookup(target).WorkersWrite && strings.HasPrefix(path, target)
}

// canBePartitionOf reports that a path may be that of a file which partition_by makes for a target.
func canBePartitionOf(path, target string) bool {
	folder := partition.Folder(target)
	return folder != "" && strings.Contains(target, "{") && strings.HasPrefix(path, folder)
}

// isWritten reports that an earlier statement writes a file of a path.
func (a *Analyzer) isWritten(p string) bool {
	p = registry.Identity(p)
	if a.written[p] {
		return true
	}
	for target := range a.written {
		if isWithinTarget(p, target) || canBePartitionOf(p, target) {
			return true
		}
	}
	return false
}
