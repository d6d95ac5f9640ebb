package wal

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"io/fs"

	"github.com/rainsql/rainsql/internal/vfs"
)

// The commit mark is a lower bound on the index of the last acknowledged record. It distinguishes
// damage at the end of the log from a torn write. It is written after each group's fsync, but is
// itself synced only when the log is closed. It is therefore exact after a process crash, and may
// be stale after a power loss.
//
// The mark has two slots in separate disk pages. They are written alternately, so that a torn write
// leaves one intact. Each slot has this layout, followed by zeros:
//
//	magic (4) | turn (8) | index (8) | CRC32C of the preceding fields (4)
const (
	markName  = "committed"
	markMagic = "RSQM"
	markPage  = 4096
	markSize  = 4 + 8 + 8 + 4
)

// Whether the log was closed cleanly is recorded in the name of an empty file, because a rename is
// atomic and needs no disk space.
const (
	closedName  = "closed"
	runningName = "running"
)

type commitMark struct {
	turn  uint64
	index uint64
}

func (m commitMark) encode() []byte {
	b := append(make([]byte, 0, markPage), markMagic...)
	b = binary.LittleEndian.AppendUint64(b, m.turn)
	b = binary.LittleEndian.AppendUint64(b, m.index)
	return binary.LittleEndian.AppendUint32(b, crc32.Checksum(b, castagnoli))
}

func parseMark(page []byte) (commitMark, bool) {
	if len(page) != markPage || string(page[:4]) != markMagic ||
		crc32.Checksum(page[:markSize-4], castagnoli) != binary.LittleEndian.Uint32(page[markSize-4:]) {
		return commitMark{}, false
	}
	for _, b := range page[markSize:] {
		if b != 0 {
			return commitMark{}, false
		}
	}
	return commitMark{turn: binary.LittleEndian.Uint64(page[4:]), index: binary.LittleEndian.Uint64(page[12:])}, true
}

// readMark returns the newer of the valid slots. An invalid slot counts as damage, unless the log
// was not closed cleanly and the other slot is valid.
func readMark(disk vfs.FS, name string, clean bool) (commitMark, *DamageError, error) {
	f, err := disk.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return commitMark{}, &DamageError{Path: disk.Path(name), Reason: "the file is missing"}, nil
	}
	if err != nil {
		return commitMark{}, nil, err
	}
	defer func() { _ = f.Close() }() // the file is read-only, so the error does not matter
	buf := make([]byte, 2*markPage+1)
	n, err := f.ReadAt(buf, 0)
	if err != nil && !errors.Is(err, io.EOF) {
		return commitMark{}, nil, err
	}
	if n != 2*markPage {
		return commitMark{}, &DamageError{Path: disk.Path(name), Reason: "the file has the wrong size"}, nil
	}
	a, aok := parseMark(buf[:markPage])
	b, bok := parseMark(buf[markPage : 2*markPage])
	best := a
	if !aok || bok && b.turn > a.turn {
		best = b
	}
	if aok && bok || (aok || bok) && !clean {
		return best, nil, nil
	}
	damage := &DamageError{Path: disk.Path(name), Reason: "checksum mismatch"}
	if aok {
		damage.Offset = markPage
	}
	return best, damage, nil
}

// A markFile is the commit mark, open for writing.
type markFile struct {
	f    vfs.File
	turn uint64
}

// createMark creates or overwrites the mark file.
func createMark(disk vfs.FS, name string, m commitMark) error {
	f, err := disk.Create(name)
	if errors.Is(err, fs.ErrExist) {
		f, err = disk.OpenWrite(name)
	}
	if err != nil {
		return err
	}
	page := append(m.encode(), make([]byte, markPage-markSize)...)
	if err = f.Truncate(2 * markPage); err == nil {
		if _, err = f.WriteAt(append(page, page...), 0); err == nil {
			err = f.Sync()
		}
	}
	return errors.Join(err, f.Close())
}

// advance writes the next slot.
func (m *markFile) advance(index uint64) error {
	m.turn++
	_, err := m.f.WriteAt(commitMark{turn: m.turn, index: index}.encode(), int64(m.turn%2)*markPage)
	return err
}

// sync writes both slots and syncs the file.
func (m *markFile) sync(index uint64) error {
	for range 2 {
		if err := m.advance(index); err != nil {
			return err
		}
	}
	return m.f.Sync()
}
