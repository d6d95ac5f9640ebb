package write

import (
	"container/heap"
	"maps"
	"math"
	"slices"
	"sync"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/internal/errkind"
)

// maxWaitingText is the maximum number of output bytes, across all local tasks, that may be
// buffered while waiting for earlier splits. Beyond this limit, a waiting split starts a new piece
// of the file.
const maxWaitingText = 16 << 20

// orderedPieces writes the output of this process's tasks in split order, using as few pieces of
// the file as possible. A piece is extended with the next split, regardless of which task produces
// it. The piece ends when the next split belongs to another process.
//
// Tasks never wait for each other. A slow task only increases the number of pieces, and the rows in
// each piece are always in order.
type orderedPieces struct {
	*begunPieces
	maxHeld int // the buffer limit, which is maxWaitingText except in tests

	mu      sync.Mutex
	moved   sync.Cond
	reached map[int]int        // for each running task, the lowest split for which it may still produce output
	pending map[int]*splitText // unwritten output by split
	loose   splitTexts         // splits that do not belong to a piece yet; may include stale entries
	growing map[int]*piece     // open pieces, by the next split they expect
	toEnd   []*piece           // pieces waiting for their End call
	held    int                // bytes of pending output
	busy    int                // number of pieces being written
	ending  int                // number of pieces whose End call is in progress
	spare   [][]byte           // free buffers
	err     error              // first error
}

// A splitText is the output of a split that has not been written yet.
type splitText struct {
	split, task int
	texts       [][]byte
	ended       bool
}

// isReady reports whether the split has data to write or has ended.
func (r *splitText) isReady() bool { return len(r.texts) > 0 || r.ended }

// A piece tracks an output Piece that is still being extended.
type piece struct {
	out  Piece // nil until the first write
	from int   // first split in the piece
	busy bool
}

func newOrdered(m *begunPieces, tasks []int) *orderedPieces {
	o := &orderedPieces{
		begunPieces: m, maxHeld: maxWaitingText, reached: map[int]int{}, pending: map[int]*splitText{},
		growing: map[int]*piece{},
	}
	o.moved.L = &o.mu
	for _, t := range tasks {
		o.reached[t] = 0
	}
	return o
}

// addText queues output for a split and takes ownership of the buffer. The splitEnded argument
// marks the end of the split.
func (o *orderedPieces) addText(task, split int, text []byte, splitEnded bool) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	r := o.pending[split]
	if at, ok := o.reached[task]; o.err == nil && (!ok || split < at || r != nil && r.task != task) {
		o.err = errkind.Internal.Errorf("internal: task %d wrote rows of split %d out of order", task, split)
	}
	if o.err != nil {
		return o.err
	}
	if r == nil {
		r = &splitText{split: split, task: task}
		o.pending[split] = r
		if o.growing[split] == nil {
			heap.Push(&o.loose, r)
		}
	}
	if len(text) > 0 {
		r.texts = append(r.texts, text)
		o.held += cap(text)
	}
	r.ended = splitEnded
	o.reached[task] = split
	if splitEnded {
		o.reached[task]++
	}
	o.writeNext()
	for o.err == nil && o.held > o.maxHeld && o.busy > 0 { // apply backpressure while the disk catches up
		o.moved.Wait()
		o.writeNext()
	}
	o.endIdlePieces()
	return o.err
}

// endTask records that a task has no more rows.
func (o *orderedPieces) endTask(task int) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	delete(o.reached, task)
	o.writeNext()
	o.endIdlePieces()
	return o.err
}

// buffer returns an empty buffer for a task to fill.
func (o *orderedPieces) buffer() []byte {
	o.mu.Lock()
	defer o.mu.Unlock()
	if last := len(o.spare) - 1; last >= 0 {
		b := o.spare[last]
		o.spare = o.spare[:last]
		return b[:0]
	}
	return newBuffer()
}

