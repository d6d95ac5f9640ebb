package analyze

import (
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/incremental"
	"github.com/rainsql/rainsql/planner/logical"
)

// bindKeyedTarget binds the key and delete options for a connector that performs upserts itself. It
// appends connector.DeletedColumn to t, and replaces the names in the key option with the actual
// column names. It returns false after an error.
func (a *Analyzer) bindKeyedTarget(t *boundTable, at *ast.Options, o *connect.Options) bool {
	if t.scope.poison {
		return true
	}
	deleted := expr.Expr(expr.Constant(false))
	if opt := findOption(at, "delete"); opt != nil {
		if opt.Value == nil {
			a.errorf(opt, "write delete = gone", "the delete option requires a condition")
			return false
		}
		cond := a.bindCondition(t, opt.Value, "delete")
		if cond == nil {
			return false
		}
		deleted = expr.MustCall("coalesce", cond, deleted)
		if ref, ok := opt.Value.(*ast.Ref); ok { // as with file targets, a plain delete flag column is not written
			t.scope = &scope{entries: slices.DeleteFunc(slices.Clone(t.scope.visible()), func(e scopeEntry) bool {
				return strings.EqualFold(e.name, ref.Name.Text)
			})}
		}
	}
	columns := t.scope.schema()
	if _, exists, _ := columns.Index(connector.DeletedColumn); exists {
		a.errorf(at, "rename the column, or write delete = "+connector.DeletedColumn,
			"the column name %s is reserved when the target has the key option", connector.DeletedColumn)
		return false
	}
	for i, name := range o.Key {
		found, ok, _ := columns.Index(name)
		if !ok {
			a.errorf(at, connect.Suggest(name, columns.Names()), "key column %q is not in the result", name)
			return false
		}
		if o.Key[i] = columns[found].Name; slices.Contains(o.Key[:i], o.Key[i]) {
			a.errorf(at, "", "key column %q is specified more than once", name)
			return false
		}
	}
	flag := a.newColumn(connector.DeletedColumn, types.BOOL)
	t.node = extendNode(t.node, []logical.Item{{Column: flag, Expr: deleted}})
	t.scope = &scope{entries: append(slices.Clone(t.scope.visible()), scopeEntry{name: flag.Name, col: flag})}
	return true
}

// checkConnectorTarget is like checkStreamTarget, but for a target that is not a file.
func (a *Analyzer) checkConnectorTarget(at *ast.Sink, t incremental.Target) bool {
	replaces := t.Options.Mode == "replace"
	if !t.Updating || len(t.Options.Key) > 0 {
		a.stream.Restart = a.stream.Restart || replaces
		return true
	}
	if replaces {
		a.stream.MayRestart = true
		return true
	}
	hint := "add (key = column) to write upserts and deletions, or write the changes with EMIT CHANGES"
	if slices.Contains(registry.Lookup(t.Path).SinkOptions, "mode") {
		hint += "; (mode = 'replace') rewrites the whole table on every change"
	}
	a.errorf(at.Path, hint, "the rows of this query's result can change, so its target requires the key option")
	return false
}
