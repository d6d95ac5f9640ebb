package node

import (
	"bytes"
	"encoding/csv"
	"strconv"

	"go.uber.org/zap"

	"github.com/rainsql/rainsql/internal/vfs"
)

// missingName is the name of a file in the data directory. That file lists the files in the store
// that are incomplete after a recovery.
const missingName = "missing-files.csv"

// writeMissingFiles lists the files for which this server is missing blocks. It runs once after a
// recovery.
func (n *Node) writeMissingFiles() {
	disk := n.cfg.FS
	var r recoveryRecord
	if found, err := readJSON(disk, recoveryName, &r); err != nil || !found || r.ID != n.self.id.String() {
		return
	}
	if _, err := disk.Stat(missingName); err == nil {
		return
	}
	var list bytes.Buffer
	out := csv.NewWriter(&list)
	_ = out.Write([]string{"name", "bytes", "missing_bytes"}) // writing to a buffer cannot fail
	files, lost := 0, int64(0)
	for name, f := range n.coord.State().Files().Files("") {
		missing := int64(0)
		for _, b := range f.Blocks.All() {
			if !n.store.local.Has(b) {
				missing += int64(b.Length)
			}
		}
		if missing > 0 {
			_ = out.Write([]string{name, strconv.FormatInt(f.Blocks.Size(), 10), strconv.FormatInt(missing, 10)})
			files++
			lost += missing
		}
	}
	out.Flush()
	err := vfs.WriteFile(disk, missingName, list.Bytes())
	if err == nil {
		err = disk.SyncDir("")
	}
	log := n.log.Info
	if files > 0 || err != nil {
		log = n.log.Warn
	}
	log("checked for files with missing blocks after recovery", zap.Int("files", files),
		zap.Int64("missing_bytes", lost),
		zap.String("list", disk.Path(missingName)), zap.Error(err))
}
