package coordinator

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
)

// checkedLog stores log entries, the term and the vote on disk, each with a checksum. bbolt and
// Raft trust what they read, so a flipped bit would make this server's state diverge. Entries
// written by earlier versions have no checksum and are not verified.
type checkedLog struct{ *raftboltdb.BoltStore }

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// entryChecksum returns the checksum of an entry. The checksum is stored in the otherwise unused
// Extensions field, which earlier versions ignore.
func entryChecksum(l *raft.Log) []byte {
	head := binary.BigEndian.AppendUint64(nil, l.Index)
	head = binary.BigEndian.AppendUint64(head, l.Term)
	head = append(head, byte(l.Type))
	return binary.BigEndian.AppendUint32(nil, crc32.Update(crc32.Checksum(head, castagnoli), castagnoli, l.Data))
}

// StoreLog implements raft.LogStore.
func (s checkedLog) StoreLog(l *raft.Log) error { return s.StoreLogs([]*raft.Log{l}) }

// StoreLogs implements raft.LogStore.
func (s checkedLog) StoreLogs(logs []*raft.Log) error {
	with := make([]*raft.Log, len(logs))
	for i, l := range logs {
		entry := *l // modify a copy, because the caller's entry is read concurrently
		entry.Extensions = entryChecksum(l)
		with[i] = &entry
	}
	return s.BoltStore.StoreLogs(with)
}

// errChecksum means that stored data does not match its checksum.
var errChecksum = errors.New("checksum mismatch")

// GetLog implements raft.LogStore. It returns a *DamagedEntryError for a corrupt entry.
func (s checkedLog) GetLog(index uint64, l *raft.Log) error {
	*l = raft.Log{} // the decoder does not reset absent fields
	err := s.BoltStore.GetLog(index, l)
	if errors.Is(err, raft.ErrLogNotFound) {
		return err
	}
	if err == nil {
		err = checkEntry(index, l)
	}
	l.Extensions = nil
	if err != nil {
		return &DamagedEntryError{Entry: index, Cause: err}
	}
	return nil
}

// checkEntry verifies an entry's checksum, if it has one.
func checkEntry(index uint64, l *raft.Log) error {
	if l.Index != index || len(l.Extensions) > 0 && !bytes.Equal(l.Extensions, entryChecksum(l)) {
		return errChecksum
	}
	return nil
}

// DamagedEntryError means that an entry in a server's log is unreadable or corrupt.
type DamagedEntryError struct {
	Entry uint64
	Cause error
}

func (e *DamagedEntryError) Error() string {
	return fmt.Sprintf("entry %d of the log is damaged: %v", e.Entry, e.Cause)
}

func (e *DamagedEntryError) Unwrap() error { return e.Cause }

// checksumMark is the marker that separates a value in the stable store from its checksum. Values
// written by earlier versions have neither a mark nor a checksum.
const checksumMark = 0

// Set implements raft.StableStore.
func (s checkedLog) Set(key, val []byte) error {
	with := append(bytes.Clone(val), checksumMark)
	return s.BoltStore.Set(key, binary.BigEndian.AppendUint32(with, valueChecksum(key, val)))
}

func valueChecksum(key, val []byte) uint32 {
	return crc32.Update(crc32.Checksum(key, castagnoli), castagnoli, val)
}

// Get implements raft.StableStore.
func (s checkedLog) Get(key []byte) ([]byte, error) {
	stored, err := s.BoltStore.Get(key)
	if n := len(stored) - checksumBytes; err != nil || n < 0 || stored[n] != checksumMark {
		return stored, err
	}
	return withoutChecksum(key, stored)
}

// checksumBytes is the combined size of the mark and the checksum.
const checksumBytes = 5

func withoutChecksum(key, stored []byte) ([]byte, error) {
	n := len(stored) - checksumBytes
	if n < 0 || binary.BigEndian.Uint32(stored[n+1:]) != valueChecksum(key, stored[:n]) {
		return nil, fmt.Errorf("coordinator key %s: %w", key, errChecksum)
	}
	return stored[:n], nil
}

// SetUint64 implements raft.StableStore. Earlier versions can still read the value, because they
// use only its first 8 bytes.
func (s checkedLog) SetUint64(key []byte, val uint64) error {
	return s.Set(key, binary.BigEndian.AppendUint64(nil, val))
}

// GetUint64 implements raft.StableStore.
func (s checkedLog) GetUint64(key []byte) (uint64, error) {
	val, err := s.BoltStore.Get(key)
	if err == nil && len(val) != 8 { // earlier versions wrote 8 bytes without a checksum
		val, err = withoutChecksum(key, val)
	}
	if err != nil {
		return 0, err
	}
	if len(val) != 8 {
		return 0, fmt.Errorf("coordinator key %s: %w", key, errChecksum)
	}
	return binary.BigEndian.Uint64(val), nil
}
