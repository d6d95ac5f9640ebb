package namespace

import (
	"encoding/binary"
	"iter"
	"math"

	"github.com/rainsql/rainsql/internal/persistent"
	"github.com/rainsql/rainsql/sdfs/dedup"
)

// RetryWindow is how long the result of a request is kept, in µs of log time.
const RetryWindow = dedup.Retention

// Window is the number of results kept per client. It also limits how far a client may run ahead of
// its oldest outstanding request.
const Window = dedup.Window

// MaxLease is the maximum duration of a lease from the current log time, in µs.
const MaxLease = 60 * 60 * 1e6

// A State is the namespace as of some log index. It is immutable and safe for concurrent reads.
type State struct {
	index       uint64
	logTime     int64 // latest timestamp of any entry, in µs
	lastID      uint64
	blocks      int64
	bytes       int64
	files       persistent.Map[*File]
	leases      persistent.Map[int64] // expiry time by lease ID
	nextEnd     int64                 // lower bound on the expiry time of all leases
	retries     dedup.Table
	oldContents *oldContent // head of the list, newest first
}

// A File is the namespace's record of a file. It is immutable.
type File struct {
	ID         uint64 // never reused, and kept across renames
	Generation uint64 // starts at 1 and counts replacements; offsets are stable within a generation
	Version    uint64 // index of the last entry that changed the name or content, excluding merges
	Created    int64  // log time, in µs since the Unix epoch
	Modified   int64
	Blocks     Blocks
}

// New returns an empty namespace.
func New() *State {
	return &State{nextEnd: math.MaxInt64}
}

// Index returns the index of the last applied entry, or 0 if none has been applied.
func (s *State) Index() uint64 { return s.index }

// Time returns the log time in µs since the Unix epoch.
func (s *State) Time() int64 { return s.logTime }

// Len returns the number of files.
func (s *State) Len() int { return s.files.Len() }

// Size returns the total number of blocks and bytes in all files.
func (s *State) Size() (blocks, bytes int64) { return s.blocks, s.bytes }

// Get returns the named file and reports whether it exists.
func (s *State) Get(name string) (*File, bool) { return s.files.Get([]byte(name)) }

// Files yields the files whose names start with prefix, sorted by name.
func (s *State) Files(prefix string) iter.Seq2[string, *File] {
	return func(yield func(string, *File) bool) {
		for name, f := range s.files.Prefix([]byte(prefix)) {
			if !yield(string(name), f) {
				return
			}
		}
	}
}

// Leases returns the IDs of the open leases.
func (s *State) Leases() []uint64 {
	var ids []uint64
	for k := range s.leases.All() {
		ids = append(ids, binary.BigEndian.Uint64(k))
	}
	return ids
}

// IsLeaseOpen reports whether a lease is open.
func (s *State) IsLeaseOpen(id uint64) bool {
	_, open := s.leases.Get(encodeKey(id))
	return open
}

// NextLeaseEnd returns the earliest expiry of any open lease, in µs of log time, or math.MaxInt64
// if no lease is open.
func (s *State) NextLeaseEnd() int64 { return s.nextEnd }

// encodeKey encodes n so that keys sort in numeric order.
func encodeKey(n uint64) []byte { return binary.BigEndian.AppendUint64(nil, n) }
