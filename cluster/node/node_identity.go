package node

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	mathrand "math/rand/v2"

	"github.com/rainsql/rainsql/cluster/coordinator"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/internal/vfs"
)

// File names in the data directory.
const (
	lockName     = "LOCK"
	identityName = "node.json"
	identityCopy = "node.copy.json" // read if node.json is damaged
	peersName    = "peers.json"
	reserveName  = "reserve"
	logName      = "raft/log.db"
)

// maxFileBytes limits the size of the small metadata files in the data directory.
const maxFileBytes = 4 << 20

// identityFile is the format of node.json.
type identityFile struct {
	Format      int    `json:"format"`
	ID          string `json:"id"`
	Cluster     string `json:"cluster,omitempty"` // empty until the node joins a cluster
	Incarnation uint64 `json:"incarnation"`
	Founder     bool   `json:"founder,omitempty"` // the node bootstrapped the cluster
	Logged      bool   `json:"logged,omitempty"`  // the Raft log has had at least one entry

	// Mistaken lists the clusters that were created by mistake, by running a recovery on a server
	// of this cluster while the cluster still had a quorum.
	Mistaken []string `json:"mistaken_recoveries,omitempty"`

	// checksum of the other fields; empty in files written by earlier versions
	Checksum string `json:"checksum,omitempty"`
}

// checksum returns the checksum of the other fields.
func (f identityFile) checksum() string {
	f.Checksum = ""
	data, _ := json.Marshal(f) // cannot fail
	return fmt.Sprintf("%08x", crc32.Checksum(data, crc32.MakeTable(crc32.Castagnoli)))
}

// readIdentity reads the identity stored in a data directory. If node.json is damaged, it reads the
// backup copy instead and increments the incarnation, because the copy may date from the previous
// startup.
func readIdentity(disk vfs.FS) (f identityFile, found bool, err error) {
	if f, found, err = readIdentityFile(disk, identityName); err == nil {
		return f, found, nil
	}
	if copied, found, err2 := readIdentityFile(disk, identityCopy); err2 == nil && found {
		copied.Incarnation++
		return copied, true, nil
	}
	return f, found, err
}

func readIdentityFile(disk vfs.FS, name string) (f identityFile, found bool, err error) {
	if found, err = readJSON(disk, name, &f); err == nil && f.Checksum != "" && f.Checksum != f.checksum() {
		err = fmt.Errorf("%s is damaged: checksum mismatch; %s", disk.Path(name), missingFileAdvice)
	}
	return f, found, err
}

// nodeIdentity is the identity of the current incarnation of this node.
type nodeIdentity struct {
	id          state.ID
	cluster     state.ID // zero until the node joins a cluster
	incarnation uint64
	founder     bool
	logged      bool
	mistaken    []state.ID // see identityFile.Mistaken
}

// A peer holds the last known details of another cluster member. A restarted node uses its saved
// peers to find the cluster.
type peer struct {
	ID     string `json:"id"`
	Name   string `json:"name"`
	Addr   string `json:"addr"`
	Gossip string `json:"gossip"`
}

// loadIdentity reads the identity from the data directory, or creates a new one, and increments the
// incarnation. The incarnation is made durable before anything is sent, so that two starts never
// share an incarnation.
func loadIdentity(disk vfs.FS, founder bool) (nodeIdentity, error) {
	if err := refuseEmbedded(disk); err != nil {
		return nodeIdentity{}, err
	}
	f, found, err := readIdentity(disk)
	if err != nil {
		return nodeIdentity{}, err
	}
	me := nodeIdentity{incarnation: 1}
	if found {
		if me, err = f.identity(disk); err != nil {
			return nodeIdentity{}, err
		}
		me.incarnation++
	} else {
		if _, err := disk.Stat(logName); err == nil {
			return nodeIdentity{}, fmt.Errorf("%s is missing, so the owner of the Raft log %s is unknown; %s",
				disk.Path(identityName), disk.Path(logName), missingFileAdvice)
		}
		me.founder = founder
		_, _ = rand.Read(me.id[:]) // cannot fail
	}
	return me, me.save(disk)
}

