package state

import (
	"strings"

	"github.com/rainsql/rainsql/sdfs/namespace"
)

// SystemFolder holds the files that rainsql itself keeps in the store, such as shipped logs and the
// checkpoints of jobs.
const SystemFolder = "system/"

// streamFolder has a subfolder for each continuous query that a client runs. The client writes it.
const streamFolder = SystemFolder + "streams/"

// StreamStateFile returns the name of a file within the folder of a client's continuous query.
func StreamStateFile(name string) (file string, ok bool) {
	rest, ok := strings.CutPrefix(name, streamFolder)
	if !ok {
		return "", false
	}
	query, file, _ := strings.Cut(rest, "/") // fs rm -r also names the folder itself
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
