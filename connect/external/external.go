// Package external contains the code shared by remote storage systems, such as web servers and
// object stores. It reads files with concurrent range requests and resumes interrupted reads.
//
// Each storage system has its own package, which defines a [System] and is listed in
// connect/registry. That package opens, lists and writes files. This package retries temporary
// failures, reads ahead, and keeps secrets out of messages.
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

// A System describes a kind of remote storage and the URL schemes that refer to it.
type System struct {
	Schemes  []string // URL schemes, such as "https"
	Example  string   // sample URL for help text and messages
	CanWrite bool     // supports writing files
	CanList  bool     // supports listing, which globs and FOLLOW require
	// New returns a client. The client makes no connections until it is used.
	New func(Access) Client
}

// Access specifies what a client may connect to and which credentials it uses.
type Access struct {
	// CheckAddress returns an error if a URL from a query or a redirect is not allowed. If nil, all
	// URLs are allowed.
	CheckAddress func(address string) error
	// CheckIP is called before connecting and returns an error if the IP address is not allowed. If
	// nil, all addresses are allowed.
	CheckIP func(netip.Addr) error
	// Getenv looks up a setting or secret by the environment variable name that is conventional for
	// the storage system.
	Getenv func(name string) string
	// IsShared indicates that the credentials belong to a server. The server's users must not be
	// able to send the credentials to hosts of their own choice, or to refer to files on the
	// server's disk.
	IsShared bool
	// RootCAs holds the trusted certificate authorities. If nil, the system roots are used.
	RootCAs *x509.CertPool
	// CacheBytes is the size of the cache of downloaded data. If zero, DefaultCacheBytes is used.
	CacheBytes int
}

// HeadBytes is the size of the first range requested from a file. It is enough to hold a small
// file, or to sample the first rows of a larger one.
const HeadBytes = 64 << 10

// A Client provides access to the files of a storage system. It is safe for concurrent use.
type Client interface {
	// Open opens a file for reading. If the version argument is not empty and the file has a
	// different version, the error matches ErrChanged. If the file does not exist, the error
	// matches fs.ErrNotExist.
	Open(ctx context.Context, address, version string) (*File, error)
	// List returns the files that match a glob, sorted by URL. Systems that do not support listing
	// return errors.ErrUnsupported.
	List(ctx context.Context, pattern string) ([]FileInfo, error)
	// Create opens a file for writing.
	Create(ctx context.Context, address string, mode connect.WriteMode) (Output, error)
}

// An Output is a file being written. It is committed in two phases, so that several files can
// become visible at nearly the same time.
type Output interface {
	io.Writer
	// Prepare finishes uploading the content without making it visible.
	Prepare() error
	// Require adds a precondition. If the precondition does not hold at commit time, Commit fails
	// with an error that matches ErrChanged.
	Require(p Precondition)
	// Commit makes the file visible atomically. After Commit, Abort does nothing.
	Commit() error
	// Abort discards the file. It is idempotent.
	Abort() error
}

// VersionedOutput is an Output whose file can be replaced conditionally after Commit.
type VersionedOutput interface {
	// CommittedVersion returns the version that Commit wrote, or ErrChanged if the file has since
	// been replaced.
	CommittedVersion() (string, error)
}

// DirectoryLocker is a Client that can exclude other rainsql writers from a directory.
type DirectoryLocker interface {
	// LockDirectory blocks until it acquires the lock on a directory, whose URL ends with a slash.
	// The returned context is canceled if the lock is lost. The error is errors.ErrUnsupported if
	// the store or the credentials do not permit locking.
	LockDirectory(ctx context.Context, address string) (held context.Context, unlock func(), err error)
}

// A Precondition describes a file as a read-modify-write operation found it when reading it.
type Precondition struct {
	Absent  bool   // the file did not exist
	Version string // the version that was read, if the file existed
}

// FileInfo describes a file in a listing.
type FileInfo struct {
	Address  string
	Size     int64
	Version  string
	Modified time.Time
}

// A File is one version of a remote file, as described by the first response.
type File struct {
	Size    int64  // size in bytes; -1 if unknown
	Version string // changes whenever the content does; "" if not available
	// Ranges reports whether Fetch can start at any offset. If false, Fetch returns the entire
	// file.
	Ranges bool
	Head   []byte        // the first bytes of the file, already received
	Rest   io.ReadCloser // if Ranges is false, the rest of the body after Head; nil if not yet requested
	// Fetch requests the byte range [off, end) of this version of the file. It may return fewer
	// bytes.
	Fetch func(ctx context.Context, off, end int64) (io.ReadCloser, error)
	// Encodings lists the compression methods in Content-Encoding. Sizes and offsets refer to the
	// encoded bytes.
	Encodings []string
	Labels    Labels
}

// ErrChanged indicates that a file's content changed after it was opened. Test for it with
// errors.Is.
var ErrChanged = errkind.Conflict.New("the file has changed since it was opened")

// A TemporaryError is an error from an operation that may succeed if it is retried.
type TemporaryError struct {
	Err   error
	After time.Duration // retry delay requested by the server; 0 if unspecified
}

// Error returns the message of the underlying error.
func (e *TemporaryError) Error() string { return e.Err.Error() }

// Unwrap returns the underlying error.
func (e *TemporaryError) Unwrap() error { return e.Err }

// ErrNotAllowed indicates that the server's operator does not allow queries to access an address.
// Test for it with errors.Is.
var ErrNotAllowed = errkind.Denied.New("queries on this cluster are not allowed to access this network address")

// A Browser is a Client that supports URL completion.
type Browser interface {
	// Browse returns the candidates for the next path element of a partially typed URL.
	Browse(ctx context.Context, typed string) ([]Entry, error)
}

// An Entry is a file or a directory. A directory's URL ends with a slash.
type Entry struct {
	Address string
	Size    int64 // size in bytes; set only for files
}
