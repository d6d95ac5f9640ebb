package main

import (
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/logs/ship"
)

func TestKeepLogs(t *testing.T) {
	const day = 24 * time.Hour
	std := ship.Retention{Age: 30 * day, Bytes: 10e9}
	for _, s := range []struct {
		flags string
		want  map[string]ship.Retention
		errs  string
	}{
		{"", map[string]ship.Retention{"": std}, ""},
		{"7d", map[string]ship.Retention{"": {Age: 7 * day}}, ""},
		{"12h,5GB /var/log/a=b/*.log=1GB",
			map[string]ship.Retention{"": {Age: 12 * time.Hour, Bytes: 5e9}, "/var/log/a=b/*.log": {Bytes: 1e9}}, ""},
		{"soon", nil, `"soon" is not an age`},
		{"/x=", nil, `"" is not an age (such as 7d) or a size`},
	} {
		f := &serverFlags{keepLogs: strings.Fields(s.flags), logBacklog: "1GB"}
		f.cfg.ShipLogs = true
		err := f.limitLogs()
		if s.errs != "" {
			if err == nil || !strings.Contains(err.Error(), s.errs) {
				t.Errorf("%s: %v", s.flags, err)
			}
			continue
		}
		if err != nil || !maps.Equal(f.cfg.KeepLogs, s.want) {
			t.Errorf("%s: %v, %v", s.flags, f.cfg.KeepLogs, err)
		}
	}
}
