package ship

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/rainsql/rainsql/cluster/exposition"
	"github.com/rainsql/rainsql/sdfs"
)

// Config configures a Shipper.
type Config struct {
	Node  string // the server's name, under which its lines are stored
	Self  string // the server's ID
	Sets  []Set  // a file belongs to the first set that matches it
	Files *sdfs.Store
	// WaitReady blocks until the store is writable. The default returns immediately.
	WaitReady func(ctx context.Context) error
	// IsBusy reports whether queries are running on this server. If so, the shipper waits up to two
	// seconds after a full batch before it ships the next one. The default returns false.
	IsBusy func() bool
	// IsAlive reports whether the server with the given ID is running. If two servers have the same
	// name, the second does not ship while the first is running.
	IsAlive func(id string) bool
	// MaxBacklog limits the number of bytes waiting to be shipped. Beyond this limit, the shipper
	// abandons files that have been deleted. Keeping such files open uses disk space that no
	// directory listing shows.
	MaxBacklog int64
	Logger     *zap.Logger
	// Now returns the time that is used for retention. It may lag but must never be ahead, because
	// a clock that jumped a year ahead would expire all lines. The default is time.Now.
	Now func() time.Time

	// Interval is the minimum delay after a batch that was not full. Each batch is an entry in the
	// Raft log, so the default is 1s. The Quiet field is described in follow.Options.
	Interval, Quiet time.Duration
}

// A Set is a group of log files that match the same pattern.
type Set struct {
	Pattern string
	Keep    Retention
}

// Retention limits how long the lines of a set stay in the store. Zero values mean no limit.
type Retention struct {
	Age   time.Duration `json:",omitempty"`
	Bytes int64         `json:",omitempty"` // size limit per server
}

// A Shipper ships logs in the background until it is closed.
type Shipper struct {
	cfg    Config
	loops  []*setShipper
	cancel context.CancelFunc
	work   sync.WaitGroup
	counts counts
}

// counts holds the counters since startup.
type counts struct {
	lines, bytes, lost, truncated, expired atomic.Int64
}

// Start starts shipping logs. The caller must close the Shipper before closing the store.
func Start(cfg Config) *Shipper {
	if cfg.Interval == 0 {
		cfg.Interval = time.Second
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.WaitReady == nil {
		cfg.WaitReady = func(context.Context) error { return nil }
	}
	if cfg.IsBusy == nil {
		cfg.IsBusy = func() bool { return false }
	}
	s := &Shipper{cfg: cfg}
	var ctx context.Context
	ctx, s.cancel = context.WithCancel(context.Background())
	for i := range cfg.Sets {
		l := &setShipper{shipper: s, index: i, log: cfg.Logger.With(zap.String("pattern", cfg.Sets[i].Pattern))}
		s.loops = append(s.loops, l)
		s.work.Go(func() { l.run(ctx) })
	}
	s.work.Go(func() { s.runRetention(ctx) })
	return s
}

// Close stops shipping. Any remaining lines are shipped after the next start.
func (s *Shipper) Close() {
	s.cancel()
	s.work.Wait()
}

// Backlog returns the number of bytes waiting to be shipped, as of the last scan.
func (s *Shipper) Backlog() (sum int64) {
	for _, l := range s.loops {
		sum += l.backlog.Load()
	}
	return sum
}

// WriteMetrics writes the log shipping metrics.
func (s *Shipper) WriteMetrics(p *exposition.Page) {
	c := &s.counts
	p.Counter("rainsql_logs_shipped_lines_total", "Log lines that this node has shipped to the store.",
		float64(c.lines.Load()))
	p.Counter("rainsql_logs_shipped_bytes_total", "Size of the shipped log lines in their source files, in bytes.",
		float64(c.bytes.Load()))
	p.Gauge("rainsql_logs_backlog_bytes", "Bytes of logs waiting to be shipped.", float64(s.Backlog()))
	p.Gauge("rainsql_logs_backlog_limit_bytes",
		"Limit on the shipping backlog in bytes. Above it, unshipped lines of deleted log files are "+
			"dropped.", float64(s.cfg.MaxBacklog))
	p.Counter("rainsql_logs_lost_bytes_total", "Bytes of logs that were lost before they could be shipped.",
		float64(c.lost.Load()))
	p.Counter("rainsql_logs_truncated_total",
		"Number of log truncations, which can lose lines. Rotate logs by renaming instead.",
		float64(c.truncated.Load()))
	p.Counter("rainsql_logs_expired_lines_total",
		"Lines that were not shipped because they are older than the retention period.", float64(c.expired.Load()))
}
