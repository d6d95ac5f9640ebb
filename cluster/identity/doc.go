// Package identity controls access to a cluster. It has the cluster's own certificate authority, the
// certificates of nodes and clients, tokens, and the roles that they carry.
//
// # Security
//
// Without certificates every listener must be on loopback, unless --insecure is given. With them
// (ECDSA P-256) all TCP is TLS 1.3, which is optional only for a client port on loopback. Servers
// check each other's certificates, and gossip is encrypted with a key made with the authority. Host
// names are not compared, since the authority is the cluster's own. A client shows a certificate or
// a token; tokens are random and kept as hashes in the log. The caller is checked before its
// request is read. HTTP asks for no certificate, only for a token. docs/SECURITY.md has the whole
// model.
package identity
