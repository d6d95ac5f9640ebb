package continuousjobs

import (
	"math"
	"time"
)

// rateWindow is the time constant of a job's rate.
const rateWindow = 10 * time.Second

// A rowRate is an exponentially weighted average of the rows that a loop reads per second. It
// decays while the loop is idle and does not report.
type rowRate struct {
	perSecond float64
	total     int64
	at        time.Time
}

// record records the job's total number of rows. The first call only sets the baseline, because the
// total includes the rows of earlier loops.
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
