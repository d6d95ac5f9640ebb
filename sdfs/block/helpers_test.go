package block

import (
	"bytes"
	"context"
	"encoding/binary"
	"hash/crc32"
	"math/rand/v2"
	"testing"

	"github.com/rainsql/rainsql/sdfs/namespace"
	"github.com/rainsql/rainsql/test/disks"
)

func must(t testing.TB, errs ...error) {
	t.Helper()
	for _, err := range errs {
		if err != nil {
			t.Fatal(err)
		}
	}
}

// newDisk returns a disk with the directories of a block store.
func newDisk(t testing.TB) *disks.Disk {
	t.Helper()
	disk := disks.New()
	for _, dir := range Dirs() {
		must(t, disk.Mkdir(dir))
	}
	must(t, disk.SyncDir(""))
	return disk
}

// tiny returns options under which segments fill quickly.
func tiny(disk *disks.Disk) Options {
	return Options{FS: disk, SegmentBytes: 12 << 10, BlockBytes: 1 << 20, CacheBytes: 1 << 20, MemoryBytes: 16 << 10}
}

// openAll opens a store as a cluster server does.
func openAll(t testing.TB, opts Options) *Store {
	t.Helper()
	s, err := tryOpenAll(opts)
	must(t, err)
	return s
}

func tryOpenAll(opts Options) (*Store, error) {
	s, err := Open(context.Background(), opts)
	if err != nil {
		return nil, err
	}
	if err := s.OpenWithAll(context.Background()); err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// idOf returns the ID of the nth test block, at a pseudorandom position on the ring.
func idOf(n int) namespace.BlockID {
	var id namespace.BlockID
	binary.BigEndian.PutUint64(id[:], uint64(n+1)*0x9e3779b97f4a7c15)
	binary.BigEndian.PutUint64(id[8:], uint64(n))
	return id
}

// dataOf returns length pseudorandom bytes for the nth test block.
func dataOf(n, length int) []byte {
	data := make([]byte, length)
	_, _ = rand.NewChaCha8([32]byte{byte(n), byte(n >> 8), 1}).Read(data)
	return data
}

// blockOf returns the namespace's description of a block.
func blockOf(id namespace.BlockID, data []byte) namespace.Block {
	return namespace.Block{
		ID: id, Length: uint32(len(data)), CRC: crc32.Checksum(data, crc32.MakeTable(crc32.Castagnoli)),
	}
}

// putOne stores one block under a new ID.
func putOne(t testing.TB, s *Store, data []byte) namespace.Block {
	t.Helper()
	list, err := s.Put(t.Context(), data)
	must(t, err)
	return list[0]
}

func writeFile(s *Store, id namespace.BlockID, data []byte) (namespace.Block, error) {
	w, err := s.NewLargeBlockWithID(id)
	if err != nil {
		return namespace.Block{}, err
	}
	if _, err := w.Write(data); err != nil {
		_ = w.Abort()
		return namespace.Block{}, err
	}
	b, err := w.Finish()
	if err == nil {
		err = s.SyncFolder()
	}
	return b, err
}

// holds checks that a store has a block by both verifying and reading it. A store that has become
// read-only cannot confirm durability, but must still read the block.
func holds(s *Store, id namespace.BlockID, data []byte) error {
	b := blockOf(id, data)
	if err := s.Verify(context.Background(), b); err != nil && s.Err() == nil {
		return err
	}
	got := make([]byte, len(data))
	if err := s.Read(b, 0, got, true); err != nil {
		return err
	}
	if !bytes.Equal(got, data) {
		return &CorruptError{Block: id, Reason: "other bytes were read"}
	}
	return nil
}
