package main

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/test/streamtest"
)

type options struct {
	seed           uint64
	first, queries int
	maxDiffs       int
	brief          bool
	out            io.Writer
}

// A summary holds the totals of a run.
type summary struct {
	streamtest.Stats
	agreed, failed, differed, known int
	refused, invalid                map[string]int // counts by error message
}

// run runs queries until the requested number of them have agreed or differed.
func run(o options) error {
	s := summary{refused: map[string]int{}, invalid: map[string]int{}}
	begin := time.Now()
	var w *world
	for n := o.first; s.agreed+s.differed < o.queries && s.differed < o.maxDiffs; n++ {
		if w == nil || n%perWorld == 0 {
			var err error
			if w, err = newWorld(o.seed, n/perWorld); err != nil {
				return err
			}
		}
		q := w.query(n)
		stats, err := q.Run()
		switch {
		case err == nil:
			s.add(stats)
		case errors.Is(err, streamtest.ErrInvalid):
			if s.invalid[classOf(err)]++; s.invalid[classOf(err)] == 1 {
				fmt.Fprintf(o.out, "---- skipped query %d: %v\n", n, err)
			}
		case errors.As(err, new(*streamtest.Refusal)):
			if s.refused[classOf(err)]++; s.refused[classOf(err)] == 1 {
				fmt.Fprintf(o.out, "---- refused query %d: %v\n", n, err)
			}
		case isWindowedDate(q, err):
			s.known++
		default:
			if s.differed++; !o.brief {
				q, err = shrink(q, err)
			}
			fmt.Fprintf(o.out, "---- difference; replay with -seed %d -first %d -n 1\n%s\n%v\n", o.seed, n, q, err)
		}
		if total(s.refused) > 100+s.agreed {
			break
		}
	}
	return s.print(o.out, time.Since(begin))
}

var timeWindow = regexp.MustCompile(`\b(tumble|hop|cumulate)\(`)

// isWindowedDate reports whether err is caused by a known difference involving DATE columns. A time
// window over a stream makes its argument the event time. This converts a DATE column to TIMESTAMP,
// and the aggregates then see the converted column too.
func isWindowedDate(q query, err error) bool {
	e, ok := errors.AsType[*streamtest.TypeError](err)
	return ok && timeWindow.MatchString(q.Lets+q.Query) &&
		slices.EqualFunc(e.Got, e.Want, func(got, want types.Field) bool {
			return got.Type.String() == want.Type.String() ||
				got.Type.String() == strings.ReplaceAll(want.Type.String(), "DATE", "TIMESTAMP")
		})
}

var variable = regexp.MustCompile(`'[^']*'|"[^"]*"|[0-9][^ ]*`)

// classOf returns the first line of a message without its variable parts.
func classOf(err error) string {
	line, _, _ := strings.Cut(err.Error(), "\n")
	return variable.ReplaceAllString(line, "…")
}

// shrink minimizes a query as long as it keeps failing in the same way.
func shrink(q query, first error) (query, error) {
	last := first
	small := q.shrink(func(c query) bool {
		_, err := c.Run()
		if err == nil || classOf(err) != classOf(first) {
			return false
		}
		last = err
		return true
	})
	return small, last
}

func (s *summary) add(t streamtest.Stats) {
	if s.agreed++; t.Failed {
		s.failed++
	}
	s.Batches, s.Rows, s.Epochs = s.Batches+t.Batches, s.Rows+t.Rows, s.Epochs+t.Epochs
	s.Edits, s.Deferred = s.Edits+t.Edits, s.Deferred+t.Deferred
	s.Crashes, s.Parallel, s.Spilled = s.Crashes+t.Crashes, s.Parallel+t.Parallel, s.Spilled+t.Spilled
}

func total(counts map[string]int) (sum int) {
	for _, n := range counts {
		sum += n
	}
	return sum
}

// print writes the summary, and returns an error if the run has failed.
func (s *summary) print(w io.Writer, took time.Duration) error {
	refused := total(s.refused)
	fmt.Fprintf(w,
		"\nin %s: %d agreed (%d failed in both ways), %d differed, %d refused, %d invalid as bounded queries\n",
		took.Round(time.Second), s.agreed, s.failed, s.differed, refused, total(s.invalid))
	fmt.Fprintf(w,
		"%d batches with %d rows, %d crashes, %d edits, %d epochs (%d with parallel state, %d spilled, %d deferred)\n",
		s.Batches, s.Rows, s.Crashes, s.Edits, s.Epochs, s.Parallel, s.Spilled, s.Deferred)
	fmt.Fprintf(w, "known difference, %d times: a time window converts a DATE column to TIMESTAMP\n", s.known)
	for _, m := range slices.Sorted(maps.Keys(s.refused)) {
		fmt.Fprintf(w, "refused, %d times: %s\n", s.refused[m], m)
	}
	for _, m := range slices.Sorted(maps.Keys(s.invalid)) {
		fmt.Fprintf(w, "invalid, %d times: %s\n", s.invalid[m], m)
	}
	switch {
	case s.differed > 0:
		return fmt.Errorf("%d differences", s.differed)
	case refused > 1 && refused*50 >= s.agreed+refused:
		return fmt.Errorf("%d queries were refused, which is at least 2%%", refused)
	}
	return nil
}
