package external

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"testing/synctest"
)

// numberedBytes is a reader in which each byte is derived from its offset.
type numberedBytes struct{ at, end int64 }

func byteAt(off int64) byte { return byte(off ^ off>>8 ^ off>>16) }

func (r *numberedBytes) Read(p []byte) (int, error) {
	if r.at >= r.end {
		return 0, io.EOF
	}
	n := min(int64(len(p)), r.end-r.at)
	for i := range p[:n] {
		p[i] = byteAt(r.at + int64(i))
	}
	r.at += n
	return int(n), nil
}

func checkBytes(t *testing.T, in io.ReaderAt, off int64, length int) {
	t.Helper()
	b, want := make([]byte, length), make([]byte, length)
	_, _ = (&numberedBytes{off, off + int64(length)}).Read(want)
	if n, err := in.ReadAt(b, off); n != length || err != nil && !errors.Is(err, io.EOF) || !bytes.Equal(b, want) {
		t.Errorf("from %d on: %d of %d bytes, or others, %v", off, n, length, err)
	}
}

// TestKeptPieces reads a file larger than maxKept. It checks that a sequential read requests each
// chunk once and that memory use is bounded.
func TestKeptPieces(t *testing.T) {
	const size = maxKept + 20*chunkBytes
	var requests atomic.Int64
	f := &File{Size: size, Ranges: true, Fetch: func(_ context.Context, off, end int64) (io.ReadCloser, error) {
		requests.Add(1)
		return io.NopCloser(io.LimitReader(zeros{}, end-off)), nil
	}}
	in := NewInput(t.Context(), f, "a", nil, func(err error) error { return err }).(*rangedInput)
	defer in.Close()
	in.Prefetch(0, size)
	most := int64(0)
	for off := int64(0); off < size; off += chunkBytes {
		if n, err := in.ReadAt(make([]byte, 10), off); n != 10 || err != nil {
			t.Fatal(n, err)
		}
		in.mu.Lock()
		most = max(most, in.kept)
		in.mu.Unlock()
	}
	if n := requests.Load(); n != size/chunkBytes || most > maxKept {
		t.Errorf("%d requests for %d pieces, %d MB are kept", n, size/chunkBytes, most>>20)
	}
	if n, err := in.ReadAt(make([]byte, 10), 0); n != 10 || err != nil || requests.Load() == size/chunkBytes {
		t.Errorf("the first piece, which was dropped: %d bytes, %v", n, err)
	}
}

type zeros struct{}

func (zeros) Read(p []byte) (int, error) { return len(p), nil }

// TestBrokenAnswers reads at random offsets while responses fail or are truncated, with and without
// range support.
func TestBrokenAnswers(t *testing.T) {
	for seed := range uint64(60) {
		synctest.Test(t, func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 2))
			size, ranges := r.Int64N(300_000), seed%3 > 0
			f := &File{Size: size, Ranges: ranges, Version: "one"}
			if ranges {
				f.Head = make([]byte, min(size, HeadBytes))
				_, _ = (&numberedBytes{0, size}).Read(f.Head)
			} else if r.IntN(2) == 0 {
				f.Size = -1
			}
			faults := 0
			f.Fetch = func(_ context.Context, off, end int64) (io.ReadCloser, error) {
				if end < 0 {
					end = size
				}
				switch faults++; {
				case faults > 6 || r.IntN(2) == 0:
				case r.IntN(2) == 0:
					return nil, &TemporaryError{Err: errors.New("busy")}
				case f.Size >= 0: // a truncated response can be detected only if the size is known
					end = off + r.Int64N(end-off+1)
				}
				return io.NopCloser(&numberedBytes{off, end}), nil
			}
			in := NewInput(t.Context(), f, "a", NewCache(), func(err error) error {
				return fmt.Errorf("told: %w", err)
			})
			if !ranges {
				for off := int64(0); off < size; off += 5000 {
					checkBytes(t, in, off, int(min(5000, size-off)))
					in.Forget(off)
				}
			} else {
				if p := in.(*rangedInput); r.IntN(2) == 0 {
					p.Prefetch(r.Int64N(size+1), size)
				}
				for range 10 {
					off := r.Int64N(size + 1)
					checkBytes(t, in, off, int(r.Int64N(size-off+1)))
				}
			}
			if err := in.Close(); err != nil {
				t.Error(err)
			}
		})
	}
}

// TestLastingFaults checks that permanent errors are not retried and that retries are limited. It
// also checks that a download is not resumed if the file has no version.
func TestLastingFaults(t *testing.T) {
	errLost := errors.New("lost")
	for name, c := range map[string]struct {
		err    error
		within bool // the response is truncated mid-file
		calls  int
	}{
		"refused": {errLost, false, 1}, "busy for ever": {&TemporaryError{Err: errLost}, false, maxAttempts},
		"no version": {errLost, true, 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			calls := 0
			f := &File{Size: 100, Fetch: func(context.Context, int64, int64) (io.ReadCloser, error) {
				if calls++; c.within {
					return io.NopCloser(&numberedBytes{0, 50}), nil
				}
				return nil, c.err
			}}
			in := NewInput(t.Context(), f, "a", nil, func(err error) error { return fmt.Errorf("told: %w", err) })
			n, err := in.ReadAt(make([]byte, 100), 0)
			if err == nil || errors.Is(err, errLost) == c.within || err.Error()[:5] != "told:" || calls != c.calls ||
				c.within && n != 50 {
				t.Errorf("%s: %d bytes, %v, after %d calls", name, n, err, calls)
			}
			_ = in.Close()
		})
	}
}

