package connect

import "strings"

// InexactVersion is a prefix that marks the version of an external file as inexact. An inexact
// version does not identify the contents uniquely, because it is derived from the modification
// time, which has a resolution of one second.
const InexactVersion = "~"

// IsExactVersion reports whether the version of an external file identifies its contents uniquely,
// so that the bytes and any results computed from them can be reused.
func IsExactVersion(version string) bool {
	return version != "" && !strings.HasPrefix(version, InexactVersion)
}
