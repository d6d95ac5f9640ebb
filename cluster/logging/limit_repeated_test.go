package logging

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
	"go.uber.org/zap/zaptest/observer"
)

// TestRarely checks that a repeated warning is written immediately and then once a minute with a
// count, and that other lines are unaffected.
func TestRarely(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		core, seen := observer.New(zapcore.InfoLevel)
		log := zap.New(core, zap.WrapCore(LimitRepeated)).With(zap.String("a", "b"))
		raft := NewRaftLogger(log)
		began := time.Now()
		for i := range 250 { // log two warnings per second
			for _, peer := range []string{"n2", "n3"} {
				raft.Error("failed to heartbeat to", "peer", peer, "backoff time", time.Duration(i), "error",
					fmt.Errorf("read 10.0.0.1:%d->%s: i/o timeout after %dms", 40000+i, peer, i))
			}
			log.Info("cannot query a server for its blocks", zap.String("server", "n2"), zap.Error(errors.New("gone")))
			if i%50 == 0 {
				log.Info("leads now", zap.Int("term", 7))
			}
			time.Sleep(500 * time.Millisecond)
			if i == 0 {
				time.Sleep(100 * time.Millisecond) // avoid coinciding with the minute timer
			}
		}
		time.Sleep(5 * time.Minute)
		got := map[string][]string{}
		for _, e := range seen.All() {
			f := e.ContextMap()
			what := fmt.Sprintf("%s %v %v", e.Message, f["peer"], f["server"])
			got[what] = append(got[what], fmt.Sprint(e.Time.Sub(began).Round(time.Second), " ", f["repeated"]))
		}
		repeated := []string{"0s <nil>", "1m0s 119", "2m0s 120", "2m5s 10"}
		for what, want := range map[string][]string{
			"failed to heartbeat to n2 <nil>": repeated, "failed to heartbeat to n3 <nil>": repeated,
			"cannot query a server for its blocks <nil> n2": repeated,
			"leads now <nil> <nil>": {"0s <nil>", "25s <nil>", "50s <nil>", "1m15s <nil>",
				"1m40s <nil>"},
		} {
			if !slices.Equal(got[what], want) {
				t.Errorf("%s: %v, want %v", what, got[what], want)
			}
		}
		if len(got) != 4 {
			t.Error(got)
		}
	})
}