// TestSilentAnswers checks that empty responses are retried a limited number of times, and that a
// response with at least one byte counts as progress.
func TestSilentAnswers(t *testing.T) {
	for _, steps := range []int{0, 3, 2 * maxAttempts} {
		synctest.Test(t, func(t *testing.T) {
			calls := 0
			f := &File{Size: 100, Ranges: true, Fetch: func(_ context.Context, off, end int64) (io.ReadCloser, error) {
				if calls++; calls > steps {
					end = off
				}
				return io.NopCloser(&numberedBytes{off, min(end, off+1)}), nil
			}}
			in := NewInput(t.Context(), f, "a", nil, func(err error) error { return err })
			if n, err := in.ReadAt(make([]byte, 100), 0); n != 0 || !errors.Is(err, io.ErrUnexpectedEOF) ||
				calls != steps+maxAttempts {
				t.Errorf("%d steps: %d bytes, %v, after %d calls", steps, n, err, calls)
			}
			if err := in.Close(); err != nil {
				t.Error(err)
			}
		})
	}
}

// TestDownload checks that downloading from a server without range support leaves no temporary
// files.
func TestDownload(t *testing.T) {
	folder := t.TempDir()
	t.Setenv("TMPDIR", folder)
	errLost := errors.New("lost")
	for _, length := range []int64{0, 1, 300_000, -1} {
		f := &File{Size: length, Fetch: func(context.Context, int64, int64) (io.ReadCloser, error) {
			if length < 0 {
				return nil, errLost
			}
			return io.NopCloser(&numberedBytes{0, length}), nil
		}}
		in, err := NewInput(t.Context(), f, "a", nil, func(err error) error { return err }).(*streamInput).Download()
		if length < 0 {
			if !errors.Is(err, errLost) {
				t.Errorf("a file that is lost: %v", err)
			}
		} else if err != nil || in.Size() != length {
			t.Fatalf("%d bytes: %v", length, err)
		} else {
			checkBytes(t, in, length/2, int(length-length/2))
			checkBytes(t, in, 0, int(length))
			if err := in.Close(); err != nil {
				t.Error(err)
			}
		}
		if left, err := os.ReadDir(folder); len(left) > 0 || err != nil {
			t.Errorf("%d bytes: %v is left, %v", length, left, err)
		}
	}
}

// TestResumedStream reads a file of unknown size. The first response is truncated after the file's
// first bytes, and the second is truncated while the reader skips the bytes it already has.
func TestResumedStream(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const size = 100
		broken := func(from, to int64) io.ReadCloser {
			return io.NopCloser(io.MultiReader(&numberedBytes{from, to}, iotest.ErrReader(io.ErrUnexpectedEOF)))
		}
		answers := []io.ReadCloser{io.NopCloser(&numberedBytes{0, 20}), io.NopCloser(&numberedBytes{0, size})}
		head, _ := io.ReadAll(&numberedBytes{0, 30})
		f := &File{Size: -1, Version: "one", Fetch: func(context.Context, int64, int64) (io.ReadCloser, error) {
			next := answers[0]
			answers = answers[1:]
			return next, nil
		}}
		got, err := io.ReadAll(iotest.OneByteReader(&bodyReader{
			ctx: t.Context(), file: f, head: head, body: broken(30, 50),
		}))
		if want, _ := io.ReadAll(&numberedBytes{0, size}); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%v, %v", got, err)
		}
	})
}

// TestRangesWithoutSize checks that a file of unknown size is read sequentially even if the server
// supports ranges.
func TestRangesWithoutSize(t *testing.T) {
	in := NewInput(t.Context(), &File{
		Size: -1, Ranges: true, Rest: io.NopCloser(&numberedBytes{0, 100}),
	}, "a", nil, func(err error) error { return err })
	defer in.Close()
	checkBytes(t, in, 0, 100)
}

func TestDownloadWithoutFolder(t *testing.T) {
	in := NewInput(t.Context(), &File{Size: -1, Rest: io.NopCloser(&numberedBytes{0, 100})}, "a", nil,
		func(err error) error { return err })
	defer in.Close()
	missing := filepath.Join(t.TempDir(), "missing")
	t.Setenv("TMPDIR", missing)
	t.Setenv("TMP", missing)
	if _, err := in.(*streamInput).Download(); !errors.Is(err, fs.ErrNotExist) {
		t.Error(err)
	}
}
