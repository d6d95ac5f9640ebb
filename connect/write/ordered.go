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

// maxWaitingText is how many bytes of text wait, of all tasks here, for what comes
// before them; of more than that some begin a piece of their own.
const maxWaitingText = 16 << 20

// orderedPieces puts the text of this process's tasks, split by split, into pieces
// that are as long as they can be: a piece goes on with the split behind its
// last one, whichever task has that. A split that another process has ends it.
//
// No task waits for another: which one is late only says how many pieces there
// are. What a piece holds is in order whatever happens.
type orderedPieces struct {
	*begunPieces
	most int // maxWaitingText

	mu      sync.Mutex
	moved   sync.Cond
	reached map[int]int        // of each task that goes on: what it has of the splits before is here
	pending map[int]*splitText // by split
	loose   splitTexts         // those that no piece goes on with, and some that one has by now
	growing map[int]*piece     // by the split that it goes on with
	over    []*piece           // to be ended
	held    int                // bytes of texts
	busy    int                // pieces that are being written
	ending  int                // pieces that are being ended
	spare   [][]byte           // buffers
	err     error              // what failed first
}

// splitText is the text of a split that was not written yet.
type splitText struct {
	split, task int
	texts       [][]byte
	ended       bool
}

// isReady reports that there is something to do about it.
func (r *splitText) isReady() bool { return len(r.texts) > 0 || r.ended }

// piece is one that grows.
type piece struct {
	out  Piece // nil: nothing was written yet
	from int   // its first split
	busy bool
}

func newOrdered(m *begunPieces, tasks []int) *orderedPieces {
	o := &orderedPieces{begunPieces: m, most: maxWaitingText, reached: map[int]int{}, pending: map[int]*splitText{}, growing: map[int]*piece{}}
	o.moved.L = &o.mu
	for _, t := range tasks {
		o.reached[t] = 0
	}
	return o
}

// addText takes text of a split, with its end if that has come. The buffer is not the task's any more.
func (o *orderedPieces) addText(task, split int, text []byte, splitEnded bool) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	r := o.pending[split]
	if at, ok := o.reached[task]; o.err == nil && (!ok || split < at || r != nil && r.task != task) {
		o.err = errkind.Internal.Errorf("internal: task %d writes rows of split %d out of order", task, split)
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
	for o.err == nil && o.held > o.most && o.busy > 0 { // for a disk
		o.moved.Wait()
		o.writeNext()
	}
	o.endIdlePieces()
	return o.err
}

// endTask notes that a task has no more rows.
func (o *orderedPieces) endTask(task int) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	delete(o.reached, task)
	o.writeNext()
	o.endIdlePieces()
	return o.err
}

// buffer gives a task a buffer to fill.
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

// writeNext writes the text that is next in order. It is called with the lock, and lets go of it while it writes.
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
			if cap(t) >= bufferBytes && cap(t) <= 4*bufferBytes && len(o.spare) < len(o.reached) { // not of a row that was long
				o.spare = append(o.spare, t)
			}
		}
		o.fail(err)
		if ended {
			delete(o.pending, r.split)
			delete(o.growing, r.split)
			if o.growing[r.split+1] == nil {
				o.growing[r.split+1] = p
			} else { // there too much had waited for this one
				o.over = append(o.over, p)
			}
		}
		o.moved.Broadcast()
	}
}

// nextToWrite finds a text to write, and the piece that goes on with it. A text begins a
// piece if no piece will come to it, or if too much waits.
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
		if !r.isReady() || !alone && (o.held <= o.most || o.busy > 0) {
			return nil, nil
		}
		heap.Pop(&o.loose)
		p := &piece{from: r.split}
		o.growing[r.split] = p
		return r, p
	}
	return nil, nil
}

// lowestOpenSplit is a split before which no task has anything more.
func (o *orderedPieces) lowestOpenSplit() int {
	least := math.MaxInt
	for _, at := range o.reached {
		least = min(least, at)
	}
	return least
}

// write appends texts to a piece, which begins where its first split has any.
func (o *orderedPieces) write(p *piece, texts [][]byte) (err error) {
	if p.out == nil && len(texts) > 0 {
		if p.from == 0 && o.First != nil {
			p.out = o.First // nothing comes between the header and the first split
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

// maxEndingPieces is how many pieces of a process may be on their way to becoming
// durable, which takes the time of a disk or more, while others are written.
// More would only share that disk, and each would take longer than its writer
// may wait for.
const maxEndingPieces = 1

// maxGrowingPieces is how many pieces stay open for rows that a slow task may
// have for them. Each takes memory, and streams to servers.
const maxGrowingPieces = 32

// endIdlePieces ends pieces that nothing more comes to, in the background, and the
// first ones where too many wait for more. After the last task it waits for all
// ends.
func (o *orderedPieces) endIdlePieces() {
	low := o.lowestOpenSplit()
	for _, at := range slices.Sorted(maps.Keys(o.growing)) {
		if at >= low && len(o.growing) <= maxGrowingPieces {
			break
		}
		if p := o.growing[at]; o.pending[at] == nil && !p.busy {
			delete(o.growing, at)
			o.over = append(o.over, p)
		}
	}
	for o.err == nil && len(o.over) > 0 {
		p := o.over[0]
		if o.over = o.over[1:]; p.out == nil {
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

// waitForEnds waits until no more than so many pieces are ending.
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
		err = errkind.Internal.Errorf("internal: a file of which %d pieces or tasks are left", left)
	}
	if err != nil {
		return err
	}
	return o.commit()
}

// orderedTask is the share of a task.
type orderedTask struct {
	rowEncoder
	o     *orderedPieces
	task  int
	split int // whose rows were the last; -1: it has ended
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

// passBuffer copies a short text, so that waiting text takes no more memory than it needs.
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

// splitTexts is a heap: the one of the lowest split comes first.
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
