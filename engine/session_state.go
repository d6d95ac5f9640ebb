package engine

import (
	"context"
	"maps"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/planner/setting"
)

// SessionState holds a session's settings and its LET and CREATE FUNCTION definitions. It lets a
// client continue in a different Session, for example one per statement. The zero value is the
// state of a new session.
type SessionState struct {
	settings map[string]string
	env      analyze.Env
	temp     *tempSchema // shared by all copies of the state; nil in the zero value
}

// NewSessionState returns the state of a new session, in which temporary tables last from one
// Session to the next. The caller must eventually call [Session.DropTemporaryTables].
func NewSessionState() SessionState { return SessionState{temp: &tempSchema{}} }

// HasTemporaryTables reports whether a session with this state may have created a temporary table.
func (s SessionState) HasTemporaryTables() bool { return s.temp != nil && s.temp.get(false) != "" }

// WithoutDefinitions returns the state without its LET and CREATE FUNCTION definitions.
func (s SessionState) WithoutDefinitions() SessionState {
	s.env = analyze.Env{}
	return s
}

// State returns a snapshot of the session's state. The session remains usable.
func (s *Session) State() SessionState { return SessionState{maps.Clone(s.settings), s.env, s.temp} }

// SetState replaces the session's state.
func (s *Session) SetState(state SessionState) {
	s.settings, s.env = maps.Clone(state.settings), state.env
	if state.temp != nil {
		s.temp, s.ownsTemp = state.temp, false
	}
	if s.settings == nil {
		s.settings = map[string]string{}
	}
}

// Setting returns the value of a setting, or "" if it has not been set.
func (s SessionState) Setting(name string) string { return s.settings[name] }

// WithSetting returns the state after SET name = value. An empty value restores the default.
func (s SessionState) WithSetting(name, value string) (SessionState, error) {
	changed := maps.Clone(s.settings)
	if changed == nil {
		changed = map[string]string{}
	}
	delete(changed, name)
	if value != "" {
		if err := setting.Check(name, value); err != nil {
			return s, err
		}
		changed[name] = value
	}
	s.settings = changed
	return s, nil
}

// SetTypedParam sets $name to a typed value for later statements. In contrast, SetParam sets a
// string that is converted to the type its context requires.
func (s *Session) SetTypedParam(name string, value *expr.Literal) {
	if s.typed == nil {
		s.typed = &analyze.TypedParameters{Values: map[string]*expr.Literal{}}
	}
	s.typed.Values[name] = value
}

// Describe returns the result columns of the given query, like Schema. It also returns the inferred
// types of the parameters listed in the argument named unknown.
func (s *Session) Describe(
	ctx context.Context, text string, unknown []string,
) (columns types.Schema, params []types.Type, err error) {
	before := s.typed
	defer func() { s.typed = before }()
	s.typed = &analyze.TypedParameters{Unknown: unknown}
	if before != nil {
		s.typed.Values = before.Values
	}
	columns, err = s.Schema(ctx, text)
	return columns, s.typed.Types(), err
}
