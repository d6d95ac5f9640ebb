// Command docgen generates the function reference, docs/FUNCTIONS.md, from the function table.
// Functions that differ only in a part of their name, such as to_days and to_hours, share a row.
package main

import (
	"bufio"
	_ "embed"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/terminal/manual"
)

const introduction = "# Functions\n\n" +
	"Run `rainsql help NAME` to see the argument types of a function and whether it can fail. " +
	"Most `list_…` functions are also\n" +
	"available as `array_…`. The language reference describes [operators](LANGUAGE.md#expressions),\n" +
	"[window functions](LANGUAGE.md#window-functions) and [time windows](LANGUAGE.md#time-windows).\n"

// procTimeNote is printed after the date functions.
const procTimeNote = "\n" +
	"In a [stream](STREAMS.md#the-current-time-in-a-stream), `proc_time()` is the processing time: " +
	"the start of the epoch\n" +
	"that reads the row. You can use it in any expression, including a time window such as " +
	"`tumble(proc_time(), 1m)`.\n"

// appendix is printed after the tables of functions.
//
//go:embed appendix.md
var appendix string

func main() {
	w := bufio.NewWriter(os.Stdout)
	fmt.Fprint(w, introduction)
	for _, t := range manual.Categories() {
		if t.Name == "operator" {
			continue // operators are documented in the language reference
		}
		fmt.Fprintf(w, "\n## %s\n\nfunction | description | example | result\n--- | --- | --- | ---\n", t.Title)
		for _, r := range rows(t.Name) {
			fmt.Fprintf(w, "%s | %s | %s | %s\n",
				strings.Join(r.names, ", "), escape(r.description), code(r.example), code(r.result))
		}
		if t.Name == "date" {
			fmt.Fprint(w, procTimeNote)
		}
	}
	fmt.Fprint(w, "\n", appendix)
	if err := w.Flush(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// A row is a table row that describes one function or a family of functions.
type row struct {
	names                        []string
	description, example, result string
	family                       string // key shared by a family; "" for a single function
}

// rows returns the table rows for a category.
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
		r := &row{names: []string{code(f.Name)}, description: f.Description, example: f.Example, result: f.Result}
		part := strings.TrimPrefix(f.Name, "to_")
		switch after, isList := strings.CutPrefix(f.Name, "list_"); {
		case isList && aggregates[after]:
			r.family, r.description = "list",
				"applies the corresponding [aggregate function](#aggregates) to the elements of a list"
		case f.Description == "extracts the "+part+" from a date or timestamp":
			r.family, r.description = "part", "extracts the named part from a date or timestamp"
		case f.Description == "converts a number of "+part+" to an interval":
			r.family, r.description = "interval", "converts a number of the named units to an interval"
		}
		if also := aliases(f); len(also) > 0 {
			r.names[0] += ", also " + code(strings.Join(also, ", "))
		}
		if i := slices.IndexFunc(list, func(other *row) bool {
			return r.family != "" && other.family == r.family
		}); i >= 0 {
			list[i].names = append(list[i].names, r.names...)
			continue
		}
		list = append(list, r)
	}
	return list
}

// aliases returns the aliases of f, except for the array_… alias of a list_… function.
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
