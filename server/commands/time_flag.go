package commands

import (
	"errors"
	"time"

	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/logline"
	"github.com/rainsql/rainsql/planner/setting"
)

// timeFlag is a flag for a time: so long ago, as 10m, or by the clock, as 14:30. It implements pflag.Value.
type timeFlag struct {
	at   time.Time // zero: none was given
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
		ago, err = setting.ParseDuration(text) // 7d, too
	}
	at, ok := time.Now().Add(-ago), true
	switch {
	case err == nil && ago < 0:
		return errors.New("it is not negative")
	case err == nil && ago == 0:
		at = time.Time{}
	case err != nil:
		at, ok = logline.ParseUserTime(text, time.Now())
	}
	if !ok {
		return errors.New("give a duration, such as 10m, or a time, such as 14:30 or '2026-12-22 14:30 UTC'")
	}
	m.at, m.text = at, text
	return nil
}

// micros is the time as requests have it; 0: none was given.
func (m *timeFlag) micros() int64 {
	if m.at.IsZero() {
		return 0
	}
	return m.at.UnixMicro()
}

// checkSpan refuses a span that ends before it begins.
func checkSpan(since, until *timeFlag) error {
	if !until.at.IsZero() && until.at.Before(since.at) {
		return errkind.Usage.Errorf("--until %s is before --since %s", until, since)
	}
	return nil
}
