package coordinator

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.uber.org/zap"
)

// replaceBytes replaces every occurrence of a string in a file, because bbolt keeps old copies of
// pages.
func replaceBytes(t *testing.T, path, old, with string) {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Contains(data, []byte(old)) {
		t.Fatalf("%s does not have %q", path, old)
	}
	if err := os.WriteFile(path, bytes.ReplaceAll(data, []byte(old), []byte(with)), 0o600); err != nil {
		t.Fatal(err)
	}
}

func openStores(t *testing.T, dir string) Stores {
	t.Helper()
	s, err := OpenStores(dir, zap.NewNop())
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func closeStores(t *testing.T, s Stores) {
	t.Helper()
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
}

func storeEntries(t *testing.T, s Stores, from, to uint64) {
	t.Helper()
	for i := from; i <= to; i++ {
		if err := s.Log.StoreLog(&raft.Log{Index: i, Term: 7, Data: fmt.Appendf(nil, "entry-%03d", i)}); err != nil {
			t.Fatal(err)
		}
	}
}

// storeSnapshot stores a snapshot at the given index and returns its ID.
func storeSnapshot(t *testing.T, s Stores, index uint64) string {
	t.Helper()
	_, transport := raft.NewInmemTransport("")
	conf := raft.Configuration{Servers: []raft.Server{{ID: "a", Address: "a@host:7400"}}}
	sink, err := s.Snapshots.Create(1, index, 7, conf, 1, transport)
	if err == nil {
		_, err = sink.Write([]byte("a state"))
	}
	if err == nil {
		err = sink.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
	return sink.ID()
}

// TestChangedEntry checks that the log is truncated just before a corrupt entry, unless a snapshot
// covers that entry.
func TestChangedEntry(t *testing.T) {
	for _, test := range []struct {
		snapshot, damaged uint64
		first, last       uint64
	}{
		{0, 1, 0, 0},
		{0, 20, 1, 19},
		{0, 30, 1, 29},
		{20, 20, 21, 30},
		{20, 5, 6, 30},
		{20, 21, 1, 20},
	} {
		dir := t.TempDir()
		s := openStores(t, dir)
		storeEntries(t, s, 1, 30)
		if test.snapshot > 0 {
			storeSnapshot(t, s, test.snapshot)
		}
		closeStores(t, s)
		replaceBytes(t, filepath.Join(dir, "log.db"), fmt.Sprintf("entry-%03d", test.damaged), "changed!!")
		s = openStores(t, dir)
		first, err := s.Log.FirstIndex()
		last, err2 := s.Log.LastIndex()
		if err := errors.Join(err, err2); err != nil || first != test.first || last != test.last {
			t.Errorf("entry %d is changed, a snapshot is of %d: the log has %d to %d (%v), not %d to %d",
				test.damaged, test.snapshot, first, last, err, test.first, test.last)
		}
		if isLost := test.damaged > test.snapshot; (s.Damage != nil) != isLost ||
			isLost && s.Damage.Entry != test.damaged {
			t.Errorf("entry %d is changed, a snapshot is of %d: the damage is %v",
				test.damaged, test.snapshot, s.Damage)
		}
		closeStores(t, s)
	}
}

// TestEarlierLog checks that a log without checksums, as written by earlier versions, is still
// readable.
func TestEarlierLog(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "log.db")
	db, err := raftboltdb.NewBoltStore(path)
	if err != nil {
		t.Fatal(err)
	}
	terms := []uint64{1, 1 << 10, 1 << 33, 1 << 40}
	for i, term := range terms {
		err = errors.Join(err, db.StoreLog(&raft.Log{Index: uint64(i) + 1, Term: term, Data: []byte("x")}),
			db.SetUint64(fmt.Append(nil, "term", i), term))
	}
	if err = errors.Join(err, db.Set([]byte("LastVoteCand"), []byte("c0ffee@10.0.0.1:7400")), db.Close()); err != nil {
		t.Fatal(err)
	}
	s := openStores(t, dir)
	defer closeStores(t, s)
	for i, term := range terms {
		var l raft.Log
		if err := s.Log.GetLog(uint64(i)+1, &l); err != nil || l.Term != term || string(l.Data) != "x" {
			t.Errorf("entry %d is %+v, %v", i+1, l, err)
		}
		if got, err := s.Stable.GetUint64(fmt.Append(nil, "term", i)); err != nil || got != term {
			t.Errorf("term %d is read as %d, %v", term, got, err)
		}
	}
	if got, err := s.Stable.Get([]byte("LastVoteCand")); err != nil || string(got) != "c0ffee@10.0.0.1:7400" {
		t.Errorf("the vote is read as %q, %v", got, err)
	}
}

// TestEarlierVersionReadsTerm checks that the previous version can read the store after a
// downgrade.
func TestEarlierVersionReadsTerm(t *testing.T) {
	dir := t.TempDir()
	s := openStores(t, dir)
	storeEntries(t, s, 1, 1)
	if err := s.Stable.SetUint64([]byte(currentTerm), 1234567); err != nil {
		t.Fatal(err)
	}
	closeStores(t, s)
	db, err := raftboltdb.NewBoltStore(filepath.Join(dir, "log.db"))
	if err != nil {
		t.Fatal(err)
	}
	var l raft.Log
	if term, err := db.GetUint64([]byte(currentTerm)); err != nil || term != 1234567 {
		t.Errorf("the term is read as %d, %v", term, err)
	}
	if err := db.GetLog(1, &l); err != nil || string(l.Data) != "entry-001" {
		t.Errorf("the entry is read as %q, %v", l.Data, err)
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
}

// TestChangedVote checks that a corrupt term or vote is an error, since it could make a server vote
// twice.
func TestChangedVote(t *testing.T) {
	dir := t.TempDir()
	s := openStores(t, dir)
	if err := errors.Join(s.Stable.SetUint64([]byte(currentTerm), 'A'<<8|'B'),
		s.Stable.Set([]byte("LastVoteCand"), []byte("server-a"))); err != nil {
		t.Fatal(err)
	}
	closeStores(t, s)
	replaceBytes(t, filepath.Join(dir, "log.db"), "\x00\x00AB\x00", "\x00\x00AA\x00")
	replaceBytes(t, filepath.Join(dir, "log.db"), "server-a", "server-b")
	s = openStores(t, dir)
	defer closeStores(t, s)
	if term, err := s.Stable.GetUint64([]byte(currentTerm)); !errors.Is(err, errChecksum) {
		t.Errorf("a changed term is read as %d, %v", term, err)
	}
	if vote, err := s.Stable.Get([]byte("LastVoteCand")); !errors.Is(err, errChecksum) {
		t.Errorf("a changed vote is read as %q, %v", vote, err)
	}
}

// TestChangedSnapshot checks that a snapshot with damaged metadata is still listed but fails to
// open, so that the server does not silently start from an older snapshot.
func TestChangedSnapshot(t *testing.T) {
	for _, change := range [][2]string{{`"Index":20`, `"Index":10`}, {"host:7400", "host:7500"}, {"{", "["}} {
		dir := t.TempDir()
		s := openStores(t, dir)
		storeSnapshot(t, s, 10)
		id := storeSnapshot(t, s, 20)
		replaceBytes(t, filepath.Join(dir, "snapshots", id, "meta.json"), change[0], change[1])
		list, err := s.Snapshots.List()
		if err != nil || len(list) != 2 || list[0].Index != 20 || list[1].Index != 10 {
			t.Errorf("with %s the snapshots are %v, %v", change[1], list, err)
		}
		if _, _, err := s.Snapshots.Open(id); err == nil {
			t.Errorf("with %s the snapshot is read", change[1])
		}
		closeStores(t, s)
	}
}

// TestChangedBytes corrupts a random byte of a log. One of three outcomes is acceptable: the log
// fails to open, it reports the damage, or it still contains every entry that is not covered by a
// snapshot.
func TestChangedBytes(t *testing.T) {
	dir := t.TempDir()
	s := openStores(t, dir)
	storeEntries(t, s, 1, 300)
	if err := errors.Join(s.Stable.SetUint64([]byte(currentTerm), 7),
		s.Stable.Set([]byte("LastVoteCand"), []byte("server-a"))); err != nil {
		t.Fatal(err)
	}
	id := storeSnapshot(t, s, 200)
	closeStores(t, s)
	whole, err := os.ReadFile(filepath.Join(dir, "log.db"))
	if err != nil {
		t.Fatal(err)
	}
	rnd := rand.New(rand.NewPCG(4, 4))
	outcomes := map[string]int{}
	for range 150 {
		dir := t.TempDir() // use a new directory, because bbolt keeps its file lock after a panic
		if err := os.CopyFS(filepath.Join(dir, "snapshots", id),
			os.DirFS(filepath.Join(filepath.Dir(s.Snapshots.(checkedSnapshots).dir), "snapshots", id))); err != nil {
			t.Fatal(err)
		}
		data := bytes.Clone(whole)
		at, flip := rnd.IntN(len(data)), byte(1+rnd.IntN(255))
		data[at] ^= flip
		if err := os.WriteFile(filepath.Join(dir, "log.db"), data, 0o600); err != nil {
			t.Fatal(err)
		}
		outcomes[checkChangedLog(t, dir, fmt.Sprintf("byte %d ^ %#x", at, flip))]++
	}
	t.Log(outcomes)
}

// checkChangedLog opens a log of 300 entries with a snapshot at entry 200, and returns the outcome.
func checkChangedLog(t *testing.T, dir, change string) string {
	t.Helper()
	s, err := OpenStores(dir, zap.NewNop())
	if err != nil {
		if !strings.Contains(err.Error(), "log.db") {
			t.Errorf("%s: %v does not say which file", change, err)
		}
		return "refused"
	}
	defer closeStores(t, s)
	if s.Damage != nil {
		return "damaged"
	}
	first, err := s.Log.FirstIndex()
	last, err2 := s.Log.LastIndex()
	if err := errors.Join(err, err2); err != nil || last != 300 || first > 201 {
		t.Errorf("%s: the log has %d to %d, %v", change, first, last, err)
	}
	for i := first; i <= last; i++ {
		var l raft.Log
		if err := s.Log.GetLog(i, &l); err != nil || string(l.Data) != fmt.Sprintf("entry-%03d", i) || l.Term != 7 {
			t.Errorf("%s: entry %d is %q of term %d, %v", change, i, l.Data, l.Term, err)
		}
	}
	if term, err := s.Stable.GetUint64([]byte(currentTerm)); err == nil && term != 7 {
		t.Errorf("%s: the term is %d", change, term)
	}
	if vote, err := s.Stable.Get([]byte("LastVoteCand")); err == nil && string(vote) != "server-a" {
		t.Errorf("%s: the vote is %q", change, vote)
	}
	if first > 1 {
		return "repaired"
	}
	return "whole"
}
