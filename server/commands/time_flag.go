package commands

import (
	"errors"
	"time"

	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/logline"
	"github.com/rainsql/rainsql/planner/setting"
)

// timeFlag is a pflag.Value that accepts a duration before now, such as 10m, or a clock time, such
// as 14:30.
type timeFlag struct {
	at   time.Time // zero if the flag is not set
	text string
}

// String implements pflag.Value.
func (m *timeFlag) String() string { return m.text }

// Type implements pflag.Value.
func (m *timeFlag) Type() string { return "time" }

// Set implements pflag.Value.
func (m *timeFlag) Set(text string) error {
	ago, err := time.ParseDuration(text)
	if err != nil {
		ago, err = setting.ParseDuration(text) // also accepts days, such as 7d
	}
	at, ok := time.Now().Add(-ago), true
	switch {
	case err == nil && ago < 0:
		return errors.New("the duration must not be negative")
	case err == nil && ago == 0:
		at = time.Time{}
	case err != nil:
		at, ok = logline.ParseUserTime(text, time.Now())
	}
	if !ok {
		return errors.New("expected a duration, such as 10m, or a time, such as 14:30 or '2026-12-22 14:30 UTC'")
	}
	m.at, m.text = at, text
	return nil
}

// micros returns the time in Unix microseconds, or 0 if the flag is not set.
func (m *timeFlag) micros() int64 {
	if m.at.IsZero() {
		return 0
	}
	return m.at.UnixMicro()
}

// checkSpan returns an error if the "until" time is before the "since" time.
func checkSpan(since, until *timeFlag) error {
	if !until.at.IsZero() && until.at.Before(since.at) {
		return errkind.Usage.Errorf("--until %s is before --since %s", until, since)
	}
	return nil
}
