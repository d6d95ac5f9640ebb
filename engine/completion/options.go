package completion

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/complete"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/planner/setting"
)

// addSettings offers setting names after SET.
func (c *completer) addSettings() {
	if !c.wants(complete.Settings) {
		return
	}
	for _, st := range setting.All() {
		if c.matchesTyped(st.Name) {
			value := st.Default
			if v, ok := c.Settings[st.Name]; ok {
				value = v
			}
			c.add(Item{Text: st.Name, Kind: "setting", Detail: fmt.Sprintf("%s; currently %s", st.Description, value)})
		}
	}
}

func (c *completer) addOptions() {
	if !c.wants(complete.Options) {
		return
	}
	names := map[complete.Use][]string{
		complete.OfSource: analyze.OptionsOf(c.want.Path, false), complete.OfSink: analyze.OptionsOf(c.want.Path, true),
		complete.OfProgram: analyze.ProgramOptions(), complete.OfExplain: {"format"},
	}[c.want.Use]
	// An option name is always followed by "=". This also applies to the option named null,
	// although that word is a keyword elsewhere.
	equals := !strings.HasPrefix(strings.TrimLeft(c.text[c.want.To:], " \t"), "=")
	for _, name := range names {
		if !c.matchesTyped(name) {
			continue
		}
		i := Item{Text: name, Kind: "option", Detail: optionDetails[name]}
		if name == "format" {
			i.Detail = formatDetails[c.want.Use]
		}
		if equals {
			i.Text, i.Open = name+" = ", true
		}
		c.add(i)
	}
}

// formatDetails describes the format option in each context.
var formatDetails = map[complete.Use]string{
	complete.OfSource:  "input format, overriding the file extension",
	complete.OfSink:    "output format, overriding the file extension",
	complete.OfProgram: "format of the rows sent to and from the program",
	complete.OfExplain: "output format of the plan",
}

var optionDetails = map[string]string{
	"header": "whether the first line contains column names", "delimiter": "CSV field separator",
	"quote": "CSV quote character", "escape": "character that escapes a quote in CSV",
	"comment": "prefix of CSV comment lines",
	"skip":    "number of lines to skip before the header", "encoding": "character encoding of the file",
	"null": "string that represents NULL", "columns": "(name TYPE, …)",
	"on_error": "how to handle invalid rows", "mode": "what to do if the file exists",
	"sheet": "sheet of an Excel workbook", "member": "file to read from a zip archive",
	"escape_formulas": "prefix CSV values that look like spreadsheet formulas with an apostrophe",
	"roll":            "start a new output file after this duration or size, such as 10s, 1h, 128MB",
	"partition_by":    "write one file per value of these columns, as in 'out/{country}.csv'",
	"key":             "columns that identify a row",
	"start":           "earliest, latest, group, a timestamp, or offsets such as '0:15,1:20'",
	"group":           "Kafka consumer group to report offsets to", "registry": "URL of the schema registry",
	"on_data_loss": "what to do if Kafka has deleted unread messages: fail or skip",
	"query":        "SQL query for PostgreSQL to run",
	"parallel":     "whether to read over several connections", "publication": "existing PostgreSQL publication to use",
	"timeout": "how long the program may go without reading or writing, such as 30s",
}

func (c *completer) addOptionValues() {
	if !c.wants(complete.Values) {
		return
	}
	var texts []string
	switch c.want.Option {
	case "format":
		if texts = formats.Names(); !registry.Lookup(c.want.Path).Files {
			texts = registry.Lookup(c.want.Path).Formats
		}
		switch c.want.Use {
		case complete.OfExplain:
			texts = []string{"text", "json", "dot"}
		case complete.OfProgram:
			texts = []string{"jsonl", "csv", "tsv"}
		}
	case "on_error":
		texts = []string{"fail", "null", "skip"}
	case "mode":
		texts = []string{"replace", "append", "error"}
	case complete.DatePart:
		texts = dateParts
	case complete.Zone:
		texts = expr.ZoneNames()
	case "encoding":
		texts = connect.Encodings()
	case "escape":
		texts = []string{`\`}
	case "comment":
		texts = []string{"#"}
	case "delimiter":
		texts = []string{",", ";", "|", `\t`}
	case "header", "escape_formulas":
		for _, word := range []string{"TRUE", "FALSE"} {
			if c.matchesTyped(word) && c.want.Quote == 0 {
				c.add(Item{Text: word, Kind: "value"})
			}
		}
	}
	for _, text := range texts {
		if c.matchesTyped(text) {
			c.add(Item{Text: "'" + text + "'", Kind: "value"})
		}
	}
}

// addTypes offers type names. SQL aliases are offered only once the user has typed a prefix.
func (c *completer) addTypes() {
	if !c.wants(complete.Types) {
		return
	}
	usual := []string{
		"BOOL", "INT", "FLOAT", "DECIMAL", "STRING", "BYTES", "DATE", "TIMESTAMP", "DATETIME", "INTERVAL",
		"LIST", "STRUCT",
	}
	for _, name := range usual {
		if !c.matchesTyped(name) {
			continue
		}
		i := Item{Text: name, Kind: "type"}
		if name == "LIST" || name == "STRUCT" {
			i.Text, i.Open = name+"<", true
		}
		c.add(i)
	}
	if c.want.Typed == "" {
		return
	}
	for _, name := range types.Names() {
		if c.matchesTyped(name) && !slices.Contains(usual, name) && name != "NULL" {
			t, err := types.Parse(name)
			if err == nil {
				c.add(Item{Text: name, Kind: "type", Detail: t.String()})
			}
		}
	}
}

// addDateParts offers the date parts that extract accepts.
func (c *completer) addDateParts() {
	if !c.wants(complete.DateParts) {
		return
	}
	for _, name := range dateParts {
		if c.matchesTyped(name) {
			c.add(Item{Text: name, Kind: "keyword"})
		}
	}
}

var dateParts = []string{
	"year", "quarter", "month", "week", "day", "hour", "minute", "second", "millisecond", "microsecond",
	"dow", "isodow", "doy", "isoyear", "decade", "century", "millennium", "epoch", "era",
}