// identity returns the identity stored in the file. Its incarnation number is still that of the
// previous startup.
func (f identityFile) identity(disk vfs.FS) (nodeIdentity, error) {
	me := nodeIdentity{incarnation: f.Incarnation, founder: f.Founder, logged: f.Logged}
	if f.Format > 1 {
		return nodeIdentity{}, fmt.Errorf("%s was written by a newer version of rainsql: it has format %d, "+
			"but this version supports only format 1", disk.Path(identityName), f.Format)
	}
	if f.Format < 1 {
		return nodeIdentity{}, fmt.Errorf("%s is damaged: missing format version; %s",
			disk.Path(identityName), missingFileAdvice)
	}
	var err error
	if me.id, err = state.ParseID(f.ID); err == nil && f.Cluster != "" {
		me.cluster, err = state.ParseID(f.Cluster)
	}
	for _, text := range f.Mistaken {
		cluster, err2 := state.ParseID(text)
		me.mistaken, err = append(me.mistaken, cluster), errors.Join(err, err2)
	}
	if err != nil {
		return nodeIdentity{}, fmt.Errorf("%s is damaged: %w; %s", disk.Path(identityName), err, missingFileAdvice)
	}
	return me, nil
}

// missingFileAdvice explains what to do when a file in the data directory is missing or damaged.
const missingFileAdvice = "restore the file from a copy made since the server last started, " +
	"or set --data to an empty directory to start as a new node and remove the old node with 'rainsql leave'"

// checkLog returns an error if the node's Raft log is damaged or lost. Such a node would vote as if
// it had never acknowledged the lost entries.
func (s nodeIdentity) checkLog(disk vfs.FS, stores coordinator.Stores) error {
	if stores.Damage != nil {
		return s.damagedLogError(disk, stores)
	}
	if !s.logged {
		return nil
	}
	if blank, err := stores.IsBlank(); err != nil || !blank {
		return err
	}
	return fmt.Errorf("%s is missing or empty, but it should contain entries that this node has acknowledged; %s",
		disk.Path(logName), missingFileAdvice)
}

// damagedLogError returns the error for a Raft log with a damaged entry, including advice on how to
// recover.
func (s nodeIdentity) damagedLogError(disk vfs.FS, stores coordinator.Stores) error {
	advice := "set --data to an empty directory to start as a new node, and remove the old node with 'rainsql leave'"
	if voters, _, err := coordinator.ReadVoters(stores); err == nil && len(voters) == 1 && voters[s.id] != "" {
		advice = "no other server has the complete log; restore the data directory from a copy, " +
			"or start the server once with --recover to keep only the entries before the damage"
	}
	return fmt.Errorf("%s: %w; %s", disk.Path(logName), stores.Damage, advice)
}

func (s nodeIdentity) save(disk vfs.FS) error {
	f := identityFile{Format: 1, ID: s.id.String(), Incarnation: s.incarnation, Founder: s.founder, Logged: s.logged}
	if !s.cluster.IsZero() {
		f.Cluster = s.cluster.String()
	}
	for _, cluster := range s.mistaken {
		f.Mistaken = append(f.Mistaken, cluster.String())
	}
	f.Checksum = f.checksum()
	return errors.Join(writeJSON(disk, identityName, f), writeJSON(disk, identityCopy, f))
}

// refuseEmbedded returns an error if the directory holds an embedded store, because mixing its
// files with a server's would be confusing.
func refuseEmbedded(disk vfs.FS) error {
	if _, err := disk.Stat("FORMAT"); err == nil {
		return fmt.Errorf("%s contains an embedded file store; use --data to give the server a separate directory",
			disk.Path(""))
	}
	return nil
}

func readJSON(disk vfs.FS, name string, to any) (bool, error) {
	data, err := vfs.ReadFile(disk, name, maxFileBytes)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	if err := json.Unmarshal(data, to); err != nil {
		return false, fmt.Errorf("%s is damaged (%w); %s", disk.Path(name), err, missingFileAdvice)
	}
	return true, nil
}

func writeJSON(disk vfs.FS, name string, v any) error {
	data, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return err
	}
	if err := vfs.WriteFile(disk, name, append(data, '\n')); err != nil {
		return err
	}
	return disk.SyncDir("")
}

// ensureReserve reserves disk space for the Raft log.
func ensureReserve(disk vfs.FS, size int64) error {
	e, err := disk.Stat(reserveName)
	if err == nil && e.Size == size {
		return nil
	}
	// Write random data, so that the file system cannot compress it.
	text := mathrand.NewChaCha8([32]byte([]byte("rainsql server's reserve of disk")))
	return vfs.WriteFrom(disk, reserveName, text, size)
}

// regainReserve recreates the reserve if the disk has enough space for it plus a margin, and
// reports whether the reserve now exists.
func regainReserve(disk vfs.FS, size int64) bool {
	free := vfs.Free(disk)
	return (free < 0 || free >= size+size/8) && ensureReserve(disk, size) == nil
}

// releaseReserve deletes the reserve file and reports whether it existed.
func releaseReserve(disk vfs.FS) bool { return disk.Remove(reserveName) == nil }
