package state_test

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/exec/state"
)

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

const keyBytes = 8

func entry(data string, weight int64) state.Entry {
	return state.Entry{Data: []byte(data), KeyEnd: keyBytes, RowAt: keyBytes, Weight: weight}
}

// read returns the remaining entries of a cursor, in the format that expected() returns.
func read(t *testing.T, c *state.Cursor) (list []string) {
	t.Helper()
	for c.Next() {
		list = append(list, fmt.Sprint(string(c.Entry.Data), " ", c.Entry.Weight))
	}
	check(t, c.Err())
	return list
}

// expected returns the model's entries in order, omitting those with zero weight.
func expected(model map[string]int64) (list []string) {
	for _, data := range slices.Sorted(maps.Keys(model)) {
		if model[data] != 0 {
			list = append(list, fmt.Sprint(data, " ", model[data]))
		}
	}
	return list
}

// writeRun writes a new run in which state 1 holds the buffer's entries and state 2 holds unrelated
// entries.
func writeRun(t testing.TB, store *state.Store, b *state.Buffer) string {
	t.Helper()
	name := state.NewRunName("")
	w := store.NewRunWriter(t.Context(), name)
	other := w.Section(2)
	check(t, other.Add(entry("00000001other", 1)))
	sorted, err := b.Sort(t.Context())
	check(t, err)
	check(t, state.CopyEntries(t.Context(), sorted, w.Section(1)))
	check(t, other.Close())
	check(t, w.Commit(true))
	check(t, b.Reset())
	return name
}

// After random writes, spills and merges, the runs have the same contents as a reference map of
// weights. Key 7 has enough rows to span several blocks and chunks.
func TestRunsMatchModel(t *testing.T) {
	ctx, random := t.Context(), rand.New(rand.NewPCG(1, 2))
	files := &state.TempFiles{}
	defer func() { check(t, files.Close()) }()
	store := &state.Store{Files: files, Cache: state.NewCache(200 << 10)}
	model := map[string]int64{}
	var runs []string
	for round, size := range []int{20_000, 1, 0, 300, 8000, 5, 2000, 40} {
		var b state.Buffer
		for i := range size {
			data := fmt.Sprintf("%08d%d", random.IntN(3000), random.IntN(3))
			if i%3 == 0 {
				data = fmt.Sprintf("%08d%0200d", 7, random.IntN(5000))
			}
			weight := int64(1)
			if model[data] > 0 && random.IntN(2) == 0 {
				weight = -model[data]
			}
			model[data] += weight
			check(t, b.Add(entry(data, weight)))
			if i%200 == 199 && round%4 == 0 {
				_, err := b.Spill(ctx)
				check(t, err)
			}
		}
		if runs = append(runs, writeRun(t, store, &b)); round%3 == 2 {
			random.Shuffle(len(runs), func(i, j int) { runs[i], runs[j] = runs[j], runs[i] })
			merged := state.NewRunName("")
			_, err := state.Merge(ctx, files, runs[1:], merged, []int{1, 2}, nil)
			check(t, err)
			runs = []string{merged, runs[0]}
		}
		r := store.NewReader(ctx, runs)
		c, err := r.Cursor(1)
		check(t, err)
		want := expected(model)
		from := func(key string) int { at, _ := slices.BinarySearch(want, key); return at }
		for _, n := range append(random.Perm(3010)[:200], 7, 7, 0, 1500) {
			key := fmt.Sprintf("%08d", n)
			c.SeekKey([]byte(key))
			if got := read(t, c); !slices.Equal(got, want[from(key):from(key+"~")]) {
				t.Fatalf("round %d: key %s has the wrong %d entries", round, key, len(got))
			}
		}
		for _, key := range []string{"", "00000008", "00002990", "9"} {
			c.Seek([]byte(key))
			if got := read(t, c); !slices.Equal(got, want[from(key):]) {
				t.Fatalf("round %d: got %d entries from %q, want %d", round, len(got), key, len(want)-from(key))
			}
		}
		check(t, r.Close())
	}
}

func TestMergeDropsUnusedStatesAndCanceledEntries(t *testing.T) {
	files := &state.TempFiles{}
	defer func() { check(t, files.Close()) }()
	var runs []string
	for _, weight := range []int64{2, -2} {
		var b state.Buffer
		check(t, b.Add(entry("00000001row", weight)))
		runs = append(runs, writeRun(t, &state.Store{Files: files}, &b))
	}
	size, err := state.Merge(t.Context(), files, runs, "merged", []int{1}, nil)
	if _, exists := files.Sizes()["merged"]; size != 0 || exists || err != nil {
		t.Errorf("the merge wrote %d bytes: %v", size, err)
	}
}

// sampleRun returns the bytes of a run whose state 1 has 20 entries.
func sampleRun(t testing.TB) []byte {
	files := &state.TempFiles{}
	var b state.Buffer
	for i := range 20 {
		check(t, b.Add(entry(fmt.Sprintf("%08drow", i), 1)))
	}
	f, err := files.Open(t.Context(), writeRun(t, &state.Store{Files: files}, &b))
	check(t, err)
	data := make([]byte, f.Size())
	_, err = f.ReadAt(data, 0)
	check(t, err)
	check(t, files.Close())
	return data
}

// mergeBytes merges a run file with the given contents. Merging forces every page of the run to be
// read.
func mergeBytes(t *testing.T, data []byte) error {
	files := &state.TempFiles{}
	defer func() { check(t, files.Close()) }()
	out, err := files.Create(t.Context(), "a.run")
	check(t, err)
	_, err = out.Write(data)
	check(t, err)
	check(t, out.Commit())
	_, err = state.Merge(t.Context(), files, []string{"a.run"}, "b.run", []int{1, 2}, nil)
	return err
}

func TestDamageIsDetected(t *testing.T) {
	intact := sampleRun(t)
	check(t, mergeBytes(t, intact))
	for i := range intact {
		flipped := bytes.Clone(intact)
		flipped[i] ^= 0x10
		for _, data := range [][]byte{flipped, intact[:i]} {
			if err := mergeBytes(t, data); err == nil || !strings.Contains(err.Error(), "a.run: the query's saved") {
				t.Fatalf("damage at byte %d of %d: %v", i, len(data), err)
			}
		}
	}
}

func FuzzRun(f *testing.F) {
	f.Add(sampleRun(f))
	f.Fuzz(func(t *testing.T, data []byte) {
		if err := mergeBytes(t, data); err != nil && !strings.Contains(err.Error(), "damaged") {
			t.Error(err)
		}
	})
}

func TestEveryKeyGroupHasOneOwner(t *testing.T) {
	for tasks := 1; tasks <= state.KeyGroups; tasks++ {
		owners := map[int]bool{}
		for group := range byte(state.KeyGroups) {
			owners[state.Owner(group, tasks)] = true
		}
		if got := slices.Sorted(maps.Keys(owners)); len(got) != tasks || got[tasks-1] != tasks-1 {
			t.Errorf("%d tasks: the owners are %v", tasks, got)
		}
	}
}
