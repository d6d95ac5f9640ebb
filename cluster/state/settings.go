package state

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// LogLevelSetting is the name of the setting for the minimum log level of all nodes. If it is
// unset, each node uses its own flag.
const LogLevelSetting = "log_level"

// lastBackupSetting is the name of the setting that holds the time of the last complete backup, in
// Unix microseconds. Clients record the value; users cannot set it directly.
const lastBackupSetting = "last_backup"

// RecordBackup returns the entry that records a complete backup.
func RecordBackup(at time.Time) Entry {
	return Entry{Kind: Set, Name: lastBackupSetting, Value: strconv.FormatInt(at.UnixMicro(), 10)}
}

// RecordsBackup reports whether entry e records a backup. Such an entry may be proposed by any
// client that is allowed to read all files.
func (e Entry) RecordsBackup() bool { return e.Kind == Set && e.Name == lastBackupSetting }

// LastBackup returns the time of the last complete backup, or the zero time if none was recorded.
func (s *State) LastBackup() time.Time {
	value, _ := s.Setting(lastBackupSetting)
	micros, err := strconv.ParseInt(value, 10, 64)
	if err != nil {
		return time.Time{}
	}
	return time.UnixMicro(micros)
}

const scramPrefix = "scram."

// LoginKeys returns the entry that stores a token's SCRAM keys, or removes them if the keys
// argument is empty. The ok result is false if the token's name is too long for the setting. Only
// servers read this setting.
func LoginKeys(token, keys string) (e Entry, ok bool) {
	e = Entry{Kind: Set, Name: scramPrefix + token, Value: keys}
	return e, CheckName(e.Name) == nil
}

// KeepsLoginKeys reports whether entry e was created by LoginKeys.
func (e Entry) KeepsLoginKeys() bool { return e.Kind == Set && strings.HasPrefix(e.Name, scramPrefix) }

// LoginKeys returns a token's encoded SCRAM keys, or "" if it has none.
func (s *State) LoginKeys(token string) string {
	keys, _ := s.Setting(scramPrefix + token)
	return keys
}

// SettingInfo describes a setting that users may change. The log accepts any name, because later
// versions may add settings, so names are validated before an entry is proposed.
type SettingInfo struct {
	Name        string
	Default     string // value that restores the default; "" removes the setting
	Description string
	check       func(value string) error
}

// SettingInfos returns the settings that users may change, sorted by name.
func SettingInfos() []SettingInfo {
	return []SettingInfo{
		{LogLevelSetting, "", "minimum log level for all nodes: debug, info, warn or error; " +
			"by default each node uses its --log-level", checkLevel},
		{ReplicasSetting, strconv.Itoa(DefaultReplicas), fmt.Sprintf("number of replicas of each block, 1 to %d",
			MaxReplicas), checkReplicas},
		{
			UserSlotsSetting, "", "maximum query slots per user, such as 8; add overrides for users or roles as in " +
				"8,ann=16,read=4; unlimited by default", checkUserSlots,
		},
	}
}

// ChangeSetting validates a setting and returns the entry that changes it. The value "default"
// restores the default.
func ChangeSetting(name, value string) (Entry, error) {
	var names []string
	for _, s := range SettingInfos() {
		names = append(names, s.Name)
		if s.Name != name {
			continue
		}
		if value == "default" {
			return Entry{Kind: Set, Name: name, Value: s.Default}, nil
		}
		return Entry{Kind: Set, Name: name, Value: value}, s.check(value)
	}
	return Entry{}, fmt.Errorf("unknown setting %q; the available settings are %s", name, strings.Join(names, ", "))
}

func checkLevel(value string) error {
	if !slices.Contains([]string{"debug", "info", "warn", "error"}, value) {
		return fmt.Errorf("%s must be debug, info, warn or error, not %q", LogLevelSetting, value)
	}
	return nil
}

func checkReplicas(value string) error {
	if n, err := strconv.Atoi(value); err != nil || n < 1 || n > MaxReplicas {
		return fmt.Errorf("%s must be a number from 1 to %d, not %q", ReplicasSetting, MaxReplicas, value)
	}
	return nil
}
