package node

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/rainsql/rainsql/cluster/coordinator"
	"github.com/rainsql/rainsql/cluster/state"
)

// recoveryName is the name of the file in the data directory that records a recovery.
const recoveryName = "recovery.json"

// A recoveryRecord describes how a server became a new cluster after a loss of quorum. It is
// written before anything else changes, so that the recovery can be completed after a crash.
type recoveryRecord struct {
	Format  int          `json:"format"`
	At      time.Time    `json:"at"`
	ID      string       `json:"id"` // the server's new ID
	Cluster string       `json:"cluster"`
	Before  identityFile `json:"before"` // contents of node.json before the recovery
	Entry   uint64       `json:"last_entry"`
	Time    time.Time    `json:"last_time"` // approximate time of the last entry
	Lost    []peer       `json:"given_up"`
	Note    string       `json:"note"`
}

// recoveryNote explains the recovery record to an operator who reads it.
const recoveryNote = "Changes that the cluster acknowledged after last_time may be missing. " +
	"Changes that were in progress at that time may have been applied without being acknowledged. " + missingName +
	" lists the files for which this server is missing blocks."

// recoverCluster turns this server into a new single-node cluster if Config.Recover is set, and
// completes a recovery that was interrupted by a crash. A data directory is recovered only once, so
// it is safe to leave the flag set.
func (n *Node) recoverCluster() error {
	f, found, err := readIdentity(n.cfg.FS)
	if err != nil {
		return err
	}
	if !found || f.Cluster == "" {
		if n.cfg.Recover {
			return fmt.Errorf("nothing to recover: %s does not belong to a cluster member; "+
				"specify the data directory of a surviving server", n.cfg.FS.Path(""))
		}
		return nil
	}
	var r recoveryRecord
	if _, err := readJSON(n.cfg.FS, recoveryName, &r); err != nil {
		if n.cfg.Recover {
			return err
		}
		n.log.Warn("ignoring an unreadable recovery record", zap.Error(err))
	}
	if r.ID == f.ID {
		if n.cfg.Recover {
			n.log.Warn("ignoring --recover because this server has already been recovered; remove the flag (to "+
				"recover again, delete the recovery record and restart)",
				zap.Time("recovered", r.At), zap.String("record", n.cfg.FS.Path(recoveryName)))
		}
		return nil
	}
	begun := r.ID != "" && r.Before.ID == f.ID
	if !begun && !n.cfg.Recover {
		return nil
	}
	stores, err := n.cfg.Stores()
	if err != nil {
		return err
	}
	if !begun {
		r = recoveryRecord{}
	}
	return errors.Join(n.recoverFrom(stores, f, r), stores.Close())
}

// recoverFrom rewrites the Raft log in the given stores, and then the node's identity. The argument
// r is the record of an interrupted recovery, if any. The new snapshot is the commit point. After a
// crash before the snapshot is written, the server starts with its old identity; after a later
// crash, the next start completes the recovery.
func (n *Node) recoverFrom(stores coordinator.Stores, f identityFile, r recoveryRecord) error {
	me, err := f.identity(n.cfg.FS)
	if err != nil {
		return err
	}
	now, decided := nodeIdentity{}, false
	if r.ID != "" {
		now, err = identityFile{
			Format: 1, ID: r.ID, Cluster: r.Cluster, Incarnation: f.Incarnation, Logged: true,
		}.identity(n.cfg.FS)
		if err == nil {
			decided, err = coordinator.IsOnlyVoter(stores, now.id)
		}
		if err != nil {
			return err
		}
	}
	if !decided {
		if !n.cfg.Recover {
			return nil
		}
		if err := n.checkMajorityLost(stores, me); err != nil {
			return err
		}
		now = nodeIdentity{id: randomID(), cluster: randomID(), incarnation: me.incarnation, logged: true}
		r = recoveryRecord{
			Format: 1, At: time.Now().UTC(), ID: now.id.String(), Cluster: now.cluster.String(), Before: f,
			Note: recoveryNote,
		}
	}
	err = coordinator.MakeOnlyVoter(stores, now.id, n.cfg.Listen, func(s *state.State) (*state.State, error) {
		if s.Cluster().IsZero() {
			return nil, errors.New("nothing to recover: this server's Raft log has no cluster state yet")
		}
		r.Entry, r.Time = s.Index(), time.UnixMicro(s.Time()).UTC()
		r.Lost, _ = otherMembers(s, me.id)
		if err := n.cfg.FS.Remove(missingName); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		return s.WithOnlyServer(now.cluster, me.id, now.id, n.cfg.Now().UnixMicro()), writeJSON(n.cfg.FS,
			recoveryName, r)
	}, n.log)
	if err != nil {
		return err
	}
	if err := now.save(n.cfg.FS); err != nil {
		return err
	}
	names := make([]string, len(r.Lost))
	for i, p := range r.Lost {
		names[i] = p.Name
	}
	slices.Sort(names)
	n.log.Warn("recovered as a new single-node cluster; changes that had not reached this server are lost, and the "+
		"other servers can rejoin only as new nodes",
		zap.Strings("given_up", names), zap.Uint64("last_entry", r.Entry), zap.Time("last_time", r.Time),
		zap.String("record", n.cfg.FS.Path(recoveryName)))
	return nil
}
