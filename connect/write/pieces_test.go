package write

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/internal/race"
)

// numbers encodes a column of integers. The length of each row depends on its value.
type numbers struct{}

func (numbers) Header(dst []byte) []byte { return append(dst, "head\n"...) }
func (numbers) Row(cols []arrow.Array) (func([]byte, int) ([]byte, error), error) {
	c := cols[0].(*array.Int64)
	return func(dst []byte, i int) ([]byte, error) { return appendRow(dst, c.Value(i)), nil }, nil
}

const dots = "........................................................................................................................................................................................................"

func appendRow(dst []byte, n int64) []byte {
	return append(append(strconv.AppendInt(dst, n, 10), dots[:n*7%int64(len(dots))]...), '\n')
}

// disk holds the pieces of a file in memory.
type disk struct {
	mu     sync.Mutex
	pieces []*memoryPiece
	room   int // capacity in bytes; writes beyond it fail
	commit int // 1-based index of the commit that fails; 0 for none
}

type memoryPiece struct {
	bytes.Buffer
	d                       *disk
	place                   int64
	whole, commits, aborted int
}

func (d *disk) begin(place int64) (Piece, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	p := &memoryPiece{d: d, place: place}
	d.pieces = append(d.pieces, p)
	return p, nil
}

var errFull = errors.New("full")

func (p *memoryPiece) Write(b []byte) (int, error) {
	p.d.mu.Lock()
	defer p.d.mu.Unlock()
	if p.d.room -= len(b); p.d.room < 0 {
		return 0, errFull
	}
	return p.Buffer.Write(b)
}
func (p *memoryPiece) End() error {
	time.Sleep(time.Duration(p.Len()%300) * time.Microsecond)
	p.whole++
	return nil
}
func (p *memoryPiece) Commit() error {
	p.commits++
	if p.d.commit--; p.d.commit == 0 {
		return errFull
	}
	return nil
}
func (p *memoryPiece) Abort() error { p.aborted++; return nil }

// text returns the concatenation of all pieces.
func (d *disk) text() string {
	slices.SortStableFunc(d.pieces, func(a, b *memoryPiece) int { return int(a.place - b.place) })
	var sb strings.Builder
	for _, p := range d.pieces {
		sb.WriteString(p.String())
	}
	return sb.String()
}

// process simulates a process whose tasks write a file.
type process struct {
	all    connect.JointTarget
	tasks  []int
	mu     sync.Mutex
	splits []int // splits assigned to the process but not yet started
}

// source assigns runs of consecutive splits to processes.
type source struct {
	mu    sync.Mutex
	next  int
	rows  [][]int64 // indexed by split
	atOne int
}

func (p *process) take(s *source) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.splits) == 0 {
		s.mu.Lock()
		for range s.atOne {
			if s.next < len(s.rows) {
				p.splits = append(p.splits, s.next)
				s.next++
			}
		}
		s.mu.Unlock()
	}
	if len(p.splits) == 0 {
		return -1
	}
	at := p.splits[0]
	p.splits = p.splits[1:]
	return at
}

func (p *process) run(t *testing.T, s *source, task int, r *rand.Rand) error {
	share, err := p.all.Task(task)
	if err != nil {
		return err
	}
	for {
		split := p.take(s)
		if split < 0 {
			return share.End()
		}
		for rows := range slices.Chunk(s.rows[split], 1+r.IntN(2000)) {
			b := array.NewInt64Builder(memory.DefaultAllocator)
			b.AppendValues(rows, nil)
			a := b.NewArray()
			b.Release()
			err := share.Write([]arrow.Array{a}, len(rows), split)
			a.Release()
			if err != nil {
				return err
			}
			if r.IntN(20) == 0 { // let other tasks overtake this one
				for range r.IntN(5) {
					s.mu.Lock()
					s.mu.Unlock() //nolint:staticcheck // yield to other tasks
				}
			}
		}
		if err := share.EndSplit(split); err != nil {
			return err
		}
	}
}

// write writes a file from several processes and returns their tasks' errors.
func write(t *testing.T, d *disk, sharing connect.Sharing, s *source, processes, tasks, most int, seed uint64) error {
	t.Helper()
	var list []*process
	for i := range processes {
		p := &process{}
		for k := i; k < tasks; k += processes {
			p.tasks = append(p.tasks, k)
		}
		cfg := Pieces{Encoder: func() (Encoder, error) { return numbers{}, nil }, Begin: d.begin}
		if i == 0 {
			cfg.First, _ = d.begin(-1)
			if _, err := cfg.First.Write(numbers{}.Header(nil)); err != nil {
				return err
			}
		}
		p.all = NewJoint(cfg, sharing, p.tasks)
		if o, ok := p.all.(*orderedPieces); ok {
			o.maxHeld = most
		}
		list = append(list, p)
	}
	var work sync.WaitGroup
	var mu sync.Mutex
	var errs []error
	for _, p := range list {
		for _, task := range p.tasks {
			work.Go(func() {
				if err := p.run(t, s, task, rand.New(rand.NewPCG(seed, uint64(task)))); err != nil {
					mu.Lock()
					defer mu.Unlock()
					errs = append(errs, err)
				}
			})
		}
	}
	work.Wait()
	if len(errs) > 0 {
		for _, p := range list {
			errs = append(errs, p.all.Abort())
		}
		return errors.Join(errs...)
	}
	for _, p := range list {
		if o, ok := p.all.(*orderedPieces); ok && o.held != 0 {
			t.Errorf("%d bytes are said to wait when all is written", o.held)
		}
		if err := p.all.Commit(); err != nil {
			return err
		}
		if err := p.all.Abort(); err != nil {
			return err
		}
	}
	return nil
}

