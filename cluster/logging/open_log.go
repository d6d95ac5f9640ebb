package logging

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
	"gopkg.in/natefinch/lumberjack.v2"
)

// Name and rotation limits of a node's log file.
const (
	fileName  = "rainsql.log"
	fileMB    = 64
	filesKept = 8
)

// OpenLog opens a node's log. It writes JSON lines to a rotating file in dir. Lines of level Info
// and above are also written to the console in a readable format. Logging never blocks, even if an
// output hangs; lines are dropped when too many are queued. The level may change while the log is
// open. The audit logger writes to the same file regardless of the level. Closing the returned file
// flushes the log and returns within a few seconds.
func OpenLog(
	dir string, level zapcore.LevelEnabler, console *os.File,
) (logger, audit *zap.Logger, file io.Closer, err error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, nil, nil, err
	}
	disk := &lumberjack.Logger{Filename: filepath.Join(dir, fileName), MaxSize: fileMB, MaxBackups: filesKept}
	conf := zap.NewProductionEncoderConfig()
	conf.TimeKey = "time"
	conf.EncodeTime = zapcore.RFC3339NanoTimeEncoder
	conf.EncodeDuration = zapcore.StringDurationEncoder
	json := zapcore.NewJSONEncoder(conf)
	var out outputs
	out.file = newQueue(disk, newLossNotice(json), disk.Close)
	cores := []zapcore.Core{zapcore.NewCore(json, out.file, level)}
	if console != nil {
		plain := conf
		plain.EncodeTime = zapcore.TimeEncoderOfLayout(time.TimeOnly)
		plain.EncodeLevel = zapcore.CapitalLevelEncoder
		text := zapcore.NewConsoleEncoder(plain)
		out.console = newQueue(console, newLossNotice(text), nil)
		cores = append(cores, zapcore.NewCore(text, out.console, zap.LevelEnablerFunc(func(l zapcore.Level) bool {
			return l >= zapcore.InfoLevel && level.Enabled(l)
		})))
	}
	return zap.New(zapcore.NewTee(cores...)), zap.New(zapcore.NewCore(json, out.file, zapcore.DebugLevel)), out, nil
}

// newLossNotice returns a function that formats the notice about dropped lines.
func newLossNotice(enc zapcore.Encoder) func(lost int) []byte {
	return func(lost int) []byte {
		e := zapcore.Entry{
			Level: zapcore.WarnLevel, Time: time.Now(),
			Message: "some log lines were dropped because the log was temporarily not writable",
		}
		line, err := enc.EncodeEntry(e, []zapcore.Field{zap.Int("lines", lost)})
		if err != nil { // unreachable, since the entry is always encodable
			return nil
		}
		defer line.Free()
		return slices.Clone(line.Bytes())
	}
}

// outputs holds the queues of a log.
type outputs struct{ file, console *queue }

// Close flushes the remaining lines, with a timeout.
func (o outputs) Close() error {
	ctx, cancel := context.WithTimeout(context.Background(), closeWait)
	defer cancel()
	err := o.file.Close(ctx)
	if o.console != nil {
		_ = o.console.Close(ctx) // the console may hang, and there is nowhere to report the error
	}
	return err
}
