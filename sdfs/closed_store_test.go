package sdfs

import (
	"context"
	"errors"
	"io"
	"maps"
	"reflect"
	"slices"
	"testing"

	"github.com/rainsql/rainsql/sdfs/namespace"
	"github.com/rainsql/rainsql/test/disks"
)

// TestClosedStore checks that every method of a closed store, and of its files and writers, returns
// ErrClosed. A copy in progress is canceled instead.
func TestClosedStore(t *testing.T) {
	s, _ := smallStore(t, disks.New())
	f, err := s.OpenFile(t.Context(), "small")
	if err != nil {
		t.Fatal(err)
	}
	w, err := s.Create(t.Context(), "new", Replace)
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	for _, of := range []any{s.Store, s, w, f} {
		callAll(of, argumentsOf(t.Context(), s, w, "small"), func(name string, err error) {
			if !errors.Is(err, ErrClosed) && name != "CopyTo" && (of != f || name != "Close") {
				t.Errorf("%T.%s: %v", of, name, err)
			}
		})
	}
}

// argumentsOf returns an argument for each parameter type of the store's methods.
func argumentsOf(ctx context.Context, s *EmbeddedStore, w *Writer, name string) map[reflect.Type]any {
	copyOne := func(_ context.Context, to io.Writer) error {
		_, err := to.Write([]byte("x"))
		return err
	}
	return map[reflect.Type]any{
		reflect.TypeFor[context.Context](): ctx, reflect.TypeFor[*Store](): s.Store, reflect.TypeFor[*Writer](): w,
		reflect.TypeFor[string](): name,
		reflect.TypeFor[[]byte](): []byte("x"), reflect.TypeFor[[]string](): []string{name},
		reflect.TypeFor[[]Renaming]():  []Renaming{{From: "small", To: name}},
		reflect.TypeFor[[]InputFile](): []InputFile{{Name: name, Copy: copyOne}},
	}
}

// callAll calls each method that can return an error.
func callAll(of any, given map[reflect.Type]any, check func(name string, err error), except ...string) {
	v := reflect.ValueOf(of)
	for i := range v.NumMethod() {
		m := v.Method(i)
		if out := m.Type().NumOut(); out == 0 || m.Type().Out(out-1) != reflect.TypeFor[error]() ||
			slices.Contains(except, v.Type().Method(i).Name) {
			continue
		}
		args := make([]reflect.Value, m.Type().NumIn())
		for k := range args {
			in := m.Type().In(k)
			args[k] = reflect.Zero(in)
			if x, ok := given[in]; ok {
				args[k] = reflect.ValueOf(x)
			}
		}
		call := m.Call
		if m.Type().IsVariadic() {
			call = m.CallSlice
		}
		out := call(args)
		err, _ := out[len(out)-1].Interface().(error)
		check(v.Type().Method(i).Name, err)
	}
}

// TestBadNames checks that every method that takes a file name rejects invalid names without
// changing anything.
func TestBadNames(t *testing.T) {
	s, want := smallStore(t, disks.New())
	defer s.Close() //nolint:errcheck // read-only
	for _, bad := range []string{"", "/small", "a//b", "small/", "a\nb"} {
		callAll(s.Store, argumentsOf(t.Context(), s, nil, bad), func(name string, err error) {
			if !errors.Is(err, ErrName) {
				t.Errorf("%s(%q): %v", name, bad, err)
			}
			// These methods either report no match or take no file name.
		}, "Close", "List", "OpenFiles", "OpenLastGeneration", "Commit", "CombineOutputs", "CreateInFolder",
			"FinishWriters", "Restore",
			"OpenLeft", "Together", "CreatePart", "Detach") // deprecated names of the same methods
		if got, err := readAllFiles(s); err != nil || !maps.Equal(got, want) {
			t.Fatalf("%q: the store holds %s: %v", bad, sizes(got), err)
		}
	}
}

// TestCancelledCalls checks that no method changes the store after its context is canceled.
func TestCancelledCalls(t *testing.T) {
	s, want := smallStore(t, disks.New())
	defer s.Close() //nolint:errcheck // read-only
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	callAll(s.Store, argumentsOf(ctx, s, nil, "new"), func(name string, err error) {
		// ErrNotFound may be detected before the context is checked.
		if !errors.Is(err, context.Canceled) && !errors.Is(err, ErrNotFound) {
			t.Errorf("%s: %v", name, err)
		}
		// These methods read only from memory or have nothing to do.
	}, "Close", "List", "OpenFiles", "Commit", "CombineOutputs", "Together")
	if got, err := readAllFiles(s); err != nil || !maps.Equal(got, want) {
		t.Errorf("the store holds %s: %v", sizes(got), err)
	}
}

// closedBackend is a caching backend that must not be called.
type closedBackend struct {
	Backend
	t *testing.T
}

func (closedBackend) Close() error { return nil }

func (b closedBackend) OpenCached(string) (Content, bool) {
	b.t.Error("a file is opened")
	return Content{}, false
}

func (b closedBackend) Prefetch(context.Context, []namespace.Block, int) {
	b.t.Error("blocks are fetched")
}

// TestClosedStoreHasNothing checks that methods without an error result return nothing after Close
// and do not call the backend.
func TestClosedStoreHasNothing(t *testing.T) {
	s, _ := smallStore(t, disks.New())
	f, err := s.OpenFile(t.Context(), "small")
	if err != nil {
		t.Fatal(err)
	}
	far := NewStore(closedBackend{t: t}, s.sizes)
	if err := errors.Join(far.Close(), s.Close()); err != nil {
		t.Fatal(err)
	}
	far.PrefetchEnds(t.Context(), []*File{f, f})
	if far.OpenCached("small") != nil || s.Usage() != (Usage{}) {
		t.Errorf("it has %+v", s.Usage())
	}
}
