package process

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

var (
	changes    = flag.Int("changes", 2, "number of times to corrupt a byte in a server's data directory")
	changeSeed = flag.Uint64("change-seed", 1, "random seed for choosing the bytes to corrupt")
)

// TestChangedBytes simulates disk corruption by changing one byte of a random file in a server's
// data directory. The cluster must still return every file intact. The corrupted server must either
// do the same or refuse to start with a clear error.
func TestChangedBytes(t *testing.T) {
	if *chaos == 0 {
		t.Parallel()
	}
	c := New(t, program(t), Options{Servers: 3, Args: []string{"--profile", "local"}})
	withSnapshot := *changes >= 50 // servers take minutes to write a Raft snapshot
	entries := 500
	if withSnapshot {
		entries = 9000
	}
	want := fillStore(t, c, entries)
	if withSnapshot {
		c.WaitUntil("all servers have a snapshot", 10*time.Minute, func() string {
			for _, s := range c.Servers {
				if list, err := filepath.Glob(filepath.Join(s.Dir, "raft", "snapshots", "*",
					"meta.crc32c")); err != nil || len(list) == 0 {
					return s.Name
				}
			}
			return ""
		})
	}
	for _, s := range c.Servers {
		s.Terminate()
	}
	for _, s := range c.Servers {
		if err := s.Wait(time.Minute); err != nil {
			t.Fatal(s.Name, err)
		}
	}
	saved := filepath.Join(t.TempDir(), "saved")
	for _, s := range c.Servers {
		copyFolder(t, s.Dir, filepath.Join(saved, s.Name))
	}
	rnd := rand.New(rand.NewPCG(*changeSeed, 0))
	refused := 0
	for i := range *changes {
		hurt := c.Servers[rnd.IntN(len(c.Servers))]
		what := changeByte(t, hurt.Dir, rnd)
		if !checkAfterChange(t, c, hurt, want) {
			refused++
		}
		if t.Failed() {
			t.Fatalf("change %d: %s of %s\n%s", i, what, hurt.Name, hurt.Stderr())
		}
		t.Logf("%s of %s: runs: %v", what, hurt.Name, hurt.Running())
		for _, s := range c.Servers {
			s.Kill()
			copyFolder(t, filepath.Join(saved, s.Name), s.Dir)
		}
	}
	t.Logf("%d changes, after %d of which the server refused to run", *changes, refused)
}

// fillStore writes the given number of log entries and then creates files of various kinds. It
// returns their contents by name.
func fillStore(t *testing.T, c *Cluster, entries int) map[string][]byte {
	t.Helper()
	cl := c.Client()
	const clients = 64
	var writers sync.WaitGroup
	for w := range clients {
		writers.Go(func() {
			for i := range entries / clients {
				e := state.Entry{
					Kind: state.Files, Files: namespace.Entry{
						Kind: namespace.Create, Name: fmt.Sprintf("gone/%d/%d", w, i),
					},
				}
				if i%2 == 1 {
					e.Files = namespace.Entry{Kind: namespace.Remove, Name: fmt.Sprintf("gone/%d/%d", w, i-1)}
				}
				if o, err := cl.Propose(t.Context(), e); errors.Join(err, o.Err) != nil {
					t.Error(err, o.Err)
				}
			}
		})
	}
	writers.Wait()
	s := files.OpenStore(cl)
	defer s.Close()
	want := map[string][]byte{}
	for i := range 20 {
		size := 100 * i
		if i%10 == 9 {
			size = 1_500_000
		}
		name, data := fmt.Sprintf("files/%d", i), make([]byte, size)
		for j := range data {
			data[j] = byte(i + j*j)
		}
		w, err := s.Create(t.Context(), name, sdfs.MustNotExist)
		if err == nil {
			_, err = w.Write(data)
		}
		if err == nil {
			err = w.Commit(t.Context())
		}
		if err != nil {
			t.Fatal(err)
		}
		want[name] = data
	}
	return want
}

