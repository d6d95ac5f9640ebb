// Package logging implements a node's own log. It also adapts the loggers of Raft (hclog) and of
// serf and memberlist (package log) to write to it.
package logging

import (
	"bytes"
	"io"
	"log"

	"github.com/hashicorp/go-hclog"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
)

// NewRaftLogger returns a Raft logger that writes to the given logger.
func NewRaftLogger(to *zap.Logger) hclog.Logger {
	l := hclog.NewInterceptLogger(&hclog.LoggerOptions{Output: io.Discard, Level: hclog.Info})
	l.RegisterSink(hclogSink{to.Sugar()})
	return l
}

type hclogSink struct{ to *zap.SugaredLogger }

// Accept lowers the level of each message by one, because most Raft messages describe routine
// protocol events that the server also logs itself.
func (s hclogSink) Accept(_ string, level hclog.Level, msg string, args ...any) {
	switch level {
	case hclog.Error:
		s.to.Warnw(msg, args...)
	case hclog.Warn:
		s.to.Infow(msg, args...)
	default:
		s.to.Debugw(msg, args...)
	}
}

// NewSerfLogger returns a logger for serf and memberlist that writes to the given logger.
func NewSerfLogger(to *zap.Logger) *log.Logger { return log.New(lineWriter{to}, "", 0) }

type lineWriter struct{ to *zap.Logger }

// Write logs one line, such as "[WARN] memberlist: Refuting a suspect message".
func (l lineWriter) Write(p []byte) (int, error) {
	level, text := zapcore.DebugLevel, bytes.TrimSpace(p)
	if rest, ok := bytes.CutPrefix(text, []byte("[")); ok {
		if name, msg, ok := bytes.Cut(rest, []byte("] ")); ok {
			text = msg
			switch string(name) {
			case "ERR", "ERROR":
				level = zapcore.WarnLevel
			case "WARN":
				level = zapcore.InfoLevel
			}
		}
	}
	l.to.Log(level, string(text))
	return len(p), nil
}
