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
					"rows each time; use JOIN to read its current contents, "+
					"or move the second AGGREGATE into job %[2]s", table, other)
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

// isSameOrInside reports whether two targets are the same file, or one is a directory that contains
// the other.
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

// isFollowed reports whether a followed path, which may be a glob, includes target.
func isFollowed(path, target string) bool {
	if isSameOrInside(path, target) {
		return true
	}
	found, err := doublestar.Match(path, target)
	return found && err == nil
}

// findOverlap returns the first job that conflicts with spec, and the reason. If spec replaces an
// existing job, that job's existing conflicts are ignored.
func (s *Supervisor) findOverlap(
	now *state.State, spec state.ContinuousJobSpec, before *state.ContinuousJob,
) (other, reason string) {
	if s.cfg.ParseFiles == nil {
		return "", ""
	}
	own, had := s.cfg.ParseFiles(spec.Text, spec.Params), JobFiles{}
	if before != nil {
		had = s.cfg.ParseFiles(before.Spec.Text, before.Spec.Params)
	}
	for job := range now.ContinuousJobs() {
		if job.Spec.Name == spec.Name {
			continue
		}
		theirs := s.cfg.ParseFiles(job.Spec.Text, job.Spec.Params)
		if why := overlapReason(own, job.Spec.Name, theirs); why != "" &&
			overlapReason(had, job.Spec.Name, theirs) == "" {
			return job.Spec.Name, why
		}
	}
	return "", ""
}

// addOverlaps annotates a list of all jobs with their file conflicts, which earlier versions did
// not reject.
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
