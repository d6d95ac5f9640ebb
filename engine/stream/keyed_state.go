package stream

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/rainsql/rainsql/planner/incremental"
)

// keyedState is the part of a frontier that describes the states of a query's operators.
type keyedState struct {
	States []incremental.State
	IDs    []int // the ID under which each state is stored in the run files
	// the next ID to assign; IDs are not reused, since a dropped state stays in the run files until
	// a merge
	NextID int
	Runs   []run // the run files written before the frontier's epoch

	Format1  bool   `json:",omitempty"` // set if the states have the layout of checkpoint format 1
	TimeZone string `json:",omitempty"`
	// Growing lists the targets that hold a complete result, even though each epoch writes only its
	// new rows to them.
	Growing []string `json:",omitempty"`
	// Stale is set if an updating result has changed since it was last written.
	Stale bool                    `json:",omitempty"`
	View  *savedView              `json:",omitempty"`
	Views map[string]viewPosition `json:",omitempty"` // positions in the followed views, by path
}

// discard empties the states with the given IDs by assigning them new IDs.
func (k *keyedState) discard(ids []int) {
	k.IDs = slices.Clone(k.IDs)
	for i, id := range k.IDs {
		if slices.Contains(ids, id) {
			k.IDs[i], k.NextID = k.NextID, k.NextID+1
		}
	}
}

// A resumption specifies how a query continues from a checkpoint.
type resumption struct {
	keyed   keyedState
	replay  bool
	imports map[int]string // names of the state files in format 1, keyed by the index of the state
	losses  []string       // descriptions of the states that are dropped or start empty
}

// options returns the planning options for a query that resumes from frontier f, which may be nil.
func (f *frontier) options() incremental.Options {
	return incremental.Options{Format1: f != nil && (f.Keyed != nil && f.Keyed.Format1 || f.hasFormat1State())}
}

// hasFormat1State reports whether the checkpoint may have aggregate states from a release before
// format 2. Release 80ec0ae did not describe such states in its checkpoints.
func (f *frontier) hasFormat1State() bool { return f.Keyed == nil && (len(f.Groups) > 0 || !f.States) }

// resumeStates matches the states of a query with those in the frontier, which may be nil. The
// files argument lists the names of the files in the query's directory. It returns an error if the
// query cannot resume.
func (f *frontier) resumeStates(info *incremental.Description, env Env, files []string) (r resumption, err error) {
	r.keyed = keyedState{States: info.States, NextID: 1, Format1: f.options().Format1, TimeZone: env.TimeZone}
	for _, t := range info.Targets {
		if t.Updating && t.Mode == "append" && !strings.EqualFold(t.Options.Mode, "append") {
			r.keyed.Growing = append(r.keyed.Growing, t.Path)
		}
	}
	if err := f.checkSameKindOfTarget(info); err != nil {
		return r, err
	}
	matches := slices.Repeat([]int{-1}, len(info.States))
	saved := &keyedState{}
	switch {
	case f == nil:
	case f.hasFormat1State():
		r.imports, err = f.format1Imports(info.States, env.Text, files)
	default:
		if f.Keyed != nil {
			saved = f.Keyed
		}
		r.keyed.Runs, r.keyed.NextID, r.keyed.Stale = saved.Runs, max(1, saved.NextID), saved.Stale
		edited := withoutOptions(f.Query) != withoutOptions(env.Text) || saved.TimeZone != env.TimeZone
		before := withTimeZone(saved.States, info.DailyWindows, saved.TimeZone)
		now := withTimeZone(info.States, info.DailyWindows, env.TimeZone)
		matches, err = incremental.MatchStates(before, now, edited)
		if err != nil && edited && env.AllowStateLoss {
			matches, r.losses = incremental.MatchSomeStates(before, now)
			err = nil
		}
		if f.Keyed != nil && saved.TimeZone != env.TimeZone {
			r.losses = append(r.losses, "the time zone changes from "+zoneName(saved.TimeZone)+" to "+
				zoneName(env.TimeZone)+", but dates that are already in the saved state will not be converted")
		}
		r.replay = err == nil && (slices.Contains(matches, -1) || edited) && slices.ContainsFunc(info.States, isDerived)
		switch {
		case err != nil:
		case r.replay && info.CannotRebuild != "":
			err = errors.New(info.CannotRebuild)
		case info.EmitsChanges && (r.replay || edited):
			err = errors.New("the query or the columns of its tables have changed, " +
				"so new deletions would not match the rows that were already written")
		case f.Keyed != nil && !slices.Equal(saved.Growing, r.keyed.Growing) && len(r.keyed.Growing) > 0:
			err = fmt.Errorf("the output '%s' would be missing the rows written before the query was edited",
				r.keyed.Growing[0])
		}
		if !r.replay {
			r.keyed.Views = saved.Views
		}
	}
	if err != nil {
		return r, err
	}
	for _, at := range matches {
		if at >= 0 && at < len(saved.IDs) {
			r.keyed.IDs = append(r.keyed.IDs, saved.IDs[at])
		} else {
			r.keyed.IDs, r.keyed.NextID = append(r.keyed.IDs, r.keyed.NextID), r.keyed.NextID+1
		}
	}
	return r, nil
}

