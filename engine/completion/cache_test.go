package completion_test

import (
	"errors"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/test/disks"
	"github.com/rainsql/rainsql/test/objectstore"
	"github.com/rainsql/rainsql/test/stores"
)

// strictLog returns a logger that fails the test on any entry. Completion recovers from panics and
// only logs them.
func strictLog(t *testing.T) *zap.Logger {
	return zap.NewExample(zap.Hooks(func(e zapcore.Entry) error {
		t.Errorf("logged: %s", e.Message)
		return nil
	}))
}

// offered returns the completions at the end of the text, up to the given limit.
func offered(t *testing.T, s *engine.Session, text string, most int) string {
	t.Helper()
	var list []string
	for _, item := range s.Complete(t.Context(), text, len(text)).Items {
		if list = append(list, item.Text); len(list) == most {
			break
		}
	}
	return strings.Join(list, " ")
}

// Cached metadata for a local file is valid until the file changes. For other files, it is valid
// for five seconds.
func TestCompletionCache(t *testing.T) {
	t.Chdir(t.TempDir())
	now := time.Date(2026, 1, 1, 10, 0, 0, 0, time.UTC)
	objects := objectstore.Start(t)
	var requests atomic.Int64
	objects.Before = func(http.ResponseWriter, *http.Request) (answered, dropAnswer bool) {
		requests.Add(1)
		return false, false
	}
	e := engine.New(engine.Config{
		Log: strictLog(t), Store: sdfs.Config{FS: disks.New()}, Now: func() time.Time { return now },
		External: places.NewExternalClients(external.Access{Getenv: objects.Getenv}),
	})
	store, err := e.Store(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	write := func(text string) {
		t.Helper()
		w, err := store.Create(t.Context(), "kept.csv", sdfs.Replace)
		if err == nil {
			_, err = w.Write([]byte(text))
		}
		if err = errors.Join(err, w.Commit(t.Context()), os.WriteFile("here.csv", []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
		objects.Put("b/"+strings.TrimSpace(text)+".csv", text)
	}
	s := e.NewSession(nil)
	write("old\n")
	for _, step := range []struct {
		after        time.Duration
		write        string
		here, stored string
		listed       string
		asks         int64
	}{
		{0, "", "old", "old", "'s3://b/old.csv'", 1},
		{5*time.Second - 1, "new\n", "new", "old", "'s3://b/old.csv'", 0},
		{1, "", "new", "new", "'s3://b/new.csv' 's3://b/old.csv'", 1},
		{time.Second, "last\n", "last", "new", "'s3://b/new.csv' 's3://b/old.csv'", 0},
		{time.Minute, "", "last", "last", "'s3://b/last.csv' 's3://b/new.csv' 's3://b/old.csv'", 1},
	} {
		now = now.Add(step.after)
		if step.write != "" {
			write(step.write)
		}
		requests.Store(0)
		for range 2 {
			if got := offered(t, s, "FROM './here.csv' DROP ", 9); got != step.here {
				t.Errorf("%+v: a local file has %q", step, got)
			}
			if got := offered(t, s, "FROM 'kept.csv' DROP ", 9); got != step.stored {
				t.Errorf("%+v: a stored file has %q", step, got)
			}
			if got := offered(t, s, "FROM 's3://b/", 9); got != step.listed {
				t.Errorf("%+v: a bucket has %s", step, got)
			}
		}
		if got := requests.Load(); got != step.asks {
			t.Errorf("%+v: the bucket is asked %d times", step, got)
		}
	}
	if err := e.Close(); err != nil {
		t.Fatal(err)
	}
}

// Completion treats a symlink as its target, offers no columns for a glob without matches, and
// resolves fields by their full path.
func TestCompletionOfFilesAndFields(t *testing.T) {
	t.Chdir(t.TempDir())
	err := errors.Join(os.MkdirAll("d/folder", 0o700), os.WriteFile("d/file.csv", []byte("a\n1\n"), 0o600),
		os.Symlink("folder", "d/to-folder"), os.Symlink("file.csv", "d/to-file.csv"),
		os.WriteFile("d/.hidden.csv", nil, 0o600), os.WriteFile("d/two\nlines.csv", nil, 0o600),
		os.WriteFile("d/notes", nil, 0o600),
		os.MkdirAll("p", 0o700), os.WriteFile("p/.x.jsonl", []byte("{\"hidden\":1}"), 0o600),
		os.WriteFile("p/_SUCCESS", nil, 0o600), os.WriteFile("p/z.jsonl", []byte("{\"z\":1}"), 0o600),
		os.MkdirAll("q", 0o700), os.WriteFile("q/[a].csv", []byte("b\n1\n"), 0o600),
		os.WriteFile("deep.jsonl", []byte(`{"s":{"first":{"x":1,"y":[{"z":2}]},"second":3}}`+"\n"), 0o600))
	if err != nil {
		t.Fatal(err)
	}
	e := engine.New(engine.Config{Log: strictLog(t), Store: sdfs.Config{FS: disks.New()}})
	s := e.NewSession(nil)
	for text, want := range map[string]string{
		"FROM './d/":                            "'./d/folder/ './d/to-folder/ './d/file.csv' './d/to-file.csv' './d/notes'",
		"FROM './d/.":                           "'./d/.hidden.csv'",
		"FROM './d/t":                           "'./d/to-folder/ './d/to-file.csv'",
		"FROM './d*/":                           "",
		"FROM './p/*.jsonl' DROP ":              "z",
		"FROM './**/z.jsonl' DROP ":             "z",
		"FROM './q/*.csv' DROP ":                "",
		"FROM './d/folder' DROP ":               "",
		"FROM './d/*.csv' DROP ":                "a",
		"FROM './d/*.tsv' DROP ":                "",
		"FROM 'none/*.csv' DROP ":               "",
		"FROM 'none.csv' DROP ":                 "",
		"FROM './deep.jsonl' FILTER s.":         "first second",
		"FROM './deep.jsonl' FILTER s.first.":   "x y",
		"FROM './deep.jsonl' FILTER s.first.y.": "z",
		"FROM './deep.jsonl' FILTER s.second.":  "",
		"FROM './deep.jsonl' FILTER s.none.":    "",
		"FROM './d/file.csv' (header = ":        "TRUE FALSE",
		"FROM './d/file.csv' (header = f":       "FALSE",
		"FROM './d/file.csv' (header = '":       "",
		"FROM './d/file.csv' (mode = 'a":        "'append'",
		"FROM './d/file.csv' (on_error = 'n":    "'null'",
	} {
		if got := offered(t, s, text, 9); got != want {
			t.Errorf("%s: %q, not %q", text, got, want)
		}
	}
	if err := e.Close(); err != nil {
		t.Fatal(err)
	}
}

// If the file store fails, completion still works but omits the stored files.
func TestCompletionWithBrokenStore(t *testing.T) {
	t.Chdir(t.TempDir())
	cfg := sdfs.Config{FS: disks.New()}
	own, err := sdfs.Open(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	store, gate := stores.NewGated(own, sdfs.BlockSizes{Block: 1 << 20, Small: 1 << 10})
	for _, name := range []string{"a.csv", "l/1.csv"} {
		if err := own.Append(t.Context(), name, []byte("n,m\n1,2\n")); err != nil {
			t.Fatal(err)
		}
	}
	for text, want := range map[string]string{
		"FROM 'a.csv' DROP ": "n m", "FROM 'l/*.csv' DROP ": "n m", "FROM '": "'l/ 'a.csv'",
		"FROM system.files DROP ": "name bytes blocks created modified",
	} {
		for _, remote := range []bool{false, true} {
			run := func(at int) (calls int, got string) {
				gate.SetGate(func(n int, _ string) error {
					if calls = n; n == at {
						return errors.New("it is broken")
					}
					return nil
				})
				e := engine.New(engine.Config{Log: strictLog(t), Files: store, Remote: remote})
				got = offered(t, e.NewSession(nil), text, 9)
				if err := e.Close(); err != nil {
					t.Error(err)
				}
				return calls, got
			}
			calls, got := run(0)
			if calls == 0 || got != want {
				t.Errorf("%s: %q after %d calls, not %q", text, got, calls, want)
			}
			for at := 1; at <= calls; at++ {
				if _, got := run(at); got != "" && got != want {
					t.Errorf("%s, call %d of %d fails: %q", text, at, calls, got)
				}
			}
		}
	}
	gate.SetGate(nil)
	if err := errors.Join(store.Close(), own.Close()); err != nil {
		t.Error(err)
	}
}
