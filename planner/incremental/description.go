package incremental

import (
	"fmt"
	"slices"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/logical"
)

// A Description holds the information that the driver of a continuous query needs in addition to
// the plans of its epochs.
type Description struct {
	States  []State
	Clocks  []Clock
	Targets []Target
	Notices []string

	Updating       bool         // the result is a table that changes, rather than a sequence of rows
	Rewrites       bool         // some output is a whole table; see Epoch.Rewrite
	Closes         bool         // some groups are held until their windows close
	Ticks          bool         // the result changes as time passes, so epochs must also run without new rows
	HasInitialRows bool         // the first epoch has output even if the streams have no rows
	Step           int64        // shortest interval between the ends of processing-time windows in µs; 0 if none
	Limit          int64        // number of rows after which the query ends; negative if unlimited
	ViewState      int          // ID of the state that holds the rows of a materialized view
	ViewSchema     types.Schema // the columns in that state
	// BoundsOthers is set if operators other than time windows drop late rows.
	BoundsOthers bool
	// Expiry maps each state's ID to its expiry bound. Rows below the bound have expired after this
	// epoch.
	Expiry map[int]int64
	// Flushed lists the IDs of the states that are not valid after the last epoch.
	Flushed []int
	// DailyWindows lists the values of State.Window whose boundaries depend on the time zone.
	DailyWindows []string `json:"-"`
	// EmitsChanges is set if the output has deletions, which must match the rows written earlier.
	EmitsChanges bool
	// DeletesFrom is the path of the target of an upsert that can delete rows, or "".
	DeletesFrom string
	// CopiesChangelog is set if the query keeps a copy of a table whose connector reports its
	// changes.
	CopiesChangelog bool `json:"-"`
	// InsertionsOnly lists the paths of the changelogs that the query reads without keeping a copy
	// of their table. Rereading such a table would duplicate rows.
	InsertionsOnly []string
	// CannotRebuild explains why the derived states cannot be rebuilt. It is "" if they can be.
	CannotRebuild string
}

// A State describes the rows that an operator keeps between epochs.
type State struct {
	What   string // a description of the operator, such as its aggregate calls and keys
	Types  string // the types of the operator's arguments and keys
	Window string `json:",omitempty"` // the definition of the operator's window, if it has one
	// Columns lists the stored columns. They depend on which columns the rest of the query uses.
	Columns string `json:",omitempty"`
	Expires string `json:",omitempty"` // the column that rows expire by
	Derived bool   `json:",omitempty"` // the state can be rebuilt from the upstream states
	// Importable is set for the states that a format 1 checkpoint holds.
	Importable bool `json:"-"`
}

// TableState is the value of State.What for a state that holds all rows of a relation.
const TableState = "a table"

// A Clock tracks the progress of event time in a source, or only counts its rows.
type Clock struct {
	logical.EventTime
	Notes      string // name of the file with the clock's statistics
	Event      bool   // the rows have an event time
	Used       bool   // counts the rows that have passed the filters
	KeepsLate  bool   // the query has LATE INTO
	Superseded bool   // a later EVENT TIME tracks the same rows
	// Read is how much each row adds to the total number of rows read. It is normally 1. It is 0 if
	// the row was already counted, and -1 if a later clock counts the row again.
	Read int

	source *logical.Clock // the node in the optimized plan, for Preview; nil unless Event is set
}

// A Target is a file that the query writes from a stream.
type Target struct {
	logical.Target        // includes the options as the user wrote them
	Mode           string // the write mode after the first epoch
	Updating       bool   // the target holds an updating result
}

// An Error explains why a query cannot run as a stream.
type Error struct {
	Msg, Hint string
}

func (e *Error) Error() string { return e.Msg + "; " + e.Hint }

func (c *converter) addNotice(text string) { c.info.Notices = union(c.info.Notices, []string{text}) }

// newState registers a state and returns its ID.
func (c *converter) newState(s State) int {
	c.info.States = append(c.info.States, s)
	if n := len(c.info.States); n <= len(c.epoch.StateIDs) {
		return c.epoch.StateIDs[n-1]
	}
	return len(c.info.States)
}

// MatchStates matches each state of a query with a saved state. For each state of the query, it
// returns an index into the saved slice, or -1 for a derived state that must be rebuilt. If the
// rebuild flag is set, all derived states are rebuilt. It returns an error if the query cannot
// resume.
func MatchStates(saved, states []State, rebuild bool) (matches []int, err error) {
	matches, used := pairStates(saved, states, rebuild)
	unmatched := -1
	for i, s := range states {
		if matches[i] < 0 && !s.Derived && unmatched < 0 {
			unmatched = i
		}
	}
	for k, have := range saved {
		switch {
		case used[k] || have.Derived:
		case unmatched < 0:
			return nil, fmt.Errorf("the checkpoint has %s, but the query does not", have.What)
		default:
			return nil, stateDifference(have, states[unmatched])
		}
	}
	if unmatched >= 0 {
		return nil, fmt.Errorf("%s is new, so it would not include the rows that were already read",
			states[unmatched].What)
	}
	// A rebuild replays every state, so if one derived state must be rebuilt, all of them must.
	if !rebuild && slices.Contains(matches, -1) {
		return MatchStates(saved, states, true)
	}
	return matches, nil
}

// MatchSomeStates is like MatchStates with the rebuild flag set, but it lets unmatched states start
// empty. It also returns a description of each state that is lost.
func MatchSomeStates(saved, states []State) (matches []int, losses []string) {
	matches, used := pairStates(saved, states, true)
	for k, have := range saved {
		if !used[k] && !have.Derived {
			losses = append(losses, "the saved state of "+have.What+" is discarded")
		}
	}
	for i, s := range states {
		if matches[i] < 0 && !s.Derived {
			losses = append(losses, "the state of "+s.What+" starts empty")
		}
	}
	return matches, losses
}

// pairStates pairs each state of the query with an equal saved state. For each state of the query,
// it returns the saved state's index, or -1. It also reports which saved states were paired.
func pairStates(saved, states []State, rebuild bool) (matches []int, used []bool) {
	used = make([]bool, len(saved))
	for _, s := range states {
		s.Importable = false
		at := -1
		for k, have := range saved {
			if have.Importable = false; at < 0 && !used[k] && have == s && !(rebuild && s.Derived) {
				at, used[k] = k, true
			}
		}
		matches = append(matches, at)
	}
	return matches, used
}

func stateDifference(saved, now State) error {
	switch {
	case saved.What != now.What:
		return fmt.Errorf("the checkpoint has %s, but the query has %s", saved.What, now.What)
	case saved.Window != now.Window:
		return fmt.Errorf("the checkpoint has %s with windows of %s, but the query has %s",
			saved.What, orNone(saved.Window), orNone(now.Window))
	case saved.Expires != now.Expires:
		return fmt.Errorf("the rows of %s expire based on %s in the checkpoint, but based on %s in the query",
			saved.What, orNone(saved.Expires), orNone(now.Expires))
	case saved.Types != now.Types:
		return fmt.Errorf("the checkpoint has %s with types %s, but the query has %s",
			saved.What, saved.Types, now.Types)
	}
	return fmt.Errorf("for %s, the checkpoint stores %s, but the query uses %s",
		saved.What, orNone(saved.Columns), orNone(now.Columns))
}

func orNone(s string) string {
	if s == "" {
		return "none"
	}
	return s
}