// writeNext writes all output that is next in order. o.mu must be held, and is released during each
// write.
func (o *orderedPieces) writeNext() {
	for o.err == nil {
		r, p := o.nextToWrite()
		if r == nil {
			return
		}
		texts, ended := r.texts, r.ended
		r.texts = nil
		p.busy = true
		o.busy++
		o.mu.Unlock()
		err := o.write(p, texts)
		o.mu.Lock()
		o.busy--
		p.busy = false
		for _, t := range texts {
			o.held -= cap(t)
			// Don't keep a buffer that was enlarged for a long row.
			if cap(t) >= bufferBytes && cap(t) <= 4*bufferBytes && len(o.spare) < len(o.reached) {
				o.spare = append(o.spare, t)
			}
		}
		o.fail(err)
		if ended {
			delete(o.pending, r.split)
			delete(o.growing, r.split)
			if o.growing[r.split+1] == nil {
				o.growing[r.split+1] = p
			} else { // the next split stopped waiting and started its own piece
				o.toEnd = append(o.toEnd, p)
			}
		}
		o.moved.Broadcast()
	}
}

// nextToWrite returns the next output to write and the piece to append it to. A split starts a new
// piece if no existing piece can reach it, or if too much output is waiting.
func (o *orderedPieces) nextToWrite() (*splitText, *piece) {
	for at, p := range o.growing {
		if r := o.pending[at]; r != nil && r.isReady() && !p.busy {
			return r, p
		}
	}
	for len(o.loose) > 0 {
		r := o.loose[0]
		if o.growing[r.split] != nil || o.pending[r.split] != r {
			heap.Pop(&o.loose)
			continue
		}
		alone := r.split <= o.lowestOpenSplit() && o.pending[r.split-1] == nil
		if !r.isReady() || !alone && (o.held <= o.maxHeld || o.busy > 0) {
			return nil, nil
		}
		heap.Pop(&o.loose)
		p := &piece{from: r.split}
		o.growing[r.split] = p
		return r, p
	}
	return nil, nil
}

// lowestOpenSplit returns the lowest split for which any task may still produce output.
func (o *orderedPieces) lowestOpenSplit() int {
	least := math.MaxInt
	for _, at := range o.reached {
		least = min(least, at)
	}
	return least
}

// write appends output buffers to a piece, creating the piece on its first write.
func (o *orderedPieces) write(p *piece, texts [][]byte) (err error) {
	if p.out == nil && len(texts) > 0 {
		if p.from == 0 && o.First != nil {
			p.out = o.First // the first split directly follows the header
		} else if p.out, err = o.begin(int64(p.from)); err != nil {
			return err
		}
	}
	for _, t := range texts {
		if _, err := p.out.Write(t); err != nil {
			return err
		}
	}
	return nil
}

// maxEndingPieces is the number of pieces per process that may be syncing in the background while
// others are written. Additional syncs would only compete for the same disk and could exceed their
// writers' timeouts.
const maxEndingPieces = 1

// maxGrowingPieces is the number of pieces kept open for rows that a slow task may still produce.
// Each open piece holds memory and network streams to servers.
const maxGrowingPieces = 32

// endIdlePieces ends, in the background, the pieces that cannot be extended further. If too many
// pieces are open, it also ends the earliest ones. After the last task has ended, it waits for all
// pieces to end.
func (o *orderedPieces) endIdlePieces() {
	low := o.lowestOpenSplit()
	for _, at := range slices.Sorted(maps.Keys(o.growing)) {
		if at >= low && len(o.growing) <= maxGrowingPieces {
			break
		}
		if p := o.growing[at]; o.pending[at] == nil && !p.busy {
			delete(o.growing, at)
			o.toEnd = append(o.toEnd, p)
		}
	}
	for o.err == nil && len(o.toEnd) > 0 {
		p := o.toEnd[0]
		if o.toEnd = o.toEnd[1:]; p.out == nil {
			continue
		}
		o.waitForEnds(maxEndingPieces - 1)
		o.ending++
		go func() {
			err := p.out.End()
			o.mu.Lock()
			defer o.mu.Unlock()
			o.ending--
			o.fail(err)
			o.moved.Broadcast()
		}()
	}
	if len(o.reached) == 0 {
		o.waitForEnds(0)
	}
}

