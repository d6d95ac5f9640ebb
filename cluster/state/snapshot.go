package state

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/fxamacker/cbor/v2"

	"github.com/rainsql/rainsql/internal/strictcbor"
	"github.com/rainsql/rainsql/sdfs/dedup"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// snapshotFormat is the newest snapshot format. Each format adds data to the previous one:
//   - Format 2 adds jobs and slots.
//   - Format 3 adds lease owners.
//   - Format 4 adds continuous jobs, and is required once the cluster has ever had such a job.
//   - Format 5 adds the list of nodes with full disks, and is required while any disk is full.
//   - Format 6 adds zones, and is required while any node has one.
//
// The Snapshot method writes the oldest format that can hold the state, but at least format 3, so
// that older servers can read the snapshot.
const snapshotFormat = 6

// A snapshot is a sequence of CBOR items: a header, the nodes, the tokens, the settings, the
// clients, a second header, the nodes' slots, the jobs, the lease owners, the nodes with full
// disks, the zones, and the continuous jobs. The namespace's snapshot comes last.
type (
	headerItem struct {
		_        struct{} `cbor:",toarray"`
		Format   int
		Index    uint64
		LogTime  int64
		Cluster  ID
		Epoch    uint64
		Sweep    int64
		Nodes    int
		Tokens   int
		Settings int
		Clients  int
	}
	nodeItem struct {
		_           struct{} `cbor:",toarray"`
		ID          ID
		Name        string
		Status      NodeStatus
		Leaves      bool
		Drained     bool
		Ring        bool
		Incarnation uint64
		Addr        string
		Gossip      string
		HTTP        string
		Joined      uint64
		Since       int64
	}
	tokenItem struct {
		_    struct{} `cbor:",toarray"`
		Name string
		Role string
		Hash [32]byte
		Made int64
	}
	settingItem struct {
		_           struct{} `cbor:",toarray"`
		Name, Value string
	}
	ownerItem struct {
		_           struct{} `cbor:",toarray"`
		Lease       uint64
		Node        ID
		Incarnation uint64
	}
	fullItem struct {
		_        struct{} `cbor:",toarray"`
		Nodes    []ID
		Streamed bool // the snapshot includes continuous jobs
	}
	zoneItem struct {
		_    struct{} `cbor:",toarray"`
		Node ID
		Zone string
	}
	jobsItem struct { // the snapshot's second header
		_     struct{} `cbor:",toarray"`
		Slots int
		Jobs  int
	}
	slotsItem struct {
		_     struct{} `cbor:",toarray"`
		Node  ID
		Slots int
	}
	jobItem struct {
		_                       struct{} `cbor:",toarray"`
		ID                      uint64
		Key                     ID
		User, Text              string
		Width                   int
		Gateway                 []byte // encoded like BlockHolders.Nodes; so are the Slots and Avoid fields
		Status                  JobStatus
		Attempt                 uint64
		Attempts                int
		Slots                   []byte
		Failed                  []int64
		Avoid                   []byte
		Submitted, Began, Ended int64
		Reason                  string
		Rows                    int64
	}
)

// Snapshot writes the entire state to w. The state is immutable, so a slow snapshot blocks nothing.
func (s *State) Snapshot(w io.Writer) error {
	enc := strictcbor.Enc.NewEncoder(w)
	var full []ID
	var zones []zoneItem
	for n := range s.Nodes() {
		if n.DiskFull {
			full = append(full, n.ID)
		}
		if n.Zone != "" {
			zones = append(zones, zoneItem{Node: n.ID, Zone: n.Zone})
		}
	}
	format := snapshotFormat
	switch {
	case len(zones) > 0:
	case len(full) > 0:
		format = 5
	case s.streamed:
		format = 4
	default:
		format = 3
	}
	err := enc.Encode(headerItem{
		Format: format, Index: s.index, LogTime: s.logTime, Cluster: s.cluster, Epoch: s.epoch,
		Sweep: s.retries.NextSweep(), Nodes: s.nodes.Len(), Tokens: s.tokens.Len(), Settings: s.settings.Len(),
		Clients: s.retries.Len(),
	})
	put := func(item any) {
		if err == nil {
			err = enc.Encode(item)
		}
	}
	for n := range s.Nodes() {
		put(nodeItem{
			ID: n.ID, Name: n.Name, Status: n.Status, Leaves: n.AskedToLeave, Drained: n.Drained, Ring: n.OnRing,
			Incarnation: n.Incarnation,
			Addr:        n.Addr, Gossip: n.Gossip, HTTP: n.HTTP, Joined: n.Joined, Since: n.Since,
		})
	}
	for t := range s.Tokens() {
		put(tokenItem{Name: t.Name, Role: t.Role, Hash: t.Hash, Made: t.Made})
	}
	for name, value := range s.Settings() {
		put(settingItem{Name: name, Value: value})
	}
	for item := range s.retries.Clients() {
		put(item)
	}
	s.writeJobs(put)
	s.writeLeaseOwners(put)
	if format > 4 {
		put(fullItem{Nodes: full, Streamed: s.streamed})
	}
	if format > 5 {
		put(zones)
	}
	if s.streamed {
		s.writeContinuousJobs(put)
	}
	if err != nil {
		return err
	}
	return s.files.Snapshot(w)
}

