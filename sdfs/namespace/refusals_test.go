package namespace

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/internal/strictcbor"
)

// TestRefusals applies each entry separately to the same small namespace, and checks the full error
// message or the resulting file.
func TestRefusals(t *testing.T) {
	const lease = 7
	start := New()
	for _, e := range []Entry{
		{Kind: LeaseOpen, Lease: lease, Time: 100, Until: 10_000},
		{Kind: Create, Name: "a", Lease: lease, Blocks: []Block{blk(1, 10), blk(2, 20), blk(3, 30)}},
		{Kind: Create, Name: "b"},
		{Kind: Replace, Name: "b"},
	} {
		var res Result
		if start, res = Apply(start, start.Index()+1, e); res.Err != nil {
			t.Fatal(res.Err)
		}
	}
	merge := func(offset int64, count int, first, last byte, by ...Block) Entry {
		return Entry{
			Kind: Merge, Name: "a", Lease: lease, Offset: offset, Count: count, First: BlockID{first},
			Last: BlockID{last}, Blocks: by,
		}
	}
	write := func(kind Kind, name string, blocks ...Block) Entry {
		return Entry{Kind: kind, Name: name, Lease: lease, Blocks: blocks}
	}
	commit := func(list ...Entry) Entry { return Entry{Kind: Commit, List: list} }
	const gone = `"a": the file was changed concurrently: the blocks to merge no longer exist`
	for _, tt := range []struct {
		entry Entry
		want  string
	}{
		{Entry{Kind: Append, Name: "a", Version: 2}, "a 1 [10 20 30]"},
		{Entry{Kind: Append, Name: "a", Version: 3}, `"a": the file was changed concurrently`},
		{Entry{Kind: Append, Name: "b", Version: 4}, "b 2 []"},
		{Entry{Kind: Append, Name: "b", File: 2, Generation: 2, Version: 4}, "b 2 []"},
		{Entry{Kind: Append, Name: "b", File: 1}, `"b": the file was changed concurrently`},
		{Entry{Kind: Append, Name: "b", File: 2}, "b 2 []"},
		{Entry{Kind: Append, Name: "b", Generation: 1}, `"b": the file was changed concurrently`},
		{Entry{Kind: Replace, Name: "c", File: 1}, `"c": the file was changed concurrently: it was removed`},
		{Entry{Kind: Replace, Name: "c", Version: 1}, `"c": the file was changed concurrently: it was removed`},
		{Entry{Kind: Create, Name: "a"}, `"a": the file already exists`},
		{Entry{Kind: Create, Name: "a", Version: 1},
			`"a": the file was changed concurrently: another writer created it`},
		{Entry{Kind: Rename, Name: "c", To: "d"}, `"c": no such file in the store`},
		{Entry{Kind: Remove, Name: "c", Version: 1}, `"c": no such file in the store`},
		{Entry{Kind: Rename, Name: "a", To: "b"}, `"b": the file already exists`},
		{Entry{Kind: Rename, Name: "a", To: "a/"}, `"a/": invalid file name: names that end with '/' refer to directories; add a file name`},
		{Entry{Kind: Create}, `"": invalid file name: the name is empty`},
		{Entry{Kind: Remove, Name: strings.Repeat("x", 100)},
			`"` + strings.Repeat("x", 100) + `": no such file in the store`},
		{Entry{Kind: Remove, Name: strings.Repeat("x", 101)},
			`"` + strings.Repeat("x", 100) + `…": no such file in the store`},

		{write(Create, "c", blk(4, MaxBlock)), "c 1 [67108864]"},
		{write(Create, "c", blk(4, MaxBlock+1)), `"c": invalid request: block 04000000000000000000000000000000 has 67108865 bytes, but must have between 1 and 67108864`},
		{write(Create, "c", blk(4, 0)), `"c": invalid request: block 04000000000000000000000000000000 has 0 bytes, but must have between 1 and 67108864`},

		{merge(10, 2, 2, 3, blk(9, 50)), "a 1 [10 50]"},
		{merge(0, 1, 1, 1, blk(9, 10)), "a 1 [10 20 30]"},
		{merge(0, 3, 1, 3, blk(9, 60)), "a 1 [60]"},
		{merge(0, 0, 1, 3, blk(9, 60)), gone},
		{merge(60, 0, 1, 3, blk(9, 60)), gone},
		{merge(0, -1, 1, 3, blk(9, 60)), gone},
		{merge(0, 4, 1, 3, blk(9, 60)), gone},
		{merge(-1, 3, 1, 3, blk(9, 60)), gone},
		{merge(10, 2, 1, 3, blk(9, 50)), gone},
		{merge(10, 2, 2, 2, blk(9, 50)), gone},
		{merge(30, 2, 3, 3, blk(9, 30)), gone},
		{merge(10, 2, 2, 3, blk(9, 49)), gone},
		{merge(10, 2, 2, 3), gone},
		{merge(10, 2, 2, 3, blk(9, 50), blk(8, 50)), gone},
		{Entry{Kind: Merge, Name: "c", Lease: lease, Count: 1, Blocks: []Block{blk(9, 50)}},
			`"c": no such file in the store`},

		{commit(), "invalid request: invalid number of changes in a commit: 0"},
		{commit(slices.Repeat([]Entry{{Kind: Remove, Name: "c"}}, MaxList)...), `"c": no such file in the store`},
		{commit(slices.Repeat([]Entry{{Kind: Remove, Name: "c"}}, MaxList+1)...),
			"invalid request: invalid number of changes in a commit: 65537"},
		{commit(merge(10, 2, 2, 3, blk(9, 50))), "the lease has expired"},
		{commit(Entry{Kind: Merge, Name: "a"}), `"a": invalid request: a commit can contain only creates, replaces, appends, renames and removes`},
		{commit(Entry{Kind: Commit, Name: "a"}), `"a": invalid request: a commit can contain only creates, replaces, appends, renames and removes`},
		{commit(Entry{Kind: Append, Name: "a", List: []Entry{{}}}),
			`"a": invalid request: a commit can contain only creates, replaces, appends, renames and removes`},
		{commit(Entry{Kind: Tick, Name: "a"}), `"a": invalid request: unknown kind 11 in a commit`},
		{Entry{Kind: 12}, "invalid request: unknown kind 12"},

		{Entry{Kind: LeaseOpen}, "invalid request: missing lease ID"},
		{Entry{Kind: LeaseOpen, Lease: lease, Until: 1000}, "the file already exists: lease 7"},
		{Entry{Kind: LeaseOpen, Lease: 8, Until: 100}, "the lease has expired"},
		{Entry{Kind: LeaseOpen, Lease: 8, Until: 101}, ""},
		{Entry{Kind: LeaseRenew, Lease: 8, Until: 1000}, "the lease has expired"},
		{Entry{Kind: LeaseClose, Lease: 8}, "the lease has expired"},
		{Entry{Kind: LeaseClose, Lease: lease}, ""},
	} {
		next, res := Apply(start, 5, tt.entry)
		got := ""
		if res.Err != nil {
			got = res.Err.Error()
		} else if f, ok := next.Get(tt.entry.Name); ok {
			got = fmt.Sprint(tt.entry.Name, " ", f.Generation, " ", lengths(f))
		}
		if got != tt.want {
			if len(tt.entry.List) > 1 {
				tt.entry.List = tt.entry.List[:1]
			}
			t.Errorf("%+v:\n%s, want\n%s", tt.entry, got, tt.want)
		}
	}
	if same, res := Apply(start, 3, Entry{Kind: Tick}); same != start || res.Err == nil ||
		res.Err.Error() != "invalid request: log index 3 does not follow 4" {
		t.Errorf("an entry that was applied before: %v", res.Err)
	}
}

