package identity

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"github.com/rainsql/rainsql/internal/vfs"
)

// A Bundle holds the certificates and secrets of one node or client. It is safe for concurrent use,
// and only Renew modifies it.
type Bundle struct {
	dir    string // empty if the bundle was created by TrustOnly
	roots  *x509.CertPool
	own    atomic.Pointer[tls.Certificate] // nil if the bundle has only CA certificates
	peer   Peer
	gossip []byte
	clock  func() time.Time // time for expiry checks; overridden in tests
}

// Load reads the certificate directory of a node or client. It rejects secrets that other users can
// read and keys that do not match their certificate. It also rejects a certificate that is not
// valid at the given time or was not issued by the directory's CA.
func Load(dir string, now time.Time) (*Bundle, error) {
	disk := vfs.OS(dir)
	name := nodeFile
	isNode, err := exists(disk, nodeFile)
	if err == nil && !isNode {
		name = clientFile
		_, err = disk.Stat(name)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s contains neither %s nor %s: create one with 'rainsql cert node NAME' or 'rainsql "+
			"cert client NAME'", dir, nodeFile, clientFile)
	}
	if err != nil {
		return nil, err
	}
	b, err := TrustOnly(disk.Path(caFile))
	if err != nil {
		return nil, err
	}
	own, err := readPair(disk, name)
	if err != nil {
		return nil, explainMissingFile(err)
	}
	b.dir = dir
	b.own.Store(own)
	path, leaf := disk.Path(name), own.Leaf
	if b.peer, err = parsePeer(leaf.URIs); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if isNode != (b.peer.Role == Node) {
		return nil, fmt.Errorf("%s contains the wrong kind of certificate for its file name: "+
			"do not rename the files that 'rainsql cert' writes", path)
	}
	if now.After(leaf.NotAfter) {
		return nil, fmt.Errorf("%s expired at %s, and the current time is %s: move the directory aside and create a "+
			"new one with '%s', or correct the clock",
			path, formatTime(leaf.NotAfter), formatTime(now), b.peer.command())
	}
	if now.Before(leaf.NotBefore) {
		return nil, fmt.Errorf("%s is not valid until %s, and the current time is %s: correct the clock",
			path, formatTime(leaf.NotBefore), formatTime(now))
	}
	if _, err := leaf.Verify(x509.VerifyOptions{
		Roots: b.roots, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}, CurrentTime: now,
	}); err != nil {
		return nil, fmt.Errorf("%s was not issued by the authority in %s (%w): recreate both with '%s'",
			path, disk.Path(caFile), err, b.peer.command())
	}
	if isNode {
		if b.gossip, err = readGossip(disk); err != nil {
			return nil, explainMissingFile(err)
		}
	}
	return b, nil
}

// explainMissingFile adds a hint to the error for a missing file.
func explainMissingFile(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w: copy the entire directory again from the original created by 'rainsql cert'", err)
	}
	return err
}

// readPair reads a certificate and its key.
func readPair(disk vfs.FS, name string) (*tls.Certificate, error) {
	key, err := readSecret(disk, keyFile(name))
	if err != nil {
		return nil, err
	}
	cert, err := vfs.ReadFile(disk, name, maxFileBytes)
	if err != nil {
		return nil, err
	}
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		return nil, fmt.Errorf("%s with %s: %w: copy both again from the directory created by 'rainsql cert'",
			disk.Path(name), disk.Path(keyFile(name)), err)
	}
	return &pair, nil
}

// TrustOnly returns a bundle that contains only the CA certificates in the given file. Such a
// bundle is used by clients that authenticate with a token.
func TrustOnly(path string) (*Bundle, error) {
	dir, name := filepath.Split(path)
	list, err := readAuthorities(vfs.OS(dir), name)
	if err != nil {
		return nil, explainMissingFile(err)
	}
	b := &Bundle{roots: x509.NewCertPool(), clock: time.Now}
	for _, c := range list {
		b.roots.AddCert(c)
	}
	return b, nil
}

// Peer returns the owner of the bundle. For a bundle from TrustOnly, the role is None.
func (b *Bundle) Peer() Peer { return b.peer }

// ExpiresAt returns the certificate's expiration time, or the zero time for a bundle from
// TrustOnly.
func (b *Bundle) ExpiresAt() time.Time {
	if own := b.own.Load(); own != nil {
		return own.Leaf.NotAfter
	}
	return time.Time{}
}

