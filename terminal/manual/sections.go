package manual

import "strings"

// section is a heading and the text below it.
type section struct {
	level    int
	title    string
	under    string    // title of the parent section
	body     string    // text up to the next heading
	children []section // direct subsections
}

// splitSections splits a document at its headings, down to the third level. The first section is
// the introduction.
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

// markdown returns the section as a page, with references to its subsections.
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
		sb.WriteString("\nSee also " + strings.Join(names, ", ") + ".\n")
	}
	return sb.String()
}

// names returns the names that find the section: its title, and the comma-separated terms of a
// <!-- help: … --> comment at the start of its body.
func (s section) names() []string {
	names := []string{s.title}
	if comment, ok := strings.CutPrefix(s.body, "<!-- help:"); ok {
		terms, _, _ := strings.Cut(comment, " -->")
		for term := range strings.SplitSeq(terms, ",") {
			names = append(names, strings.TrimSpace(term))
		}
	}
	return names
}

// shortNames maps section titles to shorter topic names.
var shortNames = map[string]string{
	"Identifiers and literals":         "literals",
	"Type inference":                   "inference",
	"Invalid rows":                     "on_error",
	"Metadata columns":                 "origin",
	"Row order":                        "order of rows",
	"Window functions":                 "OVER",
	"Time windows":                     "event time",
	"The file store":                   "store",
	"Differences from other databases": "dialects",
}

// sectionName returns the topic name for a section title.
func sectionName(title string) string {
	if short, ok := shortNames[title]; ok {
		return short
	}
	if strings.ToUpper(title) == title {
		return title // the section describes a verb or a statement
	}
	return strings.ToLower(title)
}
