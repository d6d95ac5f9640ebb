package main

import (
	"fmt"
	"strings"
	"time"

	"github.com/rainsql/rainsql/cluster/logs/ship"
	"github.com/rainsql/rainsql/planner/setting"
)

// Default --keep-logs limits, which apply per pattern and per server.
const (
	keptAge   = 30 * 24 * time.Hour
	keptBytes = 10e9
)

// limitLogs parses --log-backlog and --keep-logs into f.cfg.
func (f *serverFlags) limitLogs() error {
	var err error
	if f.cfg.LogBacklog, err = setting.ParseSize(f.logBacklog); err != nil {
		return usagef("--log-backlog: %v", err)
	}
	if !f.cfg.ShipLogs && len(f.keepLogs) == 0 {
		return nil
	}
	f.cfg.KeepLogs = map[string]ship.Retention{"": {Age: keptAge, Bytes: keptBytes}}
	for _, text := range f.keepLogs {
		pattern, limits := "", text
		if i := strings.LastIndexByte(text, '='); i >= 0 {
			pattern, limits = text[:i], text[i+1:]
		}
		keep, err := parseRetention(limits)
		if err != nil {
			return usagef("--keep-logs %s: %v", text, err)
		}
		f.cfg.KeepLogs[pattern] = keep
	}
	return nil
}

// parseRetention parses an age such as 7d or 12h, a size, or both separated by a comma. An omitted
// value means no limit.
func parseRetention(text string) (keep ship.Retention, err error) {
	for part := range strings.SplitSeq(text, ",") {
		if age, err := setting.ParseDuration(part); err == nil {
			keep.Age = age
			continue
		}
		if keep.Bytes, err = setting.ParseSize(part); err != nil {
			return keep, fmt.Errorf("%q is not an age (such as 7d) or a size (such as 10GB)", part)
		}
	}
	return keep, nil
}