// withTimeZone adds a time zone to the definitions of the given windows, so that their states do
// not match the states of windows in another time zone.
func withTimeZone(states []incremental.State, windows []string, zone string) []incremental.State {
	states = slices.Clone(states)
	for i, s := range states {
		if slices.Contains(windows, s.Window) {
			states[i].Window += " in time zone " + zoneName(zone)
		}
	}
	return states
}

func zoneName(zone string) string { return cmp.Or(zone, "UTC") }

func isDerived(s incremental.State) bool { return s.Derived }

// A format1Group describes the state of an aggregate in a format 1 checkpoint.
type format1Group struct {
	Name, What, Types string
	Window            string `json:",omitempty"` // empty if there is no window, or if it was not recorded
}

// format1Imports assigns the state files of a format 1 checkpoint to the states of a query. The
// first epoch reads each file as if its groups had just arrived.
func (f *frontier) format1Imports(states []incremental.State, text string, files []string) (map[int]string, error) {
	groups := f.Groups
	if groups == nil {
		for _, name := range numberedFiles(files, "state") {
			groups = append(groups, format1Group{Name: name})
		}
	}
	imports, same := map[int]string{}, f.isFromQuery(text)
	for i, s := range states {
		switch {
		case !s.Importable && (same || s.Derived || s.What == incremental.TableState):
			continue
		case !same && f.Groups == nil && len(groups) > 0:
			return nil, errors.New("the checkpoint is from an earlier version of rainsql and does not describe its " +
				"aggregates; run the unedited query once to upgrade it")
		case !s.Importable || len(imports) == len(groups):
			return nil, fmt.Errorf("%s is new, so it would not include the rows that were already read", s.What)
		}
		g := groups[len(imports)]
		if imports[i] = g.Name; same {
			continue
		}
		if g.Window == "" && s.Window != "" && !sameWindows(f.Query, text) {
			return nil, errors.New("the checkpoint is from an earlier version of rainsql and does not record its " +
				"window size, and the query's windows have changed; run the unedited query once to upgrade it")
		}
		saved := incremental.State{What: g.What, Types: g.Types, Window: cmp.Or(g.Window, s.Window), Columns: s.Columns}
		if _, err := incremental.MatchStates([]incremental.State{saved}, states[i:i+1], false); err != nil {
			return nil, err
		}
	}
	if len(imports) < len(groups) {
		return nil, fmt.Errorf("the checkpoint has %s, but the query does not",
			cmp.Or(groups[len(imports)].What, "an aggregate"))
	}
	return imports, nil
}

// numberedFiles returns the file names that consist of one of the given kinds followed by a number.
// The result is sorted by that number.
func numberedFiles(names []string, kinds string) []string {
	pattern := regexp.MustCompile(`^(?:` + kinds + `)(\d+)$`)
	numbers := map[string]int{}
	for _, name := range names {
		if m := pattern.FindStringSubmatch(name); m != nil {
			numbers[name], _ = strconv.Atoi(m[1]) // a number that is too large sorts first, which is harmless
		}
	}
	return slices.SortedFunc(maps.Keys(numbers), func(a, b string) int {
		return cmp.Or(cmp.Compare(numbers[a], numbers[b]), strings.Compare(a, b))
	})
}