// Renew reloads the directory and reports whether it contains a new certificate for the same node
// or client. New connections use the new certificate, and existing connections are unaffected. On
// error, the bundle is unchanged.
func (b *Bundle) Renew(now time.Time) (bool, error) {
	next, err := Load(b.dir, now)
	switch {
	case err != nil:
		return false, err
	case next.peer != b.peer:
		return false, fmt.Errorf("the certificate in %s now belongs to %s instead of %s: restart to use it",
			b.dir, next.peer.Name, b.peer.Name)
	case !next.roots.Equal(b.roots) || !bytes.Equal(next.gossip, b.gossip):
		return false, fmt.Errorf("the certificate authority in %s has changed: restart to use it", b.dir)
	}
	own := next.own.Load()
	return !b.own.Swap(own).Leaf.Equal(own.Leaf), nil
}

// GossipKey returns the gossip encryption key, or nil for a client.
func (b *Bundle) GossipKey() []byte { return slices.Clone(b.gossip) }

// ServerTLS returns a TLS configuration for a server, which the caller may modify. It accepts
// clients that present either no certificate or one issued by the CA; use PeerOf to identify them.
// Session resumption is disabled, because connections are long-lived and each new one must
// authenticate.
func (b *Bundle) ServerTLS() *tls.Config {
	return b.withCertificate(&tls.Config{
		MinVersion: tls.VersionTLS13, NextProtos: []string{"h2"}, Time: b.clock,
		ClientAuth: tls.VerifyClientCertIfGiven, ClientCAs: b.roots, SessionTicketsDisabled: true,
	})
}

// ClientTLS returns a TLS configuration for a client, which the caller may modify. It accepts only
// node certificates issued by the CA. Host names are not verified, because node addresses change
// and the cluster's private CA issues node certificates only to nodes.
func (b *Bundle) ClientTLS() *tls.Config { return b.withCertificate(b.AnonymousClientTLS()) }

// AnonymousClientTLS is like ClientTLS, but presents no client certificate.
func (b *Bundle) AnonymousClientTLS() *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13, NextProtos: []string{"h2"}, Time: b.clock,
		// Go's default verification checks the host name, so it is disabled and VerifyConnection is
		// used instead. Unlike VerifyPeerCertificate, VerifyConnection also runs for resumed
		// sessions.
		InsecureSkipVerify: true,
		VerifyConnection:   b.verifyNode,
	}
}

func (b *Bundle) withCertificate(conf *tls.Config) *tls.Config {
	if b.own.Load() != nil {
		conf.GetCertificate = func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return b.own.Load(), nil }
		conf.GetClientCertificate = func(asked *tls.CertificateRequestInfo) (*tls.Certificate, error) {
			if own := b.own.Load(); asked.SupportsCertificate(own) == nil {
				return own, nil
			}
			return &tls.Certificate{}, nil // the server requires a certificate from another CA
		}
	}
	return conf
}

func (b *Bundle) verifyNode(cs tls.ConnectionState) error {
	if len(cs.PeerCertificates) == 0 {
		return errors.New("the peer presented no certificate")
	}
	leaf := cs.PeerCertificates[0]
	rest := x509.NewCertPool()
	for _, c := range cs.PeerCertificates[1:] {
		rest.AddCert(c)
	}
	if _, err := leaf.Verify(x509.VerifyOptions{
		Roots: b.roots, Intermediates: rest, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
		CurrentTime: b.clock(),
	}); err != nil {
		return fmt.Errorf("the peer is not a node of this cluster: %w", err)
	}
	if p, err := parsePeer(leaf.URIs); err != nil || p.Role != Node {
		return fmt.Errorf("the peer is not a node of this cluster: its certificate belongs to %.70q",
			leaf.Subject.CommonName)
	}
	return nil
}

// PeerOf identifies the client of a connection that was accepted with ServerTLS. A client without a
// certificate has the role None. PeerOf returns an error if the certificate does not name its
// owner.
func PeerOf(cs tls.ConnectionState) (Peer, error) {
	if len(cs.VerifiedChains) == 0 {
		return Peer{}, nil
	}
	return parsePeer(cs.VerifiedChains[0][0].URIs)
}
