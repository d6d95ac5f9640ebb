package pgwire

import (
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/spill"
	"github.com/rainsql/rainsql/expr/vec"
)

// patience is how long a query waits for a client that fetches nothing. After that its remaining rows
// go to disk, so that it ends and frees its memory and its slots.
var patience = maxPause

// pressureCheckInterval is how often an idle result checks whether the server is short of memory. If
// so, it goes to disk early. A client that fetches steadily does not pause this long.
const pressureCheckInterval = time.Second

// Limits on the rows on disk: of one result, and of all in the process.
const (
	maxPausedBytes      = 4 << 30
	maxTotalPausedBytes = 16 << 30
)

var totalPausedBytes atomic.Int64

// pausedRows are the rows of a result whose client has paused, on disk. The client's goroutine reads them while another adds more.
type pausedRows struct {
	mu    sync.Mutex
	more  *sync.Cond // the file has grown, or has all
	file  *spill.File
	next  int64 // place of the next batch to read
	ended bool
	err   error // why rows are missing
}

// pause has the rows go to disk if none is fetched for long. resume follows.
func (r *result) pause() {
	r.turn.Lock()
	defer r.turn.Unlock()
	select {
	case <-r.ended:
	default:
		if r.paused == nil && r.timer == nil {
			r.since = time.Now()
			r.timer = time.AfterFunc(min(patience, pressureCheckInterval), r.putOnDisk)
		}
	}
}

// resume begins the client's turn: until pause the batch at hand is its.
func (r *result) resume() {
	r.turn.Lock()
	defer r.turn.Unlock()
	if r.timer != nil {
		r.timer.Stop()
		r.timer = nil
	}
}

// putOnDisk takes the engine's rows in place of the client until there are no more, provided that the
// client has been idle for long or memory is short.
func (r *result) putOnDisk() {
	r.turn.Lock()
	if r.timer == nil || r.paused != nil { // the client is back
		r.turn.Unlock()
		return
	}
	if left := patience - time.Since(r.since); left > 0 && !r.budget.IsUnderPressure() {
		r.timer.Reset(min(left, pressureCheckInterval))
		r.turn.Unlock()
		return
	}
	p := &pausedRows{}
	p.more = sync.NewCond(&p.mu)
	p.file, p.err = spill.New()
	r.paused = p
	if r.at < r.now.rows {
		p.add(r.now)
		r.now.done()
		r.now = batch{} // r.at stays: it counts in the first batch on disk
	}
	r.release()
	r.turn.Unlock()
	for {
		select {
		case b := <-r.given:
			p.add(b)
			if b.done(); p.failed() {
				r.cancel(errPaused)
			}
		case <-r.ended:
			p.mu.Lock()
			p.ended = true
			p.more.Broadcast()
			p.mu.Unlock()
			return
		}
	}
}

var errPaused = refuse("54000", "fetch the rows sooner, or select fewer", "the unfetched rows of a cursor take more than %d GB on disk, or those of all cursors more than %d GB",
	maxPausedBytes>>30, maxTotalPausedBytes>>30)

// add appends a batch to the file.
func (p *pausedRows) add(b batch) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case p.err != nil:
	case p.file.Size()-p.next > maxPausedBytes, totalPausedBytes.Load() > maxTotalPausedBytes:
		p.err = errPaused
	default:
		before := p.file.Size()
		p.err = p.file.Append(memory.DefaultAllocator, spill.BatchTag{}, &op.Batch{Cols: b.columns, Rows: b.rows})
		totalPausedBytes.Add(p.file.Size() - before)
	}
	p.more.Broadcast()
}

func (p *pausedRows) failed() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.err != nil
}

// read waits for the next batch. It has no rows at the end.
func (p *pausedRows) read() (batch, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for p.err == nil && !p.ended && p.next == p.file.Size() {
		p.more.Wait()
	}
	if p.err != nil || p.next == p.file.Size() {
		return batch{}, p.err
	}
	_, b, next, err := p.file.Read(memory.DefaultAllocator, p.next)
	if p.next = next; err != nil {
		return batch{}, err
	}
	return batch{b.Cols, b.Rows, func() { vec.ReleaseAll(b.Cols) }}, nil
}

// close removes the file, after the statement has ended.
func (p *pausedRows) close() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	for !p.ended {
		p.more.Wait()
	}
	if p.file == nil {
		return nil
	}
	totalPausedBytes.Add(-p.file.Size())
	return errors.Join(p.err, p.file.Close())
}
