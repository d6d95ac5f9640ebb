package connect

import "github.com/apache/arrow-go/v18/arrow"

// Sharing specifies how several tasks jointly write a file or a directory.
type Sharing string

// The sharing modes. The empty string means that a single task writes the file.
const (
	BySplit  Sharing = "by split" // tasks write chunks of one file, ordered by source split
	ByTask   Sharing = "by task"  // tasks write chunks of one file, in any order
	InFolder Sharing = "in parts" // each task writes a separate file in a directory
)

// A JointTarget is an output that several tasks write together, possibly from several processes. It
// is safe for concurrent use. Task 0 writes anything that appears only once in the output, such as
// a header.
type JointTarget interface {
	// Task returns the TaskTarget for a task in this process. It is called once per task.
	Task(task int) (TaskTarget, error)
	// Commit publishes the target, or hands it to the component that publishes the output of all
	// processes. Commit is called after every TaskTarget has ended. Abort has no effect afterward.
	Commit() error
	// Abort discards the target. No TaskTarget may still be in use. Abort is idempotent.
	Abort() error
}

// A TaskTarget is one task's part of a JointTarget. It is used by one goroutine at a time. It may
// block on disk I/O, but not on other tasks.
type TaskTarget interface {
	// Write appends rows. It borrows the columns. In BySplit mode, the split argument identifies
	// the source split that the rows came from. Within a task, its value never decreases.
	Write(cols []arrow.Array, rows, split int) error
	// EndSplit signals that a split has no more rows. The split may have had no rows at all.
	EndSplit(split int) error
	// End signals that this task has no more rows.
	End() error
}

// CanBeWrittenInPieces reports whether a file with these options can be assembled by concatenating
// chunks, each of which contains rows and possibly a header. The Format option must already be set.
func (o Options) CanBeWrittenInPieces() bool {
	switch o.Format {
	case "csv", "tsv", "jsonl", "text":
		return true
	}
	return false
}
