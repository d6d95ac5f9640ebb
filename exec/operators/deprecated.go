package operators

import (
	"github.com/rainsql/rainsql/exec/operators/join"
	"github.com/rainsql/rainsql/exec/operators/window"
	"github.com/rainsql/rainsql/planner/dag"
)

// Join has moved.
//
// Deprecated: Use join.Join.
type Join = join.Join

// KeyBounds has moved.
//
// Deprecated: Use join.KeyBounds.
type KeyBounds = join.KeyBounds

// SharedBuild has moved.
//
// Deprecated: Use join.SharedBuild.
type SharedBuild = join.SharedBuild

// Window has moved.
//
// Deprecated: Use window.Window.
type Window = window.Window

// NewJoin has moved.
//
// Deprecated: Use join.New.
func NewJoin(spec *dag.Join, scattered bool) *Join { return join.New(spec, scattered) }

// NewSharedBuild has moved.
//
// Deprecated: Use join.NewSharedBuild.
func NewSharedBuild() *SharedBuild { return join.NewSharedBuild() }

// NewWindow has moved.
//
// Deprecated: Use window.New.
func NewWindow(spec *dag.Window) *Window { return window.New(spec) }
