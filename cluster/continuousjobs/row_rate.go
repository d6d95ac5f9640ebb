package continuousjobs

import (
	"math"
	"time"
)

// rateWindow is the time constant of the moving average of a job's row rate.
const rateWindow = 10 * time.Second

// A rowRate is an exponentially weighted average of the number of rows that a loop reads per
// second. The average decays while an idle loop sends no reports.
type rowRate struct {
	perSecond float64
	total     int64
	at        time.Time
}

// record updates the rate, given the job's total row count. The first call only sets the baseline,
// because the total includes rows that earlier loops read.
func (r *rowRate) record(total int64, now time.Time) {
	if !r.at.IsZero() {
		elapsed := max(now.Sub(r.at), time.Microsecond).Seconds()
		weight := 1 - math.Exp(-elapsed/rateWindow.Seconds())
		r.perSecond += weight * (float64(max(0, total-r.total))/elapsed - r.perSecond)
	}
	r.total, r.at = total, now
}

func (r *rowRate) current(now time.Time) float64 {
	return r.perSecond * math.Exp(-now.Sub(r.at).Seconds()/rateWindow.Seconds())
}