func (s *State) writeJobs(put func(item any)) {
	var slots []slotsItem
	for n := range s.Nodes() {
		if n.Slots > 0 {
			slots = append(slots, slotsItem{Node: n.ID, Slots: n.Slots})
		}
	}
	put(jobsItem{Slots: len(slots), Jobs: s.jobs.Len()})
	for _, item := range slots {
		put(item)
	}
	for j := range s.Jobs() {
		put(jobItem{
			ID: j.ID, Key: j.Key, User: j.User, Text: j.Text, Width: j.Width, Gateway: encodeHolders(j.Gateway),
			Status: j.Status, Attempt: j.Attempt,
			Attempts: j.Attempts, Slots: encodeHolders(j.Slots...), Failed: j.Failed, Avoid: encodeHolders(j.Avoid...),
			Submitted: j.Submitted, Began: j.Began, Ended: j.Ended, Reason: j.Reason, Rows: j.Rows,
		})
	}
}

var errSnapshot = errors.New("invalid cluster snapshot")

// Restore reads a state written by Snapshot. Its allocations are proportional to the size of the
// input.
func Restore(r io.Reader) (*State, error) {
	dec := strictcbor.Dec.NewDecoder(r)
	s, err := restore(dec)
	if err == nil {
		s.files, err = namespace.Restore(io.MultiReader(dec.Buffered(), r))
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errSnapshot, err)
	}
	if s.files.Index() > s.index {
		return nil, fmt.Errorf("%w: the namespace is newer than the cluster state", errSnapshot)
	}
	return s, nil
}

func restore(dec *cbor.Decoder) (*State, error) {
	var h headerItem
	if err := dec.Decode(&h); err != nil {
		return nil, err
	}
	if h.Format < 1 || h.Format > snapshotFormat {
		return nil, fmt.Errorf("unsupported format %d: this version of rainsql reads formats 1 to %d",
			h.Format, snapshotFormat)
	}
	s := New()
	s.index, s.changed, s.logTime, s.cluster, s.epoch = h.Index, h.Index, h.LogTime, h.Cluster, h.Epoch
	if s.logTime < 0 || s.logTime > maxTime || s.epoch > s.index {
		return nil, errors.New("inconsistent header")
	}
	for range h.Nodes {
		var n nodeItem
		if err := dec.Decode(&n); err != nil {
			return nil, err
		}
		if n.Status < Pending || n.Status > Evicted || n.ID.IsZero() {
			return nil, errors.New("inconsistent node record")
		}
		s.nodes = s.nodes.With(n.ID[:], &Node{
			ID: n.ID, Name: n.Name, Status: n.Status, AskedToLeave: n.Leaves, Drained: n.Drained, OnRing: n.Ring,
			Incarnation: n.Incarnation,
			Addr:        n.Addr, Gossip: n.Gossip, HTTP: n.HTTP, Joined: n.Joined, Since: n.Since,
		})
		s.names = s.names.With(nameKey(n.Name, n.ID), n.ID)
	}
	for range h.Tokens {
		var t tokenItem
		if err := dec.Decode(&t); err != nil {
			return nil, err
		}
		s.tokens = s.tokens.With([]byte(t.Name), Token{Name: t.Name, Role: t.Role, Hash: t.Hash, Made: t.Made})
	}
	for range h.Settings {
		var v settingItem
		if err := dec.Decode(&v); err != nil {
			return nil, err
		}
		s.settings = s.settings.With([]byte(v.Name), v.Value)
	}
	var err error
	s.retries, err = dedup.RestoreTable(h.Sweep, h.Clients, uint8(len(reasons)),
		func(item *dedup.ClientItem) error { return dec.Decode(item) })
	if err == nil && h.Format > 1 {
		err = s.restoreJobs(dec)
	}
	if err == nil && h.Format > 2 {
		err = s.restoreLeaseOwners(dec)
	}
	streamed := h.Format == 4
	if err == nil && h.Format > 4 {
		streamed, err = s.restoreFull(dec)
	}
	if err == nil && h.Format > 5 {
		err = s.restoreZones(dec)
	}
	if err == nil && streamed {
		err = s.restoreContinuousJobs(dec)
	}
	return s, err
}

