package continuousjobs

import (
	"github.com/rainsql/rainsql/cluster/exposition"
)

// loopGauges are the per-job gauges. Each has one sample for every job that this server drives.
var loopGauges = []struct {
	name, help string
	of         func(Status) float64
}{
	{"epoch", "Number of epochs committed by a continuous job on this node.", func(s Status) float64 {
		return float64(s.Epoch)
	}},
	{"lag_bytes", "Input bytes not yet read by a continuous job on this node.", func(s Status) float64 {
		return float64(s.LagBytes)
	}},
	{"lag_seconds", "How far a continuous job on this node lags behind its input, in seconds.",
		func(s Status) float64 { return s.LagTime.Seconds() }},
	{"warnings", "Number of problems that 'rainsql job show' lists for a continuous job on this node.",
		func(s Status) float64 { return float64(len(s.Warnings)) }},
	{"state_bytes", "Size of the state of a continuous job on this node.", func(s Status) float64 {
		return float64(s.StateBytes)
	}},
}

// loopCounters are the per-job row counters.
var loopCounters = []struct {
	name, help string
	of         func(Status) int64
}{
	{"read", "Rows read by a continuous job on this node, including used, filtered, late, untimed and skipped rows.",
		func(s Status) int64 { return s.Read }},
	{"used", "Rows that contributed to the results of a continuous job on this node.",
		func(s Status) int64 { return s.Used }},
	{"filtered", "Rows dropped by the filters of a continuous job on this node.",
		func(s Status) int64 { return s.Filtered }},
	{"late", "Rows that reached a continuous job on this node after their windows had closed.",
		func(s Status) int64 { return s.Late }},
	{"untimed", "Rows that a continuous job on this node could not assign to a window because they have no timestamp.",
		func(s Status) int64 { return s.Untimed }},
	{
		"ahead", "Rows with timestamps too far in the future to advance the watermark of a continuous job on " +
			"this node.", func(s Status) int64 { return s.FutureRows },
	},
	{"skipped", "Rows that a continuous job on this node skipped because it could not read them.",
		func(s Status) int64 { return s.Skipped }},
}

// WriteMetrics writes the metrics for continuous jobs: job and failure counts from the replicated
// state, and the progress of the jobs that this server drives. It writes nothing if the cluster has
// never had a continuous job.
func (s *Supervisor) WriteMetrics(p *exposition.Page) {
	now := s.cfg.Log.State()
	if !now.HadContinuousJobs() {
		return
	}
	count := map[string]int{}
	var failures []exposition.Sample
	for job := range now.ContinuousJobs() {
		m := jobInfo(now, job)
		count[m.GetStatus()]++
		failures = append(failures, exposition.Sample{Label: job.Spec.Name, Value: float64(m.GetFailures())})
	}
	var jobs []exposition.Sample
	for _, status := range []string{statusRunning, statusWaiting, statusFailing, statusDraining, statusPaused} {
		jobs = append(jobs, exposition.Sample{Label: status, Value: float64(count[status])})
	}
	p.Gauges("rainsql_streams", "Number of continuous jobs in the cluster, by status.", "status", jobs)
	p.Gauges("rainsql_stream_failures", "Consecutive failures of a continuous job.", "job", failures)
	statuses := s.LoopStatuses()
	samples := func(of func(Status) float64, has func(Status) bool) (list []exposition.Sample) {
		for _, t := range statuses {
			if !t.ReportedAt.IsZero() && has(t.Last) {
				list = append(list, exposition.Sample{Label: t.Job.Spec.Name, Value: of(t.Last)})
			}
		}
		return list
	}
	always := func(Status) bool { return true }
	for _, g := range loopGauges {
		p.Gauges("rainsql_stream_"+g.name, g.help, "job", samples(g.of, always))
	}
	p.Gauges(
		"rainsql_stream_watermark_seconds",
		"Watermark of a continuous job on this node, in seconds since the Unix epoch.", "job",
		samples(func(s Status) float64 {
			return float64(s.Watermark.UnixMicro()) / 1e6
		}, func(s Status) bool { return !s.Watermark.IsZero() }),
	)
	var rates []exposition.Sample
	var operators []exposition.PairSample
	for _, t := range statuses {
		rates = append(rates, exposition.Sample{Label: t.Job.Spec.Name, Value: t.RowsPerSecond})
		for _, o := range t.Last.reportedOperators() {
			operators = append(operators,
				exposition.PairSample{Labels: [2]string{t.Job.Spec.Name, o.What}, Value: float64(o.Bytes)})
		}
	}
	p.Gauges("rainsql_stream_rows_per_second",
		"Rows read per second by a continuous job on this node, averaged over about ten seconds.", "job", rates)
	p.PairGauges("rainsql_stream_operator_state_bytes",
		"Size of the state of one operator of a continuous job on this node.",
		[2]string{"job", "operator"}, operators)
	for _, c := range loopCounters {
		p.Counters("rainsql_stream_rows_"+c.name+"_total", c.help, "job",
			samples(func(s Status) float64 { return float64(c.of(s)) }, always))
	}
}
