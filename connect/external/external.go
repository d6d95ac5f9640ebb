// Package external is what systems outside of this machine and its cluster have in common, such as web servers and object
// stores: their files are read in ranges, many at once, and a read that broke goes on where it ended.
//
// A system has a package of its own with a System in it, and a line in connect/registry. It opens, lists and writes
// files; this package repeats what failed for a while, reads ahead, and keeps secrets out of messages.
package external

import (
	"context"
	"crypto/x509"
	"io"
	"net/netip"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/internal/errkind"
)

// System describes the systems that addresses of some schemes lead to.
type System struct {
	Schemes  []string // such as "https"
	Example  string   // an address, for help and messages
	CanWrite bool     // files can be written there
	CanList  bool     // patterns find files, and FOLLOW finds new ones
	// New returns a client, which reaches nothing before it is asked to.
	New func(Access) Client
}

// Access says what a client may reach, and with what secrets.
type Access struct {
	// CheckAddress refuses an address that a query names, or that an answer leads to; nil: all are allowed.
	CheckAddress func(address string) error
	// CheckIP refuses an IP address before a connection is made; nil: all are allowed.
	CheckIP func(netip.Addr) error
	// Getenv returns the settings and secrets of the process, which are named as the users of each system know them.
	Getenv func(name string) string
	// RootCAs are the trusted certificate authorities; nil: those of the system.
	RootCAs *x509.CertPool
	// CacheBytes is the size of the cache of downloaded data; 0: DefaultCacheBytes.
	CacheBytes int
}

// HeadBytes is how much the first request for a file asks for: enough for a small one, and for a look at the first rows of others.
const HeadBytes = 64 << 10

// Client reaches the files of a system. It is safe for concurrent use.
type Client interface {
	// Open begins to read a file. Where version is given, any other one is an error that matches ErrChanged; a file that is not there is one that matches
	// fs.ErrNotExist.
	Open(ctx context.Context, address, version string) (*File, error)
	// List returns the files whose addresses a pattern matches, in their order. Systems without listings return errors.ErrUnsupported.
	List(ctx context.Context, pattern string) ([]FileInfo, error)
	// Create begins to write a file.
	Create(ctx context.Context, address string, mode connect.WriteMode) (Output, error)
}

// Output is a file that is written in two steps, so that several appear together as far as that is possible.
type Output interface {
	io.Writer
	// Prepare ends the content. The system has all of it then, and shows none.
	Prepare() error
	// Require makes Commit fail with an error that matches ErrChanged unless p holds at that time.
	Require(p Precondition)
	// Commit makes the file visible, whole. After it, Abort does nothing.
	Commit() error
	// Abort drops the file. It is idempotent.
	Abort() error
}

// VersionedOutput is an Output whose file can be replaced conditionally after Commit.
type VersionedOutput interface {
	// CommittedVersion returns the version that Commit wrote, or ErrChanged if it has been replaced.
	CommittedVersion() (string, error)
}

// DirectoryLocker is a Client that can exclude other rainsql writers from a directory.
type DirectoryLocker interface {
	// LockDirectory waits for the lock of a directory, whose URL ends with a slash. held ends if the
	// lock is lost. The error is errors.ErrUnsupported if the store or the credentials allow no lock.
	LockDirectory(ctx context.Context, address string) (held context.Context, unlock func(), err error)
}

// Precondition is the state in which a read-modify-write found the file that it replaces.
type Precondition struct {
	Absent  bool   // the file did not exist
	Version string // otherwise, the version that was read
}

// FileInfo is a file as a listing has it.
type FileInfo struct {
	Address  string
	Size     int64
	Version  string
	Modified time.Time
}

// File is one version of a file, as the first answer about it tells.
type File struct {
	Size    int64  // -1: not known
	Version string // another content has another one; "": the system does not tell
	// Ranges says that Fetch can begin anywhere. Otherwise it gives the whole file.
	Ranges bool
	Head   []byte        // the first bytes, which have come already
	Rest   io.ReadCloser // without Ranges: what follows Head; nil: nothing has been asked for
	// Fetch requests the bytes from off up to end, of this very version. It may return fewer.
	Fetch func(ctx context.Context, off, end int64) (io.ReadCloser, error)
	// Encodings are the compressions of Content-Encoding. Sizes and offsets count encoded bytes.
	Encodings []string
	Labels    Labels
}

// ErrChanged is found by errors.Is in the error of a file that has another content than before.
var ErrChanged = errkind.Conflict.New("it has changed since it was opened")

// TemporaryError is an error that may be gone after a while.
type TemporaryError struct {
	Err   error
	After time.Duration // how long the system asks to wait; 0: it does not say
}

// Error returns the text of the cause.
func (e *TemporaryError) Error() string { return e.Err.Error() }

// Unwrap returns the cause.
func (e *TemporaryError) Unwrap() error { return e.Err }

// ErrNotAllowed is found by errors.Is in the error of an address that the operator of a server lets no query reach.
var ErrNotAllowed = errkind.Denied.New("queries of this cluster may not reach it")

// Browser is a Client that completes addresses.
type Browser interface {
	// Browse returns what the next part of an address may be.
	Browse(ctx context.Context, typed string) ([]Entry, error)
}

// Entry is a folder, whose address ends with a slash, or a file.
type Entry struct {
	Address string
	Size    int64 // of a file
}
