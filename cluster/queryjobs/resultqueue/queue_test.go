package resultqueue

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

var limits = Limits{Memory: 100, Disk: 1000, TotalDisk: 1500, StallDelay: time.Second}

func frameOf(n, size int) Frame {
	return Frame{Data: bytes.Repeat([]byte{byte(n)}, size), Rows: int64(n)}
}

// TestStoppedReader checks that unread rows fill the memory buffer first and are spilled to disk
// after a delay. Once the disk limit is reached too, Put must block and report that it is blocked.
func TestStoppedReader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		space := NewSpace(limits)
		var blocked []bool
		q := New(space, func(is bool) { blocked = append(blocked, is) })
		began, put := time.Now(), 0
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		for q.Put(ctx, frameOf(put, 10)) == nil {
			if put++; put <= 10 && time.Since(began) != 0 {
				t.Error("memory is full too soon")
			}
		}
		if put != 110 || space.Used() != 1000 || time.Since(began) != time.Minute {
			t.Errorf("%d frames, %d bytes on disk after %v", put, space.Used(), time.Since(began))
		}
		if len(blocked) != 4 || !blocked[0] || blocked[1] || !blocked[2] || blocked[3] {
			t.Error("blocked:", blocked)
		}
		q.End()
		for n := range put {
			if f, err := q.Take(t.Context()); err != nil || !bytes.Equal(f.Data, frameOf(n, 10).Data) ||
				f.Rows != int64(n) {
				t.Fatal(n, f, err)
			}
		}
		if _, err := q.Take(t.Context()); !errors.Is(err, io.EOF) || space.Used() != 0 {
			t.Error(err, space.Used())
		}
		if err := q.Close(); err != nil {
			t.Error(err)
		}
	})
}

// TestSteadyReader checks that a slow client that keeps reading never causes a spill.
func TestSteadyReader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		space := NewSpace(limits)
		q := New(space, func(bool) {})
		go func() {
			for n := range 200 {
				if err := q.Put(t.Context(), frameOf(n, 40)); err != nil {
					t.Error(err)
				}
			}
			q.End()
		}()
		for n := 0; ; n++ {
			time.Sleep(900 * time.Millisecond)
			f, err := q.Take(t.Context())
			if errors.Is(err, io.EOF) && n == 200 {
				break
			}
			if err != nil || f.Rows != int64(n) || space.Used() != 0 {
				t.Fatal(n, f.Rows, err, space.Used())
			}
		}
		if err := q.Close(); err != nil {
			t.Error(err)
		}
	})
}

// TestSharedDisk checks that queues share the disk budget and can reuse space that another queue
// has released.
func TestSharedDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		space := NewSpace(limits)
		fill := func() (*Queue, int) {
			q, n := New(space, func(bool) {}), 0
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
			defer cancel()
			for q.Put(ctx, frameOf(n, 50)) == nil {
				n++
			}
			return q, n
		}
		first, a := fill()
		second, b := fill()
		if a != 2+20 || b != 2+10 {
			t.Error(a, b)
		}
		if err := first.Close(); err != nil {
			t.Error(err)
		}
		if err := first.Put(t.Context(), frameOf(1, 1)); !errors.Is(err, errClosed) {
			t.Error(err)
		}
		third, c := fill()
		if c != 2+20 {
			t.Error(c)
		}
		if err := errors.Join(second.Close(), third.Close()); err != nil || space.Used() != 0 {
			t.Error(err, space.Used())
		}
	})
}

