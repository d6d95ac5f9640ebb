package ast

// Match is MATCH_RECOGNIZE (…), which finds sequences of rows that match a pattern. The keyword
// fields are uppercase, and are empty if the clause is omitted.
type Match struct {
	Span
	Partition []Expr
	OrderBy   []*SortKey
	Measures  []*Item
	Rows      *MatchOption // ONE ROW PER MATCH or ALL ROWS PER MATCH …
	Skip      *MatchOption // AFTER MATCH SKIP …
	Pattern   *Pattern     // always a PatternGroup
	Within    Expr
	Subsets   []*Subset
	Defines   []*Define
}

// A MatchOption is a clause of MATCH_RECOGNIZE that consists of keywords. Variable is the target of
// AFTER MATCH SKIP TO, or nil.
type MatchOption struct {
	Span
	Words    string
	Variable *Name
}

// These are the values of MatchOption.Words.
const (
	OneRow           = "ONE ROW PER MATCH"
	AllRows          = "ALL ROWS PER MATCH"
	AllRowsShowEmpty = AllRows + " SHOW EMPTY MATCHES"
	AllRowsOmitEmpty = AllRows + " OMIT EMPTY MATCHES"
	AllRowsUnmatched = AllRows + " WITH UNMATCHED ROWS"

	SkipTo          = "AFTER MATCH SKIP TO"
	SkipToFirst     = SkipTo + " FIRST"
	SkipToLast      = SkipTo + " LAST"
	SkipToNextRow   = SkipTo + " NEXT ROW"
	SkipPastLastRow = "AFTER MATCH SKIP PAST LAST ROW"
)

// PatternKind is the kind of a Pattern.
type PatternKind uint8

// These are the kinds of row patterns.
const (
	PatternVariable    PatternKind = iota
	PatternSequence                // A B
	PatternAlternation             // A | B
	PatternGroup                   // (A), or the empty group ()
	PatternExclusion               // {- A -}
	PatternPermute                 // PERMUTE(A, B)
	PatternRepeat                  // A*, A+, A? or A{n,m}
	PatternStart                   // ^
	PatternEnd                     // $
)

// A Pattern is a regular expression over pattern variables.
type Pattern struct {
	Span
	Kind      PatternKind
	Variable  *Name
	Parts     []*Pattern
	Min, Max  int // bounds of a PatternRepeat; Max is -1 if there is no upper bound
	Reluctant bool
}

// Subset is u = (a, b) in a SUBSET clause.
type Subset struct {
	Span
	Name    *Name
	Members []*Name
}

// Define is v AS condition in a DEFINE clause.
type Define struct {
	Span
	Name *Name
	Cond Expr
}

func (*Match) verb() {}
