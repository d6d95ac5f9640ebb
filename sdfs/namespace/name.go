package namespace

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// MaxName is the maximum length of a file name in bytes.
const MaxName = 1024

// CheckName returns an error that matches ErrName if name is not a valid file name.
//
// A name is just a key, but the query language must not be able to mistake it for a local path (/x,
// ./x, ../x, ~x, file://x), a directory (x/), a URL (kafka://…) or a glob (*, ?, [).
func CheckName(name string) error {
	bad := func(format string, args ...any) error {
		return &Refusal{Reason: ErrName, Name: abbreviate(name), Detail: fmt.Sprintf(format, args...)}
	}
	switch {
	case name == "":
		return bad("the name is empty")
	case len(name) > MaxName:
		return bad("the name has %d bytes, but the limit is %d", len(name), MaxName)
	case !utf8.ValidString(name):
		return bad("not valid UTF-8")
	case strings.HasPrefix(name, "/") || strings.HasPrefix(name, "~"):
		return bad("names that start with %q refer to local files; remove that character", name[:1])
	case strings.HasSuffix(name, "/"):
		return bad("names that end with '/' refer to directories; add a file name")
	case strings.Contains(name, "://"):
		return bad("names that contain '://' refer to other systems; remove the scheme")
	}
	for _, r := range name {
		if unicode.IsControl(r) {
			return bad("the name contains the control character %q", r)
		}
		if strings.ContainsRune(`*?[]\`, r) {
			return bad("%q is a special character in globs; use a different character", r)
		}
	}
	for part := range strings.SplitSeq(name, "/") {
		switch part {
		case "":
			return bad("the name contains consecutive '/' characters")
		case ".", "..":
			return bad("the path element %q is allowed only in local paths; remove it", part)
		}
	}
	return nil
}

// abbreviate shortens a name for use in a message.
func abbreviate(name string) string {
	const most = 100
	if len(name) > most {
		return name[:most] + "…"
	}
	return name
}
