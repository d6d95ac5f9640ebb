package coordinator

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	"golang.org/x/sync/semaphore"

	"github.com/rainsql/rainsql/cluster/logging"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/sdfs/batchqueue"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// Coordinator is this node's instance of the replicated state machine. It is safe for concurrent
// use.
type Coordinator struct {
	cfg        Config
	raft       *raft.Raft
	transport  *confirmingTransport
	machine    *stateMachine
	watchdog   *diskWatchdog
	clock      clock
	diskFull   atomic.Bool // set when the disk reserve was released to make space for the log
	canYield   atomic.Bool // whether another voter can take over as leader
	started    atomic.Bool // whether the raft field has been set
	opened     time.Time
	lastAtOpen uint64 // last log index at startup
	inFlight   *semaphore.Weighted

	leadingSince atomic.Int64 // when this node became leader, in Unix nanoseconds
	// readyTerm is the current term if this node is the leader and has applied all entries from
	// earlier terms. Otherwise it is 0.
	readyTerm     atomic.Uint64
	reads         *batchqueue.Queue[chan error]
	wake          chan struct{}
	notifyRequest chan struct{} // signals runNotifier
	refusals      refusals
	unconfirmed   unconfirmed
	checksums     stateChecksums

	ctx       context.Context
	cancel    context.CancelFunc
	work      sync.WaitGroup
	raftEnded chan struct{} // closed when Raft has shut down
}

