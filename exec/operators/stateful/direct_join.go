package stateful

import (
	"context"
	"math"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/vec"
)

// A directJoin joins the new rows of both inputs with a bounded hash join; see dag.DirectJoin.
type directJoin struct {
	*Operator
	body *body
	// latest holds the greatest expiry among the stored rows of each input. It is the minimum
	// integer if there are none.
	latest [2]int64
}

func (o *Operator) newDirectJoin() (*directJoin, error) {
	d := &directJoin{Operator: o, body: o.newBody(o.spec.Direct.Body, nil)}
	for i, in := range o.inputs {
		stored, err := o.task.Stored.Cursor(in.spec.State)
		if err != nil {
			return nil, err
		}
		if x := in.spec.Expiry; x != nil {
			stored.SkipExpired(x.Current)
		}
		d.latest[i] = stored.LatestExpiry()
	}
	return d, nil
}

func (d *directJoin) push(ctx context.Context, input int, b *op.Batch, out op.Output) (err error) {
	d.body.out = out
	if input == d.spec.Direct.Build {
		_, err = d.body.buildSide(ctx).Push(ctx, b)
	} else {
		_, err = d.body.Push(ctx, b)
	}
	if needed := d.neededRows(input, b); err == nil && needed != nil {
		err = d.inputs[input].sorter.addBatch(ctx, needed, 1)
	}
	return err
}

// neededRows selects the rows that must be stored or that can match a stored row. It returns nil if
// no row qualifies.
func (d *directJoin) neededRows(input int, b *op.Batch) *op.Batch {
	in, earliest, latest := d.inputs[input].spec, d.spec.Direct.Earliest[input], d.latest[1-input]
	if in.Expiry == nil || earliest < 0 && latest != math.MinInt64 {
		return b
	}
	// The value of a NULL is arbitrary, which is harmless because such a row never matches.
	expiry := vec.Values[int64](b.Cols[in.Order[0].Column])
	var times []int64
	if latest != math.MinInt64 {
		times = vec.Values[int64](b.Cols[earliest])
	}
	needed := *b
	needed.Sel = nil
	for i := range b.Len() {
		if row := b.Row(i); expiry[row] >= in.Expiry.Later || times != nil && times[row] <= latest {
			needed.Sel = append(needed.Sel, row)
		}
	}
	if needed.Sel == nil {
		return nil
	}
	return &needed
}

func (d *directJoin) finish(ctx context.Context, input int, out op.Output) error {
	if d.body.out = out; input == d.spec.Direct.Build {
		return d.body.endBuildSide(ctx)
	}
	return d.body.finish(ctx)
}
