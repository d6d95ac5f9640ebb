package identity

import (
	"crypto/ecdsa"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime"
	"strings"

	"github.com/rainsql/rainsql/internal/vfs"
)

// File names in the directories of a CA, a node and a client.
const (
	caFile     = "ca.pem"
	caKeyFile  = "ca.key"
	gossipFile = "gossip.key"
	nodeFile   = "node.pem"
	clientFile = "client.pem"
)

// maxFileBytes limits the size of a certificate or key file.
const maxFileBytes = 1 << 20

const gossipBytes = 32

type file struct {
	name string
	data []byte
}

// keyFile returns the name of the key file for a certificate file.
func keyFile(cert string) string { return strings.TrimSuffix(cert, ".pem") + ".key" }

// writeNewDir creates a directory of files that only the owner can read. It writes the files in
// order, each one atomically. It never replaces an existing file, and on error it removes the files
// that it has written.
func writeNewDir(dir string, files []file) (err error) {
	disk := vfs.OS(dir)
	if err := disk.Mkdir(""); err != nil {
		return err
	}
	// Check for existing files of every kind, because a directory may hold only one identity.
	for _, name := range []string{
		caFile, caKeyFile, gossipFile, nodeFile, keyFile(nodeFile), clientFile, keyFile(clientFile),
	} {
		if there, err := exists(disk, name); err != nil {
			return err
		} else if there {
			return fmt.Errorf("%s already exists and will not be overwritten: choose another directory, "+
				"or move this one aside", disk.Path(name))
		}
	}
	for i, f := range files {
		if err = vfs.WriteFile(disk, f.name, f.data); err != nil {
			files = files[:i]
			break
		}
	}
	if err == nil {
		err = disk.SyncDir("")
	}
	if err != nil {
		for _, f := range files {
			_ = disk.Remove(f.name) // ignore this error in favor of the original one
		}
	}
	return err
}

func exists(disk vfs.FS, name string) (bool, error) {
	_, err := disk.Stat(name)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}

// readSecret reads a file that other users of the machine must not be able to read.
func readSecret(disk vfs.FS, name string) ([]byte, error) {
	path := disk.Path(name)
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if info.Mode().Perm()&0o077 != 0 && runtime.GOOS != "windows" { // the mode is meaningless on Windows
		return nil, fmt.Errorf("%s is readable by others (mode %#o): chmod 600 %s", path, info.Mode().Perm(), path)
	}
	return vfs.ReadFile(disk, name, maxFileBytes)
}

func readGossip(disk vfs.FS) ([]byte, error) {
	text, err := readSecret(disk, gossipFile)
	if err != nil {
		return nil, err
	}
	key, err := base64.StdEncoding.DecodeString(strings.TrimSpace(string(text)))
	if err != nil || len(key) != gossipBytes {
		return nil, fmt.Errorf("%s is not a %d-byte key in base64: copy the file again from the CA directory",
			disk.Path(gossipFile), gossipBytes)
	}
	return key, nil
}

func gossipText(key []byte) []byte { return []byte(base64.StdEncoding.EncodeToString(key) + "\n") }

// readAuthorities reads the CA certificates in a file. The file contains several of them during a
// CA rotation.
func readAuthorities(disk vfs.FS, name string) ([]*x509.Certificate, error) {
	data, err := vfs.ReadFile(disk, name, maxFileBytes)
	if err != nil {
		return nil, err
	}
	path := disk.Path(name)
	var list []*x509.Certificate
	for {
		var block *pem.Block
		if block, data = pem.Decode(data); block == nil {
			break
		}
		c, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("%s: %w: copy the file again from the CA directory", path, err)
		}
		// A leaf certificate among the roots would be trusted without verification.
		if !c.IsCA || !c.BasicConstraintsValid {
			return nil, fmt.Errorf("%s is the certificate of %q, not a CA certificate: "+
				"use the %s that 'rainsql cert' writes", path, c.Subject.CommonName, caFile)
		}
		list = append(list, c)
	}
	if len(list) == 0 || strings.Contains(string(data), "-----BEGIN") {
		return nil, fmt.Errorf("%s is not a complete PEM certificate: copy the file again from the CA directory",
			path)
	}
	return list, nil
}

func certPEM(certs ...*x509.Certificate) []byte {
	var text []byte
	for _, c := range certs {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})...)
	}
	return text
}

func keyPEM(key *ecdsa.PrivateKey) []byte {
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		panic(err) // fails only for unsupported key types
	}
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})
}
