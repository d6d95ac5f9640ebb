package setting

import (
	"strings"
	"testing"
	"time"
)

// TestSettingsAtTheirBounds checks values just inside and outside each setting's valid range.
func TestSettingsAtTheirBounds(t *testing.T) {
	for name, values := range map[string]struct{ good, bad string }{
		"parallelism":         {"1 2 1024", "0 -1 1025 2147483648 x 1.5"},
		"row_limit":           {"0 1 9223372036854775807", "-1 9223372036854775808 many"},
		"memory_limit":        {"0 1 1B 64MB 1.5GiB 4TB 4_000KB", "-1 5000000TB 1XB MB nan"},
		"time_limit":          {"0s 1us 250ms 10s 1.5h 7d 2w", "10 -1s 9000w 1y s"},
		"checkpoint_interval": {"50ms", "50"},
		"timezone":            {"UTC Europe/Berlin", "Europe/Ulm"},
		"priority":            {"normal low", "high Low"},
		"paralelism":          {"", "1"},
	} {
		for _, v := range strings.Fields(values.good) {
			if err := Check(name, v); err != nil {
				t.Error(err)
			}
		}
		for _, v := range strings.Fields(values.bad) {
			if Check(name, v) == nil {
				t.Errorf("%s = %s is taken", name, v)
			}
		}
	}
}

// TestUnits checks every size and duration unit.
func TestUnits(t *testing.T) {
	for text, want := range map[string]int64{
		"7": 7, "7B": 7, "7K": 7_000, "7KB": 7_000, "7kib": 7 << 10, "7M": 7_000_000, "7MB": 7_000_000, "7MiB": 7 << 20,
		"7G": 7_000_000_000, "7GB": 7_000_000_000, "7GiB": 7 << 30,
		"7T": 7_000_000_000_000, "7TB": 7_000_000_000_000, "7TiB": 7 << 40, "0.5 KiB": 512, "1_000": 1000,
	} {
		if got, err := ParseSize(text); got != want || err != nil {
			t.Errorf("%s: %d, %v", text, got, err)
		}
	}
	for text, want := range map[string]time.Duration{
		"7us": 7 * time.Microsecond, "7ms": 7 * time.Millisecond, "7s": 7 * time.Second, "7m": 7 * time.Minute,
		"7h": 7 * time.Hour, "7d": 7 * 24 * time.Hour, "7w": 49 * 24 * time.Hour, "0.5 S": time.Second / 2,
	} {
		if got, err := ParseDuration(text); got != want || err != nil {
			t.Errorf("%s: %s, %v", text, got, err)
		}
	}
}