// TestEncodedEntries checks that all fields used by an entry's kind survive encoding and decoding.
func TestEncodedEntries(t *testing.T) {
	part := Entry{
		Kind: Append, Time: 1, Client: 2, Seq: 3, Lease: 4, Leases: []uint64{5, 6}, Name: "name", To: "to", File: 7,
		Generation: 8, Version: 9,
		Blocks: []Block{{BlockID{1, 15: 2}, 3, 4}, {BlockID{5}, 6, 7}}, Until: 10,
	}
	merge, commit := part, part
	merge.Kind, merge.Offset, merge.First, merge.Last, merge.Count = Merge, 11, BlockID{12}, BlockID{13}, 14
	commit.Kind, commit.List = Commit, []Entry{part, {Kind: Remove, Name: "other"}}
	for _, e := range []Entry{part, merge, commit} {
		data, err := Encode(e)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := Decode(data); err != nil || !reflect.DeepEqual(got, e) {
			t.Errorf("%+v is read as\n%+v, %v", e, got, err)
		}
	}
	id, short, long := make([]byte, 16), make([]byte, 15), make([]byte, 17)
	for what, w := range map[string]encodedEntry{
		"a short first block":         {Kind: Merge, First: short, Last: id},
		"a long first block":          {Kind: Merge, First: long, Last: id},
		"a short last block":          {Kind: Merge, First: id, Last: short},
		"a long last block":           {Kind: Merge, First: id, Last: long},
		"half a block":                {Kind: Append, Blocks: make([]byte, 30)},
		"half a block in a list":      {Kind: Commit, List: []encodedEntry{{Kind: Append, Blocks: make([]byte, 30)}}},
		"a list in what is no commit": {Kind: Append, List: []encodedEntry{{Kind: Append}}},
		"a commit in a commit": {Kind: Commit,
			List: []encodedEntry{{Kind: Commit, List: []encodedEntry{{Kind: Append}}}}},
	} {
		data, err := strictcbor.Enc.Marshal(w)
		if err != nil {
			t.Fatal(err)
		}
		if e, err := Decode(data); !errors.Is(err, ErrEntry) {
			t.Errorf("%s is read as %+v, %v", what, e, err)
		}
	}
}
