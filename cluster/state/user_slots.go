package state

import (
	"fmt"
	"strconv"
	"strings"
)

// UserSlotsSetting is the name of the setting that limits the slots used by one user's queries.
const UserSlotsSetting = "user_slots"

// UserSlots returns the number of slots that a user's queries may use concurrently, or 0 if there
// is no limit. The most specific limit applies: first the user's limit, then the role's limit, and
// then the general limit.
func (s *State) UserSlots(user string) int {
	value, set := s.Setting(UserSlotsSetting)
	if !set {
		return 0
	}
	limits, err := parseUserSlots(value)
	if err != nil {
		return 0 // the value may use a syntax that a later version introduced
	}
	if n, ok := limits[user]; ok {
		return n
	}
	if t, ok := s.Token(user); ok {
		if n, ok := limits[t.Role]; ok {
			return n
		}
	}
	return limits[""]
}

// parseUserSlots parses a value such as "4", "ann=8,read=2" or "4,ann=8". The general limit has the
// key "".
func parseUserSlots(value string) (map[string]int, error) {
	limits := map[string]int{}
	for part := range strings.SplitSeq(value, ",") {
		who, number, named := strings.Cut(strings.TrimSpace(part), "=")
		if !named {
			who, number = "", who
		}
		n, err := strconv.Atoi(strings.TrimSpace(number))
		if err != nil || n < 1 || named && who == "" {
			return nil, fmt.Errorf("%s must be a comma-separated list of numbers and name=number pairs, such as "+
				"8,ann=16,read=4, not %q", UserSlotsSetting, value)
		}
		limits[strings.TrimSpace(who)] = n
	}
	return limits, nil
}

func checkUserSlots(value string) error {
	_, err := parseUserSlots(value)
	return err
}
