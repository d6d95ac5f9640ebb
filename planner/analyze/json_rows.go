package analyze

import (
	"fmt"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// jsonMembers is the list of the keys and values of a JSON object, or the indexes and elements of
// an array. It is a format whose verb is the function that extracts a value by its JSON pointer.
const jsonMembers = `list_transform(
	CASE WHEN json_type($1) = 'ARRAY' THEN list_transform(range(json_array_length($1)), i -> i::STRING)
		ELSE json_keys($1) END,
	k -> {key: k, value: %s($1, '/' || replace(replace(k, '~', '~0'), '/', '~1'))})`

// jsonRowFunction returns the binder of json_each or json_each_text.
func jsonRowFunction(extractor string) func(*Analyzer, *ast.Source) *boundTable {
	return func(a *Analyzer, s *ast.Source) *boundTable {
		name := strings.ToLower(s.Name.Text)
		if len(s.Call.List) != 1 || s.Call.List[0].Name != nil {
			a.errorf(s.Call, "", "%s takes one argument, a JSON object or array", name)
			return unknownTable()
		}
		t := &boundTable{node: &logical.Values{Rows: 1}, scope: &scope{}}
		arg := s.Call.List[0].Value
		b := &exprBinder{a: a, table: t, scope: t.scope, where: name}
		members := b.bind(arg)
		if members != nil {
			members = b.bindBuiltinBody(arg, fmt.Sprintf(jsonMembers, extractor), []expr.Expr{members})
		}
		if members == nil {
			return unknownTable()
		}
		member := a.newColumn("member", *members.Type().Elem)
		out := &scope{source: name}
		var items []logical.Item
		for _, f := range member.Type.Fields {
			e, item, _ := a.columnFor(f.Name, expr.MustCall("struct_extract", member.Ref(), expr.Constant(f.Name)))
			e.table = name
			out.entries, items = append(out.entries, e), append(items, item)
		}
		rows := &logical.Unnest{Input: t.node, List: members, Element: member}
		return &boundTable{node: newProject(rows, items), scope: out}
	}
}
