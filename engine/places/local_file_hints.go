package places

import (
	"fmt"
	"path"
	"regexp"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/sdfs"
)

// localFileError returns the error for reading a local file in a query that runs on a cluster.
func localFileError(local string) error {
	e := &connect.Error{
		Msg:  fmt.Sprintf("%q is a local file, but the query runs on a cluster", local),
		Hint: "upload it first: " + putCommand(local),
	}
	if connect.HasPattern(local) {
		e.Hint = "upload each file first: rainsql fs put FILE NAME"
	}
	return e
}

// putCommand returns the shell command that uploads a local file to the store.
func putCommand(local string) string {
	local = strings.TrimPrefix(local, "file://")
	name := path.Base(local)
	if sdfs.CheckName(name) != nil {
		name = "NAME"
	}
	return "rainsql fs put " + ShellWord(local) + " " + ShellWord(name)
}

var plainWord = regexp.MustCompile(`^[A-Za-z0-9_@%+=:,./~-]+$`)

// ShellWord quotes s for a POSIX shell, if necessary.
func ShellWord(s string) string {
	if plainWord.MatchString(s) {
		return s
	}
	return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
}
