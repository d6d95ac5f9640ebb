package stream

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/backoff"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/secrets"
	"github.com/rainsql/rainsql/planner/logical"
	"github.com/rainsql/rainsql/sdfs"
)

// A deliverer sends the outbox of a query to a broker or a database. It runs in the background, so
// a slow target does not delay the epochs until the outbox is full.
//
// Each epoch commits one outbox file with its checkpoint. A delivery writes the rows of consecutive
// files, and the target commits the number of the last epoch together with those rows. The target
// is therefore the source of truth for what has been delivered, and the deliverer queries it after
// a restart or an error.
type deliverer struct {
	target logical.Target
	writer connector.StreamWriter
	store  *places.Store
	stream string // see connect.Delivery
	// isWhole is set if each file holds the whole result, so that only the latest file has to be
	// delivered.
	isWhole bool
	// replacesFirst is set if the first delivery replaces the contents of the target.
	replacesFirst bool

	cancel   context.CancelFunc
	stopped  chan struct{}
	added    chan struct{} // signals a new pending file
	progress chan struct{} // signals a delivery or an error

	// These fields are used only by the goroutine that executes the run method.
	position    int64    // the epoch that the target has recorded, or unknownPosition
	garbage     []string // delivered files that are not removed yet
	lastRemoval time.Time

	mu      sync.Mutex
	pending []outboxFile // in epoch order
	done    int64        // the rows of all epochs up to this one have been delivered
	retried error        // the error from the last attempt, if the delivery is being retried
	fatal   error        // the error that has stopped the deliverer
	skipped skippedRows
}

// skippedRows describes the rows that the target has refused since the query started.
type skippedRows struct {
	count int64
	last  error
}

const unknownPosition = -1

// An outboxFile holds the rows that an epoch has written for the target.
type outboxFile struct {
	epoch int64
	path  string
	size  int64
	added time.Time
}

// Limits on one delivery. A retry must include every row of the failed attempt, so these limits
// must not depend on timing.
const (
	maxDeliveryBytes = 64 << 20
	maxDeliveryFiles = 256
)

// deliveryTimeout returns how long a delivery of the given size may take before it is retried.
func deliveryTimeout(bytes int64) time.Duration {
	const minBytesPerSecond = 256 << 10
	return 2*time.Minute + time.Duration(bytes/minBytesPerSecond)*time.Second
}

// start starts the deliverer. The epoch argument is the last epoch that the query has committed.
// The deliverer outlives ctx, so that an interrupted query can still deliver its last rows.
func (d *deliverer) start(ctx context.Context, epoch int64) {
	ctx, d.cancel = context.WithCancel(context.WithoutCancel(ctx))
	d.stopped, d.added, d.progress = make(chan struct{}), make(chan struct{}, 1), make(chan struct{}, 1)
	d.position = unknownPosition
	go func() {
		defer close(d.stopped)
		err := d.run(ctx, epoch)
		d.update(func() { d.fatal = err })
	}()
}

// stop abandons any delivery in progress, and removes the files that have been delivered.
func (d *deliverer) stop(ctx context.Context) {
	d.cancel()
	<-d.stopped
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), forgetTimeout)
	defer cancel()
	d.removeGarbage(ctx)
}

func (d *deliverer) add(f outboxFile) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.pending = append(d.pending, f)
	signal(d.added)
}

// update calls the given function with the mutex held, and then wakes the query's goroutine.
func (d *deliverer) update(change func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	change()
	signal(d.progress)
}

func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// A backlog summarizes the undelivered files.
type backlog struct {
	files   int
	bytes   int64
	since   time.Time // when the oldest file was added
	done    int64
	retried error
	fatal   error
	skipped skippedRows
}

func (d *deliverer) backlog() backlog {
	d.mu.Lock()
	defer d.mu.Unlock()
	b := backlog{
		files: len(d.pending), bytes: outboxBytes(d.pending), done: d.done, retried: d.retried, fatal: d.fatal,
		skipped: d.skipped,
	}
	if b.files > 0 {
		b.since = d.pending[0].added
	}
	return b
}

func outboxBytes(files []outboxFile) (bytes int64) {
	for _, f := range files {
		bytes += f.size
	}
	return bytes
}

// removalInterval limits how often delivered files are removed, because each removal is a commit.
const removalInterval = time.Second