func sourceOf(r *rand.Rand, splits, most int) (*source, string) {
	s := &source{atOne: 1 + r.IntN(16)}
	want := []byte("head\n")
	n := int64(0)
	for range splits {
		var rows []int64
		for range r.IntN(most) * r.IntN(2) {
			rows = append(rows, n)
			want = appendRow(want, n)
			n++
		}
		s.rows = append(s.rows, rows)
	}
	return s, string(want)
}

// seeds returns the number of random files to try. It is lower under the race detector, which makes
// copying slow.
func seeds(n uint64) uint64 {
	if race.Enabled {
		return n / 5
	}
	return n
}

// TestPiecesInOrder checks that rows stay in order for any assignment of splits to tasks and
// processes, and any buffer limit.
func TestPiecesInOrder(t *testing.T) {
	for seed := range seeds(40) {
		r := rand.New(rand.NewPCG(seed, 1))
		s, want := sourceOf(r, r.IntN(60), 1+r.IntN(6000))
		d := &disk{room: 1 << 30}
		processes := 1 + r.IntN(3)
		if err := write(t, d, connect.BySplit, s, processes, processes+r.IntN(5),
			[]int{0, 100_000, maxWaitingText}[r.IntN(3)], seed); err != nil {
			t.Fatal(err)
		}
		if got := d.text(); got != want {
			t.Fatalf("seed %d: %d bytes in %d pieces are not the %d in order", seed, len(got), len(d.pieces), len(want))
		}
		for _, p := range d.pieces {
			if p.commits != 1 || p.aborted != 0 || p.whole > 1 || p.whole == 0 && p.place >= 0 || p.Len() == 0 {
				t.Errorf("seed %d: piece %d of %d bytes was ended %d, committed %d, aborted %d times",
					seed, p.place, p.Len(), p.whole, p.commits, p.aborted)
			}
		}
	}
}

// TestOnePiece checks that a single process writes only one piece as long as none of its tasks
// falls far behind.
func TestOnePiece(t *testing.T) {
	s, want := sourceOf(rand.New(rand.NewPCG(1, 1)), 200, 2000)
	d := &disk{room: 1 << 30}
	if err := write(t, d, connect.BySplit, s, 1, 4, maxWaitingText, 1); err != nil {
		t.Fatal(err)
	}
	if len(d.pieces) != 1 || d.text() != want {
		t.Errorf("%d pieces", len(d.pieces))
	}
}

// TestPiecesBehindSlowTask checks that the number of open pieces stays bounded while one task is
// stalled.
func TestPiecesBehindSlowTask(t *testing.T) {
	d := &disk{room: 1 << 30}
	all := NewJoint(Pieces{
		Encoder: func() (Encoder, error) { return numbers{}, nil }, Begin: d.begin,
	}, connect.BySplit, []int{0, 1})
	o := all.(*orderedPieces)
	o.maxHeld = 1000
	open := func() (n int) {
		for _, p := range d.pieces {
			n += 1 - p.whole
		}
		return n
	}
	want := ""
	for i := range 500 { // every second split belongs to another process
		text := fmt.Sprint(2*i, strings.Repeat("x", 100), "\n")
		if want += text; i == 0 {
			continue
		}
		if err := o.addText(1, 2*i, []byte(text), true); err != nil {
			t.Fatal(err)
		}
	}
	o.mu.Lock()
	o.waitForEnds(0)
	if n := open(); n > maxGrowingPieces+1 {
		t.Errorf("%d pieces are open", n)
	}
	o.mu.Unlock()
	if err := errors.Join(o.addText(0, 0, []byte(want[:102]), true), o.endTask(1), o.endTask(0),
		o.Commit()); err != nil {
		t.Fatal(err)
	}
	if d.text() != want || open() > 0 {
		t.Errorf("%d bytes, want %d, %d open", len(d.text()), len(want), open())
	}
}

