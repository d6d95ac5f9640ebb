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

// Coordinator is this node's part in the replicated state machine. All methods may be called
// concurrently.
type Coordinator struct {
	cfg        Config
	raft       *raft.Raft
	transport  *confirmingTransport
	machine    *stateMachine
	watchdog   *diskWatchdog
	clock      clock
	diskFull   atomic.Bool // the reserve was given up for the log
	canYield   atomic.Bool // another voter can lead in this node's place
	started    atomic.Bool // raft is there
	opened     time.Time
	lastAtOpen uint64 // index of the last entry in the log as it was opened
	inFlight   *semaphore.Weighted

	leadingSince  atomic.Int64  // since when this node has led, ns
	readyTerm     atomic.Uint64 // the term in which this node leads and has applied all of the terms before; 0: none
	reads         *batchqueue.Queue[chan error]
	wake          chan struct{}
	spreadRequest chan struct{} // has a value while runNotifier has work
	refusals      refusals
	unconfirmed   unconfirmed
	checksums     stateChecksums

	ctx       context.Context
	cancel    context.CancelFunc
	work      sync.WaitGroup
	raftEnded chan struct{} // closed when raft has ended
}

// Open starts this node's part from the content of its stores. It follows the leader; in a new cluster
// it does nothing before Bootstrap. The coordinator owns the stores from now on.
func Open(cfg Config) (*Coordinator, error) {
	cfg.Timing = cfg.Timing.withDefaults()
	if cfg.IsReachable == nil {
		cfg.IsReachable = cfg.IsAlive
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	c := &Coordinator{cfg: cfg, opened: time.Now(), reads: batchqueue.NewQueue[chan error](), wake: make(chan struct{}, 1), spreadRequest: make(chan struct{}, 1), inFlight: semaphore.NewWeighted(maxInFlightBytes), raftEnded: make(chan struct{}), checksums: stateChecksums{wake: make(chan struct{}, 1)}}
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
	c.raft, err = startRaft(rc, c.machine, watchedLog{cfg.Stores.Log, c.watchdog, snaps.lastDeletable}, watchedStable{cfg.Stores.Stable, c.watchdog}, snaps, c.transport)
	if err != nil {
		c.watchdog.releaseWriters()
		return nil, errors.Join(fmt.Errorf("starting the coordinator: %w", err), c.transport.Close(), cfg.Stores.Close())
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

// State is this node's copy, which may be behind.
func (c *Coordinator) State() *state.State { return c.machine.current() }

// Watch returns this node's copy, and a channel that is closed as soon as there is a newer one.
func (c *Coordinator) Watch() (*state.State, <-chan struct{}) { return c.machine.watch() }

// WaitApplied waits until this node has applied an entry, and gives its copy then.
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

// Propose makes an entry durable and applies it. It works only on the leader; elsewhere the error is a
// *NotLeaderError. A refused entry is not an error: the refusal is in the result. The index is the
// entry's in the log.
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
		return state.Result{}, 0, fmt.Errorf("%w: too much is under way: %w", ErrUnavailable, err)
	}
	defer c.inFlight.Release(int64(len(data)))
	return c.apply(ctx, data)
}

// maxInFlightBytes bounds the entries, in bytes, that are proposed and not yet applied: a batch of raft's must reach a slow disk within the time
// that a write may take.
const maxInFlightBytes = 8 << 20

// encode returns the bytes of an entry, and checks that they can be decoded: an entry that cannot would end every node.
func encode(e state.Entry) ([]byte, error) {
	data, err := state.Encode(e)
	if err == nil && len(data) > state.MaxEntry {
		err = fmt.Errorf("%w: it has %d bytes, and %d are the most", state.ErrEntry, len(data), state.MaxEntry)
	}
	if err == nil {
		_, err = state.Decode(data)
	}
	return data, err
}

// checkAdmissible refuses an entry while the disk is full, unless it makes room, and an entry whose time is too far ahead. An entry without
// a client is never repeated, and gets its time here.
func (c *Coordinator) checkAdmissible(e *state.Entry) error {
	if c.diskFull.Load() && !freesSpace(*e) {
		if c.canYield.Load() {
			return fmt.Errorf("%w: its leader's disk is full, and another is to lead", ErrUnavailable)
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

// freesSpace reports whether a full disk must not stop an entry: it removes something, or concerns the nodes.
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
		if p.Kind != namespace.Remove && p.Kind != namespace.LeaseClose { // what was written under a lease is garbage after it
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
		return state.Result{}, 0, fmt.Errorf("%w: the node is ending", ErrUnknown)
	}
	a, ok := f.Response().(applyResult)
	if !ok {
		return state.Result{}, 0, fmt.Errorf("%w: the node is ending", ErrUnknown)
	}
	return a.res, a.index, nil
}

// awaitInBackground waits for a future of raft in the background, until raft has ended: some are never answered then (an entry that waits for the state machine,
// say). raft's futures have a channel for its end, which raft sets only in some of them; only Error reads it.
func (c *Coordinator) awaitInBackground(f raft.Future) <-chan error {
	if v := reflect.ValueOf(f); v.Kind() == reflect.Pointer && v.Elem().Kind() == reflect.Struct {
		if end := v.Elem().FieldByName("ShutdownCh"); end.CanSet() && end.Type() == reflect.TypeFor[chan struct{}]() && end.IsNil() {
			end.Set(reflect.ValueOf(c.raftEnded))
		}
	}
	done := make(chan error, 1)
	go func() { done <- f.Error() }()
	return done
}

// await waits for a future of raft, or until raft has ended.
func (c *Coordinator) await(f raft.Future) error {
	select {
	case err := <-c.awaitInBackground(f):
		return err
	case <-c.raftEnded:
		return raft.ErrRaftShutdown
	}
}

// translateRaftError turns an error of raft into one that tells whether the request may still be applied.
func (c *Coordinator) translateRaftError(err error) error {
	switch {
	case errors.Is(err, raft.ErrNotLeader):
		return c.notLeaderError()
	case errors.Is(err, raft.ErrEnqueueTimeout), errors.Is(err, raft.ErrLeadershipTransferInProgress):
		return fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	return fmt.Errorf("%w: %w", ErrUnknown, err)
}

// Leader returns the leader that this node knows of, and its address; a zero id if there is none.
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

// IsDiskFull reports whether the disk is full. A leader then accepts only entries that make room.
func (c *Coordinator) IsDiskFull() bool { return c.diskFull.Load() }

// IsLeader reports whether this node leads, and is ready to.
func (c *Coordinator) IsLeader() bool { return c.readyTerm.Load() != 0 }

// Term returns the term in which this node leads, and is ready to; 0 if there is none.
func (c *Coordinator) Term() uint64 { return c.readyTerm.Load() }

// notLeaderError returns an error that names the leader, or the reason why there is none.
func (c *Coordinator) notLeaderError() error {
	id, addr := c.Leader()
	if id == c.cfg.ID { // leading, but not ready yet
		return &NotLeaderError{Why: " that is ready yet"}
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
		why = fmt.Sprintf("; %d of %d voters must agree on one, and %d can be reached from here", voters/2+1, voters, reached)
	}
	return &NotLeaderError{Why: why}
}

// Read returns a state with all changes that were acknowledged anywhere before the call. It works only on the
// leader; elsewhere the error is a *NotLeaderError.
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

// verifyReads has a majority confirm that this node leads, once for all waiting reads. Changes acknowledged
// in this term were applied here first; those of earlier terms were applied before the term was ready.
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

// verifyTries bounds how often a majority is asked to confirm the leader, until a majority has answered calls that began late enough.
// Two tries do, unless calls fail.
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
		if c.raft.CurrentTerm() != term { // led, lost it, leads again
			return c.notLeaderError()
		}
		if c.transport.hasMajoritySince(serverID(c.cfg.ID), term, began, c.servers()) {
			return nil
		}
	}
	return fmt.Errorf("%w: a majority has not confirmed in time that this node leads", ErrUnavailable)
}

// TimeWithoutLeader returns how long this node has not heard from a leader; 0 while it leads.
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

// HadLeaderSinceStart reports whether this node has led, or had contact with a leader, since its start.
func (c *Coordinator) HadLeaderSinceStart() bool {
	return c.leadingSince.Load() != 0 || !c.raft.LastContact().Before(c.opened)
}

// heartbeatSilence is how long a node may leave the leader's heartbeats unanswered, ten a second, until AnswersHeartbeats is false.
const heartbeatSilence = 1500 * time.Millisecond

// AnswersHeartbeats reports whether a node answers this leader's heartbeats: these fail sooner than gossip notices a dead node. If this node does not lead it is always true.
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

// Info is the state of a coordinator.
type Info struct {
	State                            string // leader, follower, candidate or shutdown
	Leader                           state.ID
	Term, LastIndex, Commit, Applied uint64
	LastContact                      time.Duration // since the leader was last heard; 0 for the leader
	Voters                           map[state.ID]bool
}

// Info returns the state of the coordinator.
func (c *Coordinator) Info() Info {
	info := Info{
		Term: c.raft.CurrentTerm(), LastIndex: c.raft.LastIndex(), Commit: c.raft.CommitIndex(), Applied: c.machine.current().Index(),
		Voters: map[state.ID]bool{},
	}
	info.Leader, _ = c.Leader()
	role := c.raft.State()
	info.State = map[raft.RaftState]string{raft.Leader: "leader", raft.Follower: "follower", raft.Candidate: "candidate", raft.Shutdown: "shutdown"}[role]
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

// Snapshot writes the state now, so that older entries of the log may go.
func (c *Coordinator) Snapshot() error {
	err := c.await(c.raft.Snapshot())
	if errors.Is(err, raft.ErrNothingNewToSnapshot) {
		return nil
	}
	return err
}

// Close ends this node's part. An entry that was proposed and not answered may still be applied.
func (c *Coordinator) Close() error {
	c.cancel()
	c.readyTerm.Store(0)
	c.reads.Close()
	// A running raft answers everything that waits for it, but not if its disk hangs.
	idle := make(chan struct{})
	go func() { c.work.Wait(); close(idle) }()
	select {
	case <-idle:
	case <-c.watchdog.failed:
	case <-time.After(2 * c.cfg.Timing.Heartbeat):
	}
	ended := c.raft.Shutdown()
	// Entries that could not be written must not be acknowledged: the transport closes before their writers go on.
	err := c.transport.Close()
	c.watchdog.releaseWriters()
	err = errors.Join(ended.Error(), err)
	close(c.raftEnded)
	<-idle
	return errors.Join(err, c.cfg.Stores.Close())
}
