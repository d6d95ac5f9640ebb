package web

import (
	"cmp"
	"net/url"
	"os"
	"path/filepath"
	"strings"
)

// A netrcLogin is an entry in ~/.netrc.
type netrcLogin struct {
	machine, login, password string // the machine field is "" for the default entry
}

func (l netrcLogin) matches(u *url.URL) bool {
	return l.machine == "" || strings.EqualFold(l.machine, u.Hostname()) || strings.EqualFold(l.machine, u.Host)
}

// readNetrc reads the file named by NETRC, or ~/.netrc. A missing file is treated as empty.
func readNetrc(getenv func(string) string) []netrcLogin {
	name := getenv("NETRC")
	if home := cmp.Or(getenv("HOME"), getenv("USERPROFILE")); name == "" && home != "" {
		name = filepath.Join(home, ".netrc")
	}
	text, _ := os.ReadFile(name)
	return parseNetrc(string(text))
}

// parseNetrc returns the entries in the order they should be tried, with the default entry last.
func parseNetrc(text string) []netrcLogin {
	var named, fallback []netrcLogin
	entry := &netrcLogin{} // a dummy entry receives any values that come before the first real entry
	for s := netrcScanner(strings.ReplaceAll(text, "\r\n", "\n")); s != ""; {
		switch word := s.next(); strings.ToLower(word) {
		case "machine":
			entry = &netrcLogin{}
			if machine := s.next(); machine != "" {
				named = append(named, netrcLogin{machine: machine})
				entry = &named[len(named)-1]
			}
		case "default":
			fallback = []netrcLogin{{}}
			entry = &fallback[0]
		case "login":
			entry.login = s.next()
		case "password":
			entry.password = s.next()
		case "account":
			s.next()
		case "macdef":
			s.skipPast("\n\n")
		default:
			if strings.HasPrefix(word, "#") {
				s.skipPast("\n")
			}
		}
	}
	return append(named, fallback...)
}

// netrcScanner scans a netrc file. It holds the unread part of the file.
type netrcScanner string

func (s *netrcScanner) skipPast(end string) {
	_, rest, _ := strings.Cut(string(*s), end)
	*s = netrcScanner(rest)
}

// next returns the next token. As in curl, a token may be double-quoted and contain backslash
// escapes.
func (s *netrcScanner) next() string {
	const space = " \t\r\n"
	text := strings.TrimLeft(string(*s), space)
	if strings.HasPrefix(text, `"`) {
		var word strings.Builder
		for i := 1; i < len(text) && text[i] != '\n'; i++ {
			if text[i] == '"' {
				*s = netrcScanner(text[i+1:])
				return word.String()
			}
			if text[i] == '\\' && i+1 < len(text) {
				i++
			}
			word.WriteByte(text[i])
		}
	}
	end := strings.IndexAny(text, space)
	if end < 0 {
		end = len(text)
	}
	*s = netrcScanner(text[end:])
	return text[:end]
}
