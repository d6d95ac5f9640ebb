package manual

import (
	"regexp"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/parser/ast"
)

// Sections of the reference that hold a topic for each of their subsections.
const (
	verbSection      = "Verbs"
	statementSection = "Statements"
)

// signposts are sections that only lead on to other pages, each with the section around it.
var signposts = map[string]string{"Formats": "Sources", "Moved": ""}

// verbName is a verb, the section that describes it, and its synonyms and clauses.
type verbName struct {
	name, section string
	also          []string
}

// allVerbNames adds the soft verbs that have a section of their own name and no synonyms.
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
	{"JOIN", "JOIN", []string{"INNER JOIN", "LEFT JOIN", "RIGHT JOIN", "FULL JOIN", "SEMI JOIN", "ANTI JOIN", "CROSS JOIN",
		"INNER", "LEFT", "RIGHT", "FULL", "SEMI", "ANTI", "CROSS", "ON", "USING"}},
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

// statementTitles say in a line what statements do.
var statementTitles = map[string]string{
	"LET":             "names a pipeline",
	"CREATE FUNCTION": "names an expression",
	"CREATE JOB":      "has a cluster keep a pipeline running",
	"DESCRIBE":        "lists the columns of a source",
	"EXPLAIN":         "shows how a query would run",
	"SUMMARIZE":       "tells what the columns of a source hold",
	"SHOW":            "lists functions, settings, files, or a cluster's nodes, jobs and tasks",
	"SET":             "changes a setting",
}

// shortNames are those of sections whose titles are long to type.
var shortNames = map[string]string{
	"A first look":              "first look",
	"Words and literals":        "literals",
	"Inferred types":            "inference",
	"Values that do not fit":    "on_error",
	"Where a row came from":     "origin",
	"The order of rows":         "order of rows",
	"Functions over windows":    "OVER",
	"Windows of event time":     "event time",
	"The file store":            "store",
	"What means something else": "dialects",
}

