package state

import (
	"time"

	"github.com/zeebo/xxh3"
)

// Checksum returns a checksum of everything that a snapshot contains. It takes about as long as
// writing a snapshot.
func (s *State) Checksum() (uint64, error) {
	h := xxh3.New()
	err := s.Snapshot(h)
	return h.Sum64(), err
}

// filesPerMinute is the largest number of files for which the state is checksummed every minute.
// With more files the interval grows, so that checksums use only a small fraction of a core.
const filesPerMinute = 1_000_000

func (s *State) checksumInterval() int64 {
	return int64(time.Minute/time.Microsecond) * int64(1+s.files.Len()/filesPerMinute)
}

// IsChecksumDue reports whether an entry with the given time, in microseconds, starts a new
// checksum interval. All servers checksum the state after such an entry, so that their checksums
// are comparable.
func (s *State) IsChecksumDue(next int64) bool {
	interval := s.checksumInterval()
	return s.logTime > 0 && next/interval != s.logTime/interval
}
