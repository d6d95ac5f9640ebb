package identity

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"math/big"
	"net"
	"net/url"
	"time"

	"github.com/rainsql/rainsql/internal/vfs"
)

// Certificate lifetimes.
const (
	validCA   = 10 * 365 * 24 * time.Hour
	validLeaf = 365 * 24 * time.Hour
	backdated = time.Hour // allows for clock skew
)

// CreateCA creates a certificate authority in dir, consisting of a certificate, its key, and the
// gossip encryption key. It never overwrites an existing CA or any of its files.
func CreateCA(dir string) error {
	if there, err := exists(vfs.OS(dir), caFile); err == nil && there {
		return fmt.Errorf("%s already contains a certificate authority; replacing it would invalidate every "+
			"certificate that it has issued", dir)
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	now := time.Now()
	cert := &x509.Certificate{
		SerialNumber: newSerialNumber(), Subject: pkix.Name{CommonName: "rainsql cluster CA"},
		NotBefore: now.Add(-backdated), NotAfter: now.Add(validCA),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign, MaxPathLenZero: true,
	}
	if cert, err = sign(cert, cert, key, key); err != nil {
		return err
	}
	secret := make([]byte, gossipBytes)
	_, _ = rand.Read(secret) // never fails
	return writeNewDir(dir, []file{
		{gossipFile, gossipText(secret)},
		{caKeyFile, keyPEM(key)},
		{caFile, certPEM(cert)}, // written last, because it marks the CA as complete
	})
}

// IssueNode creates a directory with the files that a server needs. The hosts argument lists
// additional names and addresses of the server, for browsers and Prometheus. IssueNode never
// overwrites existing files.
func IssueNode(caDir, outDir, name string, hosts []string) error {
	cert := &x509.Certificate{ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}}
	for _, h := range append([]string{"localhost", "127.0.0.1", "::1"}, hosts...) {
		if err := CheckHost(h); err != nil {
			return err
		}
		if ip := net.ParseIP(h); ip != nil {
			cert.IPAddresses = append(cert.IPAddresses, ip)
		} else {
			cert.DNSNames = append(cert.DNSNames, h)
		}
	}
	return issue(caDir, outDir, Peer{Name: name, Role: Node}, cert, time.Now())
}

// IssueClient creates a directory with the files that a client needs. The role must be Read, Write
// or Admin. IssueClient never overwrites existing files.
func IssueClient(caDir, outDir, name string, role Role) error {
	if _, err := ParseRole(role.String()); err != nil {
		return err
	}
	cert := &x509.Certificate{ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}}
	return issue(caDir, outDir, Peer{Name: name, Role: role}, cert, time.Now())
}

func issue(caDir, outDir string, peer Peer, cert *x509.Certificate, now time.Time) error {
	if err := CheckName(peer.Name); err != nil {
		return err
	}
	ca, err := loadAuthority(caDir)
	if err != nil {
		return err
	}
	if !now.Before(ca.cert.NotAfter) {
		return fmt.Errorf("the authority in %s expired at %s: create a new one in another directory with 'rainsql "+
			"cert ca', and reissue the certificates of all nodes and clients", caDir, formatTime(ca.cert.NotAfter))
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	cert.SerialNumber, cert.Subject = newSerialNumber(), pkix.Name{CommonName: peer.Name}
	cert.NotBefore, cert.NotAfter = now.Add(-backdated), now.Add(validLeaf)
	if cert.NotAfter.After(ca.cert.NotAfter) {
		cert.NotAfter = ca.cert.NotAfter // a certificate cannot outlive its CA
	}
	cert.KeyUsage, cert.BasicConstraintsValid = x509.KeyUsageDigitalSignature, true
	cert.URIs = []*url.URL{peer.uri()}
	if cert, err = sign(cert, ca.cert, key, ca.key); err != nil {
		return err
	}
	name, files := clientFile, []file{{caFile, certPEM(ca.all...)}}
	if peer.Role == Node {
		name, files = nodeFile, append(files, file{gossipFile, gossipText(ca.gossip)})
	}
	return writeNewDir(outDir, append(files, file{keyFile(name), keyPEM(key)}, file{name, certPEM(cert)}))
}

// authority is the contents of the directory that 'rainsql cert ca' creates.
type authority struct {
	cert   *x509.Certificate   // the certificate that matches the key field
	all    []*x509.Certificate // all CA certificates that nodes and clients trust
	key    *ecdsa.PrivateKey
	gossip []byte
}

func loadAuthority(dir string) (authority, error) {
	var ca authority
	disk := vfs.OS(dir)
	list, err := readAuthorities(disk, caFile)
	if errors.Is(err, fs.ErrNotExist) {
		return ca, fmt.Errorf("%s contains no certificate authority (%w): specify its directory with --dir, "+
			"or create one with 'rainsql cert ca --dir %s'", dir, err, dir)
	}
	if err != nil {
		return ca, err
	}
	ca.all = list
	if ca.key, err = readCAKey(disk); err != nil {
		return ca, explainMissingKey(err)
	}
	for _, c := range list {
		if ca.key.PublicKey.Equal(c.PublicKey) {
			ca.cert = c
		}
	}
	if ca.cert == nil {
		return ca, fmt.Errorf("%s is not the key of %s: restore the original files created by 'rainsql cert ca'",
			disk.Path(caKeyFile), disk.Path(caFile))
	}
	if ca.gossip, err = readGossip(disk); err != nil {
		return ca, explainMissingKey(err)
	}
	return ca, nil
}

// explainMissingKey adds a hint to the error for a missing secret. Such secrets exist only in the
// CA's own directory.
func explainMissingKey(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w: certificates can be issued only from the directory that 'rainsql cert ca' created", err)
	}
	return err
}

func readCAKey(disk vfs.FS) (*ecdsa.PrivateKey, error) {
	data, err := readSecret(disk, caKeyFile)
	if err != nil {
		return nil, err
	}
	block, _ := pem.Decode(data)
	if block == nil {
		return nil, fmt.Errorf("%s is not a complete PEM key: restore the original file created by 'rainsql cert ca'",
			disk.Path(caKeyFile))
	}
	key, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	ec, ok := key.(*ecdsa.PrivateKey)
	if err != nil || !ok {
		return nil, fmt.Errorf("%s is not a key generated by 'rainsql cert ca'", disk.Path(caKeyFile))
	}
	return ec, nil
}

// sign creates a certificate for the given key and signs it with parentKey.
func sign(cert, parent *x509.Certificate, key, parentKey *ecdsa.PrivateKey) (*x509.Certificate, error) {
	der, err := x509.CreateCertificate(rand.Reader, cert, parent, key.Public(), parentKey)
	if err != nil {
		return nil, err
	}
	return x509.ParseCertificate(der)
}

func newSerialNumber() *big.Int {
	var bits [16]byte
	_, _ = rand.Read(bits[:]) // never fails
	bits[0] &= 0x7f           // keep the serial number positive, so that it fits in 16 bytes
	return new(big.Int).SetBytes(bits[:])
}

func formatTime(t time.Time) string { return t.UTC().Format("2006-01-02 15:04 UTC") }
