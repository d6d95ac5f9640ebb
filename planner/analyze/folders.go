package analyze

import (
	"strings"

	"github.com/rainsql/rainsql/connect/partition"
	"github.com/rainsql/rainsql/connect/registry"
)

// isWithinTarget reports whether path is the target itself or is inside a target that is a
// directory.
func isWithinTarget(path, target string) bool {
	return path == target || strings.HasSuffix(target, "/") &&
		registry.Lookup(target).WorkersWrite && strings.HasPrefix(path, target)
}

// canBePartitionOf reports whether path could be one of the files that partition_by creates for
// target.
func canBePartitionOf(path, target string) bool {
	dir := partition.Folder(target)
	return dir != "" && strings.Contains(target, "{") && strings.HasPrefix(path, dir)
}

// isWritten reports whether an earlier statement in the script writes to p.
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