func (d *deliverer) run(ctx context.Context, firstEpoch int64) (err error) {
	defer func() {
		if v := recover(); v != nil {
			err = errkind.Internal.Errorf("internal error: %v; this is a bug, please report it", v)
		}
	}()
	for failures, isFirst := 0, true; ctx.Err() == nil; {
		if time.Since(d.lastRemoval) >= removalInterval {
			d.removeGarbage(ctx)
		}
		var err error
		switch files := d.nextFiles(); {
		case len(files) == 0:
			d.waitForFile(ctx)
			continue
		case d.position == unknownPosition:
			if err = d.readPosition(ctx); err == nil && isFirst && d.position > firstEpoch {
				return d.aheadError(firstEpoch)
			}
			if err == nil {
				isFirst = false
				d.markDelivered(d.position)
				continue
			}
		default:
			err = d.deliver(ctx, files)
		}
		if err != nil && !isTransient(err) {
			return err
		}
		if d.update(func() { d.retried = err }); err == nil {
			failures = 0
			continue
		}
		d.position, failures = unknownPosition, failures+1
		// the loop condition handles cancellation
		_ = backoff.Sleep(ctx, backoff.Exponential(failures-1, 50*time.Millisecond, 5*time.Second))
	}
	return context.Cause(ctx)
}

func (d *deliverer) waitForFile(ctx context.Context) {
	var removalDue <-chan time.Time
	if len(d.garbage) > 0 {
		removalDue = time.After(removalInterval)
	}
	select {
	case <-d.added:
	case <-removalDue:
	case <-ctx.Done():
	}
}

func isTransient(err error) bool {
	kind := errkind.Of(err)
	return kind == errkind.Unavailable || kind == errkind.Conflict || kind == errkind.OutcomeUnknown ||
		errors.Is(err, context.DeadlineExceeded)
}

// aheadError returns the error for a target that has rows from epochs that this query has not run.
// Continuing would silently skip the rows of those epochs.
func (d *deliverer) aheadError(epoch int64) error {
	return fmt.Errorf("%s has already received epoch %d, but the checkpoint ends at epoch %d; "+
		"either another instance of this query is running, or the store was rolled back and the job must be "+
		"created again",
		secrets.Mask(d.target.Path), d.position, epoch)
}

func (d *deliverer) readPosition(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, deliveryTimeout(0))
	defer cancel()
	position, err := d.writer.LastDelivery(ctx, d.target.Path, d.target.Options, d.stream)
	if err == nil {
		d.position = position
	}
	return err
}

// nextFiles returns the files for the next delivery.
func (d *deliverer) nextFiles() []outboxFile {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.isWhole {
		return slices.Clone(d.pending[max(0, len(d.pending)-1):])
	}
	n := 0
	for bytes := int64(0); n < min(len(d.pending), maxDeliveryFiles) && bytes < maxDeliveryBytes; n++ {
		bytes += d.pending[n].size
	}
	return slices.Clone(d.pending[:n])
}

// markDelivered drops the pending files up to and including an epoch.
func (d *deliverer) markDelivered(epoch int64) {
	d.update(func() {
		for d.done = max(d.done, epoch); len(d.pending) > 0 && d.pending[0].epoch <= d.done; {
			d.garbage, d.pending = append(d.garbage, d.pending[0].path), d.pending[1:]
		}
	})
}

