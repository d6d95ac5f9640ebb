package namespace

import "github.com/rainsql/rainsql/sdfs/dedup"

// findResult returns the result of a request that was already applied, or a rejection if the
// request is too old to determine that.
func (s *State) findResult(e Entry) (Result, bool) {
	code, verdict := s.retries.Lookup(e.Client, e.Seq, e.Time, s.logTime)
	switch verdict {
	case dedup.Stale:
		return Result{Err: &Refusal{Reason: ErrStale, Name: abbreviate(e.Name)}}, true
	case dedup.Done:
		res := Result{Repeated: true}
		if code != 0 {
			res.Err = &Refusal{Reason: reasons[code], Name: abbreviate(e.Name)}
		}
		return res, true
	}
	return Result{}, false
}
