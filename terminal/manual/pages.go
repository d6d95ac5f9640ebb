package manual

import (
	"regexp"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/docs"
)

// page is a document of the manual.
type page struct {
	name, title, text string
	sectionKind       Kind // the kind of its sections; empty if they are not topics
}

func allPages() []page {
	return []page{
		{"tutorial", "Query your own files in ten minutes", docs.Tutorial, ""},
		{"streams quick start", "Run your first continuous queries", docs.StreamsQuickStart, Task},
		{"cluster quick start", "Start three servers and run a job", docs.ClusterQuickStart, Task},
		{"recipes", "Queries for common tasks", docs.Recipes, Recipe},
		{"features", "Equivalents of DuckDB, PostgreSQL and Flink features", docs.Features, ""},
		{"files", "Reading and writing files", docs.Files, Section},
		{"language", "The RQL language reference", docs.Language, Section},
		{"sql", "Supported SQL, and differences from other databases", docs.SQL, Section},
		{"tables", "Creating and changing tables, views and schemas", docs.Tables, Section},
		{"prompt", "The interactive prompt: commands, keys and startup files", docs.Prompt, Task},
		{"streams", "Streams and continuous queries", docs.Streams, Task},
		{"remote storage", "Reading and writing over HTTP and S3", docs.RemoteStorage, Task},
		{"kafka", "Reading and writing Kafka topics", docs.Kafka, Task},
		{"postgres connector", "Reading, following and writing PostgreSQL tables", docs.PostgreSQL, Task},
		{"pipelines", "Examples with Kafka and PostgreSQL", docs.Pipelines, Task},
		{"clients", "HTTP, PostgreSQL, Flight SQL and Python clients", docs.Clients, Task},
		{"console", "The web console", docs.Console, Task},
		{"logs", "Searching logs across servers", docs.Logs, Task},
		{"install", "Installing rainsql on one or more machines", docs.Install, Task},
		{"operating", "Operating and troubleshooting a cluster", docs.Operating, Task},
		{"security", "The security model", docs.Security, Task},
		{"upgrades", "Upgrades and compatibility", docs.Upgrades, Task},
		{"errors", "Error codes and messages", docs.Errors, Error},
		{"benchmarks", "Performance compared with Spark and DuckDB", docs.Benchmarks, ""},
		{"scalability", "Limits on the number of servers and files", docs.Scalability, ""},
		{"cluster internals", "Membership, Raft and distributed queries", docs.Cluster, Internals},
		{"store internals", "Durability and replication in the file store", docs.Store, Internals},
		{"glossary", "Definitions of terms", docs.Glossary, ""},
	}
}

// pageTopics returns the topics for the pages, their sections, and the entries of their tables.
func pageTopics() []Topic {
	var list []Topic
	var reference []section
	for _, p := range allPages() {
		sections := splitSections(p.text)
		list = append(list, Topic{Name: p.name, Title: p.title, Kind: Page, Also: sections[0].names(), text: p.text})
		if p.sectionKind == Section {
			reference = append(reference, sections...)
		}
		for _, s := range sections[1:] {
			t := Topic{
				Name: sectionName(s.title), Title: s.title, Kind: p.sectionKind, Also: s.names(), text: s.markdown(),
				page: p.name, former: formerNames[s.title],
			}
			if s.under == statementSection {
				t.Title, t.Kind = statementTitles[s.title], Statement
			}
			if t.Kind != "" && s.under != verbSection {
				list = append(list, t)
			}
		}
	}
	return slices.Concat(list, commands(docs.Prompt), verbTopics(reference),
		tableTopics(Feature, docs.Features), tableTopics(Term, docs.Glossary))
}

// tableTopics returns a topic for each row of a page's two-column tables. The first cell lists the
// names of the topic, separated by commas, and the second is its text.
func tableTopics(kind Kind, page string) []Topic {
	var list []Topic
	inTable := false
	for line := range strings.Lines(page) {
		line = strings.TrimSpace(line)
		if !inTable || line == "" {
			inTable = strings.HasPrefix(line, "| ---")
			continue
		}
		row := cells(line)
		names := strings.Split(row[0], ", ")
		text := "# " + row[0] + "\n\n" + strings.ToUpper(row[1][:1]) + row[1][1:] + ".\n"
		list = append(list, Topic{Name: names[0], Title: row[0], Kind: kind, Also: names[1:], text: text})
	}
	return list
}

// commands returns a topic for each prompt command. A topic consists of the command's row in the
// table of commands and the paragraphs that mention it.
func commands(page string) []Topic {
	// This pattern matches a table row such as | `\d [FILE]` | … |
	table := regexp.MustCompile("(?m)^\\| `(\\\\[^` ]+)([^`]*)` \\| (.*) \\|$")
	var list []Topic
	for _, row := range table.FindAllStringSubmatch(page, -1) {
		name, description := row[1], row[3]
		text := "# " + codeMarkup(name) + "\n\n" + codeMarkup(strings.ReplaceAll(name+row[2], `\|`, "|")) + ": " +
			description + ".\n"
		for part := range strings.SplitSeq(page, "\n\n") {
			about := strings.Contains(part, "`"+name+"`") || strings.Contains(part, "`"+name+" ")
			if about && !strings.HasPrefix(part, "|") && !strings.HasPrefix(part, "#") {
				text += "\n" + part + "\n"
			}
		}
		list = append(list, Topic{
			Name: name, Title: strings.ReplaceAll(description, "`", ""), Kind: Command,
			text: text + "\nSee also `prompt`.\n",
		})
	}
	return list
}