// Open starts a coordinator from the contents of its stores, and takes ownership of them. The
// coordinator starts as a follower. In a new cluster, it is idle until Bootstrap is called.
func Open(cfg Config) (*Coordinator, error) {
	cfg.Timing = cfg.Timing.withDefaults()
	if cfg.IsReachable == nil {
		cfg.IsReachable = cfg.IsAlive
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	c := &Coordinator{
		cfg: cfg, opened: time.Now(), reads: batchqueue.NewQueue[chan error](), wake: make(chan struct{}, 1),
		notifyRequest: make(chan struct{}, 1), inFlight: semaphore.NewWeighted(maxInFlightBytes),
		raftEnded: make(chan struct{}), checksums: stateChecksums{wake: make(chan struct{}, 1)},
	}
	c.clock.set(cfg.Now(), 0)
	c.ctx, c.cancel = context.WithCancel(context.Background())
	c.watchdog = newWatchdog(cfg.Timing.Write, c.releaseReserve, cfg.OnFatal)
	c.machine = newMachine(c.watchdog, &c.started, c.checksums.request)
	logger := logging.NewRaftLogger(cfg.Logger)
	c.transport = &confirmingTransport{splitTransport: newSplitTransport(raft.NetworkTransportConfig{
		Stream: cfg.Layer, Logger: logger, Timeout: cfg.Timing.RPC, MaxPool: 3,
		MaxRPCsInFlight:       1, // pipelining can deadlock replication
		ServerAddressProvider: c,
	}), leads: c.sendsEntriesTo, done: c.ctx.Done()}
	rc := cfg.raft()
	rc.Logger = logger
	var err error
	snaps := &snapshotStore{SnapshotStore: cfg.Stores.Snapshots, log: cfg.Stores.Log}
	c.raft, err = startRaft(rc, c.machine, watchedLog{cfg.Stores.Log, c.watchdog, snaps.lastDeletable},
		watchedStable{cfg.Stores.Stable, c.watchdog}, snaps, c.transport)
	if err != nil {
		c.watchdog.releaseWriters()
		return nil, errors.Join(fmt.Errorf("starting the coordinator: %w", err), c.transport.Close(),
			cfg.Stores.Close())
	}
	snaps.markStarted(loadedIndex(c.raft), cfg.Stores.DropSnapshot, cfg.Logger)
	c.lastAtOpen = c.raft.LastIndex()
	c.started.Store(true)
	c.work.Go(c.runLeader)
	c.work.Go(c.verifyReads)
	c.work.Go(c.runNotifier)
	c.work.Go(c.computeChecksums)
	c.work.Go(c.takeSnapshots)
	c.work.Go(c.closeConnectionsToRemovedPeers)
	if cfg.Stores.RestoreReserve != nil {
		c.work.Go(c.regainReserve)
	}
	if cfg.RefusesConnections != nil {
		c.work.Go(c.watchHeartbeats)
	}
	if c.IsOnlyVoter() {
		if err := c.electSelf(); err != nil {
			return nil, errors.Join(err, c.Close())
		}
	}
	return c, nil
}

// State returns this node's copy of the state, which may be stale.
func (c *Coordinator) State() *state.State { return c.machine.current() }

// Watch returns this node's copy of the state, and a channel that is closed when the state changes.
func (c *Coordinator) Watch() (*state.State, <-chan struct{}) { return c.machine.watch() }

// WaitApplied waits until this node has applied the entry at index, and returns the current state.
func (c *Coordinator) WaitApplied(ctx context.Context, index uint64) (*state.State, error) {
	for {
		s, changed := c.machine.watch()
		if s.Index() >= index {
			return s, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-c.ctx.Done():
			return nil, c.closedError()
		}
	}
}

func (c *Coordinator) closedError() error {
	return fmt.Errorf("%w: the node is stopping", ErrUnavailable)
}

// Propose commits and applies an entry, and returns its result and log index. On a node that is not
// the leader, it returns a *NotLeaderError. If the state machine rejects the entry, the refusal is
// reported in the result rather than as an error.
func (c *Coordinator) Propose(ctx context.Context, e state.Entry) (state.Result, uint64, error) {
	term := c.readyTerm.Load()
	if term == 0 {
		return state.Result{}, 0, c.notLeaderError()
	}
	if err := c.checkAdmissible(&e); err != nil {
		return state.Result{}, 0, err
	}
	data, err := encode(e)
	if err != nil {
		return state.Result{}, 0, err
	}
	if err := c.inFlight.Acquire(ctx, int64(len(data))); err != nil {
		return state.Result{}, 0, fmt.Errorf("%w: too many changes are in progress: %w", ErrUnavailable, err)
	}
	defer c.inFlight.Release(int64(len(data)))
	return c.apply(ctx, data)
}

// maxInFlightBytes limits the total size of entries that are proposed but not yet applied. A Raft
// batch must be small enough for a slow disk to write within Timing.Write.
const maxInFlightBytes = 8 << 20

// encode encodes an entry and verifies that it can be decoded, because an undecodable entry would
// stop every node.
func encode(e state.Entry) ([]byte, error) {
	data, err := state.Encode(e)
	if err == nil && len(data) > state.MaxEntry {
		err = fmt.Errorf("%w: the entry is %d bytes, but the limit is %d", state.ErrEntry, len(data), state.MaxEntry)
	}
	if err == nil {
		_, err = state.Decode(data)
	}
	return data, err
}

// checkAdmissible rejects an entry whose time is too far ahead. While the disk is full, it also
// rejects entries that do not free space. An entry without a client ID is never retried, so it
// receives its timestamp here.
func (c *Coordinator) checkAdmissible(e *state.Entry) error {
	if c.diskFull.Load() && !freesSpace(*e) {
		if c.canYield.Load() {
			return fmt.Errorf("%w: the leader's disk is full, and another node is about to take over", ErrUnavailable)
		}
		return ErrNoSpace
	}
	now := max(c.clock.now(), c.machine.current().Time())
	if e.Kind != state.Batch {
		return checkTime(e, now)
	}
	for i := range e.Batch {
		if err := checkTime(&e.Batch[i], now); err != nil {
			return err
		}
	}
	return nil
}

func checkTime(e *state.Entry, now int64) error {
	at, client := &e.Time, e.Client
	if e.Kind == state.Files {
		at, client = &e.Files.Time, e.Files.Client
	}
	if client == 0 {
		*at = now
	}
	if *at > now+ClockSlack {
		return fmt.Errorf("%w (%v)", ErrClock, (time.Duration(*at-now) * time.Microsecond).Round(time.Second))
	}
	return nil
}

// freesSpace reports whether an entry is allowed on a full disk because it removes data or changes
// the membership.
func freesSpace(e state.Entry) bool {
	if e.Kind == state.Batch {
		return !slices.ContainsFunc(e.Batch, func(part state.Entry) bool { return !freesSpace(part) })
	}
	if e.Kind != state.Files {
		return !slices.Contains([]state.Kind{state.Set, state.TokenAdd, state.JobSubmit, state.JobCommit}, e.Kind)
	}
	parts := e.Files.List
	if e.Files.Kind != namespace.Commit {
		parts = []namespace.Entry{e.Files}
	}
	for _, p := range parts {
		// closing a lease turns its uncommitted blocks into garbage
		if p.Kind != namespace.Remove && p.Kind != namespace.LeaseClose {
			return false
		}
	}
	return true
}

func (c *Coordinator) apply(ctx context.Context, data []byte) (state.Result, uint64, error) {
	if err := ctx.Err(); err != nil {
		return state.Result{}, 0, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	patience := c.cfg.Timing.RPC
	if end, ok := ctx.Deadline(); ok {
		patience = min(patience, time.Until(end))
	}
	f := c.raft.Apply(data, max(patience, time.Millisecond))
	select {
	case err := <-c.awaitInBackground(f):
		if err != nil {
			return state.Result{}, 0, c.translateRaftError(err)
		}
	case <-ctx.Done():
		return state.Result{}, 0, fmt.Errorf("%w: %w", ErrUnknown, ctx.Err())
	case <-c.raftEnded:
		return state.Result{}, 0, fmt.Errorf("%w: the node is shutting down", ErrUnknown)
	}
	a, ok := f.Response().(applyResult)
	if !ok {
		return state.Result{}, 0, fmt.Errorf("%w: the node is shutting down", ErrUnknown)
	}
	return a.res, a.index, nil
}

// awaitInBackground waits for a Raft future in a goroutine. Some futures never complete once Raft
// shuts down, for example if their entry is still waiting for the state machine. A future has a
// shutdown channel for this case, but Raft does not always set it, so this function sets the
// channel if needed. Only the future's Error method reads the channel.
func (c *Coordinator) awaitInBackground(f raft.Future) <-chan error {
	if v := reflect.ValueOf(f); v.Kind() == reflect.Pointer && v.Elem().Kind() == reflect.Struct {
		if end := v.Elem().FieldByName("ShutdownCh"); end.CanSet() &&
			end.Type() == reflect.TypeFor[chan struct{}]() && end.IsNil() {
			end.Set(reflect.ValueOf(c.raftEnded))
		}
	}
	done := make(chan error, 1)
	go func() { done <- f.Error() }()
	return done
}

// await waits until a Raft future completes or Raft shuts down.
func (c *Coordinator) await(f raft.Future) error {
	select {
	case err := <-c.awaitInBackground(f):
		return err
	case <-c.raftEnded:
		return raft.ErrRaftShutdown
	}
}

// translateRaftError converts a Raft error to one that indicates whether the request may still be
// applied.
func (c *Coordinator) translateRaftError(err error) error {
	switch {
	case errors.Is(err, raft.ErrNotLeader):
		return c.notLeaderError()
	case errors.Is(err, raft.ErrEnqueueTimeout), errors.Is(err, raft.ErrLeadershipTransferInProgress):
		return fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	return fmt.Errorf("%w: %w", ErrUnknown, err)
}

// Leader returns the ID and address of the leader known to this node. The ID is zero if no leader
// is known.
func (c *Coordinator) Leader() (state.ID, string) {
	addr, server := c.raft.LeaderWithID()
	id, err := state.ParseID(string(server))
	if err != nil {
		return state.ID{}, ""
	}
	if now := c.cfg.MetAddress(id); now != "" {
		return id, now
	}
	if now := c.appliedAddr(id); now != "" {
		return id, now
	}
	return id, plainAddress(addr)
}

// IsDiskFull reports whether the disk is full. A leader with a full disk accepts only entries that
// free space.
func (c *Coordinator) IsDiskFull() bool { return c.diskFull.Load() }

// IsLeader reports whether this node is the leader and is ready to serve requests.
func (c *Coordinator) IsLeader() bool { return c.readyTerm.Load() != 0 }

// Term returns the current term if this node is the leader and is ready to serve requests.
// Otherwise it returns 0.
func (c *Coordinator) Term() uint64 { return c.readyTerm.Load() }

// notLeaderError returns an error that names the leader or explains why there is none.
func (c *Coordinator) notLeaderError() error {
	id, addr := c.Leader()
	if id == c.cfg.ID { // elected, but not ready yet
		return &NotLeaderError{Why: " yet: this node was elected, but is not ready"}
	}
	if !id.IsZero() {
		return &NotLeaderError{Leader: id, Addr: addr}
	}
	voters, reached := 0, 0
	for _, s := range c.servers() {
		if s.Suffrage != raft.Voter {
			continue
		}
		voters++
		node, err := state.ParseID(string(s.ID))
		if err != nil {
			continue
		}
		if n, ok := c.State().Node(node); node == c.cfg.ID || ok && c.cfg.IsReachable(node, n.Incarnation) {
			reached++
		}
	}
	why := ""
	if voters > 0 {
		why = fmt.Sprintf("; an election needs %d of %d voters, and this node can reach %d",
			voters/2+1, voters, reached)
	}
	return &NotLeaderError{Why: why}
}

// Read returns a state that includes every change acknowledged before the call. On a node that is
// not the leader, it returns a *NotLeaderError.
func (c *Coordinator) Read(ctx context.Context) (*state.State, error) {
	done := make(chan error, 1)
	if c.readyTerm.Load() == 0 {
		return nil, c.notLeaderError()
	}
	if !c.reads.Put(done) {
		return nil, c.closedError()
	}
	select {
	case err := <-done:
		if err != nil {
			return nil, err
		}
		return c.machine.current(), nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// verifyReads confirms leadership with a majority, once for each batch of waiting reads. No further
// wait is needed: this node applies changes of the current term before acknowledging them, and it
// applied the changes of earlier terms before it became ready.
func (c *Coordinator) verifyReads() {
	const most = 1 << 16
	for {
		batch := c.reads.Take(most, func(chan error) int { return 1 })
		if batch == nil {
			return
		}
		err := c.verifyLeadership()
		for _, done := range batch {
			done <- err
		}
	}
}

// verifyTries limits the number of attempts to confirm leadership for a read. Only calls that
// started after the read count as confirmation, so two attempts suffice unless calls fail.
const verifyTries = 5

func (c *Coordinator) verifyLeadership() error {
	term := c.readyTerm.Load()
	if term == 0 || c.ctx.Err() != nil {
		return c.notLeaderError()
	}
	began := time.Now()
	for range verifyTries {
		if err := c.await(c.raft.VerifyLeader()); err != nil {
			return fmt.Errorf("%w: %w", ErrUnavailable, err)
		}
		if c.raft.CurrentTerm() != term { // this node lost and regained leadership
			return c.notLeaderError()
		}
		if c.transport.hasMajoritySince(serverID(c.cfg.ID), term, began, c.servers()) {
			return nil
		}
	}
	return fmt.Errorf("%w: timed out waiting for a majority to confirm that this node is the leader", ErrUnavailable)
}

// TimeWithoutLeader returns the time since this node last heard from a leader, or 0 if it is the
// leader.
func (c *Coordinator) TimeWithoutLeader() time.Duration {
	if c.raft.State() == raft.Leader {
		return 0
	}
	heard := c.raft.LastContact()
	if heard.Before(c.opened) {
		heard = c.opened
	}
	return time.Since(heard)
}

// HadLeaderSinceStart reports whether this node has been the leader or heard from one since it
// started.
func (c *Coordinator) HadLeaderSinceStart() bool {
	return c.leadingSince.Load() != 0 || !c.raft.LastContact().Before(c.opened)
}

// heartbeatSilence is how long a node may miss heartbeats before AnswersHeartbeats returns false.
// The leader sends ten heartbeats per second.
const heartbeatSilence = 1500 * time.Millisecond

// AnswersHeartbeats reports whether a node is responding to this leader's heartbeats. Heartbeats
// detect a dead node sooner than gossip does. The method always returns true if this node is not
// the leader.
func (c *Coordinator) AnswersHeartbeats(id state.ID) bool {
	term := c.readyTerm.Load()
	if term == 0 || id == c.cfg.ID {
		return true
	}
	last := c.transport.lastAccepted(serverID(id), term)
	if led := time.Unix(0, c.leadingSince.Load()); last.Before(led) {
		last = led
	}
	return time.Since(last) < heartbeatSilence
}

// Info describes the Raft status of a coordinator.
type Info struct {
	State                            string // leader, follower, candidate or shutdown
	Leader                           state.ID
	Term, LastIndex, Commit, Applied uint64
	LastContact                      time.Duration // time since the last contact with the leader; 0 on the leader
	Voters                           map[state.ID]bool
}

// Info returns the coordinator's Raft status.
func (c *Coordinator) Info() Info {
	info := Info{
		Term: c.raft.CurrentTerm(), LastIndex: c.raft.LastIndex(), Commit: c.raft.CommitIndex(),
		Applied: c.machine.current().Index(),
		Voters:  map[state.ID]bool{},
	}
	info.Leader, _ = c.Leader()
	role := c.raft.State()
	info.State = map[raft.RaftState]string{
		raft.Leader: "leader", raft.Follower: "follower", raft.Candidate: "candidate", raft.Shutdown: "shutdown",
	}[role]
	if role != raft.Leader {
		info.LastContact = time.Since(c.raft.LastContact())
	}
	for _, s := range c.servers() {
		if id, err := state.ParseID(string(s.ID)); err == nil && s.Suffrage == raft.Voter {
			info.Voters[id] = true
		}
	}
	return info
}

// Snapshot takes a snapshot immediately, so that older log entries can be deleted.
func (c *Coordinator) Snapshot() error {
	err := c.await(c.raft.Snapshot())
	if errors.Is(err, raft.ErrNothingNewToSnapshot) {
		return nil
	}
	return err
}

// Close shuts down the coordinator. Proposals that have not received a response may still be
// applied.
func (c *Coordinator) Close() error {
	c.cancel()
	c.readyTerm.Store(0)
	c.reads.Close()
	// As long as Raft is running, it completes all pending requests unless the disk hangs.
	idle := make(chan struct{})
	go func() { c.work.Wait(); close(idle) }()
	select {
	case <-idle:
	case <-c.watchdog.failed:
	case <-time.After(2 * c.cfg.Timing.Heartbeat):
	}
	ended := c.raft.Shutdown()
	// Close the transport before releasing blocked writers, so that unwritten entries are never
	// acknowledged.
	err := c.transport.Close()
	c.watchdog.releaseWriters()
	err = errors.Join(ended.Error(), err)
	close(c.raftEnded)
	<-idle
	return errors.Join(err, c.cfg.Stores.Close())
}
