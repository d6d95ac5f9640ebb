package identity

import (
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
)

// A Role is a set of permissions. Each role includes all lower roles.
type Role uint8

// The roles, from lowest to highest. Node is the role of the cluster's servers.
const (
	None Role = iota
	Read
	Write
	Admin
	Node
)

var roleNames = [...]string{"none", "read", "write", "admin", "node"}

func (r Role) String() string {
	if int(r) >= len(roleNames) {
		return fmt.Sprintf("role %d", uint8(r))
	}
	return roleNames[r]
}

// Allows reports whether r includes the required role. An invalid role allows nothing.
func (r Role) Allows(required Role) bool { return r >= required && r <= Node }

// ParseRole parses a client role: read, write or admin.
func ParseRole(text string) (Role, error) {
	for _, r := range []Role{Read, Write, Admin} {
		if r.String() == text {
			return r, nil
		}
	}
	return None, fmt.Errorf("unknown role %q: use read, write or admin", text)
}

// Peer identifies the other end of a connection.
type Peer struct {
	Name string
	Role Role
}

// uri returns the URI that identifies the peer in its certificate.
func (p Peer) uri() *url.URL {
	if p.Role == Node {
		return &url.URL{Scheme: "rainsql", Host: "node", Path: "/" + p.Name}
	}
	return &url.URL{Scheme: "rainsql", Host: "client", Path: "/" + p.Role.String() + "/" + p.Name}
}

// command returns the shell command that issues the peer's certificate.
func (p Peer) command() string {
	if p.Role == Node {
		return "rainsql cert node " + p.Name
	}
	return "rainsql cert client " + p.Name + " --role " + p.Role.String()
}

var errNoOwner = errors.New("the certificate does not identify its owner: use one issued by 'rainsql cert'")

// parsePeer parses the rainsql URI of a certificate. The certificate must have exactly one such
// URI, because several would be ambiguous.
func parsePeer(uris []*url.URL) (Peer, error) {
	ours := slices.DeleteFunc(slices.Clone(uris), func(u *url.URL) bool { return u.Scheme != "rainsql" })
	if len(ours) != 1 {
		return Peer{}, errNoOwner
	}
	p := Peer{Name: strings.TrimPrefix(ours[0].Path, "/"), Role: Node}
	if ours[0].Host != "node" {
		var text string
		text, p.Name, _ = strings.Cut(p.Name, "/")
		var err error
		if p.Role, err = ParseRole(text); err != nil {
			return Peer{}, errNoOwner
		}
	}
	if CheckName(p.Name) != nil || p.uri().String() != ours[0].String() {
		return Peer{}, errNoOwner
	}
	return p, nil
}

// CheckName returns an error if a node or client name is not safe to use in file names, listings
// and URIs.
func CheckName(name string) error {
	ok := len(name) > 0 && len(name) <= 64 && name[0] != '.' && name[0] != '-'
	for _, c := range name {
		ok = ok && (letterOrDigit(c) || c == '-' || c == '_' || c == '.')
	}
	if !ok {
		return fmt.Errorf("%.70q is not a valid name: use 1 to 64 letters, digits, '-', '_' or '.', "+
			"not starting with '-' or '.'", name)
	}
	return nil
}

func letterOrDigit(c rune) bool {
	return c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9'
}
