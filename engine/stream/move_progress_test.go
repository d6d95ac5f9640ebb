package stream

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/engine/tails"
	"github.com/rainsql/rainsql/sdfs"
)

// A moved checkpoint refers to the files of the new store. A replaced or missing file is not
// treated as read.
func TestMovedProgress(t *testing.T) {
	for text, want := range map[string]string{
		"{": "unexpected end of JSON input", `{"format":9}`: "written by a newer version of rainsql (format 9)",
	} {
		if _, err := MoveCheckpoint([]byte(text), nil, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", text, err)
		}
	}
	position := func(name string, id, generation uint64) tails.StoreFilePosition {
		return tails.StoreFilePosition{Name: name, ID: id, Generation: generation}
	}
	type frontier struct { // this is the format that released versions use
		Format int
		tails.Positions
	}
	text, err := json.Marshal(frontier{
		Format: frontierFormat, Positions: tails.Positions{Store: map[string][]tails.StoreFilePosition{
			"*.csv": {position("same", 1, 5), position("replaced", 2, 5), position("removed", 3, 5),
				position("other", 4, 5), position("left", 5, 5)},
		}},
	})
	if err != nil {
		t.Fatal(err)
	}
	file := func(id, generation uint64) sdfs.FileInfo { return sdfs.FileInfo{ID: id, Generation: generation} }
	moved, err := MoveCheckpoint(text,
		map[string]sdfs.FileInfo{"same": file(1, 5), "replaced": file(2, 6), "other": file(40, 5), "left": file(5, 5)},
		map[string]sdfs.FileInfo{
			"same": file(11, 15), "replaced": file(12, 16), "removed": file(13, 15), "other": file(14, 15),
		})
	var f frontier
	if err == nil {
		err = json.Unmarshal(moved, &f)
	}
	got := f.Store["*.csv"]
	if err != nil || len(got) != 2 || got[0].Name != "same" || got[0].ID != 11 || got[0].Generation != 15 ||
		got[1].Name != "replaced" || got[1].ID != 12 || got[1].Generation != 0 {
		t.Errorf("%+v, %v", got, err)
	}
}
