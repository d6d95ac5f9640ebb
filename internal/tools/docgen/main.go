// Command docgen prints the function reference, docs/FUNCTIONS.md, from the
// function table. Functions that differ only in what their names say share a row.
package main

import (
	"bufio"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/terminal/manual"
)

func main() {
	w := bufio.NewWriter(os.Stdout)
	fmt.Fprint(w, "# Functions\n\n`rainsql help NAME` also tells the types that a function takes, and whether it can fail. A function `list_…` is also\n"+
		"called `array_…`. [Operators](LANGUAGE.md#expressions) and [functions over windows](LANGUAGE.md#functions-over-windows)\nare in LANGUAGE.\n")
	for _, t := range manual.Categories() {
		if t.Name == "operator" {
			continue // the reference of the language has them
		}
		fmt.Fprintf(w, "\n## %s\n\nfunction | does | example | gives\n--- | --- | --- | ---\n", t.Title)
		for _, r := range rows(t.Name) {
			fmt.Fprintf(w, "%s | %s | %s | %s\n", strings.Join(r.names, ", "), escape(r.does), code(r.example), code(r.result))
		}
	}
	if err := w.Flush(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// row is a line of a table: one function, or a family.
type row struct {
	names                 []string
	does, example, result string
	family                string // what the functions of a family have in common; "": it is one function
}

// rows are those of a category.
func rows(category string) []*row {
	functions := expr.Functions()
	aggregates := map[string]bool{}
	for _, f := range functions {
		if f.Category == "aggregate" {
			aggregates[f.Name] = true
		}
	}
	var list []*row
	for _, f := range functions {
		if f.Category != category {
			continue
		}
		r := &row{names: []string{code(f.Name)}, does: f.Description, example: f.Example, result: f.Result}
		part := strings.TrimPrefix(f.Name, "to_")
		switch after, isList := strings.CutPrefix(f.Name, "list_"); {
		case isList && aggregates[after]:
			r.family, r.does = "list", "the aggregate function of that name, of the elements"
		case f.Description == "the "+part+" of a moment":
			r.family, r.does = "moment", "that part of a moment"
		case f.Description == "so many "+part+" as an interval":
			r.family, r.does = "interval", "so many of them as an interval"
		}
		if also := aliases(f); len(also) > 0 {
			r.names[0] += ", also " + code(strings.Join(also, ", "))
		}
		if i := slices.IndexFunc(list, func(other *row) bool { return r.family != "" && other.family == r.family }); i >= 0 {
			list[i].names = append(list[i].names, r.names...)
			continue
		}
		list = append(list, r)
	}
	return list
}

// aliases are the other names of a function, but for array_… of list_…
func aliases(f expr.Function) []string {
	return slices.DeleteFunc(slices.Clone(f.Aliases), func(name string) bool {
		after, ok := strings.CutPrefix(name, "array_")
		return ok && f.Name == "list_"+after
	})
}

func code(s string) string {
	if s == "" {
		return ""
	}
	if strings.Contains(s, "`") {
		return escape(s)
	}
	return "`" + strings.ReplaceAll(s, "|", "\\|") + "`"
}

func escape(s string) string {
	return strings.NewReplacer("|", "\\|", "<", "&lt;", ">", "&gt;", "*", "\\*", "_", "\\_").Replace(s)
}
