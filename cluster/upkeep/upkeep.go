package upkeep

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/rainsql/rainsql/cluster/blocks"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// Log is this server's copy of the replicated state.
type Log interface {
	blocks.Log
	Watch() (*state.State, <-chan struct{})
	// IsCaughtUp reports whether the state includes everything that the server knew before it
	// restarted.
	IsCaughtUp() bool
}

// Config configures an Upkeep. Zero values select the defaults.
type Config struct {
	Self  state.Holder
	Log   Log
	Store *blocks.ReplicatedStore
	// MayFree asks the leader which blocks are no longer needed by any log entry or reader. The
	// blocks must be unreferenced in the state at the given index.
	MayFree func(ctx context.Context, ids []namespace.BlockID, index uint64) ([]bool, error)
	// ReportDrained reports to the cluster that this leaving server has handed off all its blocks.
	ReportDrained func(ctx context.Context) error
	// Fatal is called once if a disk write fails and leaves the disk's contents unknown. The
	// process must then exit. It finds out the actual contents when it restarts.
	Fatal func(error)
	// Merge merges the small blocks of a file. If nil, files are not merged.
	Merge func(ctx context.Context, name string) error

	// Interval is the minimum time between rounds while the log is changing. The default is 5s.
	Interval time.Duration
	// RepairBytes limits the rate of fetching blocks, in bytes per second. The default is 128 MB.
	RepairBytes int64
	// ScrubBytes limits the rate of scrubbing, in bytes per second. The default is 16 MB.
	ScrubBytes int64
	// ScrubEvery is how often all blocks are scrubbed, if ScrubBytes allows it. The default is one
	// day.
	ScrubEvery time.Duration
	// TrashTime is how long deleted large blocks can still be restored manually. The default is one
	// hour.
	TrashTime time.Duration

	Logger *zap.Logger
}

// Upkeep maintains the blocks of one server. It is safe for concurrent use.
type Upkeep struct {
	cfg        Config
	local      *blocks.LocalStore
	repairPace *rateLimiter
	scrubPace  *rateLimiter

	ctx             context.Context // context for background work
	cancel          context.CancelFunc
	work            sync.WaitGroup
	wake            chan struct{}
	initialCopyDone chan struct{} // closed once the server has fetched the blocks that it owns
	merges          chan *state.State

	// The following fields are used only by the goroutine that runs the rounds.
	failed     bool
	full       bool             // the last fetch of missing blocks ran out of disk space
	roundTimes [3]time.Duration // durations of the most recent inventories
	garbage    garbage
	elsewhere  drainedBlocks
	lost       lostBlocks

	fetched atomic.Int64 // bytes fetched since startup

	mu        sync.Mutex
	held      map[namespace.BlockID]namespace.Block // referenced local blocks, as of the last round
	missing   int                                   // number of owned blocks that could not be fetched
	lostCount int                                   // number of missing blocks that no server has
	index     uint64                                // log index of the last round
}

// Start starts maintaining a server's blocks. The caller must call Close.
func Start(cfg Config) *Upkeep {
	def := func(n *int64, d int64) {
		if *n <= 0 {
			*n = d
		}
	}
	span := func(t *time.Duration, d time.Duration) {
		if *t <= 0 {
			*t = d
		}
	}
	const mb = 1 << 20
	def(&cfg.RepairBytes, 128*mb)
	def(&cfg.ScrubBytes, 16*mb)
	span(&cfg.Interval, 5*time.Second)
	span(&cfg.ScrubEvery, 24*time.Hour)
	span(&cfg.TrashTime, time.Hour)
	u := &Upkeep{
		cfg: cfg, local: cfg.Store.Local(), repairPace: newRateLimiter(cfg.RepairBytes),
		scrubPace: newRateLimiter(cfg.ScrubBytes),
		wake:      make(chan struct{}, 1), initialCopyDone: make(chan struct{}), merges: make(chan *state.State, 1),
	}
	u.ctx, u.cancel = context.WithCancel(context.Background())
	u.work.Go(u.run)
	u.work.Go(u.scrubAll)
	if cfg.Merge != nil {
		u.work.Go(u.mergeAll)
	}
	return u
}

// Close stops the background work and waits for it to finish.
func (u *Upkeep) Close() {
	u.cancel()
	u.work.Wait()
}

// Wake starts a round immediately. Call it when a block is unexpectedly missing.
func (u *Upkeep) Wake() {
	select {
	case u.wake <- struct{}{}:
	default:
	}
}

