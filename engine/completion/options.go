package completion

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/complete"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/planner/setting"
)

// addSettings offers the names behind SET.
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
			c.add(Item{Text: st.Name, Kind: "setting", Detail: fmt.Sprintf("%s; now %s", st.Description, value)})
		}
	}
}

// addOptions offers the names of options.
func (c *completer) addOptions() {
	if !c.wants(complete.Options) {
		return
	}
	names := map[complete.Use][]string{
		complete.OfSource: analyze.SourceOptions(), complete.OfSink: analyze.SinkOptions(),
		complete.OfProgram: analyze.ProgramOptions(), complete.OfExplain: {"format"},
	}[c.want.Use]
	// Behind the name of an option stands an =, even of null, which is a word elsewhere.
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

// formatDetails are the descriptions of the option format at each of its places.
var formatDetails = map[complete.Use]string{
	complete.OfSource: "how the file is read, whatever its name ends in", complete.OfSink: "how the rows are written, whatever the name ends in",
	complete.OfProgram: "how rows go to the program and come back", complete.OfExplain: "how the plan is shown",
}

var optionDetails = map[string]string{
	"header": "the first line holds the names", "delimiter": "between the fields of csv",
	"quote": "around the fields of csv", "escape": "makes a character of a quote in csv", "comment": "begins lines of csv that are no rows",
	"skip": "how many lines are above the header", "encoding": "how the file writes characters", "null": "text that means NULL", "columns": "(name TYPE, …)",
	"on_error": "what to do with what does not fit", "mode": "what to do with a file that is there",
	"sheet": "the sheet of an Excel workbook", "member": "the file in a zip archive that is read",
	"escape_formulas": "puts an apostrophe before csv text that a spreadsheet would evaluate",
	"roll":            "for how long, or up to which size, a continuous query gathers rows for one file: 10s, 1h, 128MB",
	"partition_by":    "columns of which each value has a file of its own, as in 'out/{country}.csv'", "timeout": "how long a batch may take, such as 30s",
}

// addOptionValues offers the values of an option.
func (c *completer) addOptionValues() {
	if !c.wants(complete.Values) {
		return
	}
	var texts []string
	switch c.want.Option {
	case "format":
		texts = formats.Names()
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

// addTypes offers the names of types: SQL's own where they are typed.
func (c *completer) addTypes() {
	if !c.wants(complete.Types) {
		return
	}
	usual := []string{"BOOL", "INT", "FLOAT", "DECIMAL", "STRING", "BYTES", "DATE", "TIMESTAMP", "DATETIME", "INTERVAL", "LIST", "STRUCT"}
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

// addDateParts offers what extract( takes.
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
