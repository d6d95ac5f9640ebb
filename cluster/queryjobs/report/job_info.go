package report

import (
	"fmt"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/state"
)

// JobInfos returns either one job in full, or all jobs in submission order. When all jobs are
// listed, strings are shortened to one line so that 2,000 jobs fit in a message. Epochs are listed
// only if the request selects a continuous job.
func JobInfos(s *state.State, query *api.JobQuery) []*api.JobInfo {
	if id := query.GetId(); id != 0 {
		j, ok := s.Job(id)
		if !ok {
			return nil
		}
		return []*api.JobInfo{JobInfo(s, j)}
	}
	var list []*api.JobInfo
	for j := range s.Jobs() {
		if j.EpochOf != query.GetStream() {
			continue
		}
		m := JobInfo(s, j)
		m.Text, m.Reason, m.Places = Shorten(m.Text), Shorten(m.Reason), nil
		list = append(list, m)
	}
	return list
}

// JobInfo converts a job to its wire format, with all details.
func JobInfo(s *state.State, j *state.Job) *api.JobInfo {
	m := &api.JobInfo{
		Id: j.ID, Status: j.Status.String(), User: j.User, Text: j.Text,
		SubmittedMicros: j.Submitted, BeganMicros: j.Began, EndedMicros: j.Ended,
		Attempt: j.Attempt, Attempts: int64(j.Attempts), Width: int64(j.Width), Slots: int64(len(j.Slots)),
		Gateway: j.Gateway.Node[:], GatewayName: NodeName(s, j.Gateway.Node), Reason: DisplayReason(j.Reason),
		Rows: j.Rows,
	}
	if j.Status == state.Queued && m.GetReason() == "" {
		m.Reason = waitReason(s, j)
	}
	at := map[state.ID]*api.NodeSlots{}
	for _, h := range j.Slots {
		if at[h.Node] == nil {
			at[h.Node] = &api.NodeSlots{Node: NodeName(s, h.Node)}
			m.Places = append(m.Places, at[h.Node])
		}
		at[h.Node].Slots++
	}
	return m
}

// waitReason explains why a job is waiting for slots.
func waitReason(s *state.State, j *state.Job) string {
	used, before := 0, 0
	for other := range s.OpenJobs() {
		switch {
		case other.EpochOf != 0:
		case other.Status == state.Running:
			used += len(other.Slots)
		case other.ID < j.ID:
			before++
		}
	}
	return fmt.Sprintf("waiting for slots: %d in use by other queries, %d queued ahead", used, before)
}

// NodeName returns a server's name, or its short ID if the server is no longer in the state.
func NodeName(s *state.State, id state.ID) string {
	if n, ok := s.Node(id); ok {
		return n.Name
	}
	return id.Short()
}

// CurrentLogTime returns the current time in microseconds, for comparison with the timestamps in
// state s. It is the later of the local clock and the log's time.
func CurrentLogTime(s *state.State) int64 { return max(time.Now().UnixMicro(), s.Time()) }

// shortBytes is the maximum length of a shortened string.
const shortBytes = 200

// Shorten collapses a string to one line and truncates it.
func Shorten(text string) string {
	line := text[:min(len(text), 4*shortBytes)] // anything beyond this would be truncated anyway
	line = strings.Join(strings.Fields(strings.ToValidUTF8(line, "")), " ")
	if len(line) <= shortBytes {
		if len(text) > 4*shortBytes {
			line += "…"
		}
		return line
	}
	n := shortBytes
	for !utf8.RuneStart(line[n]) {
		n--
	}
	return strings.TrimSpace(line[:n]) + "…"
}
