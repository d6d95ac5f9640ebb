package continuousjobs

import (
	"fmt"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/state"
)

// overlapReason returns why a job with files of its own cannot run beside another with theirs; "": it can.
func overlapReason(own JobFiles, other string, theirs JobFiles) string {
	for _, path := range own.Writes {
		for _, their := range theirs.Writes {
			if isSameOrInside(path, their) {
				return fmt.Sprintf("both write '%s': name another file, or write all rows in one job with UNION ALL", longerPath(path, their))
			}
		}
	}
	for _, path := range own.Follows {
		for _, table := range theirs.Replaces {
			if isFollowed(path, table) {
				return fmt.Sprintf("'%s' is a table that job %s writes anew for each change, and FOLLOW would count all its rows each time: JOIN it instead, which reads it as it is, or write the second AGGREGATE into job %[2]s", table, other)
			}
		}
	}
	for _, table := range own.Replaces {
		for _, path := range theirs.Follows {
			if isFollowed(path, table) {
				return fmt.Sprintf("'%s' would be a table that is written anew for each change, and job %s, which follows it, would count all its rows each time: name another file", table, other)
			}
		}
	}
	return ""
}

// isSameOrInside reports whether two targets are one file, or one is a folder that the other is in.
func isSameOrInside(a, b string) bool {
	return a == b || strings.HasSuffix(a, "/") && strings.HasPrefix(b, a) || strings.HasSuffix(b, "/") && strings.HasPrefix(a, b)
}

func longerPath(a, b string) string {
	if len(a) > len(b) {
		return a
	}
	return b
}

// isFollowed reports whether a path that is followed, which may be a pattern, takes in a target.
func isFollowed(path, target string) bool {
	if isSameOrInside(path, target) {
		return true
	}
	found, err := doublestar.Match(path, target)
	return found && err == nil
}

// findOverlap returns the first job beside which another spec cannot run. An overlap that the replaced job had already is no reason to refuse its
// successor.
func (s *Supervisor) findOverlap(now *state.State, spec state.ContinuousJobSpec, before *state.ContinuousJob) (other, reason string) {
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
		if why := overlapReason(own, job.Spec.Name, theirs); why != "" && overlapReason(had, job.Spec.Name, theirs) == "" {
			return job.Spec.Name, why
		}
	}
	return "", ""
}

// addOverlaps notes in a list of all jobs which of them write one another's files: earlier versions allowed that.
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
				m.Clashes = append(m.Clashes, "cannot run beside job "+other.GetName()+": "+why)
			}
		}
	}
}
