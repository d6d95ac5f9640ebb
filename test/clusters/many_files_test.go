package clusters

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"testing"

	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// TestManyFiles lists, opens and removes more files than fit in one message. Each operation must
// see a consistent snapshot.
func TestManyFiles(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		cl := c.Client()
		s := files.OpenStore(cl)
		defer s.Close()
		const many = 10000
		e := namespace.Entry{Kind: namespace.Commit}
		for i := range many {
			e.List = append(e.List, namespace.Entry{Kind: namespace.Create, Name: fmt.Sprintf("many/%05d", i)})
		}
		if o, err := cl.Propose(t.Context(), state.Entry{Kind: state.Files, Files: e}); err != nil || o.Err != nil {
			t.Fatal(err, o.Err)
		}
		put(t, s, "small", []byte("some bytes"))
		put(t, s, "large", random(1, 3<<20))
		for pattern, want := range map[string]int{"": many + 2, "many/*": many, "many/*7": many / 10, "none*": 0} {
			if list, err := s.List(t.Context(), pattern); err != nil || len(list) != want ||
				!slices.IsSortedFunc(list, byName) {
				t.Errorf("%q: %d files, not %d: %v", pattern, len(list), want, err)
			}
		}

		names := []string{"small", "none", "many/00003", "large"}
		opened, err := s.OpenFiles(t.Context(), names)
		if err != nil || opened[1] != nil {
			t.Fatal(opened, err)
		}
		if err := s.Remove(t.Context(), "small", "large"); err != nil { // open files remain readable
			t.Fatal(err)
		}
		for i, size := range []int64{10, 0, 0, 3 << 20} {
			f := opened[i]
			if f == nil {
				continue
			}
			data, err := io.ReadAll(io.NewSectionReader(f, 0, f.Size()))
			if err != nil || int64(len(data)) != size || i == 0 && string(data) != "some bytes" ||
				f.Info().Name != names[i] {
				t.Errorf("%s has %d bytes: %v", names[i], len(data), err)
			}
			if err := f.Close(); err != nil {
				t.Error(err)
			}
		}

		if err := s.Remove(t.Context(), "many/00001", "none"); !errors.Is(err, sdfs.ErrNotFound) {
			t.Error("one of them is not there:", err)
		}
		list, err := s.List(t.Context(), "many/*")
		if err != nil || len(list) != many {
			t.Fatalf("%d are left, though none was to go: %v", len(list), err)
		}
		var all []string
		for _, info := range list {
			all = append(all, info.Name)
		}
		for some := range slices.Chunk(all, sdfs.MaxRemove) {
			if err := s.Remove(t.Context(), some...); err != nil {
				t.Fatal(err)
			}
		}
		if list, err := s.List(t.Context(), ""); err != nil || len(list) != 0 {
			t.Errorf("left: %d, %v", len(list), err)
		}
	})
}

func byName(a, b sdfs.FileInfo) int {
	if a.Name < b.Name {
		return -1
	}
	return 1
}