// waitForEnds waits until at most maxEnding End calls are in progress.
func (o *orderedPieces) waitForEnds(maxEnding int) {
	for o.ending > maxEnding {
		o.moved.Wait()
	}
}

func (o *orderedPieces) fail(err error) {
	if err != nil && o.err == nil {
		o.err = err
	}
}

// Abort implements connect.JointTarget.
func (o *orderedPieces) Abort() error {
	o.mu.Lock()
	o.waitForEnds(0)
	o.mu.Unlock()
	return o.begunPieces.Abort()
}

// Task implements connect.JointTarget.
func (o *orderedPieces) Task(task int) (connect.TaskTarget, error) {
	r, err := o.rows()
	if err != nil {
		return nil, err
	}
	return &orderedTask{rowEncoder: r, o: o, task: task, split: -1}, nil
}

// Commit implements connect.JointTarget.
func (o *orderedPieces) Commit() error {
	o.mu.Lock()
	left := len(o.pending) + len(o.reached)
	err := o.err
	o.mu.Unlock()
	if err == nil && left > 0 {
		err = errkind.Internal.Errorf("internal: cannot commit a file with %d unfinished pieces or tasks", left)
	}
	if err != nil {
		return err
	}
	return o.commit()
}

// An orderedTask is one task's writer for an ordered file.
type orderedTask struct {
	rowEncoder
	o     *orderedPieces
	task  int
	split int // current split; -1 if it has ended
}

// Write implements connect.TaskTarget.
func (t *orderedTask) Write(cols []arrow.Array, n, split int) error {
	if t.split >= 0 && split != t.split {
		if err := t.EndSplit(t.split); err != nil {
			return err
		}
	}
	t.split = split
	return t.add(cols, n, func() error { return t.passBuffer(false) })
}

// passBuffer hands the task's buffer to the file. A short buffer is copied, so that waiting output
// uses no more memory than necessary.
func (t *orderedTask) passBuffer(splitEnded bool) error {
	text := t.buf
	if len(text) >= bufferBytes/2 {
		t.buf = t.o.buffer()
	} else {
		text = append([]byte(nil), text...)
		t.buf = t.buf[:0]
	}
	return t.o.addText(t.task, t.split, text, splitEnded)
}

// EndSplit implements connect.TaskTarget.
func (t *orderedTask) EndSplit(split int) error {
	if t.split >= 0 && t.split != split {
		if err := t.EndSplit(t.split); err != nil {
			return err
		}
	}
	t.split = split
	err := t.passBuffer(true)
	t.split = -1
	return err
}

// End implements connect.TaskTarget.
func (t *orderedTask) End() error {
	if t.split >= 0 {
		if err := t.EndSplit(t.split); err != nil {
			return err
		}
	}
	t.buf = nil
	return t.o.endTask(t.task)
}

// splitTexts is a min-heap ordered by split.
type splitTexts []*splitText

// Len implements heap.Interface.
func (r splitTexts) Len() int { return len(r) }

// Less implements heap.Interface.
func (r splitTexts) Less(i, j int) bool { return r[i].split < r[j].split }

// Swap implements heap.Interface.
func (r splitTexts) Swap(i, j int) { r[i], r[j] = r[j], r[i] }

// Push implements heap.Interface.
func (r *splitTexts) Push(x any) { *r = append(*r, x.(*splitText)) }

// Pop implements heap.Interface.
func (r *splitTexts) Pop() any {
	last := len(*r) - 1
	x := (*r)[last]
	(*r)[last] = nil
	*r = (*r)[:last]
	return x
}