// TestLongRowsLetGo checks that oversized buffers are not reused.
func TestLongRowsLetGo(t *testing.T) {
	d := &disk{room: 1 << 30}
	all := NewJoint(Pieces{
		Encoder: func() (Encoder, error) { return numbers{}, nil }, Begin: d.begin,
	}, connect.BySplit, []int{0})
	o := all.(*orderedPieces)
	if err := errors.Join(o.addText(0, 0, make([]byte, 8<<20), true),
		o.addText(0, 1, make([]byte, bufferBytes), true)); err != nil {
		t.Fatal(err)
	}
	if len(o.spare) != 1 || cap(o.spare[0]) != bufferBytes {
		t.Errorf("%d buffers are kept", len(o.spare))
	}
}

// TestFewPieces checks that a process writes one piece for each range of consecutive splits, not
// one per split.
func TestFewPieces(t *testing.T) {
	s, want := sourceOf(rand.New(rand.NewPCG(1, 1)), 480, 2000)
	s.atOne = 16
	d := &disk{room: 1 << 30}
	if err := write(t, d, connect.BySplit, s, 3, 6, maxWaitingText, 1); err != nil {
		t.Fatal(err)
	}
	if len(d.pieces) > 31 || d.text() != want {
		t.Errorf("%d pieces", len(d.pieces))
	}
}

// TestPiecesWithoutOrder checks that every row is written once, with at most one small piece per
// process.
func TestPiecesWithoutOrder(t *testing.T) {
	for seed := range seeds(20) {
		r := rand.New(rand.NewPCG(seed, 2))
		s, want := sourceOf(r, r.IntN(50), 1+r.IntN(6000))
		d := &disk{room: 1 << 30}
		processes := 1 + r.IntN(3)
		if err := write(t, d, connect.ByTask, s, processes, processes+r.IntN(5), 0, seed); err != nil {
			t.Fatal(err)
		}
		small := 0
		for _, p := range d.pieces {
			if p.Len() < bufferBytes {
				small++
			}
		}
		got := d.text()
		if !strings.HasPrefix(got, "head\n") || sorted(got) != sorted(want) || small > processes {
			t.Errorf("seed %d: %d of %d pieces are small, %d bytes of %d",
				seed, small, len(d.pieces), len(got), len(want))
		}
	}
}

func sorted(text string) string {
	lines := strings.Split(text, "\n")
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

// TestPiecesThatFail checks that a full disk stops all tasks and aborts all pieces.
func TestPiecesThatFail(t *testing.T) {
	for _, how := range []connect.Sharing{connect.BySplit, connect.ByTask} {
		for seed := range seeds(10) {
			s, want := sourceOf(rand.New(rand.NewPCG(seed, 3)), 60, 6000)
			d := &disk{room: len(want) / 2}
			if err := write(t, d, how, s, 2, 5, 100_000, seed); !errors.Is(err, errFull) {
				t.Fatalf("%s: %v", how, err)
			}
			for _, p := range d.pieces {
				if p.commits > 0 || p.aborted != 1 {
					t.Errorf("%s: piece %d was committed %d, aborted %d times", how, p.place, p.commits, p.aborted)
				}
			}
		}
	}
}

// TestPiecesNotHandedOver checks that the file's commit fails if any piece fails to commit.
func TestPiecesNotHandedOver(t *testing.T) {
	for commit := 1; commit <= 2; commit++ {
		s, _ := sourceOf(rand.New(rand.NewPCG(1, 3)), 60, 6000)
		if err := write(t, &disk{room: 1 << 30, commit: commit}, connect.ByTask, s, 1, 2, 100_000,
			1); !errors.Is(err, errFull) {
			t.Errorf("commit %d fails: %v", commit, err)
		}
	}
}

// TestPiecesOutOfOrder checks that a task that writes splits out of order gets an error.
func TestPiecesOutOfOrder(t *testing.T) {
	for _, splits := range [][]int{{-1}, {3, 2}, {3, -1}} {
		d := &disk{room: 1 << 30}
		all := NewJoint(Pieces{
			Encoder: func() (Encoder, error) { return numbers{}, nil }, Begin: d.begin,
		}, connect.BySplit, []int{1})
		share, err := all.Task(1)
		for _, split := range splits {
			if err == nil {
				err = share.EndSplit(split)
			}
		}
		if err == nil || !strings.Contains(err.Error(), "out of order") {
			t.Errorf("%v: %v", splits, err)
		}
		if err := all.Commit(); err == nil {
			t.Error("it was committed")
		}
	}
}

// TestSplitOfTwoTasks checks that it is an error for two tasks to write the same split, since their
// order would be undefined.
func TestSplitOfTwoTasks(t *testing.T) {
	d := &disk{room: 1 << 30}
	all := NewJoint(Pieces{
		Encoder: func() (Encoder, error) { return numbers{}, nil }, Begin: d.begin,
	}, connect.BySplit, []int{1, 2, 3})
	var err error
	for task := 1; task <= 2 && err == nil; task++ {
		var share connect.TaskTarget
		if share, err = all.Task(task); err == nil {
			err = share.EndSplit(5)
		}
	}
	if err := errors.Join(err, all.Abort()); err == nil || !strings.Contains(err.Error(), "out of order") {
		t.Error(err)
	}
}
