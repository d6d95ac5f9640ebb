package engine

import (
	"context"
	"errors"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/human"
	"github.com/rainsql/rainsql/planner/analyze"
)

// runTableChange runs a statement that changes a table, and reports the number of changed rows.
func (s *Session) runTableChange(ctx context.Context, cat *catalog, q *analyze.Query, h Handler) error {
	cat.opener.UpsertScan = nil
	plan, g, err := s.planQuery(ctx, cat, q.Plan, nil)
	if err != nil {
		return err
	}
	var out connect.Sink
	counter := &rowCounter{isTotal: q.Change.Counts}
	if plan.Target == nil {
		if out = counter; !q.Change.Counts {
			// The rows of RETURNING wait for the commit, so that a conflict can still be retried.
			s.out.holds, s.out.waits, counter.next = true, true, &s.out
			if err := s.out.begin(h, g.Schema); err != nil {
				return err
			}
		}
	}
	done, err := s.runGraph(ctx, cat, g, out, h, false)
	if err != nil {
		return cat.explainViolation(ctx, q.Change, err)
	}
	s.changedData = true // even if the client does not accept the rows of RETURNING
	if counter.next != nil {
		if err := counter.next.Commit(); err != nil && !errors.Is(err, connect.ErrEnough) {
			return err
		}
	}
	done.RowsOut = counter.rows
	for _, w := range done.written {
		if w.Path == q.Change.Path && plan.Target != nil {
			done.RowsOut = w.Rows - q.Change.KeptRows
		}
	}
	done.written = slices.DeleteFunc(done.written, func(w task.WrittenFile) bool { return w.Path == q.Change.Path })
	done.notify(h)
	h.Notice(describeChange(q.Change, done.RowsOut))
	h.Done(done.Summary)
	return nil
}

func describeChange(c *analyze.TableChange, count int64) string {
	rows := human.Count(count, "row")
	switch c.Verb {
	case "CREATE":
		return "created table " + c.Table + " with " + rows
	case "INSERT":
		if c.Upserts {
			return "inserted or updated " + rows + " in " + c.Table
		}
		return "inserted " + rows + " into " + c.Table
	case "UPDATE":
		return "updated " + rows + " in " + c.Table
	case "MERGE":
		return "merged " + rows + " into " + c.Table
	case "ALTER":
		return "altered table " + c.Table
	case "REFRESH":
		return "stored " + rows + " in materialized view " + c.Table
	}
	return "deleted " + rows + " from " + c.Table
}

// explainViolation makes a constraint violation retryable if the table has changed since planning.
// The statement may then have compared rows of different versions.
func (cat *catalog) explainViolation(ctx context.Context, c *analyze.TableChange, err error) error {
	if k := errkind.Of(err); k != errkind.DuplicateKey && k != errkind.TooManyRows {
		return err
	}
	if files, listErr := cat.opener.Store.List(ctx, c.Path); listErr == nil && len(files) == 1 &&
		files[0].Version != c.Version && !cat.opener.Store.Remote { // a cluster reads only the planned version
		return &errorWithCause{err, []error{connector.ErrChanged}}
	}
	return err
}

// A rowCounter is a sink that determines how many rows a statement has changed.
type rowCounter struct {
	isTotal bool         // the result is a single row that holds the number
	next    connect.Sink // receives the rows if the result is not a total
	rows    int64
}

// Write implements connect.Sink. It accepts all rows, even if the next sink needs no more.
func (c *rowCounter) Write(cols []arrow.Array, rows int) error {
	if c.isTotal {
		for _, n := range vec.Values[int64](cols[0])[:rows] {
			c.rows += n
		}
		return nil
	}
	c.rows += int64(rows)
	if err := c.next.Write(cols, rows); !errors.Is(err, connect.ErrEnough) {
		return err
	}
	return nil
}

func (*rowCounter) Commit() error { return nil }
func (*rowCounter) Abort() error  { return nil }
func (*rowCounter) Bytes() int64  { return 0 }