// alsoOf are more names that lead to a section, by its title: words that people type who look for it.
var alsoOf = map[string][]string{
	// the language
	"A first look":       {"introduction"},
	"Words and literals": {"names", "keywords", "reserved words", "comments", "parameters", "params", "$name", "--"},
	"Types": {"type", "conversions", "CAST", "TRY_CAST", "::", "arithmetic", "dates", "BOOL", "INT", "INT8", "INT16", "INT32", "FLOAT", "FLOAT32",
		"DECIMAL", "STRING", "BYTES", "DATE", "TIMESTAMP", "DATETIME", "INTERVAL", "LIST", "STRUCT"},
	"Time zones":  {"time zone", "AT TIME ZONE", "local time", "UTC"},
	"Sources":     {"source", "range", "stdin", "standard input"},
	"Expressions": {"operators", "operator", "CASE", "IN", "LIKE", "ILIKE", "BETWEEN", "AND", "OR", "NOT", "IS", "NULL", "extract"},
	"Lists":       {"lambda", "lambdas", "->", "pairs", "attributes"},
	"Subqueries":  {"subquery", "EXISTS", "NOT IN"},
	"Aggregates":  {"FILTER (WHERE"},
	"Functions over windows": {"window functions", "PARTITION BY", "ROWS", "RANGE", "GROUPS", "frame", "row_number", "rank", "dense_rank",
		"percent_rank", "cume_dist", "ntile", "lag", "lead", "first_value", "last_value", "nth_value"},
	"Windows of event time":     {"windows", "tumble", "hop", "cumulate", "session"},
	"The order of rows":         {"order"},
	"CREATE FUNCTION":           {"CREATE", "DROP FUNCTION", "macro"},
	"EXPLAIN":                   {"EXPLAIN ANALYZE", "ANALYZE", "plan"},
	"SHOW":                      {"SHOW FUNCTIONS", "SHOW SETTINGS", "SHOW FILES", "SHOW NODES", "SHOW JOBS", "SHOW TASKS"},
	"SET":                       {"settings"},
	"Not yet":                   {"unsupported", "kafka", "s3", "UPDATE", "DELETE"},
	"What means something else": {"googlesql", "spark", "duckdb", "pipe syntax"},
	"Tables":                    {"create table", "insert", "insert into", "drop table", "create view", "view", "views", "copy"},

	// files
	"Formats": {"format", "csv", "tsv", "json", "jsonl", "parquet", "arrow", "text", "options", "header", "delimiter", "quote", "null",
		"columns", "compression", "gzip", "gz", "zst", "escape", "comment", "encoding", "skip"},
	"How a csv is written":              {"sep", "detection", "umlaut", "umlauts", "charset"},
	"Numbers with thousands separators": {"thousands", "separators", "decimal comma"},
	"Excel workbooks":                   {"excel", "xlsx", "spreadsheet", "sheet", "workbook"},
	"Zip archives":                      {"zip", "archive", "member"},
	"CSV for spreadsheets":              {"escape_formulas", "csv injection"},
	"Logs":                              {"combined", "logfmt", "syslog", "access log", "nginx", "apache"},
	"What is slow":                      {"slow", "performance", "speed"},
	"Many files":                        {"pattern", "patterns", "glob", "wildcard", "*", "folder", "folders"},
	"Where a row came from":             {"_file", "_line", "_offset"},
	"The file store":                    {"sdfs", "fs"},

	// recipes
	"The most frequent values":           {"top", "top n", "most frequent", "most common", "ranking"},
	"Share of the total":                 {"percent", "percentage", "share", "ratio", "proportion"},
	"The latest of each":                 {"latest", "newest", "last", "first", "keep latest", "top per group"},
	"The last rows of a file":            {"tail", "last rows", "last lines", "end of a file"},
	"Percentiles":                        {"percentile", "p95", "p99", "latency", "within group"},
	"Rows that are there twice":          {"dedupe", "deduplicate", "duplicate", "duplicates", "unique", "repeated"},
	"How many different ones":            {"count distinct", "different", "uniq"},
	"A histogram":                        {"histogram", "buckets", "bins", "bin", "distribution"},
	"Counts by hour, empty hours too":    {"gaps", "fill", "missing", "calendar", "by hour", "by day", "time series"},
	"Running totals and moving averages": {"running total", "cumulative", "moving average", "change", "difference", "delta", "previous"},
	"Visits with pauses between them":    {"sessions", "sessionize", "visits", "pause"},
	"A column for each value":            {"crosstab", "pivot table", "columns from values"},
	"Gaps between times":                 {"gap", "gaps", "pauses", "interruptions"},
	"The nearest time in another file":   {"nearest time", "closest", "closest time"},
	"Lines of a log":                     {"log lines", "log file", "log files", "parse a log", "regular expression", "regular expressions"},
	"Columns of fixed width":             {"fixed width", "fixed-width", "fwf"},
	"A file in another format":           {"convert", "conversion", "converting", "another format", "copy", "export", "write", "save"},
	"A file from a URL or a program":     {"url", "http", "https", "curl", "download", "stdin", "pipe"},
	"A report each night":                {"cron", "crontab", "nightly", "schedule", "report"},
	"Rows that another file lacks":       {"compare", "diff", "lacks", "not in the other"},
	"A local day's sales":                {"local day"},
	"Yesterday":                          {"last week", "this month"},
	"Working days between two dates":     {"working days", "business days", "holidays", "weekend"},
	"Month ends":                         {"month end", "end of month"},
	"Date formats":                       {"date format", "strftime", "strptime", "try_strptime", "specifier", "specifiers"},
	"Shares that add up to 100":          {"add up to 100"},
	"Money":                              {"cents", "rounding", "currency", "price"},

	// streams, logs and servers
	"Three to copy":                 {"tail", "tail -f", "follow a log"},
	"Which rows are late":           {"late", "late rows"},
	"Files that rotate":             {"rotate", "rotation", "logrotate", "copytruncate"},
	"Exactly once":                  {"epoch", "epochs"},
	"Jobs":                          {"continuous job", "PAUSE JOB", "RESUME JOB", "DROP JOB", "slots"},
	"Shipped logs":                  {"ship-logs", "level"},
	"Settings of a server":          {"port", "ports", "config", "configuration", "environment"},
	"Exit statuses":                 {"exit status", "exit code", "exit codes", "return code", "status code", "$?"},
	"A cluster on one machine":      {"local cluster"},
	"A cluster on several machines": {"cluster", "certificates", "certificate", "tls", "several machines"},
	"Access":                        {"role", "roles", "permissions", "password", "login", "security"},
	"From symptom to action":        {"symptom", "trouble", "troubleshooting"},
	"Monitoring":                    {"metrics", "prometheus", "grafana", "alerts"},
	"Restart or upgrade":            {"restart", "upgrade", "rolling restart"},
	"Replace a server":              {"replace", "dead server"},
	"Full disk":                     {"disk full", "disk", "no space", "no space left", "no space left on device", "disk space"},
	"No majority":                   {"majority", "quorum", "leader"},
	"A lost majority":               {"recover", "recovery", "disaster"},
	"Memory":                        {"out of memory", "oom", "ram"},
}

// sectionName is the name of the topic of a section.
func sectionName(title string) string {
	if short, ok := shortNames[title]; ok {
		return short
	}
	if strings.ToUpper(title) == title {
		return title // a verb or a statement
	}
	return strings.ToLower(title)
}

// verbTopics is a topic for each verb, with its line of the table of verbs as title.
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
		lead := ""
		if row, ok := rows[v.name]; ok {
			t.Title = row.does
			lead = "\n" + row.forms
			if row.synonym != "" {
				lead += ", or " + row.synonym
			}
			lead += ": " + row.does + ".\n"
		} else {
			t.Title = "where the rows come from"
		}
		body := byTitle[v.section].markdown()
		_, body, _ = strings.Cut(body, "\n") // its heading names several verbs
		t.text = "# " + v.name + "\n" + lead + body
		list = append(list, t)
	}
	return list
}

// verbRow is a line of the table of verbs, as Markdown.
type verbRow struct{ forms, synonym, does string }

// verbTable reads the table | `FILTER e` | WHERE | keeps … | by the names of its verbs.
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
				rows[name] = verbRow{forms: cells[1], synonym: cells[2], does: cells[3]}
			}
		}
	}
	return rows
}
