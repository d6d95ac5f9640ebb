package continuousjobs

import (
	"fmt"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/state"
)

// overlapReason returns the reason why a job's files conflict with the files of another job, or ""
// if there is no conflict.
func overlapReason(own JobFiles, other string, theirs JobFiles) string {
	for _, path := range own.Writes {
		for _, their := range theirs.Writes {
			if isSameOrInside(path, their) {
				return fmt.Sprintf("both jobs write to '%s'; choose another file, or combine the jobs with UNION ALL",
					longerPath(path, their))
			}
		}
	}
	for _, path := range own.Follows {
		for _, table := range theirs.Replaces {
			if isFollowed(path, table) {
				return fmt.Sprintf("'%s' is rewritten by job %s on every change, so FOLLOW would count all of its "+
					"rows each time; add (snapshot = true) before FOLLOW to follow its changes, "+
					"or use a materialized view", table, other)
			}
		}
	}
	for _, table := range own.Replaces {
		for _, path := range theirs.Follows {
			if isFollowed(path, table) {
				return fmt.Sprintf("'%s' would be rewritten on every change, so job %s, which follows it, "+
					"would count all of its rows each time; choose another file", table, other)
			}
		}
	}
	return ""
}

// isSameOrInside reports whether two output paths name the same file, or whether one is a directory
// that contains the other.
func isSameOrInside(a, b string) bool {
	return a == b || strings.HasSuffix(a, "/") && strings.HasPrefix(b, a) ||
		strings.HasSuffix(b, "/") && strings.HasPrefix(a, b)
}

func longerPath(a, b string) string {
	if len(a) > len(b) {
		return a
	}
	return b
}

// isFollowed reports whether the target path is matched by a path that a job follows. The followed
// path may be a glob.
func isFollowed(path, target string) bool {
	if isSameOrInside(path, target) {
		return true
	}
	found, err := doublestar.Match(path, target)
	return found && err == nil
}

// CheckOverlap returns a *state.Refusal if the files of the given job conflict with the files of
// another job. If the job replaces an existing one, the argument named before holds the old
// definition, and conflicts that the old definition already had are ignored. For a new job, that
// argument is nil.
func CheckOverlap(
	parse func(text string, params map[string]string) JobFiles,
	spec state.ContinuousJobSpec, before *state.ContinuousJobSpec, others []state.ContinuousJobSpec,
) error {
	own, had := parse(spec.Text, spec.Params), JobFiles{}
	if before != nil {
		had = parse(before.Text, before.Params)
	}
	for _, other := range others {
		theirs := parse(other.Text, other.Params)
		if why := overlapReason(own, other.Name, theirs); why != "" && overlapReason(had, other.Name, theirs) == "" {
			return &state.Refusal{Reason: fmt.Errorf("conflicts with job %s", other.Name), Name: spec.Name, Detail: why}
		}
	}
	return nil
}

// checkOverlap applies CheckOverlap to the jobs of the cluster. The argument named before may be
// nil.
func (s *Supervisor) checkOverlap(now *state.State, spec state.ContinuousJobSpec, before *state.ContinuousJob) error {
	if s.cfg.ParseFiles == nil {
		return nil
	}
	var replaced *state.ContinuousJobSpec
	if before != nil {
		replaced = &before.Spec
	}
	return CheckOverlap(s.cfg.ParseFiles, spec, replaced, now.OtherContinuousJobs(before))
}

// addOverlaps annotates a list of all jobs with their file conflicts. Conflicts can exist because
// earlier versions did not reject them.
func (s *Supervisor) addOverlaps(now *state.State, list []*api.StreamInfo) {
	if s.cfg.ParseFiles == nil {
		return
	}
	files := make([]JobFiles, len(list))
	for i, m := range list {
		if job, ok := now.ContinuousJob(m.GetId()); ok {
			files[i] = s.cfg.ParseFiles(job.Spec.Text, job.Spec.Params)
			m.Tables = files[i].Replaces
		}
	}
	for i, m := range list {
		for j, other := range list[:i] {
			if why := overlapReason(files[i], other.GetName(), files[j]); why != "" {
				m.Clashes = append(m.Clashes, "conflicts with job "+other.GetName()+": "+why)
			}
		}
	}
}
