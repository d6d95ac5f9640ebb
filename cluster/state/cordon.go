package state

import "strings"

// A Cordon specifies which kinds of work an active node must not receive. The node still stores and
// serves its blocks.
//
// For compatibility, a cordon is stored as a setting rather than a field of Node. Older servers
// preserve settings that they do not know, whereas an unknown kind of entry would make them stop.
type Cordon string

// These are the known Cordon values. Later versions may add more, and an unknown value also blocks
// new work.
const (
	NoCordon  Cordon = ""         // the node accepts work
	NoNewWork Cordon = "cordoned" // no new tasks or continuous jobs; existing ones keep running
	NoWork    Cordon = "drained"  // like NoNewWork, but also moves continuous jobs and leadership to other nodes
)

// cordonPrefix is the prefix of a cordon setting's name. The node ID follows it.
const cordonPrefix = "cordoned."

// SettingEntry returns the entry that applies the cordon to a node.
func (c Cordon) SettingEntry(node ID) Entry {
	return Entry{Kind: Set, Name: cordonPrefix + node.String(), Value: string(c)}
}

// Cordon returns a node's cordon.
func (s *State) Cordon(node ID) Cordon {
	value, _ := s.Setting(cordonPrefix + node.String())
	return Cordon(value)
}

// IsCordon reports whether the named setting is a node's cordon.
func IsCordon(setting string) bool { return strings.HasPrefix(setting, cordonPrefix) }
