package analyze

import (
	"time"

	"github.com/rainsql/rainsql/planner/setting"
)

// SettingInfo has moved.
//
// Deprecated: Use setting.Info.
type SettingInfo = setting.Info

// LowPriority has moved.
//
// Deprecated: Use setting.LowPriority.
const LowPriority = setting.LowPriority

// Settings has moved.
//
// Deprecated: Use setting.All.
func Settings() []SettingInfo { return setting.All() }

// CheckSetting has moved.
//
// Deprecated: Use setting.Check.
func CheckSetting(name, value string) error { return setting.Check(name, value) }

// ParseSize has moved.
//
// Deprecated: Use setting.ParseSize.
func ParseSize(s string) (int64, error) { return setting.ParseSize(s) }

// ParseDuration has moved.
//
// Deprecated: Use setting.ParseDuration.
func ParseDuration(s string) (time.Duration, error) { return setting.ParseDuration(s) }
