package parser

import (
	"strings"

	"github.com/rainsql/rainsql/parser/ast"
)

// The normalize functions canonicalize the nodes that participle captures verbatim. They convert
// keywords to uppercase and merge a qualified name such as system.nodes into a single name. They
// accept the partially parsed node that participle returns with an error.

func normalizeVerb(v ast.Verb) {
	switch v := v.(type) {
	case *ast.Join:
		if v != nil {
			if v.Late != "" {
				v.Kind, v.Late = strings.ToUpper(v.Late), ""
			}
			v.Kind = strings.ToUpper(v.Kind)
			normalizeSource(v.Source)
		}
	case *ast.Sort:
		if v != nil {
			for _, k := range v.Keys {
				k.Dir, k.Nulls = strings.ToUpper(k.Dir), strings.ToUpper(k.Nulls)
			}
		}
	case *ast.Emit:
		if v != nil {
			v.On = strings.ToUpper(v.On)
		}
	case *ast.Aggregate:
		if v != nil && v.Emit != nil {
			v.Emit.On = strings.ToUpper(v.Emit.On)
		}
	}
}

func normalizeBody(b ast.Body) {
	switch b := b.(type) {
	case *ast.Control:
		if b != nil {
			b.Action, b.Object = strings.ToUpper(b.Action), strings.ToUpper(b.Object)
		}
	case *ast.CreateSource:
		if b != nil {
			normalizeSource(b.Source)
		}
	case *ast.Describe:
		if b != nil {
			normalizeSource(b.Source)
		}
	case *ast.Summarize:
		if b != nil {
			normalizeSource(b.Source)
		}
	}
}

func normalizeSource(s *ast.Source) {
	if s != nil && s.Rejects == nil {
		s.Rejects, s.Trailing = s.Trailing, nil
	}
	if s != nil && s.Schema != nil && s.Name != nil {
		s.Name.Text = s.Schema.Text + "." + s.Name.Text
		s.Name.Pos = s.Schema.Pos
	}
}