// InitialCopyDone returns a channel that is closed the first time after startup that this server
// has all the blocks that it owns. Blocks that no server has are ignored.
func (u *Upkeep) InitialCopyDone() <-chan struct{} { return u.initialCopyDone }

// Status is the result of the last upkeep round.
type Status struct {
	Index   uint64 // log index that the round used
	Held    int    // number of referenced local blocks
	Missing int    // number of owned blocks that could not be fetched
	Lost    int    // number of missing blocks that no server has
	Fetched int64  // bytes fetched from other servers since startup
}

func (u *Upkeep) Status() Status {
	u.mu.Lock()
	defer u.mu.Unlock()
	return Status{Index: u.index, Held: len(u.held), Missing: u.missing, Lost: u.lostCount, Fetched: u.fetched.Load()}
}

// run executes rounds until the Upkeep is closed. A round starts immediately after a membership
// change or a call to Wake, and periodically while the log is changing or work remains.
func (u *Upkeep) run() {
	var last *state.State
	again := false // the last round left work unfinished
	for {
		s, changed := u.cfg.Log.Watch()
		wait := time.Duration(0)
		if last != nil {
			wait = u.cfg.Interval
			if !last.SameMembers(s) {
				wait = 0
			}
		}
		if wait > 0 {
			if s.Index() != last.Index() {
				changed = nil // the log has already changed, so wait for the interval
			} else if !again {
				wait = 12 * wait // there is no work, but leases, pins and trash still expire
			}
			t := time.NewTimer(wait)
			select {
			case <-u.ctx.Done():
			case <-u.wake:
			case <-t.C:
			case <-changed:
				t.Stop()
				continue
			}
			t.Stop()
		}
		if u.ctx.Err() != nil {
			return
		}
		if !u.cfg.Log.IsCaughtUp() || s.Cluster().IsZero() {
			if !u.sleep(u.cfg.Interval / 50) {
				return
			}
			continue
		}
		began := time.Now()
		s = u.cfg.Log.State()
		again = u.runRound(s)
		last = s
		if !u.sleep(max(time.Millisecond, ringPause(s), u.minPause()-time.Since(began))) {
			return
		}
	}
}

// ringPause returns the minimum time between two placement computations. It grows with the number
// of members, because a large cluster makes the computation more expensive and has more
// simultaneous membership changes.
func ringPause(s *state.State) time.Duration {
	return time.Duration(s.NodeCount()) * 100 * time.Microsecond
}

// minPause returns the minimum time between two rounds, which applies even after a call to Wake.
// The pause limits inventories to 5% of a core. It is based on the fastest recent round, so that a
// brief stall of the machine does not cause a long pause.
func (u *Upkeep) minPause() time.Duration { return min(20*slices.Min(u.roundTimes[:]), time.Minute) }

func (u *Upkeep) sleep(d time.Duration) bool {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return true
	case <-u.ctx.Done():
		return false
	}
}

// runRound compares the local blocks with the blocks that this server should have, and reconciles
// the difference. It reports whether work remains.
func (u *Upkeep) runRound(s *state.State) bool {
	began := time.Now()
	if err := u.local.Err(); err != nil && !u.failed {
		u.failed = true
		u.cfg.Fatal(fmt.Errorf("the block store's disk has failed: %w", err))
	}
	f := u.takeInventory(s)
	u.roundTimes = [...]time.Duration{u.roundTimes[1], u.roundTimes[2], time.Since(began)}
	undone := u.removeSurplus(f)
	undone = u.collectGarbage(f) || undone
	u.reclaimSpace() // may free space for the blocks that are fetched next
	left := u.fetchMissing(f, time.Now().Add(u.minPause()))
	me, known := s.Node(u.cfg.Self.Node)
	// Ignore states in which this server has not joined yet or is down, because the server owns no
	// blocks in such a state. A block that is missing from all servers does not prevent this server
	// from joining.
	if known && me.Incarnation == u.cfg.Self.Incarnation && me.Status != state.Down && left == f.lost {
		u.markInitialCopyDone()
	}
	undone = u.drainIfLeaving(f) || left > 0 || undone
	select {
	case u.merges <- s:
	default: // skip, since one merge is running and another is already queued
	}
	u.recordStatus(f, left)
	return undone
}

func (u *Upkeep) markInitialCopyDone() {
	select {
	case <-u.initialCopyDone:
	default:
		close(u.initialCopyDone)
	}
}

func (u *Upkeep) recordStatus(f *inventory, left int) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.held, u.missing, u.lostCount, u.index = f.held, left, f.lost, f.state.Index()
}
