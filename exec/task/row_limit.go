package task

import (
	"context"
	"fmt"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/operators"
)

// withRowLimit returns a receiver that fails if the number of rows exceeds the limit. A limit of 0
// means no limit.
func withRowLimit(to operators.RowReceiver, limit int64) operators.RowReceiver {
	if limit <= 0 {
		return to
	}
	var got int64
	return func(ctx context.Context, cols []arrow.Array, rows int) (op.Flow, error) {
		if got += int64(rows); got > limit {
			return op.Enough, fmt.Errorf("the query returns more than row_limit = %d rows; add a LIMIT, "+
				"or raise the limit with SET row_limit", limit)
		}
		return to(ctx, cols, rows)
	}
}
