package node

import "github.com/rainsql/rainsql/cluster/identity"

// Caller returns the identity of the client that holds the given token. The ok result is false if
// the token is unknown. Without certificates, every client is an admin.
func (n *Node) Caller(token string) (who identity.Peer, ok bool) {
	if n.cfg.Certs == nil {
		return identity.Peer{Name: "anyone", Role: identity.Admin}, true
	}
	found, role, _ := n.findToken(token) // treat a malformed token as unknown
	return identity.Peer{Name: found.Name, Role: role}, role != identity.None
}

// LoginKeys returns the SCRAM keys for the named token, and a ticket to use on behalf of a client
// that authenticates with them. The ok result is false if the token is unknown or was created by an
// earlier version without SCRAM keys.
func (n *Node) LoginKeys(name string) (keys identity.ScramKeys, ticket string, ok bool) {
	s := n.coord.State()
	token, ok := s.Token(name)
	if !ok || n.cfg.Certs == nil {
		return keys, "", false
	}
	keys, ok = identity.DecodeScramKeys(s.LoginKeys(name), token.Hash)
	return keys, n.cfg.Certs.Ticket(token.Hash), ok
}
