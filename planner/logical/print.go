package logical

import (
	"fmt"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/internal/human"
	"github.com/rainsql/rainsql/internal/tree"
)

// String prints a plan as a tree, a node before its inputs, then the
// tables that it shares. EXPLAIN shows this text, and tests compare it.
func String(n Node) string {
	var sb strings.Builder
	writeTree(&sb, "", n)
	if s, ok := n.(*Sink); ok {
		for _, sh := range s.Shared {
			fmt.Fprintf(&sb, "shared %s\n", sharedName(sh.Name, sh.ID))
			writeTree(&sb, "  ", sh.Input)
		}
	}
	return sb.String()
}

func sharedName(name string, id int) string { return fmt.Sprintf("#%d (%s)", id, name) }

func writeTree(sb *strings.Builder, indent string, n Node) {
	tree.Walk(n, Node.Inputs, func(before string, n Node) { sb.WriteString(indent + before + Describe(n) + "\n") })
}

// Describe describes one node without its inputs.
func Describe(n Node) string {
	switch n := n.(type) {
	case *Scan:
		cols := make([]string, len(n.Out))
		for i, c := range n.Out {
			cols[i] = c.From.Describe(c.Name, n.Schema)
		}
		s := fmt.Sprintf("scan '%s' (%s) [%s]", n.Path, n.Options.Format, strings.Join(cols, ", "))
		if n.Filter != nil {
			s += " where " + expr.String(n.Filter)
		}
		if connect.IsExternal(n.Path) && n.Size >= 0 {
			s += n.travel()
		}
		return s
	case *Range:
		return fmt.Sprintf("range %d to %d step %d [%s]", n.From, n.To, n.Step, columnNames(n.Out))
	case *Listing:
		return fmt.Sprintf("%s, %d rows [%s]", n.Name, len(n.Cells), columnNames(n.Out))
	case *Nexmark:
		return fmt.Sprintf("nexmark %s [%s]", n.Table, columnNames(n.Out))
	case *Values:
		return fmt.Sprintf("values: rows=%d", n.Rows)
	case *Empty:
		return fmt.Sprintf("empty [%s]", columnNames(n.Out))
	case *Filter:
		return "filter " + expr.String(n.Cond)
	case *Project:
		return "project " + itemList(n.Items)
	case *Extend:
		return "extend " + itemList(n.Items)
	case *Aggregate:
		s := "aggregate"
		if n.Partial {
			s += " in two steps"
		}
		if n.ValuesFirst {
			s += " values first:"
		}
		var aggs []string
		for _, a := range n.Aggs {
			aggs = append(aggs, withAlias(expr.AggString(a.Call), a.Name))
		}
		if len(aggs) > 0 {
			s += " " + strings.Join(aggs, ", ")
		}
		if len(n.Keys) > 0 {
			s += " by " + itemList(n.Keys)
		}
		return s + n.Resume.describe()
	case *Distinct:
		if n.Most > 0 {
			return fmt.Sprintf("limit %d%s of each %s", n.Most, offsetText(n.Skip), columnNames(n.On))
		}
		if n.Ordered {
			return "distinct: the first of each " + columnNames(n.On)
		}
		return "distinct " + columnNames(n.On)
	case *Sort:
		return "sort " + keyList(n.Keys)
	case *TopK:
		return fmt.Sprintf("top %d%s by %s", n.Count, offsetText(n.Offset), keyList(n.Keys))
	case *Limit:
		if n.Count < 0 {
			return fmt.Sprintf("limit none%s", offsetText(n.Offset))
		}
		return fmt.Sprintf("limit %d%s", n.Count, offsetText(n.Offset))
	case *SetOp:
		return string(n.Kind) + " [" + columnNames(n.Out) + "]"
	case *Join:
		return joinLine(n)
	case *Window:
		return windowLine(n)
	case *Exec:
		return fmt.Sprintf("exec '%s' %q (%s) [%s] -> [%s]", n.Program.Path, n.Program.Args, n.Program.Options.Format, strings.Join(n.Program.In.Names(), ", "), columnNames(n.Out))
	case *Clock:
		return n.describe()
	case *Unnest:
		return "unnest " + withAlias(expr.String(n.List), n.Element.Name)
	case *SharedScan:
		return fmt.Sprintf("read shared %s [%s]", sharedName(n.Name, n.ID), columnNames(n.Columns()))
	case *Assert:
		return "assert " + expr.String(n.Cond)
	case *Tee:
		return fmt.Sprintf("tee into '%s' (%s) [%s]", n.Target.Path, n.Target.Options.Format, strings.Join(n.Names, ", "))
	case *Sink:
		if n.Target == nil {
			return "result [" + strings.Join(n.Names, ", ") + "]"
		}
		return fmt.Sprintf("into '%s' (%s) [%s]", n.Target.Path, n.Target.Options.Format, strings.Join(n.Names, ", "))
	}
	return fmt.Sprintf("%T", n)
}

func offsetText(n int64) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprintf(" offset %d", n)
}

func columnNames(cols []Column) string {
	list := make([]string, len(cols))
	for i, c := range cols {
		list[i] = c.Name
	}
	return strings.Join(list, ", ")
}

func itemList(items []Item) string {
	list := make([]string, len(items))
	for i, it := range items {
		list[i] = withAlias(expr.String(it.Expr), it.Name)
	}
	return strings.Join(list, ", ")
}

func withAlias(text, name string) string {
	if text == name {
		return text
	}
	return text + " AS " + name
}

func keyList(keys []SortKey) string {
	list := make([]string, len(keys))
	for i, k := range keys {
		list[i] = k.Column.Name
		if k.Desc {
			list[i] += " DESC"
		}
		if k.NullsFirst {
			list[i] += " NULLS FIRST"
		}
	}
	return strings.Join(list, ", ")
}

func joinLine(n *Join) string {
	s := string(n.Kind) + " join"
	for i, k := range n.Keys {
		op := " = "
		if k.NullSafe {
			op = " IS NOT DISTINCT FROM "
		}
		s += map[bool]string{true: " on ", false: ", "}[i == 0] + expr.String(k.Left) + op + expr.String(k.Right)
	}
	if n.Residual != nil {
		s += " where " + expr.String(n.Residual)
	}
	return s
}

// travel tells how many bytes of another system's files a scan asks for.
func (n *Scan) travel() string {
	sizes, ok := n.Figures.(connect.ColumnSizes)
	if !ok {
		return ", " + human.Bytes(n.Size) + " travel"
	}
	var columns []int
	for _, c := range n.Out {
		if c.From.Index >= 0 {
			columns = append(columns, c.From.Index)
		}
	}
	return ", " + human.Bytes(sizes.BytesOf(columns)) + " of " + human.Bytes(n.Size) + " travel"
}