// deliver writes the rows of some files to the target in one transaction. It stops at the first
// file whose columns differ, which happens if the query was edited.
func (d *deliverer) deliver(ctx context.Context, files []outboxFile) error {
	ctx, cancel := context.WithTimeout(ctx, deliveryTimeout(outboxBytes(files)))
	defer cancel()
	sources, err := d.openFiles(ctx, files)
	for _, src := range sources {
		defer src.Close() //nolint:errcheck // read-only
	}
	if err != nil {
		return err
	}
	o, last := d.target.Options, files[len(sources)-1].epoch
	o.Delivery, o.Mode = &connect.Delivery{Stream: d.stream, Previous: d.position, Sequence: last}, "append"
	if d.isWhole || d.replacesFirst && d.position == 0 {
		o.Mode = "replace"
	}
	schema := sources[0].Schema()
	if hasFlag := schema[len(schema)-1].Name == connector.DeletedColumn; hasFlag != (len(o.Key) > 0) {
		return errors.New("some undelivered rows were produced before the key option was added or removed; " +
			"restore the earlier query until they are delivered")
	}
	out := &lazySink{open: func() (connect.Sink, error) { return d.writer.NewSink(ctx, d.target.Path, schema, o) }}
	if o.Mode == "replace" || d.position == 0 { // create or empty the target even if there are no rows
		err = out.write(&connect.Batch{})
	}
	for _, src := range sources {
		if err == nil {
			err = readAll(ctx, src, out.write)
		}
	}
	if out.sink != nil {
		if err == nil {
			err = out.sink.Commit()
		}
		if err != nil {
			_ = out.sink.Abort() // ignore the error, because the next attempt finds out what was committed
			return explainRefusal(err)
		}
		d.position = last
		if s, ok := out.sink.(connector.RowSkipper); ok {
			if count, reason := s.SkippedRows(); count > 0 {
				d.update(func() { d.skipped = skippedRows{d.skipped.count + count, reason} })
			}
		}
	}
	if err == nil {
		d.markDelivered(last)
	}
	return err
}

// explainRefusal replaces the hint in the error for a rejected row, because the usual hint suggests
// changing the query.
func explainRefusal(err error) error {
	e, ok := errors.AsType[*connect.Error](err)
	if !ok || !errors.Is(err, connector.ErrRowRefused) {
		return err
	}
	explained := *e
	explained.Hint = "the row is already queued for delivery, so either make the target accept it, " +
		"or add on_error = 'skip' to the options after INTO"
	return &explained
}

// openFiles opens files from the start of the list, as long as they have the same columns. The
// caller must close the files, even after an error.
func (d *deliverer) openFiles(ctx context.Context, files []outboxFile) (sources []connect.Source, _ error) {
	var schema types.Schema
	for _, f := range files {
		src, err := formats.OpenSource(ctx, d.store.Place(ctx), f.path, f.path, connect.Options{Format: "arrow"})
		if err != nil {
			return sources, err
		}
		if schema != nil && !schema.Equal(src.Schema()) {
			return sources, src.Close()
		}
		sources, schema = append(sources, src), src.Schema()
	}
	return sources, nil
}

// A lazySink starts a transaction only if there is something to write.
type lazySink struct {
	open func() (connect.Sink, error)
	sink connect.Sink
}

func (s *lazySink) write(b *connect.Batch) error {
	if s.sink == nil {
		sink, err := s.open()
		if err != nil {
			return err
		}
		s.sink = sink
	}
	if b.Rows == 0 {
		return nil
	}
	return s.sink.Write(b.Columns, b.Rows)
}

// readAll calls a function for each batch of a source.
func readAll(ctx context.Context, src connect.Source, visit func(*connect.Batch) error) error {
	splits, err := src.Splits(0)
	if err != nil {
		return err
	}
	scan := connect.Scan{Alloc: memory.DefaultAllocator}
	for i := range src.Schema() {
		scan.Columns = append(scan.Columns, connect.Column{Index: i})
	}
	return connect.ReadBatches(ctx, src, splits, scan, visit)
}

// removeGarbage removes the delivered files. A file that cannot be removed is harmless, because the
// next deliverer finds that the target already has the file's rows.
func (d *deliverer) removeGarbage(ctx context.Context) {
	if len(d.garbage) == 0 {
		return
	}
	open, err := d.store.Open(ctx)
	if err = cmp.Or(err, ctx.Err()); err == nil && removeFiles(ctx, open, d.garbage) == nil {
		d.garbage = nil
	}
	d.lastRemoval = time.Now()
}

// removeFiles removes files from the store, ignoring those that do not exist.
func removeFiles(ctx context.Context, store *sdfs.Store, paths []string) error {
	for some := range slices.Chunk(paths, sdfs.MaxRemove) {
		err := store.Remove(ctx, some...)
		if errors.Is(err, sdfs.ErrNotFound) && len(some) > 1 { // another driver has already removed some of the files
			err = errors.Join(removeFiles(ctx, store, some[:len(some)/2]), removeFiles(ctx, store, some[len(some)/2:]))
		}
		if err != nil && !errors.Is(err, sdfs.ErrNotFound) {
			return places.ExplainError(err, some[0])
		}
	}
	return nil
}
