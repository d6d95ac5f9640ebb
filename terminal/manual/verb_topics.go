package manual

import (
	"regexp"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/parser/ast"
)

// In these sections of the language reference, each subsection describes a verb or statement.
const (
	verbSection      = "Verbs"
	statementSection = "Statements"
)

// verbName is a verb, the section that describes it, and its synonyms and clauses.
type verbName struct {
	name, section string
	also          []string
}

// allVerbNames returns verbNames plus the remaining verbs with unreserved keywords (soft verbs).
// Each of those is documented in a section with the verb's name.
func allVerbNames() []verbName {
	list := slices.Clone(verbNames)
	for _, v := range ast.SoftVerbs {
		if !slices.ContainsFunc(list, func(n verbName) bool { return n.name == v.Word }) {
			list = append(list, verbName{name: v.Word, section: v.Word})
		}
	}
	return list
}

var verbNames = []verbName{
	{"FROM", "Sources", nil},
	{"FILTER", "FILTER", []string{"WHERE"}},
	{"TRANSFORM", "TRANSFORM", []string{"SELECT", "SELECT DISTINCT"}},
	{"EXTEND", "EXTEND, SET, DROP, RENAME", nil},
	{"SET", "EXTEND, SET, DROP, RENAME", nil},
	{"DROP", "EXTEND, SET, DROP, RENAME", nil},
	{"RENAME", "EXTEND, SET, DROP, RENAME", nil},
	{"AGGREGATE", "AGGREGATE", []string{"GROUP BY", "GROUP", "BY"}},
	{"DISTINCT", "DISTINCT", []string{"DISTINCT ON"}},
	{"SORT", "SORT and LIMIT", []string{"ORDER BY", "ORDER", "ASC", "DESC", "NULLS FIRST", "NULLS LAST"}},
	{"LIMIT", "SORT and LIMIT", []string{"OFFSET"}},
	{"JOIN", "JOIN", []string{
		"INNER JOIN", "LEFT JOIN", "RIGHT JOIN", "FULL JOIN", "SEMI JOIN", "ANTI JOIN", "CROSS JOIN",
		"INNER", "LEFT", "RIGHT", "FULL", "SEMI", "ANTI", "CROSS", "ON", "USING",
	}},
	{"TRANSFORM USING EXEC", "TRANSFORM USING EXEC", []string{"EXEC", "USING EXEC", "ARGS", "timeout"}},
	{"SAMPLE", "SAMPLE", []string{"TABLESAMPLE", "SEED"}},
	{"ASOF JOIN", "ASOF JOIN", []string{"ASOF", "NEAREST", "WITHIN"}},
	{"PARSE", "PARSE", nil},
	{"PIVOT", "PIVOT and UNPIVOT", nil},
	{"UNPIVOT", "PIVOT and UNPIVOT", nil},
	{"UNNEST", "UNNEST", nil},
	{"UNION", "UNION, INTERSECT, EXCEPT", []string{"UNION ALL", "ALL"}},
	{"INTERSECT", "UNION, INTERSECT, EXCEPT", nil},
	{"EXCEPT", "UNION, INTERSECT, EXCEPT", nil},
	{"ASSERT", "ASSERT", nil},
	{"TEE INTO", "Writing", []string{"TEE"}},
	{"AS", "AS", nil},
	{"INTO", "Writing", []string{"mode", "partition_by"}},
}

// statementTitles has a one-line description of each statement.
var statementTitles = map[string]string{
	"LET":             "names a pipeline",
	"CREATE FUNCTION": "defines a macro",
	"CREATE JOB":      "runs a continuous query on a cluster",
	"DESCRIBE":        "lists the columns of a source",
	"EXPLAIN":         "shows the query plan",
	"SUMMARIZE":       "computes statistics for each column",
	"SHOW":            "lists functions, settings, files, or a cluster's nodes, jobs and tasks",
	"SET":             "changes a setting",
}

// verbTopics returns a topic for each verb, titled with its description from the table of verbs.
func verbTopics(sections []section) []Topic {
	byTitle := map[string]section{}
	rows := map[string]verbRow{}
	for _, s := range sections {
		if s.under == verbSection || s.title == "Sources" || s.title == "Writing" {
			byTitle[s.title] = s
		}
		if s.title == verbSection {
			rows = verbTable(s.body)
		}
	}
	var list []Topic
	for _, v := range allVerbNames() {
		t := Topic{Name: v.name, Kind: Verb, Also: append([]string{v.section}, v.also...)}
		if s := byTitle[v.section]; s.under == verbSection {
			t.Also = append(t.Also, s.names()...)
		}
		lead := ""
		if row, ok := rows[v.name]; ok {
			t.Title = row.description
			lead = "\n" + row.forms
			if row.synonym != "" {
				lead += ", or " + row.synonym
			}
			lead += ": " + row.description + ".\n"
		} else {
			t.Title = "reads the rows of a source"
		}
		body := byTitle[v.section].markdown()
		_, body, _ = strings.Cut(body, "\n") // drop the heading, which may name several verbs
		t.text = "# " + v.name + "\n" + lead + body
		list = append(list, t)
	}
	return list
}

// verbRow is a row of the table of verbs, in Markdown.
type verbRow struct{ forms, synonym, description string }

// verbTable parses the table of verbs and indexes its rows by verb name.
func verbTable(body string) map[string]verbRow {
	code, capitals := regexp.MustCompile("`([^`]+)`"), regexp.MustCompile(`^[A-Z]+( [A-Z]+)*\b`)
	rows := map[string]verbRow{}
	for line := range strings.Lines(body) {
		cells := strings.Split(strings.TrimSpace(line), "|")
		if len(cells) != 5 {
			continue
		}
		for i, c := range cells {
			cells[i] = strings.TrimSpace(c)
		}
		for _, span := range code.FindAllStringSubmatch(cells[1], -1) {
			name := capitals.FindString(span[1])
			if _, ok := rows[name]; name != "" && !ok {
				rows[name] = verbRow{forms: cells[1], synonym: cells[2], description: cells[3]}
			}
		}
	}
	return rows
}
