package aggregates

import (
	"github.com/rainsql/rainsql/expr/types"
)

// A regression holds the moments of a least-squares fit. The SQL functions take y before x.
type regression struct{ meanX, meanY, sxx, syy, sxy float64 }

func (r regression) slope() (float64, bool) { return r.sxy / r.sxx, r.sxx != 0 }

func (r regression) intercept() (float64, bool) { return r.meanY - r.meanX*r.sxy/r.sxx, r.sxx != 0 }

func (r regression) determination() (float64, bool) {
	if r.syy == 0 {
		return 1, r.sxx != 0
	}
	return r.sxy / r.sxx * r.sxy / r.syy, r.sxx != 0
}

// regressionEntries returns the regression aggregates of the SQL standard. They ignore the rows in
// which either argument is NULL.
func regressionEntries() []*Function {
	entry := func(name, description, result string, of func(regression) (float64, bool)) *Function {
		f := types.FLOAT
		e := agg(name, name+"(y, x) is the "+description, name+"(2 * x + 1, x)", result, "FLOAT, FLOAT -> FLOAT").
			withGroupState(stateOf(types.INT, f, f, f, f, f), newPairMoments(func(m pairMoments) (float64, bool) {
				v, ok := of(regression{meanX: m.my, meanY: m.mx, sxx: m.yy, syy: m.xx, sxy: m.xy})
				return v, ok && m.n > 0
			}))
		e.Replaceable = true
		return e
	}
	count := entry("regr_count", "number of rows in which neither argument is NULL", "3", nil)
	count.Signatures = []string{"FLOAT, FLOAT -> INT"}
	return []*Function{
		count,
		entry("regr_slope", "slope of the least-squares line", "2.0", regression.slope),
		entry("regr_intercept", "y-intercept of the least-squares line", "1.0", regression.intercept),
		entry("regr_r2", "square of the correlation coefficient", "1.0", regression.determination),
		entry("regr_avgx", "average of x", "2.0", func(r regression) (float64, bool) { return r.meanX, true }),
		entry("regr_avgy", "average of y", "5.0", func(r regression) (float64, bool) { return r.meanY, true }),
		entry("regr_sxx", "sum of the squared deviations of x", "2.0",
			func(r regression) (float64, bool) { return r.sxx, true }),
		entry("regr_syy", "sum of the squared deviations of y", "8.0",
			func(r regression) (float64, bool) { return r.syy, true }),
		entry("regr_sxy", "sum of the products of the deviations of x and y", "4.0",
			func(r regression) (float64, bool) { return r.sxy, true }),
	}
}
