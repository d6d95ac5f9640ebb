// Package identity controls access to a cluster. It implements the cluster's private certificate
// authority (CA), node and client certificates, tokens, and roles.
//
// # Security
//
// Without certificates, every listener must be on loopback unless --insecure is set. With
// certificates (ECDSA P-256), all TCP connections use TLS 1.3. TLS is optional only for a client
// port on loopback. Servers verify each other's certificates, and gossip is encrypted with a key
// that is generated along with the CA. Host names are not verified, because the CA is private to
// the cluster.
//
// A client presents a certificate or a token. Tokens are random, and the log stores only their
// hashes. The caller is authorized before its request is read. HTTP accepts only tokens, not client
// certificates. docs/SECURITY.md describes the full model.
package identity
