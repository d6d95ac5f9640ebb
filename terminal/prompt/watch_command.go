package prompt

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// watchEvery is the default \watch interval in seconds.
const watchEvery = 2

// shortestWatch is the minimum \watch interval in seconds.
const shortestWatch = 0.1

// watch implements \watch, which repeats the last statements until Ctrl-C.
func (s *Shell) watch(ctx context.Context, argument string) error {
	seconds := float64(watchEvery)
	if argument != "" {
		n, err := strconv.ParseFloat(strings.TrimSuffix(argument, "s"), 64)
		if err != nil || !(n >= shortestWatch && n <= 86400) { // the negated form also rejects NaN
			return fmt.Errorf(`\watch expects an interval from 0.1 to 86400 seconds, such as \watch 5, not %q`, argument)
		}
		seconds = n
	}
	if s.last == "" {
		return errors.New(`\watch has nothing to repeat; run a statement first`)
	}
	every := time.Duration(seconds * float64(time.Second))
	pager := s.pager
	s.pager = "off" // a pager would block until the user quits it
	defer func() { s.pager = pager }()
	for {
		fmt.Fprintf(s.cfg.Err, "%s, every %s\n", time.Now().Format(time.DateTime), every)
		if err := s.statements(ctx, beginOf("prompt"), s.last); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(every):
		}
	}
}
