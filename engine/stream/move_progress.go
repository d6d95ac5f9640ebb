package stream

import (
	"encoding/json"
	"fmt"

	"github.com/rainsql/rainsql/sdfs"
)

// CheckpointFile is the name of the file with a stream's progress, in the directory of its state.
const CheckpointFile = frontierName

// MoveCheckpoint translates a checkpoint for another store: see tails.SavedPositions.MoveToStore.
func MoveCheckpoint(text []byte, before, now map[string]sdfs.FileInfo) ([]byte, error) {
	var f frontier
	if err := json.Unmarshal(text, &f); err != nil {
		return nil, err
	}
	if f.Format != frontierFormat {
		return nil, fmt.Errorf("it was written by a later rainsql, in format %d", f.Format)
	}
	if err := f.MoveToStore(before, now); err != nil {
		return nil, err
	}
	return json.Marshal(f)
}
