package connect

import (
	"cmp"
	"context"
)

// InParts is the former name of InFolder.
//
// Deprecated: Use InFolder.
const InParts = InFolder

// Joint is the former name of JointTarget.
//
// Deprecated: Use JointTarget.
type Joint = JointTarget

// Shared is the former name of JointTarget.
//
// Deprecated: Use JointTarget.
type Shared = JointTarget

// Share is the former name of TaskTarget.
//
// Deprecated: Use TaskTarget.
type Share = TaskTarget

// Tally is the former name of SplitCounts.
//
// Deprecated: Use SplitCounts.
type Tally = SplitCounts

// Written is the former name of TextLayout.
//
// Deprecated: Use TextLayout.
type Written = TextLayout

// Counting is like CountingSource, but has the former method names. The text sources implement both
// interfaces.
//
// Deprecated: Use CountingSource. The engine checks only for that interface.
type Counting interface {
	Counts(scan Scan) bool
	Count(ctx context.Context, s Split, scan Scan, keep bool)
}

// Figures is like Statistics, but has the former method names. The Parquet source implements both
// interfaces.
//
// Deprecated: Use Statistics. The engine checks only for that interface.
type Figures interface {
	Rows() int64
	Spread(column int) (least, most float64, ok bool)
	Texts(column int) (n float64, ok bool)
}

// Now is the former name of WithBoundValue.
//
// Deprecated: Use WithBoundValue.
func (c Condition) Now() (now Condition, ok bool) {
	return c.WithBoundValue()
}

// Divisible is the former name of CanBeWrittenInPieces.
//
// Deprecated: Use CanBeWrittenInPieces.
func (o Options) Divisible() bool {
	return o.CanBeWrittenInPieces()
}

// Normalized returns the options with each deprecated field moved to the field that replaces it. If
// both fields are set, the new field takes precedence. Functions that open a source or a sink call
// Normalized first.
func (o Options) Normalized() Options {
	o.FixedColumns = o.FixedColumns || o.Fixed
	o.FormatFromName = o.FormatFromName || o.Named
	o.UsualLayout = o.UsualLayout || o.Plain
	o.SampleAllRows = o.SampleAllRows || o.Whole
	o.HasOtherColumns = o.HasOtherColumns || o.More
	o.ReplacedVersion = cmp.Or(o.ReplacedVersion, o.Over)
	if o.KnownColumns == nil {
		o.KnownColumns = o.Like
	}
	if o.DeclaredColumns == nil {
		o.DeclaredColumns = o.Said
	}
	o.Fixed, o.Named, o.Plain, o.Whole, o.More = false, false, false, false, false
	o.Over, o.Like, o.Said = nil, nil, nil
	return o
}
