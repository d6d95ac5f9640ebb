package manual

import (
	"fmt"
	"strings"
	"unicode"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/setting"
)

// FunctionCategory is a group of functions in the function reference.
type FunctionCategory struct {
	Name  string // the value of expr.Function.Category
	Title string
}

// topic returns the name of the help topic that lists the category's functions.
func (c FunctionCategory) topic() string {
	if c.Name == "operator" {
		return "operators"
	}
	return c.Name + " functions"
}

// Categories lists the groups of functions in the order of the reference.
func Categories() []FunctionCategory {
	return []FunctionCategory{
		{"operator", "Operators"},
		{"text", "Text"},
		{"number", "Numbers"},
		{"date", "Dates and times"},
		{"conditional", "Conditions"},
		{"list", "Lists and structs"},
		{"json", "JSON"},
		{"aggregate", "Aggregates"},
		{"other", "Others"},
	}
}

// settings returns a topic for each setting.
func settings() []Topic {
	var list []Topic
	for _, s := range setting.All() {
		text := fmt.Sprintf("# %s\n\nSetting: %s. Default: %s.\n\n```sh\nrainsql --set %s=…\n```\n```rql\n"+
			"SET %s = …;\n```\n\n"+
			"See also `SET`. `SHOW SETTINGS` lists all settings.\n", s.Name, s.Description, s.Default, s.Name, s.Name)
		list = append(list, Topic{Name: s.Name, Title: s.Description, Kind: Setting, text: text})
	}
	return list
}

// functions returns a topic for each function and each category, and an index of all functions.
func functions() []Topic {
	all := expr.Functions()
	var list []Topic
	var index strings.Builder
	index.WriteString("# Functions\n")
	for _, c := range Categories() {
		var names []string
		table := "| function | description |\n| --- | --- |\n"
		for _, f := range all {
			if f.Category != c.Name {
				continue
			}
			list = append(list, Topic{
				Name: f.Name, Title: f.Description, Kind: Function, Also: f.Aliases, text: functionPage(f, c),
			})
			names = append(names, codeMarkup(f.Name))
			table += "| " + cell(codeMarkup(f.Name)) + " | " + cell(escapeMarkdown(f.Description)) + " |\n"
		}
		fmt.Fprintf(&index, "\n## %s\n\n%s\n", c.Title, strings.Join(names, ", "))
		list = append(list, Topic{
			Name: c.topic(), Title: c.Title, Kind: Category, text: "# " + c.Title + "\n\n" + table,
		})
	}
	index.WriteString("\nEach function has its own help topic. For window functions, see `OVER`.\n")
	return append(list, Topic{Name: "functions", Title: "All functions, by category", Kind: Category,
		Also: []string{"function"}, text: index.String()})
}

func functionPage(f expr.Function, c FunctionCategory) string {
	var sb strings.Builder
	fmt.Fprintf(&sb, "# %s\n\n%s", codeMarkup(f.Name), escapeMarkdown(f.Description))
	switch {
	case f.CanFail && f.Volatile:
		sb.WriteString(". It can fail, and is not deterministic.\n")
	case f.CanFail:
		sb.WriteString(". It can fail for some values.\n")
	case f.Volatile:
		sb.WriteString(". It is not deterministic.\n")
	default:
		sb.WriteString(".\n")
	}
	if len(f.Aliases) > 0 {
		var names []string
		for _, a := range f.Aliases {
			names = append(names, codeMarkup(a))
		}
		fmt.Fprintf(&sb, "\nAliases: %s.\n", strings.Join(names, ", "))
	}
	sb.WriteString("\n```text\n")
	for _, s := range f.Signatures {
		sb.WriteString(signature(f.Name, s) + "\n")
	}
	sb.WriteString("```\n")
	if f.Example != "" {
		fmt.Fprintf(&sb, "\nExample:\n\n```rql\nTRANSFORM %s\n```\n```text\n%s\n```\n", f.Example, f.Result)
	}
	fmt.Fprintf(&sb, "\nSee also `%s`.\n", c.topic())
	return sb.String()
}

// kindTitles has the headings of the table of contents. Individual functions are listed under their
// categories instead.
var kindTitles = []struct {
	kind  Kind
	title string
}{
	{Page, "Manual pages"},
	{Verb, "Verbs"},
	{Statement, "Statements"},
	{Section, "Language and files"},
	{Recipe, "Recipes"},
	{Task, "Streams, clients, logs and servers"},
	{Error, "Errors"},
	{Internals, "Internals"},
	{Setting, "Settings"},
	{Command, "Prompt commands"},
	{Category, "Functions"},
}

// contentsTopic returns the table of contents.
func contentsTopic(topics []Topic) Topic {
	var sb strings.Builder
	sb.WriteString("# Topics\n")
	for _, k := range kindTitles {
		rows := ""
		for _, t := range topics {
			if t.Kind == k.kind {
				title := t.Title
				if strings.EqualFold(title, t.Name) {
					title = ""
				}
				rows += "| " + cell(codeMarkup(t.Name)) + " | " + cell(title) + " |\n"
			}
		}
		if rows != "" {
			fmt.Fprintf(&sb, "\n## %s\n\n| | |\n| --- | --- |\n%s", k.title, rows)
		}
	}
	sb.WriteString("\nFunctions, options, formats and types are topics too. Any other term is searched for in " +
		"the manual.\n")
	return Topic{
		Name: "topics", Title: "List of help topics", Kind: Page, Also: []string{"contents", "help"}, text: sb.String(),
	}
}

// signature formats an overload, such as substring(STRING, INT) -> STRING or INT + INT -> INT.
func signature(name, sig string) string {
	takes, result, ok := strings.Cut(sig, " -> ")
	if !ok {
		return name + "(" + sig + ")"
	}
	if isLike(name) || strings.IndexFunc(name, func(r rune) bool { return unicode.IsLetter(r) }) < 0 {
		if left, right, two := strings.Cut(takes, ", "); two {
			right = strings.Replace(right, ", ", " ESCAPE ", 1)
			return left + " " + name + " " + right + " -> " + result
		}
		return name + takes + " -> " + result
	}
	return name + "(" + takes + ") -> " + result
}

// isLike reports whether name is one of the operators that are spelled with letters.
func isLike(name string) bool { return name == "like" || name == "ilike" }

// codeMarkup returns s as a Markdown code span.
func codeMarkup(s string) string {
	if strings.Contains(s, "`") {
		return "`` " + s + " ``"
	}
	return "`" + s + "`"
}

func escapeMarkdown(s string) string {
	return strings.NewReplacer("\\", "\\\\", "*", "\\*", "_", "\\_", "`", "\\`", "[", "\\[", "<", "\\<", "&",
		"\\&").Replace(s)
}

// cell escapes s for use in a table cell.
func cell(s string) string { return strings.ReplaceAll(s, "|", "\\|") }
