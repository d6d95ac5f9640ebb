package analyze

import (
	"time"

	"github.com/rainsql/rainsql/planner/setting"
)

// SettingInfo is an alias for [setting.Info].
//
// Deprecated: Use setting.Info.
type SettingInfo = setting.Info

// LowPriority is an alias for [setting.LowPriority].
//
// Deprecated: Use setting.LowPriority.
const LowPriority = setting.LowPriority

// Settings calls [setting.All].
//
// Deprecated: Use setting.All.
func Settings() []SettingInfo { return setting.All() }

// CheckSetting calls [setting.Check].
//
// Deprecated: Use setting.Check.
func CheckSetting(name, value string) error { return setting.Check(name, value) }

// ParseSize calls [setting.ParseSize].
//
// Deprecated: Use setting.ParseSize.
func ParseSize(s string) (int64, error) { return setting.ParseSize(s) }

// ParseDuration calls [setting.ParseDuration].
//
// Deprecated: Use setting.ParseDuration.
func ParseDuration(s string) (time.Duration, error) { return setting.ParseDuration(s) }
