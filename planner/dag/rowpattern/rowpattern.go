// Package rowpattern holds the parts of a MATCH_RECOGNIZE that do not refer to columns. They are
// the same in the logical plan and in the stage graph.
//
// A pattern is compiled to a Program for a backtracking matcher. The order in which the matcher
// tries the branches of the program is the preference order of the SQL standard.
package rowpattern

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// MaxInstructions limits the size of a Program. Bounded quantifiers and PERMUTE are expanded, so a
// short pattern can exceed it.
const MaxInstructions = 10_000

// MaxOffset limits the offsets of PREV, NEXT, FIRST and LAST.
const MaxOffset = 1_000_000

// Op is the operation of an Instruction.
type Op string

// These are the operations. A program succeeds when it runs past its last instruction.
const (
	Row      Op = "row"      // maps the next row to the variable given by Arg, if the row satisfies its condition
	Excluded Op = "excluded" // like Row, but ALL ROWS PER MATCH does not output the row
	Split    Op = "split"    // continues at instruction Arg, and backtracks to instruction Else on failure
	Jump     Op = "jump"     // continues at instruction Arg, which must be later in the program
	AtStart  Op = "start"    // matches only at the start of the partition
	AtEnd    Op = "end"      // matches only at the end of the partition
)

// An Instruction is one step of a Program.
type Instruction struct {
	Op   Op  `json:"op"`
	Arg  int `json:"arg,omitempty"`
	Else int `json:"else,omitempty"`
}

// A Program is a compiled pattern. Only a Split can branch backward, so every loop contains one.
type Program []Instruction

// Has reports whether the program contains an instruction with the given operation.
func (p Program) Has(op Op) bool {
	return slices.ContainsFunc(p, func(in Instruction) bool { return in.Op == op })
}

// CanBeEmpty reports whether the program may succeed without consuming a row.
func (p Program) CanBeEmpty() bool {
	seen := make([]bool, len(p))
	var ends func(pc int) bool
	ends = func(pc int) bool {
		if pc == len(p) || seen[pc] {
			return pc == len(p)
		}
		switch seen[pc] = true; p[pc].Op {
		case Split:
			return ends(p[pc].Arg) || ends(p[pc].Else)
		case Jump:
			return ends(p[pc].Arg)
		case AtStart, AtEnd:
			return ends(pc + 1)
		}
		return false
	}
	return ends(0)
}

// HasEmptyLoop reports whether a loop of the program can repeat without consuming a row.
func (p Program) HasEmptyLoop() bool {
	const onPath, done = 1, 2
	state := make([]uint8, len(p))
	var loops func(pc int) bool
	loops = func(pc int) (found bool) {
		if pc == len(p) || state[pc] != 0 {
			return pc < len(p) && state[pc] == onPath
		}
		switch state[pc] = onPath; p[pc].Op {
		case Split:
			found = loops(p[pc].Arg) || loops(p[pc].Else)
		case Jump:
			found = loops(p[pc].Arg)
		case AtStart, AtEnd:
			found = loops(pc + 1)
		}
		state[pc] = done
		return found
	}
	for pc := range p {
		if loops(pc) {
			return true
		}
	}
	return false
}

// Output specifies the rows that are output for each match.
type Output string

// These are the output modes.
const (
	OneRow        Output = "one row"
	AllRows       Output = "all rows" // an empty match produces one row
	OmitEmpty     Output = "all rows, omit empty matches"
	WithUnmatched Output = "all rows, with unmatched rows"
)

// Skip specifies where the search resumes after a match.
type Skip string

// These are the AFTER MATCH SKIP modes.
const (
	PastLastRow Skip = "past last row"
	ToNextRow   Skip = "to next row"
	ToFirst     Skip = "to first"
	ToLast      Skip = "to last"
)

// A Set is a group of pattern variables. It stands for the rows that are mapped to any of them.
type Set struct {
	Name      string `json:"name"`
	Variables []int  `json:"variables"`
}

// Universal is the index of the set of all variables. An unqualified column refers to this set.
const Universal = 0

