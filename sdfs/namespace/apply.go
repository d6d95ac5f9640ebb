package namespace

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/rainsql/rainsql/internal/persistent"
)

// Result is the outcome of applying an entry.
type Result struct {
	Err      error   // a *Refusal, or nil
	Repeated bool    // the entry is a retry; Err is its original result, and nothing changed this time
	File     *File   // the resulting file after a single Create, Replace, Append, Rename or Merge
	Freed    []Freed // blocks that no manifest refers to anymore
}

// Freed lists blocks that a file no longer refers to.
type Freed struct {
	File   uint64
	Blocks Blocks
}

// Apply returns the state after applying an entry. It is a pure function and is defined for every
// entry. A rejected entry only advances the index and the log time, and expires anything that is
// due by that time. If index is not greater than the index of s, Apply returns s unchanged.
func Apply(s *State, index uint64, e Entry) (*State, Result) {
	s, res := ApplyAll(s, index, []Entry{e}, nil)
	return s, res[0]
}

// ApplyAll is like Apply for several entries at the same log index. The entries are applied in
// order, and each succeeds or fails independently. If the admit callback is not nil, it is called
// with the position of each entry that is not a retry, and can reject the entry by returning a
// *Refusal.
func ApplyAll(s *State, index uint64, entries []Entry, admit func(i int) error) (*State, []Result) {
	results := make([]Result, len(entries))
	if index <= s.index {
		for i := range results {
			results[i].Err = &Refusal{
				Reason: ErrEntry, Detail: fmt.Sprintf("log index %d does not follow %d", index, s.index),
			}
		}
		return s, results
	}
	for i, e := range entries {
		admitted := func() error { return nil }
		if admit != nil {
			admitted = func() error { return admit(i) }
		}
		s, results[i] = s.applyNext(index, e, admitted)
	}
	return s, results
}

// applyNext returns the state after applying an entry whose index is not less than the index of s.
func (s *State) applyNext(index uint64, e Entry, admit func() error) (*State, Result) {
	next := *s
	next.index = index
	next.logTime = max(s.logTime, min(e.Time, maxTime))
	next.expire()
	if e.Client != 0 {
		if res, done := next.findResult(e); done {
			return &next, res
		}
	}
	changed := next
	res := Result{Err: admit()}
	if res.Err == nil {
		res = changed.apply(e)
	}
	if res.Err == nil {
		next = changed
	}
	if e.Client != 0 && !mayChangeAndRetry(res.Err) {
		next.retries = next.retries.Record(e.Client, e.Seq, next.logTime, reasonCode(res.Err))
	}
	return &next, res
}

// mayChangeAndRetry reports whether a rejected request may be resent with different blocks or a
// different lease. The rejection of such a request must not be recorded as the request's result.
func mayChangeAndRetry(err error) bool {
	return errors.Is(err, ErrHolders) || errors.Is(err, ErrLeaseEnded)
}

// apply modifies s, which must be a private copy. The caller discards s if the entry is rejected.
func (s *State) apply(e Entry) Result {
	switch e.Kind {
	case Tick:
		return Result{}
	case LeaseOpen, LeaseRenew, LeaseClose:
		return Result{Err: s.applyLease(e)}
	case Commit, Create, Replace, Append, Rename, Remove, Merge:
	default:
		return Result{Err: &Refusal{Reason: ErrEntry, Detail: fmt.Sprintf("unknown kind %d", e.Kind)}}
	}
	parts := []Entry{e}
	if e.Kind == Commit {
		parts = e.List
		if len(parts) == 0 || len(parts) > MaxList {
			return Result{
				Err: &Refusal{
					Reason: ErrEntry, Detail: fmt.Sprintf("invalid number of changes in a commit: %d", len(parts)),
				},
			}
		}
	}
	if err := s.checkLeases(e, parts); err != nil {
		return Result{Err: err}
	}
	c := change{State: s, txn: s.files.Edit()}
	for _, part := range parts {
		file, err := c.applyEntry(part, e.Kind == Commit)
		if err != nil {
			return Result{Err: err}
		}
		if e.Kind != Commit {
			c.res.File = file
		}
	}
	s.files = c.txn.Map()
	return c.res
}

