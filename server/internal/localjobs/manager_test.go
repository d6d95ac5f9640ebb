package localjobs

import (
	"context"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/sdfs"
)

// start starts a manager whose clients are guests. If no run function is given, the engine runs the
// jobs.
func start(t *testing.T, dir string, run func(context.Context, engine.Job) error) (m *Manager, stop func()) {
	m = New(Config{StoreDir: dir, Creator: func(context.Context) (string, bool) { return "guest", false }})
	m.runJob = run
	e := engine.New(engine.Config{Store: sdfs.Config{Dir: dir}, Jobs: m})
	m.Start(e)
	stop = func() {
		m.Close()
		check(t, e.Close())
	}
	t.Cleanup(stop)
	return m, stop
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func await(t *testing.T, what string, ok func() bool) {
	t.Helper()
	for began := time.Now(); !ok(); time.Sleep(5 * time.Millisecond) {
		if time.Since(began) > 20*time.Second {
			t.Fatal("timed out waiting until " + what)
		}
	}
}

func awaitError(t *testing.T, m *Manager, job, want string) {
	t.Helper()
	await(t, "the job fails with "+want, func() bool {
		_, reason, err := m.Status(t.Context(), job)
		check(t, err)
		return strings.Contains(reason, want)
	})
}

func idle(ctx context.Context, _ engine.Job) error {
	<-ctx.Done()
	return ctx.Err()
}

func TestPanicIsRetried(t *testing.T) {
	var runs atomic.Int32
	m, _ := start(t, t.TempDir(), func(ctx context.Context, job engine.Job) error {
		if runs.Add(1) == 1 {
			panic("a bug")
		}
		return idle(ctx, job)
	})
	began := time.Now()
	check(t, m.Create(t.Context(), "j", "text", nil, nil))
	awaitError(t, m, "j", "internal error: a bug")
	await(t, "the job runs again", func() bool { return runs.Load() == 2 })
	if took := time.Since(began); took < time.Second {
		t.Errorf("retried after only %v", took)
	}
}

func TestGuestJobCannotRunPrograms(t *testing.T) {
	m, _ := start(t, t.TempDir(), nil)
	check(t, m.Create(t.Context(), "j", "FROM range(1) TRANSFORM USING EXEC 'cat' INTO 'out.csv'", nil, nil))
	awaitError(t, m, "j", "may run programs")
}

func TestResumesOnceStoreIsUnlocked(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "store")
	m, stop := start(t, dir, idle)
	check(t, m.Create(t.Context(), "j", "text", nil, nil))
	first, err := m.Folder(t.Context(), "j")
	check(t, err)
	check(t, m.Control(t.Context(), "DROP", "j"))
	check(t, m.Create(t.Context(), "j", "text", nil, nil))
	stop()

	other, err := sdfs.Open(t.Context(), sdfs.Config{Dir: dir})
	check(t, err)
	check(t, writeFile(t.Context(), other.Store, first+"left", nil)) // simulate the state left by an interrupted DROP
	resumed := make(chan string, 1)
	m, _ = start(t, dir, func(ctx context.Context, job engine.Job) error {
		resumed <- job.Folder
		return idle(ctx, job)
	})
	time.Sleep(50 * time.Millisecond)
	check(t, other.Close())
	if <-resumed == first {
		t.Error("a directory was reused")
	}
	if left, err := m.engine.Files(t.Context(), first+"**"); err != nil || len(left) > 0 {
		t.Error(left, err)
	}
}
