package dag

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
)

// JoinKind is which rows a Join yields, of its inputs probe and build.
type JoinKind string

// The joins. Inner to Single yield the columns of both; LeftJoin and Single
// keep probe rows without partner, RightJoin those of the build side.
const (
	InnerJoin JoinKind = "inner"
	LeftJoin  JoinKind = "left"
	RightJoin JoinKind = "right"
	FullJoin  JoinKind = "full"
	Single    JoinKind = "single" // LeftJoin; a second partner is an error
	SemiJoin  JoinKind = "semi"
	AntiJoin  JoinKind = "anti"
	MarkJoin  JoinKind = "mark" // every probe row, and whether it has a partner
)

// Join joins its first input, the probe side, with its second, the build side,
// which it reads first and holds. Partners agree in the key columns (NULL with
// NULL where NullSafe) and satisfy Residual, over the columns of both. In says
// that the first key is that of x IN (…), so that a mark may be NULL.
type Join struct {
	Kind       JoinKind     `json:"kind"`
	Probe      []int        `json:"probe"`
	Build      []int        `json:"build"`
	NullSafe   []bool       `json:"null_safe"`
	Residual   *Expr        `json:"residual,omitempty"`
	In         bool         `json:"in,omitempty"`
	ProbeTypes []types.Type `json:"probe_types"` // of all columns
	BuildTypes []types.Type `json:"build_types"`
	Out        []int        `json:"out"` // positions among the probe's columns, then the build's or the mark
}

// Pairs reports that rows of both sides are put together.
func (k JoinKind) Pairs() bool { return k != SemiJoin && k != AntiJoin && k != MarkJoin }

// KeepsProbe reports that probe rows without partner are yielded with NULLs.
func (k JoinKind) KeepsProbe() bool { return k == LeftJoin || k == FullJoin || k == Single }

// KeepsBuild reports that build rows without partner are yielded with NULLs.
func (k JoinKind) KeepsBuild() bool { return k == RightJoin || k == FullJoin }

func (s *Join) check(c *graphChecker, in []types.Type) ([]types.Type, error) {
	probe, build := in, c.inputs[1]
	switch s.Kind {
	case InnerJoin, LeftJoin, RightJoin, FullJoin, Single, SemiJoin, AntiJoin, MarkJoin:
	default:
		return nil, fmt.Errorf("unknown join %q", s.Kind)
	}
	if len(s.Probe) != len(s.Build) || len(s.NullSafe) != len(s.Probe) {
		return nil, fmt.Errorf("a join of %d keys with %d", len(s.Probe), len(s.Build))
	}
	if s.In && (s.Kind != MarkJoin || len(s.Probe) == 0 || s.NullSafe[0] || slices.Contains(s.NullSafe[1:], false)) {
		return nil, fmt.Errorf("a %s join for IN", s.Kind)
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
			return nil, fmt.Errorf("a join of %s with %s", probe[p], build[s.Build[i]])
		}
	}
	if s.Residual != nil {
		if err := checkCondition(s.Residual, slices.Concat(probe, build)); err != nil {
			return nil, err
		}
	}
	var added []types.Type // follow the probe side's columns
	switch {
	case s.Kind.Pairs():
		added = build
	case s.Kind == MarkJoin:
		added = []types.Type{types.BOOL}
	}
	if err := checkPositions(s.Out, len(probe)+len(added)); err != nil {
		return nil, err
	}
	same := 0 // leading columns that are passed on in place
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
		fmt.Fprintf(&sb, "probe %s %s build %s", columnLabel(in.first, s.Probe[i]), op, columnLabel(in.second, s.Build[i]))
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
