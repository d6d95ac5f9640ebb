package progress

import (
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"github.com/rainsql/rainsql/internal/human"
)

// A Transfer is a progress line that counts bytes. A nil Transfer shows nothing. Add is safe for
// concurrent use.
type Transfer struct {
	*Line
	what  string
	begin time.Time
	total atomic.Int64 // -1 if unknown
	done  atomic.Int64
}

// Start shows a progress line on w until Close is called. The total argument is the expected number
// of bytes, or -1 if it is unknown.
func Start(w io.Writer, what string, total int64) *Transfer {
	t := &Transfer{what: what, begin: time.Now()}
	t.total.Store(total)
	t.Line = Show(w, Options{}, func(int) string { return t.text(time.Since(t.begin)) })
	return t
}

// text returns the progress line for the given elapsed time.
func (t *Transfer) text(elapsed time.Duration) string {
	done, total := t.done.Load(), t.total.Load()
	rate := human.Bytes(int64(float64(done)/max(elapsed.Seconds(), 1e-3))) + "/s"
	switch {
	case total > 0:
		return fmt.Sprintf("%s: %3d%%  %s of %s  %s",
			t.what, min(100*done/total, 100), human.Bytes(done), human.Bytes(total), rate)
	default:
		return fmt.Sprintf("%s: %s  %s", t.what, human.Bytes(done), rate)
	}
}

// Add records n more transferred bytes.
func (t *Transfer) Add(n int64) {
	if t != nil {
		t.done.Add(n)
	}
}

// Set sets the transferred and total byte counts.
func (t *Transfer) Set(done, total int64) {
	if t != nil {
		t.done.Store(done)
		t.total.Store(total)
	}
}

// Close erases the line. It is idempotent.
func (t *Transfer) Close() {
	if t != nil {
		t.Line.Close()
	}
}

// Reader returns a reader that adds the bytes read from r to t.
func (t *Transfer) Reader(r io.Reader) io.Reader {
	if t == nil {
		return r
	}
	return counted{r, t}
}

type counted struct {
	r io.Reader
	t *Transfer
}

func (c counted) Read(p []byte) (int, error) {
	n, err := c.r.Read(p)
	c.t.Add(int64(n))
	return n, err
}
