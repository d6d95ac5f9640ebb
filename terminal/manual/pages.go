package manual

import (
	"regexp"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/docs"
)

// pages cuts the documents into topics.
func pages() []Topic {
	list := []Topic{
		{Name: "tutorial", Title: "The first ten minutes", Kind: Page, text: docs.Tutorial},
		{Name: "recipes", Title: "Everyday questions, and the queries that answer them", Kind: Page, Also: []string{"recipe", "examples", "how to"}, text: docs.Recipes},
		{Name: "files", Title: "How to read and write files", Kind: Page, Also: []string{"file"}, text: docs.Files},
		{Name: "language", Title: "The whole reference of the language", Kind: Page, Also: []string{"rql", "reference"}, text: docs.Language},
		{Name: "sql", Title: "SQL: what runs, tables, what means something else", Kind: Page, Also: []string{"compatibility", "differences"}, text: docs.SQL},
		{Name: "prompt", Title: "The prompt: its commands, keys and files", Kind: Page,
			Also: []string{"shell", "commands", "keys", "history", "pager"}, text: docs.Prompt},
		{Name: "streams", Title: "Queries that run for ever", Kind: Page,
			Also: []string{"FOLLOW", "continuous queries", "stream", "EVENT TIME", "WATERMARK", "IDLE", "AHEAD", "LATE INTO", "proc_time", "job"}, text: docs.Streams},
		{Name: "places", Title: "The web and object stores", Kind: Page, Also: []string{"s3", "http", "https", "url", "bucket", "aws", "download"}, text: docs.Places},
		{Name: "clients", Title: "How to ask from other programs", Kind: Page, Also: []string{"curl", "rest", "api", "serve", "POST"}, text: docs.Clients},
		{Name: "logs", Title: "How to search logs on several servers", Kind: Page,
			Also: []string{"oncall", "on call", "incident", "night", "system.logs", "log"}, text: docs.Logs},
		{Name: "install", Title: "How to install rainsql, on one machine or several", Kind: Page, Also: []string{"installation", "setup"}, text: docs.Install},
		{Name: "operating", Title: "How to operate a cluster: from symptom to action", Kind: Page, Also: []string{"operations", "operate", "on-call"}, text: docs.Operating},
		{Name: "security", Title: "Security", Kind: Page, text: docs.Security},
		{Name: "upgrades", Title: "What later versions keep", Kind: Page, Also: []string{"versions"}, text: docs.Upgrades},
		{Name: "errors", Title: "Errors that do not tell their cure", Kind: Page, Also: []string{"error", "messages"}, text: docs.Errors},
	}
	list = append(list, commands(docs.Prompt)...)
	reference := slices.Concat(splitSections(docs.Language), splitSections(docs.Files), splitSections(docs.SQL))
	list = append(list, verbTopics(reference)...)
	for _, s := range reference {
		if s.under == statementSection {
			list = append(list, Topic{Name: s.title, Title: statementTitles[s.title], Kind: Statement, Also: alsoOf[s.title], text: s.markdown()})
		} else if s.under != verbSection {
			list = append(list, sectionTopics(Section, s)...)
		}
	}
	for _, p := range []struct {
		kind Kind
		text string
	}{{Recipe, docs.Recipes}, {Task, docs.Streams}, {Task, docs.Places}, {Task, docs.Logs}, {Task, docs.Install}, {Task, docs.Operating}, {Task, docs.Security}, {Task, docs.Upgrades}, {Error, docs.Errors}} {
		list = append(list, sectionTopics(p.kind, splitSections(p.text)...)...)
	}
	return list
}

// sectionTopics is a topic for each section but a page's first and those that only lead on to other pages.
func sectionTopics(kind Kind, sections ...section) []Topic {
	var list []Topic
	for _, s := range sections {
		if under, ok := signposts[s.title]; s.level > 1 && (!ok || under != s.under) {
			list = append(list, Topic{Name: sectionName(s.title), Title: s.title, Kind: kind, Also: append([]string{s.title}, alsoOf[s.title]...), text: s.markdown()})
		}
	}
	return list
}

// commands is a topic for each command of the prompt: its line of the table, and
// the paragraphs that tell of it.
func commands(page string) []Topic {
	table := regexp.MustCompile("(?m)^\\| `(\\\\[^` ]+)([^`]*)` \\| (.*) \\|$") // | `\d [FILE]` | … |
	var list []Topic
	for _, row := range table.FindAllStringSubmatch(page, -1) {
		name, does := row[1], row[3]
		text := "# " + codeMarkup(name) + "\n\n" + codeMarkup(strings.ReplaceAll(name+row[2], `\|`, "|")) + ": " + does + ".\n"
		for part := range strings.SplitSeq(page, "\n\n") {
			about := strings.Contains(part, "`"+name+"`") || strings.Contains(part, "`"+name+" ")
			if about && !strings.HasPrefix(part, "|") && !strings.HasPrefix(part, "#") {
				text += "\n" + part + "\n"
			}
		}
		list = append(list, Topic{Name: name, Title: strings.ReplaceAll(does, "`", ""), Kind: Command, text: text + "\nMore under `prompt`.\n"})
	}
	return list
}

// section is a heading with the parts below it.
type section struct {
	level    int
	title    string
	under    string    // the title of the section around it
	body     string    // up to the next heading
	children []section // those one level deeper
}

// splitSections splits a document at its headings of the second and third level.
func splitSections(page string) []section {
	var list []section
	fenced := false
	var body []string
	flush := func() {
		if len(list) > 0 {
			list[len(list)-1].body = strings.TrimSpace(strings.Join(body, "\n"))
		}
		body = nil
	}
	under := ""
	for line := range strings.Lines(page) {
		line = strings.TrimSuffix(line, "\n")
		if strings.HasPrefix(line, "```") {
			fenced = !fenced
		}
		hashes, title, ok := strings.Cut(line, " ")
		if fenced || !ok || hashes == "" || strings.Trim(hashes, "#") != "" || len(hashes) > 3 {
			body = append(body, line)
			continue
		}
		flush()
		s := section{level: len(hashes), title: title}
		switch s.level {
		case 2:
			under = title
		case 3:
			s.under = under
		}
		list = append(list, s)
	}
	flush()
	for i := range list {
		for _, c := range list[i+1:] {
			if c.level <= list[i].level {
				break
			}
			list[i].children = append(list[i].children, c)
		}
	}
	return list
}

// markdown is the section as a page: its text, and the sections below it.
func (s section) markdown() string {
	var sb strings.Builder
	sb.WriteString("# " + s.title + "\n\n")
	if s.body != "" {
		sb.WriteString(s.body + "\n")
	}
	if len(s.children) > 0 {
		var names []string
		for _, c := range s.children {
			names = append(names, "`"+sectionName(c.title)+"`")
		}
		sb.WriteString("\nMore under " + strings.Join(names, ", ") + ".\n")
	}
	return sb.String()
}
