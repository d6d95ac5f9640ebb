package stream

import (
	"encoding/json"
	"fmt"

	"github.com/rainsql/rainsql/sdfs"
)

// CheckpointFile is the name of the checkpoint file in a stream's state directory.
const CheckpointFile = frontierName

// MoveCheckpoint rewrites a checkpoint for another store. See tails.SavedPositions.MoveToStore.
func MoveCheckpoint(text []byte, before, now map[string]sdfs.FileInfo) ([]byte, error) {
	var f frontier
	if err := json.Unmarshal(text, &f); err != nil {
		return nil, err
	}
	if f.Format < 1 || f.Format > frontierFormat {
		return nil, fmt.Errorf("the checkpoint was written by a newer version of rainsql (format %d)", f.Format)
	}
	if err := f.MoveToStore(before, now); err != nil {
		return nil, err
	}
	// use a new stream ID, since the target may have recorded epochs that are later than the backup
	if f.Delivery != nil {
		f.Delivery.Stream, f.Delivery.ReplacesFirst = newStreamID(), false
	}
	if f.Keyed != nil {
		f.Keyed.Views = nil // drop the positions, because the views are now in other directories
	}
	return json.Marshal(f)
}
