package coordinator

import (
	"errors"
	"time"

	"github.com/hashicorp/raft"
)

// watchedLog is a log whose writes are monitored by the watchdog. Large writes and deletions are
// slow even on a healthy disk, so they are split into batches that each get the full time limit. A
// crash between batches leaves a valid log with only part of the change.
type watchedLog struct {
	raft.LogStore
	watchdog      *diskWatchdog
	lastDeletable func() uint64 // returns the last entry that compaction may delete; nil means no limit
}

// maxBatchBytes limits the total size of the entries in one RPC or disk write.
const maxBatchBytes = 8 << 20

// entriesWithinLimit returns how many entries from the start of the list fit in maxBatchBytes. The
// first entry always counts as fitting.
func entriesWithinLimit(logs []*raft.Log) int {
	size := 0
	for i, l := range logs {
		if size += len(l.Data) + len(l.Extensions); size > maxBatchBytes && i > 0 {
			return i
		}
	}
	return len(logs)
}

func (l watchedLog) StoreLog(log *raft.Log) error { return l.StoreLogs([]*raft.Log{log}) }

func (l watchedLog) StoreLogs(logs []*raft.Log) error {
	for len(logs) > 0 {
		n := entriesWithinLimit(logs)
		if err := l.watchdog.write("log", func() error { return l.LogStore.StoreLogs(logs[:n]) }); err != nil {
			return err
		}
		logs = logs[n:]
	}
	return nil
}

// GetLog terminates the process if the entry is damaged. If it returned an error instead, Raft
// would either panic (when applying the entry) or silently continue (when sending it to another
// server).
func (l watchedLog) GetLog(index uint64, log *raft.Log) error {
	err := l.LogStore.GetLog(index, log)
	var damage *DamagedEntryError
	if errors.As(err, &damage) {
		l.watchdog.fail(damage)
		<-l.watchdog.released
	}
	return err
}

// firstDeletion is the size of the first batch of a deletion. Later batch sizes adapt to the
// measured speed.
const firstDeletion = 64

// DeleteRange deletes entries at the start or the end of the log. It works inward from that end, so
// that the remaining log never has a gap.
func (l watchedLog) DeleteRange(first, last uint64) error {
	end, err := l.LastIndex()
	if err != nil {
		return err
	}
	newest := last >= end // true when deleting the newest entries because they are being replaced
	if !newest && l.lastDeletable != nil {
		last = min(last, l.lastDeletable())
	}
	for n := uint64(firstDeletion); first <= last; {
		from, to := first, min(last, first+n-1)
		if newest {
			from, to = max(first, last-min(last, n-1)), last
		}
		began := time.Now()
		if err := l.watchdog.write("log", func() error { return l.LogStore.DeleteRange(from, to) }); err != nil {
			return err
		}
		if newest {
			last = from - 1
		} else {
			first = to + 1
		}
		switch took := time.Since(began); {
		case took < l.watchdog.limit/64:
			n *= 2
		case took > l.watchdog.limit/16:
			n = max(1, n/4)
		}
	}
	return nil
}
