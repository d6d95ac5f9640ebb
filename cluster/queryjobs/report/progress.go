package report

import (
	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/exec/task"
)

// EncodeProgress converts a query's progress to its wire format.
func EncodeProgress(s task.Snapshot) *api.Progress {
	m := &api.Progress{
		Bytes: s.Bytes, Rows: s.Rows, Made: s.Made, Skipped: s.Skipped, Nulled: s.Nulled, Pruned: s.Pruned,
		Covered: s.Covered, Total: s.Total, Endless: s.Endless,
		Sorting: s.Sorting, Sorted: s.Sorted,
	}
	for _, w := range s.Written {
		m.Written = append(m.Written, &api.Written{Path: w.Path, Rows: w.Rows})
	}
	return m
}

// DecodeProgress converts a query's progress from its wire format.
func DecodeProgress(m *api.Progress) task.Snapshot {
	s := task.Snapshot{
		Bytes: m.GetBytes(), Rows: m.GetRows(), Made: m.GetMade(), Skipped: m.GetSkipped(), Nulled: m.GetNulled(),
		Pruned:  m.GetPruned(),
		Covered: m.GetCovered(), Total: m.GetTotal(), Endless: m.GetEndless(), Sorting: m.GetSorting(),
		Sorted: m.GetSorted(),
	}
	for _, w := range m.GetWritten() {
		s.Written = append(s.Written, task.WrittenFile{Path: w.GetPath(), Rows: w.GetRows()})
	}
	return s
}

// SumProgress adds up the progress of parts. The resulting peak memory is the sum of the peaks,
// which is an upper bound.
func SumProgress(parts []*api.Progress) *api.Progress {
	var all task.Snapshot
	var held, peak, spilled int64
	for _, m := range parts {
		all = all.Add(DecodeProgress(m))
		held, peak, spilled = held+m.GetMemory(), peak+m.GetPeak(), spilled+m.GetSpilled()
	}
	m := EncodeProgress(all)
	m.Memory, m.Peak, m.Spilled = held, peak, spilled
	return m
}
