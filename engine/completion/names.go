package completion

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/complete"
	"github.com/rainsql/rainsql/parser/format"
	"github.com/rainsql/rainsql/planner/analyze"
)

// quoteName quotes a name if necessary. If the user has typed an opening quote, it uses that quote
// style.
func (c *completer) quoteName(name string) string {
	if c.want.Quote == '`' {
		return "`" + strings.ReplaceAll(name, "`", "``") + "`"
	}
	if c.want.Quote == '"' {
		return `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
	}
	if len(c.want.Qualifier) > 0 && format.IsPlain(name) { // keywords need no quotes after a dot
		return name
	}
	return format.Name(name)
}

// addColumns offers the columns of the pipeline so far, followed by their table names.
func (c *completer) addColumns() {
	if !c.wants(complete.Columns) {
		return
	}
	if q := c.want.Qualifier; len(q) > 0 {
		c.addQualifiedNames(q)
		return
	}
	for _, n := range c.names {
		if c.wants(complete.Common) && !n.Twice {
			continue
		}
		pseudo := n.Hidden && strings.HasPrefix(n.Name, "_")
		if !c.matchesTyped(n.Name) || n.Hidden && !(pseudo && strings.HasPrefix(c.want.Typed, "_")) {
			continue
		}
		text := c.quoteName(n.Name)
		if n.Twice && n.Table != "" && c.wants(complete.Tables) {
			text = format.Name(n.Table) + "." + text
		}
		c.add(Item{Text: text, Kind: "column", Detail: typeName(n.Type)})
	}
	if !c.wants(complete.Tables) {
		return
	}
	for _, n := range c.names {
		// a glob is not a usable table name
		if n.Table != "" && c.matchesTyped(n.Table) && !connect.HasPattern(n.Table) {
			c.add(Item{Text: c.quoteName(n.Table) + c.suffixUnlessPresent("."), Kind: "table", Open: true})
		}
	}
}

// addQualifiedNames offers the names that may follow a dot: the columns of a table, or the
// fields of a STRUCT.
func (c *completer) addQualifiedNames(q []string) {
	for _, n := range c.names {
		ofTable := n.Table != "" && strings.EqualFold(n.Table, q[0])
		switch {
		case ofTable && len(q) == 1 && (!n.Hidden || !strings.HasPrefix(n.Name, "_")):
			c.addField(n.Name, n.Type)
		case ofTable && len(q) > 1 && strings.EqualFold(n.Name, q[1]):
			c.addFields(n.Type, q[2:])
		}
	}
	for _, n := range c.names {
		if strings.EqualFold(n.Name, q[0]) {
			c.addFields(n.Type, q[1:])
		}
	}
}

// addFields offers the fields of the STRUCT at the given path within type t.
func (c *completer) addFields(t types.Type, path []string) {
	for _, name := range path {
		if name != complete.Element {
			t = innermostElement(t)
		}
		i := slices.IndexFunc(t.Fields, func(f types.Field) bool { return strings.EqualFold(f.Name, name) })
		switch {
		case name == complete.Element && t.Kind == types.List:
			t = *t.Elem
		case t.Kind == types.Struct && i >= 0:
			t = t.Fields[i].Type
		default:
			return
		}
	}
	if t = innermostElement(t); t.Kind == types.Struct {
		for _, f := range t.Fields {
			c.addField(f.Name, f.Type)
		}
	}
}

// innermostElement strips all list levels from type t. This is needed because for a list column l,
// the expression l.name refers to a field of the list's elements.
func innermostElement(t types.Type) types.Type {
	for t.Kind == types.List {
		t = *t.Elem
	}
	return t
}

func (c *completer) addField(name string, t types.Type) {
	if c.matchesTyped(name) {
		c.add(Item{Text: c.quoteName(name), Kind: "column", Detail: typeName(t)})
	}
}

// typeName returns the name of type t, or "" if the type is unknown.
func typeName(t types.Type) string {
	if t.Kind == types.Null {
		return ""
	}
	return t.String()
}

// suffixUnlessPresent returns the given suffix, or "" if the text after the current word already
// starts with that suffix.
func (c *completer) suffixUnlessPresent(next string) string {
	if strings.HasPrefix(c.text[c.want.To:], next) {
		return ""
	}
	return next
}

// addArguments offers the parameters of the function that is being created.
func (c *completer) addArguments() {
	if !c.wants(complete.Columns) || len(c.want.Pipelines) > 0 {
		return
	}
	for _, name := range c.want.Arguments {
		if c.matchesTyped(name) {
			c.add(Item{Text: c.quoteName(name), Kind: "parameter"})
		}
	}
}

// addSources offers the LET names that can follow FROM.
func (c *completer) addSources() {
	if !c.wants(complete.Sources) {
		return
	}
	for _, name := range c.env.Lets() {
		if c.matchesTyped(name) {
			c.add(Item{Text: c.quoteName(name), Kind: "table", Detail: "LET"})
		}
	}
}

// addSystemTables offers the schema name "system" once its first letter is typed, and the system
// tables after "system.".
func (c *completer) addSystemTables(ctx context.Context) {
	const schema = "system"
	if c.wants(complete.Sources) && c.want.Typed != "" && c.matchesTyped(schema) {
		c.add(Item{Text: schema + c.suffixUnlessPresent("."), Kind: "table", Detail: "system tables", Open: true})
	}
	if !c.wants(complete.System) {
		return
	}
	cat, here := c.Catalog()
	defer here.Close()                      //nolint:errcheck // nothing was opened
	_, names, _ := cat.SystemTable(ctx, "") // with an empty name, SystemTable only lists the tables
	for _, name := range names {
		if c.matchesTyped(name) {
			c.add(Item{Text: c.quoteName(name), Kind: "table"})
		}
	}
}

func (c *completer) addTableFunctions() {
	if !c.wants(complete.Sources) || c.want.Quote != 0 {
		return
	}
	for _, f := range analyze.TableFunctions() {
		if c.matchesTyped(f.Name) {
			c.add(Item{Text: f.Name + c.suffixUnlessPresent("("), Kind: "function", Detail: f.Call, Open: true})
		}
	}
}

// addFunctions offers the applicable functions in alphabetical order. In an aggregation, aggregate
// functions come first.
func (c *completer) addFunctions() {
	var first, then []Item
	for _, f := range expr.Functions() {
		kind := complete.Scalars
		if f.Aggregate {
			kind = complete.Aggregates
		}
		name := c.matchingFunctionName(f)
		if !c.wants(kind) || f.Category == "operator" || name == "" {
			continue
		}
		i := c.functionItem(name, signature(name, f.Signatures), takesNoArguments(f.Signatures))
		if f.Aggregate && !c.wants(complete.Windows) {
			first = append(first, i)
		} else {
			then = append(then, i)
		}
	}
	others := func(kind complete.Kind, list []analyze.Usage) {
		for _, f := range list {
			if c.wants(kind) && c.matchesTyped(f.Name) {
				then = append(then, c.functionItem(f.Name, f.Usage, strings.HasSuffix(f.Usage, "()")))
			}
		}
	}
	others(complete.Windows, analyze.WindowFunctions())
	others(complete.EventWindows, analyze.EventWindows())
	for _, usage := range c.env.Functions() {
		name, _, _ := strings.Cut(usage, "(")
		if !c.wants(complete.Macros) || !c.matchesTyped(name) {
			continue
		}
		if !c.wants(complete.Scalars) { // DROP FUNCTION takes only the name
			c.add(Item{Text: format.Name(name), Kind: "function", Detail: usage})
			continue
		}
		then = append(then, c.functionItem(format.Name(name), usage, strings.HasSuffix(usage, "()")))
	}
	slices.SortStableFunc(then, func(a, b Item) int { return strings.Compare(a.Text, b.Text) })
	c.items = append(append(c.items, first...), then...)
}

// matchingFunctionName returns the name or alias of function f that starts with the typed text, or
// "" if there is none.
func (c *completer) matchingFunctionName(f expr.Function) string {
	for _, name := range append([]string{f.Name}, f.Aliases...) {
		if c.matchesTyped(name) && format.IsPlain(name) {
			return name
		}
	}
	return ""
}

func (c *completer) functionItem(name, usage string, none bool) Item {
	i := Item{Text: name + c.suffixUnlessPresent("("), Kind: "function", Detail: usage, Open: true}
	if none && strings.HasSuffix(i.Text, "(") {
		i.Text, i.Open = i.Text+")", false
	}
	return i
}

// signature formats "STRING, INT -> STRING" as "name(STRING, INT) -> STRING".
func signature(name string, all []string) string {
	if len(all) == 0 {
		return name + "()"
	}
	args, result, _ := strings.Cut(all[0], "->")
	text := fmt.Sprintf("%s(%s) -> %s", name, strings.TrimSpace(args), strings.TrimSpace(result))
	if len(all) > 1 {
		text += ", …"
	}
	return text
}

// takesNoArguments reports whether every signature has an empty argument list.
func takesNoArguments(all []string) bool {
	return !slices.ContainsFunc(all, func(sig string) bool {
		args, _, _ := strings.Cut(sig, "->")
		return strings.TrimSpace(args) != ""
	})
}
