package engine

import (
	"context"
	"maps"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/planner/setting"
)

// SessionState has a session's settings, and the names that LET and CREATE FUNCTION have defined. A conversation can
// so go on in another session, such as one for each statement. Its zero value is that of a new session.
type SessionState struct {
	settings map[string]string
	env      analyze.Env
}

// State returns the state of the session, which may go on.
func (s *Session) State() SessionState { return SessionState{maps.Clone(s.settings), s.env} }

// SetState has the session go on from a state.
func (s *Session) SetState(state SessionState) {
	s.settings, s.env = maps.Clone(state.settings), state.env
	if s.settings == nil {
		s.settings = map[string]string{}
	}
}

// Setting returns the value that a setting has got, or "".
func (s SessionState) Setting(name string) string { return s.settings[name] }

// WithSetting returns the state after SET name = value; "" is the default.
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

// SetTypedParam gives $name a value with a type, for later statements. SetParam gives a text, which reads as whatever its place asks for.
func (s *Session) SetTypedParam(name string, value *expr.Literal) {
	if s.typed == nil {
		s.typed = &analyze.TypedParameters{Values: map[string]*expr.Literal{}}
	}
	s.typed.Values[name] = value
}

// Describe returns the columns of the rows that a text would give, as Schema does, and the types that its places ask of some parameters without a value.
func (s *Session) Describe(ctx context.Context, text string, unknown []string) (columns types.Schema, params []types.Type, err error) {
	before := s.typed
	defer func() { s.typed = before }()
	s.typed = &analyze.TypedParameters{Unknown: unknown}
	if before != nil {
		s.typed.Values = before.Values
	}
	columns, err = s.Schema(ctx, text)
	return columns, s.typed.Types(), err
}
