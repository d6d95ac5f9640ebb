package operators

import (
	"slices"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/vec"
)

// sharedInputs evaluates the arguments of several aggregates, computing each distinct expression
// once per batch.
type sharedInputs struct {
	env    *op.Env
	exprs  []expr.Expr
	index  expr.Index // finds duplicate expressions in exprs
	evals  evaluators
	reads  columnReads
	batch  *op.Batch
	owned  bool          // the batch must be released
	values []arrow.Array // nil until computed
}

// add registers the arguments of an aggregate and returns their indexes.
func (s *sharedInputs) add(exprs []expr.Expr) []int {
	at := make([]int, len(exprs))
	for i, e := range exprs {
		same := s.index.Candidates(e)
		if k := slices.IndexFunc(same, func(o int) bool { return expr.Equal(s.exprs[o], e) }); k >= 0 {
			at[i] = same[k]
			continue
		}
		at[i] = len(s.exprs)
		if !expr.Volatile(e) {
			s.index.Add(at[i], e)
		}
		s.exprs = append(s.exprs, e)
		s.reads.add(e)
	}
	return at
}

func (s *sharedInputs) open(env *op.Env) (err error) {
	s.env = env
	s.values = make([]arrow.Array, len(s.exprs))
	s.evals, err = newEvaluators(s.exprs, env)
	return err
}

// setBatch sets the batch to evaluate.
func (s *sharedInputs) setBatch(b *op.Batch) (err error) {
	s.batch, err = s.reads.gatherRepeated(s.env.Alloc, b)
	s.owned = err == nil && s.batch != b
	return err
}

// columns returns the values of the given arguments. The caller must not release them.
func (s *sharedInputs) columns(at []int) ([]arrow.Array, error) {
	out := make([]arrow.Array, len(at))
	for i, k := range at {
		if s.values[k] == nil {
			v, err := s.evals[k].Eval(s.batch.Input(), s.batch.Sel)
			if err != nil {
				return nil, s.batch.Locate(err)
			}
			s.values[k] = v
		}
		out[i] = s.values[k]
	}
	return out, nil
}

// releaseBatch releases the batch and the computed values.
func (s *sharedInputs) releaseBatch() {
	vec.ReleaseAll(s.values)
	clear(s.values)
	if s.owned {
		s.batch.Release()
	}
	s.batch, s.owned = nil, false
}

func (s *sharedInputs) close() { s.evals.close() }