// TestOrder checks that frames arrive intact and in order regardless of how fast the producer and
// the consumer run. Some of the frames are larger than the memory limit.
func TestOrder(t *testing.T) {
	for seed := range uint64(50) {
		synctest.Test(t, func(t *testing.T) {
			q := New(NewSpace(limits), func(bool) {})
			pace := func(seed uint64) func() {
				rnd := rand.New(rand.NewPCG(seed, 1))
				return func() {
					if rnd.IntN(3) == 0 {
						time.Sleep(time.Duration(rnd.IntN(1500)) * time.Millisecond)
					}
				}
			}
			go func() {
				rnd, wait := rand.New(rand.NewPCG(seed, 2)), pace(2*seed)
				for n := range 100 {
					if err := q.Put(t.Context(), frameOf(n, 1+rnd.IntN(150))); err != nil {
						t.Error(err)
					}
					wait()
				}
				q.End()
			}()
			wait := pace(2*seed + 1)
			for n := range 100 {
				f, err := q.Take(t.Context())
				if err != nil || f.Rows != int64(n) || len(f.Data) == 0 ||
					!bytes.Equal(f.Data, frameOf(n, len(f.Data)).Data) {
					t.Fatal(n, f, err)
				}
				wait()
			}
			if _, err := q.Take(t.Context()); !errors.Is(err, io.EOF) {
				t.Error(err)
			}
			if err := q.Close(); err != nil {
				t.Error(err)
			}
		})
	}
}

// TestFailedDisk checks that if the temporary file cannot be created or written, the query waits
// for the client and loses no rows. A failure to read the file must be reported as an error.
func TestFailedDisk(t *testing.T) {
	for name, fail := range map[string]func(t *testing.T, q *Queue){
		"made":    func(t *testing.T, _ *Queue) { t.Setenv("TMPDIR", t.TempDir()+"/missing") },
		"written": func(t *testing.T, q *Queue) { q.file = closedFile(t) },
	} {
		t.Run(name, func(t *testing.T) {
			space := NewSpace(Limits{Memory: 100, Disk: 1000, TotalDisk: 1500})
			q := New(space, func(bool) {})
			fail(t, q)
			put := func(n int) error {
				ctx, cancel := context.WithTimeout(t.Context(), 5*time.Millisecond)
				defer cancel()
				return q.Put(ctx, frameOf(n, 100))
			}
			if first, second := put(1), put(2); first != nil || !errors.Is(second, context.DeadlineExceeded) ||
				space.Used() != 0 {
				t.Errorf("%v, %v, %d bytes on disk", first, second, space.Used())
			}
			if f, err := q.Take(t.Context()); err != nil || f.Rows != 1 {
				t.Errorf("%v, %v", f.Rows, err)
			}
			if err := put(3); err != nil {
				t.Errorf("there is room again: %v", err)
			}
			_ = q.Close()
		})
	}
	q := New(NewSpace(Limits{Memory: 100, Disk: 1000, TotalDisk: 1500}), func(bool) {})
	for n := range 2 {
		if err := q.Put(t.Context(), frameOf(n, 100)); err != nil {
			t.Fatal(err)
		}
	}
	_ = q.file.Close()
	if f, err := q.Take(t.Context()); err != nil || f.Rows != 0 {
		t.Errorf("from memory: %v, %v", f.Rows, err)
	}
	if _, err := q.Take(t.Context()); err == nil ||
		!strings.HasPrefix(err.Error(), "reading result rows from a temporary file: ") {
		t.Errorf("from a file that is closed: %v", err)
	}
}

func closedFile(t *testing.T) *os.File {
	t.Helper()
	f, err := os.Create(filepath.Join(t.TempDir(), "closed"))
	if err == nil {
		err = f.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// TestBehindDisk checks that once rows are on disk, later rows are spilled immediately, even if the
// client has resumed reading.
func TestBehindDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		space := NewSpace(limits)
		q := New(space, func(bool) {})
		for n, used := range []int64{0, 100, 200, 300} {
			if n == 3 {
				if _, err := q.Take(t.Context()); err != nil {
					t.Fatal(err)
				}
			}
			if err := q.Put(t.Context(), frameOf(n, 100)); err != nil || space.Used() != used {
				t.Errorf("%v, %d bytes on disk, not %d", err, space.Used(), used)
			}
		}
		if took := time.Since(q.taken); took != 0 {
			t.Errorf("the last waited for %v", took)
		}
		if err := q.Close(); err != nil {
			t.Error(err)
		}
	})
}
