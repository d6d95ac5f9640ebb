package coordinator

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/hashicorp/raft"
)

// checkedSnapshots is a snapshot store that also checksums each snapshot's metadata file. Raft
// checksums only the state, and skips a snapshot whose metadata is unreadable. The server would
// then start from an older snapshot and lose entries that it has acknowledged.
type checkedSnapshots struct {
	raft.SnapshotStore
	dir string
}

// File names in a snapshot directory.
const (
	snapshotMeta     = "meta.json"
	snapshotMetaSum  = "meta.crc32c"
	unfinishedSuffix = ".tmp"
)

// Create implements raft.SnapshotStore.
func (s checkedSnapshots) Create(
	version raft.SnapshotVersion, index, term uint64, conf raft.Configuration, confIndex uint64, trans raft.Transport,
) (raft.SnapshotSink, error) {
	sink, err := s.SnapshotStore.Create(version, index, term, conf, confIndex, trans)
	if err != nil {
		return nil, err
	}
	return &checkedSink{SnapshotSink: sink, dir: filepath.Join(s.dir, sink.ID())}, nil
}

// checkedSink writes the metadata checksum once the snapshot is complete. A crash between the two
// steps leaves a snapshot without a checksum, which is accepted unverified.
type checkedSink struct {
	raft.SnapshotSink
	dir string
}

// Close implements raft.SnapshotSink.
func (s *checkedSink) Close() error {
	if err := s.SnapshotSink.Close(); err != nil {
		return err
	}
	sum, err := fileChecksum(filepath.Join(s.dir, snapshotMeta))
	if errors.Is(err, fs.ErrNotExist) {
		return nil // the snapshot was closed earlier, and newer ones have replaced it
	}
	if err == nil {
		err = os.WriteFile(filepath.Join(s.dir, snapshotMetaSum), []byte(sum), 0o600)
	}
	return err
}

func fileChecksum(path string) (string, error) {
	data, err := os.ReadFile(path)
	return fmt.Sprintf("%08x\n", crc32.Checksum(data, castagnoli)), err
}

// List implements raft.SnapshotStore. It includes damaged snapshots, with metadata parsed from
// their names, so that Open can report the damage.
func (s checkedSnapshots) List() ([]*raft.SnapshotMeta, error) {
	list, err := s.SnapshotStore.List()
	if err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(s.dir)
	if err != nil {
		return nil, err
	}
	sound := map[string]*raft.SnapshotMeta{}
	for _, meta := range list {
		sound[meta.ID] = meta
	}
	var all []*raft.SnapshotMeta
	for _, e := range entries {
		if !e.IsDir() || strings.HasSuffix(e.Name(), unfinishedSuffix) {
			continue
		}
		meta, ok := parseSnapshotName(e.Name())
		if !ok {
			continue
		}
		if m := sound[e.Name()]; m != nil && s.checkMeta(e.Name()) == nil && m.Index == meta.Index &&
			m.Term == meta.Term {
			meta = m
		}
		all = append(all, meta)
	}
	slices.SortFunc(all, func(a, b *raft.SnapshotMeta) int { // newest first, as in Raft's own list
		return -compareSnapshots(a, b)
	})
	return all[:min(len(all), snapshotsKept)], nil
}

func compareSnapshots(a, b *raft.SnapshotMeta) int {
	for _, pair := range [][2]uint64{{a.Term, b.Term}, {a.Index, b.Index}} {
		if pair[0] != pair[1] {
			return map[bool]int{true: -1, false: 1}[pair[0] < pair[1]]
		}
	}
	return strings.Compare(a.ID, b.ID)
}

// parseSnapshotName parses the name of a snapshot directory, which has the form TERM-INDEX-TIME.
func parseSnapshotName(name string) (*raft.SnapshotMeta, bool) {
	parts := strings.Split(name, "-")
	if len(parts) != 3 {
		return nil, false
	}
	term, err := strconv.ParseUint(parts[0], 10, 64)
	index, err2 := strconv.ParseUint(parts[1], 10, 64)
	return &raft.SnapshotMeta{
		Version: raft.SnapshotVersionMax, ID: name, Index: index, Term: term,
	}, err == nil && err2 == nil
}

// Open implements raft.SnapshotStore.
func (s checkedSnapshots) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	if err := s.checkMeta(id); err != nil {
		return nil, nil, err
	}
	meta, r, err := s.SnapshotStore.Open(id)
	if named, ok := parseSnapshotName(id); err == nil && ok &&
		(meta.ID != id || meta.Index != named.Index || meta.Term != named.Term) {
		return nil, nil, errors.Join(fmt.Errorf("%s of snapshot %s: %w", snapshotMeta, id, errChecksum), r.Close())
	}
	return meta, r, err
}

// checkMeta verifies the checksum of a snapshot's metadata, if it has one.
func (s checkedSnapshots) checkMeta(id string) error {
	dir := filepath.Join(s.dir, id)
	want, err := os.ReadFile(filepath.Join(dir, snapshotMetaSum))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	sum, err := fileChecksum(filepath.Join(dir, snapshotMeta))
	if err == nil && sum != string(want) {
		err = fmt.Errorf("%s of snapshot %s: %w", snapshotMeta, id, errChecksum)
	}
	return err
}
