package coordinator

import (
	"errors"
	"fmt"
	"io"

	"github.com/hashicorp/raft"
	"go.uber.org/zap"

	"github.com/rainsql/rainsql/cluster/logging"
	"github.com/rainsql/rainsql/cluster/state"
)

// MakeOnlyVoter rewrites a server's stores so that the given node is the only voter. It must be
// called before a coordinator is opened on those stores. The change callback receives the state
// that results from applying all log entries, even those that may be uncommitted. The callback
// returns the state to continue from.
//
// An error or crash before the new snapshot is complete leaves the stores unchanged. After that
// point, IsOnlyVoter reports true, and an interrupted MakeOnlyVoter must be called again.
func MakeOnlyVoter(
	stores Stores, node state.ID, addr string, change func(*state.State) (*state.State, error), logger *zap.Logger,
) error {
	if done, err := IsOnlyVoter(stores, node); err != nil {
		return err
	} else if done {
		return clearLog(stores)
	}
	rc := Config{ID: node, Timing: Timing{}.withDefaults()}.raft()
	rc.Logger = logging.NewRaftLogger(logger)
	m := &logReplayer{state: state.New(), change: change}
	_, transport := raft.NewInmemTransport("") // used only to encode addresses
	sole := raft.Configuration{
		Servers: []raft.Server{{Suffrage: raft.Voter, ID: serverID(node), Address: raftAddress(node, addr)}},
	}
	snaps := nextIndexStore{&snapshotStore{SnapshotStore: stores.Snapshots, log: stores.Log}}
	err := raft.RecoverCluster(rc, m, stores.Log, stores.Stable, snaps, transport, sole)
	return errors.Join(m.err, err)
}

// IsOnlyVoter reports whether the given node is the only server in the newest snapshot's
// configuration.
func IsOnlyVoter(stores Stores, node state.ID) (bool, error) {
	list, err := stores.Snapshots.List()
	if err != nil || len(list) == 0 {
		return false, err
	}
	servers := list[0].Configuration.Servers
	return len(servers) == 1 && servers[0].ID == serverID(node), nil
}

// clearLog deletes the entire log. The snapshot covers its entries, and some of them contain the
// old configuration.
func clearLog(stores Stores) error {
	first, err := stores.Log.FirstIndex()
	if err != nil || first == 0 {
		return err
	}
	last, err := stores.Log.LastIndex()
	if err != nil {
		return err
	}
	return stores.Log.DeleteRange(first, last)
}

// nextIndexStore gives a new snapshot the index that follows the last log entry, since that is the
// index of the changed state. This also makes the new snapshot newer than any existing snapshot,
// even one that covers the entire log.
type nextIndexStore struct{ raft.SnapshotStore }

func (n nextIndexStore) Create(
	version raft.SnapshotVersion, index, term uint64, conf raft.Configuration, confIndex uint64, trans raft.Transport,
) (raft.SnapshotSink, error) {
	return n.SnapshotStore.Create(version, index+1, term, conf, confIndex, trans)
}

// logReplayer is a state machine that replays the contents of the stores and then applies the
// change callback.
type logReplayer struct {
	state  *state.State
	change func(*state.State) (*state.State, error)
	err    error // the first error that occurred
}

// Apply implements raft.FSM.
func (r *logReplayer) Apply(l *raft.Log) any {
	if r.err != nil {
		return nil
	}
	e, err := state.Decode(l.Data)
	if err != nil {
		r.err = fmt.Errorf("cannot decode entry %d of the coordinator's log: %w", l.Index, err)
		return nil
	}
	r.state, _ = state.Apply(r.state, l.Index, e)
	return nil
}

// Restore implements raft.FSM.
func (r *logReplayer) Restore(in io.ReadCloser) (err error) {
	s, err := state.Restore(in)
	if err == nil {
		r.state = s
	}
	return err
}

// Snapshot implements raft.FSM.
func (r *logReplayer) Snapshot() (raft.FSMSnapshot, error) {
	if r.err != nil {
		return nil, r.err
	}
	var s *state.State
	if s, r.err = r.change(r.state); r.err != nil {
		return nil, r.err
	}
	return snapshot{s}, nil
}

// ReadVoters returns the voters recorded in a server's stores, with their addresses, and the index
// of the last log entry. The stores must not be in use by a coordinator.
func ReadVoters(stores Stores) (voters map[state.ID]string, last uint64, err error) {
	list, err := stores.Snapshots.List()
	if err != nil {
		return nil, 0, err
	}
	var conf raft.Configuration
	for i := len(list) - 1; i >= 0; i-- { // a damaged snapshot has no configuration
		if last = list[i].Index; len(list[i].Configuration.Servers) > 0 {
			conf = list[i].Configuration
		}
	}
	first, err := stores.Log.FirstIndex()
	if err != nil {
		return nil, 0, err
	}
	end, err := stores.Log.LastIndex()
	if err != nil {
		return nil, 0, err
	}
	for i := max(first, last+1); i <= end; i++ {
		var l raft.Log
		if err := stores.Log.GetLog(i, &l); err != nil {
			return nil, 0, err
		}
		if l.Type == raft.LogConfiguration {
			conf = raft.DecodeConfiguration(l.Data)
		}
	}
	voters = map[state.ID]string{}
	for _, s := range conf.Servers {
		if id, err := state.ParseID(string(s.ID)); err == nil && s.Suffrage == raft.Voter {
			voters[id] = plainAddress(s.Address)
		}
	}
	return voters, max(last, end), nil
}