// copyFolder replaces the contents of one directory with a copy of another. It skips the reserve
// file, which is large and holds no data.
func copyFolder(t *testing.T, from, to string) {
	t.Helper()
	entries, err := os.ReadDir(to)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		t.Fatal(err)
	}
	for _, e := range entries {
		if e.Name() != "reserve" {
			err = errors.Join(err, os.RemoveAll(filepath.Join(to, e.Name())))
		}
	}
	err = filepath.WalkDir(from, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.Name() == "reserve" {
			return err
		}
		part, err := filepath.Rel(from, path)
		if err != nil {
			return err
		}
		if e.IsDir() {
			return os.MkdirAll(filepath.Join(to, part), 0o700)
		}
		data, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		return os.WriteFile(filepath.Join(to, part), data, 0o600)
	})
	if err != nil {
		t.Fatal(err)
	}
}

// changeByte changes one byte of a file chosen uniformly at random from dir.
func changeByte(t *testing.T, dir string, rnd *rand.Rand) string {
	t.Helper()
	var list []string
	err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err == nil && e.Type().IsRegular() && e.Name() != "reserve" && e.Name() != "LOCK" &&
			filepath.Base(filepath.Dir(path)) != "logs" {
			list = append(list, path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	for {
		path := list[rnd.IntN(len(list))]
		data, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if len(data) == 0 {
			continue
		}
		at, flip := rnd.IntN(len(data)), byte(1+rnd.IntN(255))
		data[at] ^= flip
		if err := os.WriteFile(path, data, 0o600); err != nil {
			t.Fatal(err)
		}
		return fmt.Sprintf("byte %d ^ %#x of %s", at, flip, strings.TrimPrefix(path, dir))
	}
}

// checkAfterChange starts all servers and reads all files. It reports whether the corrupted server
// is running.
func checkAfterChange(t *testing.T, c *Cluster, hurt *Server, want map[string][]byte) bool {
	t.Helper()
	before := len(hurt.Stderr())
	for _, s := range c.Servers {
		s.Start()
	}
	isReady := func(s *Server) bool { st, err := s.Status(); return err == nil && st.GetReady() }
	c.WaitUntil("the servers are ready, or the changed one has ended", time.Minute, func() string {
		for _, s := range c.Servers {
			if !isReady(s) && !(s == hurt && !s.Running()) {
				return s.Name
			}
		}
		return ""
	})
	said := hurt.Stderr()[before:]
	if strings.Contains(said, "goroutine ") {
		t.Errorf("the server panics: %s", said)
	}
	if !hurt.Running() && strings.TrimSpace(said) == "" {
		t.Error("the server ends without a reason")
	}
	for _, s := range c.Servers {
		if s.Running() {
			compareFiles(t, s, want)
		}
	}
	return hurt.Running()
}

// compareFiles reads all files through a server and checks the server's local file listing.
func compareFiles(t *testing.T, by *Server, want map[string][]byte) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	resp, err := by.client().Read(ctx, &api.ReadRequest{Local: true, What: &api.ReadRequest_Files{Files: "files/"}})
	var names []string
	for _, f := range resp.GetFiles() {
		names = append(names, f.GetName())
	}
	if !slices.Equal(names, slices.Sorted(maps.Keys(want))) {
		t.Errorf("%s has the files %v, %v", by.Name, names, err)
	}
	s := files.OpenStore(by.client())
	defer s.Close()
	for name, data := range want {
		f, err := s.OpenFile(ctx, name)
		if err != nil {
			t.Errorf("%s: %s: %v", by.Name, name, err)
			continue
		}
		got, err := io.ReadAll(io.NewSectionReader(f, 0, f.Size()))
		if err := errors.Join(err, f.Close()); err != nil || !bytes.Equal(got, data) {
			t.Errorf("%s: %s has %d bytes, not %d, or others: %v", by.Name, name, len(got), len(data), err)
		}
	}
}