func (s *State) checkLeases(e Entry, parts []Entry) error {
	if e.Lease == 0 && !slices.ContainsFunc(parts, func(p Entry) bool { return len(p.Blocks) > 0 }) {
		return nil
	}
	for _, id := range append([]uint64{e.Lease}, e.Leases...) {
		if !s.IsLeaseOpen(id) {
			return &Refusal{Reason: ErrLeaseEnded}
		}
	}
	return nil
}

// A change holds the state for an entry that is being applied.
type change struct {
	*State
	txn persistent.Edit[*File]
	res Result
}

func (c *change) applyEntry(e Entry, inList bool) (*File, error) {
	refuse := func(reason error, detail string) (*File, error) {
		return nil, &Refusal{Reason: reason, Name: abbreviate(e.Name), Detail: detail}
	}
	if inList && (e.Kind == Merge || e.Kind == Commit || len(e.List) > 0) {
		return refuse(ErrEntry, "a commit can contain only creates, replaces, appends, renames and removes")
	}
	if err := CheckName(e.Name); err != nil {
		return nil, err
	}
	added, err := checkBlocks(e.Blocks)
	if err != nil {
		return refuse(ErrEntry, err.Error())
	}
	old, exists := c.txn.Get([]byte(e.Name))
	expects := e.File != 0 || e.Generation != 0 || e.Version != 0
	if e.Kind == Create && exists {
		if expects {
			return refuse(ErrConflict, "another writer created it")
		}
		return refuse(ErrExists, "")
	}
	if !exists && (e.Kind == Rename || e.Kind == Remove || e.Kind == Merge) {
		return refuse(ErrNotFound, "")
	}
	if e.Kind != Create && expects {
		if !exists {
			return refuse(ErrConflict, "it was removed")
		}
		if !matchesExpected(e, old) {
			return refuse(ErrConflict, "")
		}
	}

	if !exists {
		old = &File{Created: c.logTime}
	}
	file := *old
	file.Version, file.Modified = c.index, c.logTime
	switch e.Kind {
	case Create, Replace:
		if exists {
			c.rememberContent(e.Name, old)
			c.addFreed(old)
			c.bytes -= old.Blocks.Size()
			c.blocks -= int64(old.Blocks.Len())
		}
		file.Blocks = Blocks{}.Append(e.Blocks...)
		file.Generation++
	case Append:
		if old.Blocks.Size() > maxSize-added {
			return refuse(ErrEntry, "the file would be too large")
		}
		file.Blocks = old.Blocks.Append(e.Blocks...)
		file.Generation = max(file.Generation, 1)
	case Rename:
		if err := CheckName(e.To); err != nil {
			return nil, err
		}
		if _, taken := c.txn.Get([]byte(e.To)); taken {
			return nil, &Refusal{Reason: ErrExists, Name: abbreviate(e.To)}
		}
		file.Modified = old.Modified // a rename does not change the content
		c.txn.Delete([]byte(e.Name))
		c.txn.Set([]byte(e.To), &file)
		return &file, nil
	case Remove:
		c.rememberContent(e.Name, old)
		c.addFreed(old)
		c.txn.Delete([]byte(e.Name))
		c.bytes -= old.Blocks.Size()
		c.blocks -= int64(old.Blocks.Len())
		return nil, nil
	case Merge:
		run, err := findMergeRun(old.Blocks, e)
		if err != nil {
			return nil, err
		}
		file.Version, file.Modified = old.Version, old.Modified
		file.Blocks = old.Blocks.replaceRange(e.Offset, e.Offset+run.Size(), e.Blocks[0])
		c.res.Freed = append(c.res.Freed, Freed{File: old.ID, Blocks: run})
		c.blocks -= int64(run.Len()) - 1
		c.txn.Set([]byte(e.Name), &file)
		return &file, nil
	default:
		return refuse(ErrEntry, fmt.Sprintf("unknown kind %d in a commit", e.Kind))
	}
	if !exists {
		c.lastID++
		file.ID = c.lastID
	}
	c.bytes += added
	c.blocks += int64(len(e.Blocks))
	c.txn.Set([]byte(e.Name), &file)
	return &file, nil
}

