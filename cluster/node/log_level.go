package node

import (
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/rainsql/rainsql/cluster/state"
)

// logLevel keeps a node's log level in sync with the cluster setting.
type logLevel struct {
	level      *zap.AtomicLevel // nil if the level is fixed
	configured zapcore.Level    // level to use when the setting is absent
	log        *zap.Logger
}

func newLogLevel(level *zap.AtomicLevel, log *zap.Logger) *logLevel {
	l := &logLevel{level: level, log: log}
	if level != nil {
		l.configured = level.Level()
	}
	return l
}

// apply sets the log level from the setting in state s. It ignores unknown levels, which a later
// version may have set.
func (l *logLevel) apply(s *state.State) {
	if l.level == nil {
		return
	}
	want := l.configured
	if text, set := s.Setting(state.LogLevelSetting); set {
		if level, err := zapcore.ParseLevel(text); err == nil {
			want = level
		}
	}
	if was := l.level.Level(); want != was {
		l.level.SetLevel(min(want, zapcore.InfoLevel)) // make sure that the next message is logged
		l.log.Info("log level changed", zap.Stringer("lowest", want), zap.Stringer("before", was))
		l.level.SetLevel(want)
	}
}
