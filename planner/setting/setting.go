// Package setting lists and validates session settings, and parses sizes and durations.
package setting

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/internal/suggest"
)

// Info describes a setting for SHOW SETTINGS and the help text.
type Info struct {
	Name, Default, Description string
}

// All returns the settings that SET and --set accept.
func All() []Info {
	return []Info{
		{"parallelism", "the number of cores", "maximum number of parallel tasks per stage"},
		{"memory_limit", "80% of memory", "maximum memory per query, such as 512MB"},
		{"time_limit", "none", "maximum run time of a query, such as 30s"},
		{"row_limit", "none", "maximum number of rows that a query may return"},
		{"timezone", "UTC", "time zone for dates and for timestamps written without a zone, such as Europe/Berlin"},
		{"checkpoint_interval", "20ms",
			"minimum time between the epochs of a continuous query; defaults to 50ms on a cluster"},
		{"outbox_limit", "1GB",
			"maximum size of the rows waiting for delivery to Kafka or PostgreSQL; the query pauses at this limit"},
		{"max_rejected_percent", "5", "percentage of invalid rows above which 'rainsql status' warns about a job"},
		{"dialect", NativeDialect,
			"rainsql or postgres; postgres selects PostgreSQL's division, NULL ordering and functions"},
		{"priority", "normal", "normal or low; on a cluster, low lets other queries run first"},
	}
}

// Values of the dialect setting.
const (
	NativeDialect   = "rainsql"
	PostgresDialect = "postgres"
)

// LowPriority is the value of the priority setting that lets other queries run first.
const LowPriority = "low"

// Check returns an error if the setting does not exist or the value is invalid.
func Check(name, value string) error {
	var err error
	switch name {
	case "parallelism":
		if n, bad := strconv.ParseInt(value, 10, 32); bad != nil || n < 1 || n > 1024 {
			err = errors.New("must be an integer from 1 to 1024")
		}
	case "max_rejected_percent":
		if p, bad := strconv.ParseFloat(value, 64); bad != nil || !(p >= 0 && p <= 100) {
			err = errors.New("must be a number from 0 to 100")
		}
	case "outbox_limit":
		var size int64
		if size, err = ParseSize(value); err == nil && size == 0 {
			err = errors.New("must be greater than 0")
		}
	case "memory_limit":
		_, err = ParseSize(value)
	case "time_limit", "checkpoint_interval":
		_, err = ParseDuration(value)
	case "priority":
		if value != "normal" && value != LowPriority {
			err = errors.New("must be normal or low")
		}
	case "dialect":
		if value != NativeDialect && value != PostgresDialect {
			err = errors.New("must be rainsql or postgres")
		}
	case "timezone":
		err = expr.CheckZone(value)
	case "row_limit":
		if n, bad := strconv.ParseInt(value, 10, 64); bad != nil || n < 0 {
			err = errors.New("must be a non-negative integer (0 means no limit)")
		}
	default:
		var names []string
		for _, s := range All() {
			names = append(names, s.Name)
		}
		if near := suggest.Nearest(name, names); near != "" {
			return fmt.Errorf("unknown setting %q: did you mean %q?", name, near)
		}
		return fmt.Errorf("unknown setting %q: valid settings are %s", name, strings.Join(names, ", "))
	}
	if err != nil {
		return fmt.Errorf("%s = %s: %w", name, value, err)
	}
	return nil
}

var sizeUnits = map[string]float64{
	"": 1, "B": 1, "KB": 1e3, "MB": 1e6, "GB": 1e9, "TB": 1e12,
	"KIB": 1 << 10, "MIB": 1 << 20, "GIB": 1 << 30, "TIB": 1 << 40, "K": 1e3, "M": 1e6, "G": 1e9, "T": 1e12,
}

// ParseSize parses a size such as 64MB or 1.5GiB. KB is 1000 bytes and KiB is 1024.
func ParseSize(s string) (int64, error) {
	num, unit := CutUnit(s)
	f, err := strconv.ParseFloat(num, 64)
	scale, ok := sizeUnits[strings.ToUpper(unit)]
	if err != nil || !ok || f < 0 || f*scale > math.MaxInt64/2 {
		return 0, fmt.Errorf("%q is not a valid size: use a number and a unit, such as 64MB", s)
	}
	return int64(f * scale), nil
}

var durationUnits = map[string]time.Duration{
	"us": time.Microsecond, "ms": time.Millisecond, "s": time.Second, "m": time.Minute,
	"h": time.Hour, "d": 24 * time.Hour, "w": 7 * 24 * time.Hour,
}

// ParseDuration parses a duration such as 250ms, 10s, 5m, 1h or 7d.
func ParseDuration(s string) (time.Duration, error) {
	num, unit := CutUnit(s)
	f, err := strconv.ParseFloat(num, 64)
	scale, ok := durationUnits[strings.ToLower(unit)]
	if err != nil || !ok || f < 0 || f*float64(scale) > math.MaxInt64/2 {
		return 0, fmt.Errorf("%q is not a valid duration: use a number and a unit, such as 250ms, 10s, 5m, 1h or 7d", s)
	}
	return time.Duration(f * float64(scale)), nil
}

// CutUnit splits a quantity such as 64MB into its number and its unit.
func CutUnit(s string) (number, unit string) {
	s = strings.ReplaceAll(strings.TrimSpace(s), "_", "")
	n := strings.IndexFunc(s, func(r rune) bool { return (r < '0' || r > '9') && r != '.' })
	if n < 0 {
		return s, ""
	}
	return s[:n], strings.TrimSpace(s[n:])
}
