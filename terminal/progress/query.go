package progress

import (
	"fmt"
	"strings"
	"time"

	"github.com/rainsql/rainsql/internal/human"
)

// Query holds the statistics of a running query.
type Query struct {
	Elapsed     time.Duration
	Waiting     bool  // waiting for cluster slots
	Rows, Bytes int64 // amounts read so far
	Done, Total int64 // input bytes processed and in total; Total is -1 if unknown
	Sorting     int64 // total rows to sort
	Sorted      int64 // rows sorted so far
	Memory      int64 // bytes currently in use
	Spilled     int64 // bytes written to temporary files
}

// Text returns the progress line, shortened to fit maxWidth. A maxWidth of 0 means no limit.
func (q Query) Text(maxWidth int) string {
	var parts []string
	if q.Waiting {
		return fmt.Sprintf("  waiting for other queries to finish (see 'rainsql jobs')  %s", elapsed(q.Elapsed))
	}
	if q.Total > 0 {
		parts = append(parts,
			fmt.Sprintf("%3d%%", min(100*q.Done/q.Total, 100)),
			human.ShortNumber(q.Rows)+" rows",
			human.Bytes(min(q.Done, q.Total))+" of "+human.Bytes(q.Total))
	} else {
		parts = append(parts, human.ShortNumber(q.Rows)+" rows", human.Bytes(q.Bytes))
	}
	if q.Sorting > q.Sorted {
		parts = append(parts, fmt.Sprintf("sorting %d%%", 100*q.Sorted/q.Sorting))
	}
	rate := float64(q.Rows) / max(q.Elapsed.Seconds(), 1e-3)
	parts = append(parts,
		human.ShortNumber(int64(rate))+" rows/s",
		elapsed(q.Elapsed)+q.timeLeft(),
		"memory "+human.Bytes(q.Memory),
		"spilled "+human.Bytes(q.Spilled))
	var sb strings.Builder
	for _, p := range parts {
		if maxWidth > 0 && sb.Len()+2+len(p) > maxWidth { // the text is ASCII, so bytes equal columns
			break
		}
		sb.WriteString("  " + p)
	}
	return sb.String()
}

// timeLeft estimates the remaining time at the average rate so far. It returns "" during the first
// seconds and after all input has been read.
func (q Query) timeLeft() string {
	if q.Elapsed < 2*time.Second || q.Done <= 0 || q.Done >= q.Total {
		return ""
	}
	rest := time.Duration(float64(q.Elapsed) * float64(q.Total-q.Done) / float64(q.Done))
	if rest < time.Minute {
		return fmt.Sprintf(", %ds left", int(rest.Seconds())+1)
	}
	return ", " + elapsed(rest) + " left"
}

// elapsed formats d at a precision that does not flicker on redraw.
func elapsed(d time.Duration) string {
	if d < time.Minute {
		return fmt.Sprintf("%.1fs", d.Seconds())
	}
	d = d.Truncate(time.Second)
	return fmt.Sprintf("%dm%02ds", int(d.Minutes()), int(d.Seconds())%60)
}
