package dag

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
)

// JoinKind specifies which rows of its probe and build inputs a Join returns.
type JoinKind string

// These are the join kinds. The kinds from InnerJoin through Single return the columns of both
// sides. LeftJoin and Single keep unmatched probe rows, and RightJoin keeps unmatched build rows.
const (
	InnerJoin JoinKind = "inner"
	LeftJoin  JoinKind = "left"
	RightJoin JoinKind = "right"
	FullJoin  JoinKind = "full"
	Single    JoinKind = "single" // like LeftJoin, but a second match is an error
	SemiJoin  JoinKind = "semi"
	AntiJoin  JoinKind = "anti"
	MarkJoin  JoinKind = "mark" // every probe row, with a flag for whether it matched
)

// Join joins its first input, the probe side, with its second input, the build side, which it reads
// first and keeps in memory. Two rows match if their key columns are equal and they satisfy
// Residual, an expression over the columns of both sides. NULL equals NULL for the keys marked in
// NullSafe. The "In" field indicates that the first key comes from x IN (…), so the mark may be
// NULL.
type Join struct {
	Kind       JoinKind     `json:"kind"`
	Probe      []int        `json:"probe"`
	Build      []int        `json:"build"`
	NullSafe   []bool       `json:"null_safe"`
	Residual   *Expr        `json:"residual,omitempty"`
	In         bool         `json:"in,omitempty"`
	ProbeTypes []types.Type `json:"probe_types"` // types of all probe columns
	BuildTypes []types.Type `json:"build_types"`
	// Output columns, as indexes into the probe columns followed by the build columns or the mark.
	Out []int `json:"out"`
}

// Pairs reports whether the join outputs columns from both sides.
func (k JoinKind) Pairs() bool { return k != SemiJoin && k != AntiJoin && k != MarkJoin }

// KeepsProbe reports whether unmatched probe rows are output, padded with NULLs.
func (k JoinKind) KeepsProbe() bool { return k == LeftJoin || k == FullJoin || k == Single }

// KeepsBuild reports whether unmatched build rows are output, padded with NULLs.
func (k JoinKind) KeepsBuild() bool { return k == RightJoin || k == FullJoin }

func (s *Join) check(c *graphChecker, in []types.Type) ([]types.Type, error) {
	probe, build := in, c.inputs[1]
	switch s.Kind {
	case InnerJoin, LeftJoin, RightJoin, FullJoin, Single, SemiJoin, AntiJoin, MarkJoin:
	default:
		return nil, fmt.Errorf("unknown join %q", s.Kind)
	}
	if len(s.Probe) != len(s.Build) || len(s.NullSafe) != len(s.Probe) {
		return nil, fmt.Errorf("join has mismatched keys: %d probe and %d build", len(s.Probe), len(s.Build))
	}
	if s.In && (s.Kind != MarkJoin || len(s.Probe) == 0 || s.NullSafe[0] || slices.Contains(s.NullSafe[1:], false)) {
		return nil, fmt.Errorf("invalid %s join for IN", s.Kind)
	}
	if err := checkSameTypes(probe, s.ProbeTypes); err != nil {
		return nil, fmt.Errorf("probe side: %w", err)
	}
	if err := checkSameTypes(build, s.BuildTypes); err != nil {
		return nil, fmt.Errorf("build side: %w", err)
	}
	if err := checkPositions(s.Probe, len(probe)); err != nil {
		return nil, err
	}
	if err := checkPositions(s.Build, len(build)); err != nil {
		return nil, err
	}
	for i, p := range s.Probe {
		if !probe[p].Equal(build[s.Build[i]]) {
			return nil, fmt.Errorf("cannot join %s with %s", probe[p], build[s.Build[i]])
		}
	}
	if s.Residual != nil {
		if err := checkCondition(s.Residual, slices.Concat(probe, build)); err != nil {
			return nil, err
		}
	}
	var added []types.Type // columns appended after those of the probe side
	switch {
	case s.Kind.Pairs():
		added = build
	case s.Kind == MarkJoin:
		added = []types.Type{types.BOOL}
	}
	if err := checkPositions(s.Out, len(probe)+len(added)); err != nil {
		return nil, err
	}
	same := 0 // number of leading columns that keep their position
	for same < min(len(probe), len(s.Out)) && s.Out[same] == same {
		same++
	}
	rest := make([]types.Type, 0, len(s.Out)-same)
	for _, at := range s.Out[same:] {
		if at < len(probe) {
			rest = append(rest, probe[at])
		} else {
			rest = append(rest, added[at-len(probe)])
		}
	}
	return c.joined.Extend(probe[:same], rest...), nil
}

func (s *Join) describe(in inputNames) string {
	var sb strings.Builder
	fmt.Fprintf(&sb, "%s join", s.Kind)
	for i := range s.Probe {
		op := "="
		if s.NullSafe[i] {
			op = "is"
		}
		sb.WriteString(map[bool]string{true: " on ", false: ", "}[i == 0])
		fmt.Fprintf(&sb, "probe %s %s build %s",
			columnLabel(in.first, s.Probe[i]), op, columnLabel(in.second, s.Build[i]))
	}
	if r := s.ParseRange(); r != nil {
		sb.WriteString(r.describe())
	} else if s.Residual != nil {
		sb.WriteString(" where " + expr.String(s.Residual.Expr))
	}
	return sb.String()
}

func (s *Join) columnNames(in inputNames) []string {
	names := make([]string, len(s.Out))
	for i, c := range s.Out {
		b := c - len(s.ProbeTypes)
		switch {
		case b < 0 && c < len(in.first):
			names[i] = in.first[c]
		case b >= 0 && s.Kind == MarkJoin:
			names[i] = "mark"
		case b >= 0 && b < len(in.second):
			names[i] = in.second[b]
		}
	}
	return names
}
