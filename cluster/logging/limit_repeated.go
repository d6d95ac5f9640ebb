package logging

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
)

// LimitRepeated returns a core that rate-limits repeated warnings. The first warning is written
// immediately. After that, the latest warning with the same cause is written once a minute, with
// the number of occurrences in the field "repeated". Errors and lines with an error field are
// treated as warnings. Two warnings have the same cause if their messages and fields are equal,
// ignoring numbers that vary.
func LimitRepeated(core zapcore.Core) zapcore.Core {
	return &repeatLimiter{Core: core, recent: &recentWarnings{list: map[string]*recentWarning{}}}
}

type repeatLimiter struct {
	zapcore.Core
	with   string // the fields added by With, which are part of a warning's cause
	recent *recentWarnings
}

// With implements zapcore.Core.
func (r *repeatLimiter) With(fields []zapcore.Field) zapcore.Core {
	return &repeatLimiter{Core: r.Core.With(fields), with: r.with + causeOf(fields), recent: r.recent}
}

// Check implements zapcore.Core.
func (r *repeatLimiter) Check(e zapcore.Entry, to *zapcore.CheckedEntry) *zapcore.CheckedEntry {
	if r.Enabled(e.Level) {
		return to.AddCore(e, r)
	}
	return to
}

// Write implements zapcore.Core.
func (r *repeatLimiter) Write(e zapcore.Entry, fields []zapcore.Field) error {
	write := func(more ...zapcore.Field) {
		// if the core is a zapcore tee, only some of its cores may accept the entry
		if to := r.Core.Check(e, nil); to != nil {
			to.Write(slices.Concat(fields, more)...)
		}
	}
	if e.Level > zapcore.ErrorLevel || e.Level < zapcore.WarnLevel && !slices.ContainsFunc(fields, isError) {
		write()
		return nil
	}
	r.recent.write(e.Level.String()+e.LoggerName+withoutVariableParts(e.Message)+r.with+causeOf(fields), write)
	return nil
}

func isError(f zapcore.Field) bool { return f.Type == zapcore.ErrorType }

// causeOf returns the part of a warning's fields that identifies the warning's cause.
func causeOf(fields []zapcore.Field) string {
	var text strings.Builder
	for _, f := range fields {
		switch {
		case f.Type == zapcore.StringType:
			fmt.Fprintf(&text, " %s=%s", f.Key, withoutVariableParts(f.String))
		case f.Type == zapcore.ErrorType, f.Type == zapcore.StringerType, f.Type == zapcore.ReflectType:
			fmt.Fprintf(&text, " %s=%s", f.Key, withoutVariableParts(fmt.Sprint(f.Interface)))
		case f.Key == "job":
			fmt.Fprintf(&text, " job=%d", f.Integer)
		}
	}
	return text.String()
}

// variableParts matches the text that differs between errors with the same cause: client ports and
// durations.
var variableParts = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`\d+->|\b(\d+(\.\d+)?(h|m|s|ms|µs|ns))+\b`)
})

func withoutVariableParts(text string) string { return variableParts().ReplaceAllString(text, "") }

// recentWarnings tracks the warnings of the last minute. It is safe for concurrent use.
type recentWarnings struct {
	mu   sync.Mutex
	list map[string]*recentWarning
}

// recentWarning tracks a kind of warning that was logged less than a minute ago.
type recentWarning struct {
	more int                    // number of such warnings suppressed since the last one was logged
	last func(...zapcore.Field) // writes the latest suppressed warning
}

const (
	minute    = time.Minute
	maxCauses = 1000 // warnings beyond this many distinct causes are not rate-limited
)

func (c *recentWarnings) write(cause string, write func(...zapcore.Field)) {
	c.mu.Lock()
	one, known := c.list[cause]
	switch {
	case known:
		one.more++
		one.last = write
	case len(c.list) < maxCauses:
		c.list[cause] = &recentWarning{}
		time.AfterFunc(minute, func() { c.endMinute(cause) })
	}
	c.mu.Unlock()
	if !known {
		write()
	}
}

// endMinute is called a minute after a warning was logged. It writes a summary of the suppressed
// warnings with the same cause.
func (c *recentWarnings) endMinute(cause string) {
	c.mu.Lock()
	one := c.list[cause]
	more, write := one.more, one.last
	one.more, one.last = 0, nil
	if more == 0 {
		delete(c.list, cause)
	} else {
		time.AfterFunc(minute, func() { c.endMinute(cause) })
	}
	c.mu.Unlock()
	if more > 0 {
		write(zap.Int("repeated", more))
	}
}
