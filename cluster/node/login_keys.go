package node

import "github.com/rainsql/rainsql/cluster/identity"

// Caller returns the client that has a token. ok is false for an unknown one. Without certificates every client is admin.
func (n *Node) Caller(token string) (who identity.Peer, ok bool) {
	if n.cfg.Certs == nil {
		return identity.Peer{Name: "anyone", Role: identity.Admin}, true
	}
	found, role, _ := n.findToken(token) // a malformed token is unknown too
	return identity.Peer{Name: found.Name, Role: role}, role != identity.None
}

// LoginKeys returns what checks the token of a name by SCRAM, and the ticket with which a client that passes may be served. ok is false for an unknown
// token, and for one of an earlier version, which has no such keys.
func (n *Node) LoginKeys(name string) (keys identity.ScramKeys, ticket string, ok bool) {
	s := n.coord.State()
	token, ok := s.Token(name)
	if !ok || n.cfg.Certs == nil {
		return keys, "", false
	}
	keys, ok = identity.DecodeScramKeys(s.LoginKeys(name), token.Hash)
	return keys, n.cfg.Certs.Ticket(token.Hash), ok
}
