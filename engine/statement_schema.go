package engine

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/analyze"
)

// ExplainColumn is the name of the column that Schema reports for EXPLAIN. The actual output of
// EXPLAIN goes to Handler.Text.
const ExplainColumn = "plan"

// Schema returns the columns of the rows that a script would send to Handler.Rows, without running
// it or changing the session. If there are several statements, it describes the last one that
// returns rows. It returns nil if no statement returns rows.
func (s *Session) Schema(ctx context.Context, text string) (types.Schema, error) {
	names, zone := s.env, s.checkedZone
	defer func() { s.env, s.checkedZone = names, zone }()
	cat := newCatalog(s)
	defer cat.close()
	ctx = cat.budget.start(ctx, text)
	var found types.Schema
	err := cat.budget.phase(func() (err error) {
		found, err = s.scriptSchema(ctx, cat, text)
		return err
	})
	return found, err
}

func (s *Session) scriptSchema(ctx context.Context, cat *catalog, text string) (types.Schema, error) {
	script, wrong, err := cat.budget.parse(lexer.Position{Filename: "query", Line: 1, Column: 1})
	if err != nil {
		return nil, err
	}
	a, ready, err := s.bindScript(ctx, cat, script, text, wrong, discardingHandler{})
	if err != nil {
		return nil, err
	}
	var found types.Schema
	for i, meaning := range ready {
		if meaning == nil { // the statement reads the output of an earlier statement
			if err := cat.forgetFiles(); err != nil {
				return nil, err
			}
			if meaning, err = a.Bind(script.Statements[i]); err != nil {
				return nil, cmp.Or(cat.budget.exhausted, cat.withStoreError(err))
			}
		}
		cat.recordPlannedFiles(meaning)
		columns, err := s.resultSchema(ctx, meaning)
		if err != nil {
			return nil, err
		}
		if columns != nil {
			found = columns
		}
	}
	return found, nil
}

// resultSchema returns the result columns of a statement, or nil if it returns no rows.
func (s *Session) resultSchema(ctx context.Context, meaning analyze.Statement) (types.Schema, error) {
	switch m := meaning.(type) {
	case *analyze.Query:
		if m.Plan.Target == nil && (m.Change == nil || !m.Change.Counts) {
			return slices.Clip(m.Plan.Schema()), nil
		}
	case *analyze.Explain:
		return types.Schema{{Name: ExplainColumn, Type: types.STRING}}, nil
	case *analyze.Describe:
		return newDescription().Schema, nil
	case *analyze.Summarize:
		return newSummary().Schema, nil
	case *analyze.Show:
		t, err := s.systemListing(ctx, strings.ToUpper(m.What))
		if len(t.Schema) > 0 {
			return t.Schema, nil
		}
		return nil, err
	}
	return nil, nil
}