// restoreFull reads the list of nodes with full disks, and reports whether continuous jobs follow.
func (s *State) restoreFull(dec *cbor.Decoder) (streamed bool, err error) {
	var item fullItem
	if err := dec.Decode(&item); err != nil {
		return false, err
	}
	for _, id := range item.Nodes {
		n, ok := s.Node(id)
		if !ok {
			return false, errors.New("an unknown node is marked as having a full disk")
		}
		with := *n
		with.DiskFull = true
		s.nodes = s.nodes.With(id[:], &with)
	}
	return item.Streamed, nil
}

func (s *State) restoreZones(dec *cbor.Decoder) error {
	var zones []zoneItem
	if err := dec.Decode(&zones); err != nil {
		return err
	}
	for _, item := range zones {
		n, ok := s.Node(item.Node)
		if !ok || item.Zone == "" || CheckZone(item.Zone) != nil {
			return errors.New("inconsistent zone record")
		}
		with := *n
		with.Zone = item.Zone
		s.nodes = s.nodes.With(n.ID[:], &with)
	}
	return nil
}

func (s *State) restoreJobs(dec *cbor.Decoder) error {
	var h jobsItem
	if err := dec.Decode(&h); err != nil {
		return err
	}
	for range h.Slots {
		var item slotsItem
		if err := dec.Decode(&item); err != nil {
			return err
		}
		n, ok := s.Node(item.Node)
		if !ok || item.Slots < 1 || item.Slots > maxNodeSlots {
			return errors.New("inconsistent slot record")
		}
		with := *n
		with.Slots = item.Slots
		s.nodes = s.nodes.With(n.ID[:], &with)
	}
	for range h.Jobs {
		var item jobItem
		if err := dec.Decode(&item); err != nil {
			return err
		}
		j := &Job{
			ID: item.ID, Key: item.Key, User: item.User, Text: item.Text, Width: item.Width, Status: item.Status,
			Attempt: item.Attempt, Attempts: item.Attempts,
			Failed: item.Failed, Submitted: item.Submitted, Began: item.Began, Ended: item.Ended, Reason: item.Reason,
			Rows: item.Rows,
		}
		gateway, err := decodeHolders(item.Gateway, nil)
		slots, err2 := decodeHolders(item.Slots, nil)
		avoid, err3 := decodeHolders(item.Avoid, nil)
		if err := errors.Join(err, err2, err3); err != nil {
			return err
		}
		if j.ID == 0 || j.ID > s.index || j.Attempt > s.index || j.Key.IsZero() || j.Status < Queued ||
			j.Status > Cancelled || len(gateway.Nodes) != 1 || len(slots.Nodes) > MaxSlots {
			return errors.New("inconsistent job record")
		}
		j.Gateway, j.Slots, j.Avoid = gateway.Nodes[0], slots.Nodes, avoid.Nodes
		s.jobKeys = s.jobKeys.With(j.Key[:], j.ID)
		s.putJob(j)
		if j.Status.HasEnded() {
			s.jobsOver = s.jobsOver.With(endedKey(j), j)
		}
	}
	return nil
}

func (s *State) writeLeaseOwners(put func(item any)) {
	var list []ownerItem
	for k, h := range s.owners.All() {
		list = append(list, ownerItem{Lease: binary.BigEndian.Uint64(k), Node: h.Node, Incarnation: h.Incarnation})
	}
	put(len(list))
	for _, item := range list {
		put(item)
	}
}

func (s *State) restoreLeaseOwners(dec *cbor.Decoder) error {
	var n int
	err := dec.Decode(&n)
	for range n {
		var item ownerItem
		if err == nil {
			err = dec.Decode(&item)
		}
		if err != nil {
			return err
		}
		s.owners = s.owners.With(leaseKey(item.Lease), Holder{Node: item.Node, Incarnation: item.Incarnation})
	}
	return err
}
