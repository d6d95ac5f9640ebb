package state

import (
	"fmt"
	"strconv"

	"github.com/rainsql/rainsql/sdfs/dedup"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// Limits for entries.
const (
	MaxName     = 64  // maximum length of a node, token or setting name
	MaxAddr     = 255 // maximum length of an address
	MaxValue    = 4096
	MaxEntry    = 1 << 20 // maximum size of an encoded entry; checked by the proposer
	maxTokens   = 10_000
	maxSettings = 10_000
	maxTime     = 1 << 61 // in microseconds
)

// Result is the outcome of applying an entry.
type Result struct {
	Err      error // a *Refusal, or nil
	Repeated bool  // the entry was a duplicate and changed nothing; Err is the original result
	Files    namespace.Result
	Batch    []Result // one result per entry of a batch
}

// Apply returns the state after applying entry e to state s. It is a pure function that accepts any
// entry. A rejected entry changes only the index and the log time. If index is not greater than the
// index of s, Apply returns s unchanged.
func Apply(s *State, index uint64, e Entry) (*State, Result) {
	if index <= s.index {
		return s, Result{
			Err: &Refusal{Reason: ErrEntry, Detail: fmt.Sprintf("log index %d does not follow %d", index, s.index)},
		}
	}
	next := *s
	next.index = index
	if e.Kind != Tick {
		next.changed = index
	}
	at := e.Time
	switch e.Kind {
	case Files:
		at = e.Files.Time
	case Batch:
		for _, part := range e.Batch {
			at = max(at, part.Files.Time)
		}
	}
	next.logTime = max(s.logTime, min(at, maxTime))
	next.retries = s.retries.Expire(next.logTime)
	switch e.Kind {
	case Files:
		return &next, next.applyFiles([]Entry{e})[0]
	case Batch:
		return &next, Result{Batch: next.applyFiles(e.Batch)}
	}
	remembered := e.Client != 0 && e.Kind != JobCommit // a JobCommit is deduplicated by the job's own status instead
	if remembered {
		switch code, verdict := next.retries.Lookup(e.Client, e.Seq, e.Time, next.logTime); verdict {
		case dedup.Stale:
			return &next, Result{Err: &Refusal{Reason: ErrStale, Name: e.Name}}
		case dedup.Done:
			res := Result{Repeated: true}
			if code != 0 {
				res.Err = &Refusal{Reason: reasons[code], Name: e.Name}
			}
			return &next, res
		}
	}
	changed := next
	err := changed.apply(e)
	if err == nil {
		next = changed
	}
	if remembered {
		next.retries = next.retries.Record(e.Client, e.Seq, next.logTime, reasonCode(err))
	}
	return &next, Result{Err: err}
}

// applyFiles applies namespace entries.
func (s *State) applyFiles(entries []Entry) []Result {
	parts := make([]namespace.Entry, len(entries))
	for i, e := range entries {
		parts[i] = e.Files
	}
	var of []namespace.Result
	s.files, of = namespace.ApplyAll(s.files, s.index, parts, func(i int) error { return s.checkHolders(entries[i]) })
	results := make([]Result, len(of))
	for i, r := range of {
		results[i] = Result{Err: r.Err, Repeated: r.Repeated, Files: r}
		if r.Err == nil && !r.Repeated {
			s.recordLeaseOwner(entries[i])
		}
	}
	return results
}

// apply applies an entry by modifying s in place. The receiver must be a private copy, which the
// caller discards on error.
func (s *State) apply(e Entry) error {
	switch e.Kind {
	case Tick:
		s.files, _ = namespace.Apply(s.files, s.index, namespace.Entry{Kind: namespace.Tick, Time: e.Time})
		return nil
	case Found:
		if !s.cluster.IsZero() && s.cluster != e.Cluster || e.Cluster.IsZero() {
			return &Refusal{Reason: ErrCluster}
		}
		s.cluster = e.Cluster
		return nil
	case Join, Ready, Leave, MarkDown, MarkUp, Evict, Drained:
		err := s.applyNode(e)
		if err == nil {
			s.endLostLeases()
			s.releaseLostDrivers()
		}
		return err
	case Room, Zone:
		return s.applyNode(e)
	case Set, TokenAdd, TokenRemove:
		return s.applyNamed(e)
	case JobSubmit, JobAttempt, JobFail, JobEnd, JobCommit:
		return s.applyJob(e)
	}
	if e.Kind == StreamCreate || e.Kind == StreamAdmit || e.Kind.changesContinuousJob() {
		return s.applyContinuousJob(e)
	}
	return &Refusal{Reason: ErrEntry, Detail: fmt.Sprintf("unknown kind %d", e.Kind)}
}

// applyNamed applies an entry that changes a setting or token.
func (s *State) applyNamed(e Entry) error {
	if err := CheckName(e.Name); err != nil {
		return err
	}
	token, exists := s.tokens.Get([]byte(e.Name))
	switch e.Kind {
	case Set:
		if n, err := strconv.Atoi(e.Value); e.Name == ReplicasSetting && (err != nil || n < 1 || n > MaxReplicas) {
			return &Refusal{
				Reason: ErrEntry, Name: e.Name,
				Detail: fmt.Sprintf("the number of replicas must be between 1 and %d", MaxReplicas),
			}
		}
		if len(e.Value) > MaxValue || s.settings.Len() >= maxSettings {
			return &Refusal{
				Reason: ErrEntry, Name: e.Name, Detail: "the value is too long, or there are too many settings",
			}
		}
		if e.Value == "" {
			s.settings = s.settings.Without([]byte(e.Name))
		} else {
			s.settings = s.settings.With([]byte(e.Name), e.Value)
		}
	case TokenAdd:
		switch {
		case exists && token.Hash == e.Hash && token.Role == e.Value:
		case exists:
			return &Refusal{Reason: ErrToken, Name: e.Name}
		case e.Value != "read" && e.Value != "write" && e.Value != "admin":
			return &Refusal{Reason: ErrEntry, Name: e.Name, Detail: "a token's role must be read, write or admin"}
		case s.tokens.Len() >= maxTokens:
			return &Refusal{Reason: ErrEntry, Name: e.Name, Detail: "too many tokens"}
		default:
			s.tokens = s.tokens.With([]byte(e.Name), Token{Name: e.Name, Role: e.Value, Hash: e.Hash, Made: s.logTime})
		}
	case TokenRemove:
		if !exists {
			return &Refusal{Reason: ErrNoToken, Name: e.Name}
		}
		s.tokens = s.tokens.Without([]byte(e.Name))
	}
	return nil
}

// CheckName returns an error unless its argument is a valid name for a node, token or setting.
// Valid names never need quoting.
func CheckName(name string) error {
	if !isPlainName(name, MaxName) {
		return &Refusal{
			Reason: ErrEntry, Name: fmt.Sprintf("%.70s", name),
			Detail: fmt.Sprintf("a name must consist of 1 to %d letters, digits, '-', '_' or '.'", MaxName),
		}
	}
	return nil
}

// CheckZone is like CheckName, but also accepts "", which means no zone.
func CheckZone(name string) error {
	if name == "" {
		return nil
	}
	return CheckName(name)
}

func isPlainName(name string, maxLength int) bool {
	ok := len(name) > 0 && len(name) <= maxLength
	for _, c := range name {
		ok = ok &&
			(c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || c == '-' || c == '_' || c == '.')
	}
	return ok
}