func (c *change) addFreed(f *File) {
	if f.Blocks.Len() > 0 {
		c.res.Freed = append(c.res.Freed, Freed{File: f.ID, Blocks: f.Blocks})
	}
}

func matchesExpected(e Entry, f *File) bool {
	return (e.File == 0 || e.File == f.ID) && (e.Generation == 0 || e.Generation == f.Generation) &&
		(e.Version == 0 || e.Version == f.Version)
}

// checkBlocks validates the blocks' lengths and returns their total size.
func checkBlocks(blocks []Block) (int64, error) {
	var total int64
	for _, b := range blocks {
		if b.Length == 0 || b.Length > MaxBlock {
			return 0, fmt.Errorf("block %s has %d bytes, but must have between 1 and %d", b.ID, b.Length, MaxBlock)
		}
		total += int64(b.Length)
	}
	return total, nil
}

// findMergeRun returns the blocks that a merge replaces. IDs are never reused and a merge only
// reduces the number of blocks, so the first ID, last ID and count are enough to show that the run
// is unchanged.
func findMergeRun(blocks Blocks, e Entry) (Blocks, error) {
	gone := &Refusal{Reason: ErrConflict, Name: abbreviate(e.Name), Detail: "the blocks to merge no longer exist"}
	if len(e.Blocks) != 1 || e.Count < 1 || e.Count > blocks.Len() || e.Offset < 0 {
		return Blocks{}, gone
	}
	run := make([]Block, 0, e.Count)
	for start, b := range blocks.From(e.Offset) {
		if len(run) == 0 && (start != e.Offset || b.ID != e.First) {
			return Blocks{}, gone
		}
		run = append(run, b)
		if len(run) == e.Count {
			break
		}
	}
	list := Blocks{}.Append(run...)
	if len(run) != e.Count || run[len(run)-1].ID != e.Last || list.Size() != int64(e.Blocks[0].Length) {
		return Blocks{}, gone
	}
	return list, nil
}

func (s *State) applyLease(e Entry) error {
	if e.Lease == 0 {
		return &Refusal{Reason: ErrEntry, Detail: "missing lease ID"}
	}
	open := s.IsLeaseOpen(e.Lease)
	switch {
	case e.Kind == LeaseOpen && open:
		return &Refusal{Reason: ErrExists, Detail: fmt.Sprintf("lease %x", e.Lease)}
	case e.Kind != LeaseOpen && !open:
		return &Refusal{Reason: ErrLeaseEnded}
	case e.Kind == LeaseClose:
		s.leases = s.leases.Without(encodeKey(e.Lease))
		return nil
	}
	until := min(e.Until, s.logTime+MaxLease)
	if until <= s.logTime {
		return &Refusal{Reason: ErrLeaseEnded}
	}
	s.leases = s.leases.With(encodeKey(e.Lease), until)
	s.nextEnd = min(s.nextEnd, until)
	return nil
}

// expire removes expired leases and results.
func (s *State) expire() {
	if s.logTime >= s.nextEnd {
		txn := s.leases.Edit()
		s.nextEnd = math.MaxInt64
		for k, end := range s.leases.All() {
			if end <= s.logTime {
				txn.Delete(k)
			} else {
				s.nextEnd = min(s.nextEnd, end)
			}
		}
		s.leases = txn.Map()
	}
	s.retries = s.retries.Expire(s.logTime)
}
