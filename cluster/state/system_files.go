package state

import (
	"strings"

	"github.com/rainsql/rainsql/sdfs/namespace"
)

// SystemFolder is the directory for rainsql's own files in the store, such as shipped logs and job
// checkpoints.
const SystemFolder = "system/"

// streamDir is a directory that has a subdirectory for each continuous query that a client runs.
// Clients may write to it.
const streamDir = SystemFolder + "streams/"

// StreamStateFile reports whether name is in the directory of a client's continuous query, and
// returns the name relative to that directory.
func StreamStateFile(name string) (file string, ok bool) {
	rest, ok := strings.CutPrefix(name, streamDir)
	if !ok {
		return "", false
	}
	query, file, _ := strings.Cut(rest, "/") // 'fs rm -r' also passes the name of the directory itself
	const hashDigits = 16
	isHash := len(query) == hashDigits && strings.Trim(query, "0123456789abcdef") == ""
	return file, isHash || strings.HasPrefix(query, "session-")
}

// IsProtected reports whether only admins and servers may change a file.
func IsProtected(name string) bool {
	_, isStreamState := StreamStateFile(name)
	return strings.HasPrefix(name, SystemFolder) && !isStreamState
}

// ChangedFiles returns the names of all files that an entry creates, changes or removes.
func ChangedFiles(e namespace.Entry) []string {
	var names []string
	for _, name := range []string{e.Name, e.To} {
		if name != "" {
			names = append(names, name)
		}
	}
	for _, part := range e.List {
		names = append(names, ChangedFiles(part)...)
	}
	return names
}