// Search describes the pattern and how matches are chosen and output.
type Search struct {
	Text      string   `json:"text"` // the pattern as written, for EXPLAIN
	Program   Program  `json:"program"`
	Variables []string `json:"variables"` // the values of CLASSIFIER()
	Sets      []Set    `json:"sets"`      // the universal set, then each variable, then the subsets
	Output    Output   `json:"output"`
	Skip      Skip     `json:"skip"`
	SkipSet   int      `json:"skip_set,omitempty"`
	Within    int64    `json:"within,omitempty"` // maximum duration of a match in microseconds, or 0
}

// TermKind is the kind of a Term.
type TermKind string

// These are the kinds of terms. The first three kinds navigate to a row, and are NULL if that row
// does not exist.
const (
	Value       TermKind = "value"      // a column of the row
	Exists      TermKind = "exists"     // TRUE if the row exists
	Classifier  TermKind = "classifier" // the variable that the row is mapped to
	MatchNumber TermKind = "match number"
	Aggregate   TermKind = "aggregate" // an aggregate over the rows of the set
)

// A Term is a value that depends on the match. Conditions and measures are ordinary expressions
// whose columns are terms.
//
// A term navigates to a row in three steps. It starts with the rows of its Set up to the current
// row, or in the whole match if Final is set. It then counts Offset rows back from the last of
// them, or forward from the first if First is set. Finally, it moves by Shift rows within the
// partition, possibly to a row outside the match.
type Term struct {
	Kind   TermKind `json:"kind"`
	Set    int      `json:"set,omitempty"`
	Final  bool     `json:"final,omitempty"`
	First  bool     `json:"first,omitempty"`
	Offset int      `json:"offset,omitempty"`
	Shift  int      `json:"shift,omitempty"`
}

// Check validates a search that was received from another process.
func (s *Search) Check() error {
	within := func(i, n int) bool { return i >= 0 && i < n }
	switch {
	case !slices.Contains([]Output{OneRow, AllRows, OmitEmpty, WithUnmatched}, s.Output):
		return fmt.Errorf("unknown output mode %q", s.Output)
	case !slices.Contains([]Skip{PastLastRow, ToNextRow, ToFirst, ToLast}, s.Skip):
		return fmt.Errorf("unknown skip mode %q", s.Skip)
	case !within(s.SkipSet, len(s.Sets)), s.Within < 0:
		return errors.New("invalid skip target or duration")
	case len(s.Program) > MaxInstructions, len(s.Variables) > MaxInstructions:
		return errors.New("pattern is too large")
	}
	for _, set := range s.Sets {
		for i, v := range set.Variables {
			if !within(v, len(s.Variables)) || i > 0 && v <= set.Variables[i-1] {
				return fmt.Errorf("invalid variable %d in set %q", v, set.Name)
			}
		}
	}
	for at, in := range s.Program {
		valid := in.Op == AtStart || in.Op == AtEnd
		switch in.Op {
		case Row, Excluded:
			valid = within(in.Arg, len(s.Variables))
		case Split:
			valid = within(in.Arg, len(s.Program)+1) && within(in.Else, len(s.Program)+1)
		case Jump:
			valid = in.Arg > at && in.Arg <= len(s.Program)
		}
		if !valid {
			return fmt.Errorf("invalid pattern instruction %d", at)
		}
	}
	return nil
}

// CheckTerm validates a term that was received from another process.
func (s *Search) CheckTerm(t Term) error {
	if t.Set < 0 || t.Set >= len(s.Sets) || t.Offset < 0 || max(t.Offset, t.Shift) > MaxOffset || t.Shift < -MaxOffset {
		return errors.New("invalid navigation")
	}
	return nil
}

// Describe formats the clauses from PATTERN to AFTER MATCH SKIP for EXPLAIN.
func (s *Search) Describe() string {
	text := "pattern " + s.Text
	if s.Within > 0 {
		text += " within " + (time.Duration(s.Within) * time.Microsecond).String()
	}
	for _, set := range s.Sets[min(len(s.Sets), 1+len(s.Variables)):] {
		names := make([]string, len(set.Variables))
		for i, v := range set.Variables {
			names[i] = s.Variables[v]
		}
		text += " subset " + set.Name + " = (" + strings.Join(names, ", ") + ")"
	}
	text += ", " + string(s.Output) + ", skip " + string(s.Skip)
	if s.Skip == ToFirst || s.Skip == ToLast {
		text += " " + s.Sets[s.SkipSet].Name
	}
	return text
}
