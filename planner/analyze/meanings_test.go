package analyze

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/listing"
	"github.com/rainsql/rainsql/internal/paragraphs"
	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/planner/incremental"
	"github.com/rainsql/rainsql/planner/logical"
)

var rewrite = flag.Bool("rewrite", false, "rewrite the golden files")

// TestMeanings compares unoptimized plans and errors with the golden files. Each case's setting
// line lists keywords, which the setUp function uses to configure the analyzer.
func TestMeanings(t *testing.T) { paragraphs.Compare(t, *rewrite, meaningOf) }

// typedCatalog adds tables with a column of every type, and tables whose values are queried during
// planning.
type typedCatalog struct {
	clusterCatalog
	grown *bool // set when a key beyond the sample forces replanning
	steps *int  // number of recursion steps run so far
	alone bool  // the session has no cluster
}

func (c typedCatalog) HasCluster() bool { return !c.alone }

func (c typedCatalog) SystemTableFiles(name string) (string, connect.Options, bool) {
	return "logs/*.jsonl", connect.Options{Format: "csv"}, name == "logs" && !c.alone
}

// recursion holds the rows that each step of WITH RECURSIVE returns.
var recursion = [][]string{{"1"}, {"2", "1"}}

func (c typedCatalog) Table(ctx context.Context, path string, o connect.Options) (*Table, error) {
	t, err := c.clusterCatalog.Table(ctx, path, o)
	if err != nil {
		return nil, err
	}
	if strings.Contains(path, "hollow") {
		return nil, connect.ErrEmpty
	}
	if o.Format == "" && !strings.Contains(path, "*") {
		t.Options.Format = cmp.Or(formatOf(path), "csv")
	}
	switch strings.TrimPrefix(path, "./") {
	case "all.csv":
		t.Schema = append(t.Schema, types.Schema{
			{Name: "f", Type: types.FLOAT}, {Name: "m", Type: types.DecimalOf(12, 2)}, {Name: "d", Type: types.DATE},
			{Name: "b", Type: types.BOOL},
			{Name: "s", Type: types.StructOf(types.Field{Name: "x", Type: types.INT},
				types.Field{Name: "y", Type: types.STRING})},
			{Name: "j", Type: types.JSON}, {Name: "c", Type: types.DATETIME},
		}...)
	case "digits.csv", "names.csv", "seconds.csv", "huge.csv", "/dev/stdin":
		t.Schema = types.Schema{
			{Name: "day", Type: types.INT}, {Name: "text", Type: types.STRING}, {Name: "flag", Type: types.BOOL},
		}
	case "semicolons.csv", "semicolons.tsv", "semicolons.parquet":
		t.Schema = types.Schema{{Name: "a;b", Type: types.STRING}}
	case "two.csv":
		t.Schema = types.Schema{{Name: "a;b", Type: types.STRING}, {Name: "c", Type: types.STRING}}
	case "odd.csv":
		t.Schema = types.Schema{
			{Name: "order date", Type: types.DATE}, {Name: "from", Type: types.STRING}, {Name: "zip", Type: types.INT},
			{Name: "Zip", Type: types.INT}, {Name: " qty", Type: types.INT}, {Name: "straße-nr", Type: types.INT},
		}
	case "prices.csv":
		t.Schema = types.Schema{{Name: "price", Type: types.STRING}, {Name: "name", Type: types.STRING}}
		t.Reads = func(column, text string) (string, types.Type) {
			return map[string]string{"price": "replace(" + text + ", ',', '.')::FLOAT"}[column], types.FLOAT
		}
	case "grown.jsonl":
		t.Options.Format, t.HasUnsampledKey = "jsonl", func(key string) bool {
			*c.grown = *c.grown || key == "later"
			return key == "later"
		}
	case "wide.csv": // wide enough for the scope to use an index
		t.Schema = nil
		for i := range 2 * fewNames {
			t.Schema = append(t.Schema, types.Field{Name: fmt.Sprint("c", i), Type: types.INT})
		}
	case "log.txt":
		t.Options.Format, t.Schema = "text", types.Schema{{Name: "line", Type: types.STRING}}
	case "empty.jsonl", "void.jsonl":
		t.Options.Format, t.Schema, t.HasNoRows = "jsonl", nil, true
	case "new.csv":
		t.Size = 0
	}
	return t, nil
}

func (c typedCatalog) TablesOfName(ctx context.Context, name string) ([]string, error) {
	if name == "twice" {
		return []string{"twice.csv", "twice.jsonl"}, nil
	}
	return c.clusterCatalog.TablesOfName(ctx, name)
}

func (c typedCatalog) Follow(ctx context.Context, path string, o connect.Options) (*Table, error) {
	return c.Table(ctx, path, o)
}

func (typedCatalog) CheckTarget(path string, o connect.Options, _ types.Schema) (connect.Options, error) {
	if strings.Contains(path, "readonly") {
		return o, &connect.Error{File: path, Msg: "no permission", Hint: "ask its owner"}
	}
	if o.Format == "" {
		o.Format = formatOf(path)
	}
	return o, nil
}

// QueryRows returns the rows of the next recursion step.
func (c typedCatalog) QueryRows(context.Context, *logical.Sink) (rows [][]*string, _ error) {
	if *c.steps++; *c.steps <= len(recursion) {
		for _, value := range recursion[*c.steps-1] {
			rows = append(rows, []*string{&value})
		}
	}
	return rows, nil
}

// QueryValues returns sample values for the scanned table.
func (c typedCatalog) QueryValues(_ context.Context, plan *logical.Sink) ([]string, error) {
	var found []string
	logical.Walk(plan, func(n logical.Node) {
		if s, ok := n.(*logical.Scan); ok {
			found = map[string][]string{
				"digits.csv": {"20260131", "20260201"}, "names.csv": {"31", "x"}, "seconds.csv": {"x", "1769853600"},
				"huge.csv":   {"9e18"},
				"/dev/stdin": {"x"}, "kinds.csv": {"a", "b"}, "many.csv": make([]string, maxPivot+1),
			}[s.Path]
		}
	})
	return found, nil
}

// SystemTable returns a minimal subset of the PostgreSQL catalogs.
func (c typedCatalog) SystemTable(ctx context.Context, name string) (*listing.Table, []string, error) {
	cells, ok := map[string][][]any{
		"pg_catalog.pg_class": {{"oid", "relname", "relpages"}, {"20001", "orders", "3"},
			{"20002", "people", nil}},
		"pg_catalog.pg_roles":           {{"oid", "rolname"}, {"10", "ann"}},
		"pg_catalog.pg_type":            {{"oid", "typname"}, {"23", "int4"}, {"1007", "_int4"}},
		"pg_catalog.rainsql_type_names": {{"oid", "name"}, {"23", "integer"}, {"1007", "integer[]"}},
		"pg_catalog.pg_namespace":       {{"oid", "nspname"}}, "pg_catalog.rainsql_view_texts": {{"oid", "definition"}},
		"pg_catalog.pg_settings": {{"name", "setting"}, {"server_version", "16.0"}, {"rainsql.user", "ann"}},
	}[name]
	if name == "pg_catalog.pg_proc" {
		return nil, nil, errors.New("the disk is full")
	}
	if !ok {
		return c.clusterCatalog.SystemTable(ctx, name)
	}
	names := make([]string, len(cells[0]))
	for i, n := range cells[0] {
		names[i] = n.(string)
	}
	t := listing.NewTextTable(names...)
	for _, row := range cells[1:] {
		t.Add(row...)
	}
	return &t, nil, nil
}

func (typedCatalog) BeginJobReplacement(_ context.Context, job string) (func(), error) {
	if job == "gone" {
		return nil, errors.New("the job gone has been dropped")
	}
	return func() {}, nil
}

// setUp configures the analyzer. By default it simulates a server in UTC, and each of the given
// keywords changes one aspect of that. Some keywords select an epoch, in which case the test shows
// that epoch's plan instead of the bound plan.
func setUp(t *testing.T, a *Analyzer, words string) (selected *incremental.Epoch) {
	t.Helper()
	hour := func(h int) time.Time { return time.Date(2026, 1, 1, h, 0, 0, 0, time.UTC) }
	e := incremental.Explained(incremental.Options{Redraw: true})
	e.Time, e.NotesPrefix = hour(12), "kept/"
	for word := range strings.FieldsSeq(words) {
		switch word {
		case "later": // state exists, and windows up to 11:00 are closed
			e.First, e.Given, selected = false, 3, &e
			e.Watermark, e.PreviousWatermark = hour(11).UnixMicro(), hour(10).UnixMicro()
			e.LateBefore = e.Watermark
		case "rows": // state written by release 80ec0ae
			e.Format1, e.Imports, selected = true, map[int]incremental.Import{0: {Path: "kept/state1", Rows: true}}, &e
		case "last":
			e.Last, selected = true, &e
		case "counted":
			a.StreamConfig, selected = func() incremental.Config { return incremental.Config{CountRows: true} }, &e
		case "zoned", "utc":
			a.Zoned = func() bool { return word == "zoned" }
		case "postgres":
			a.Postgres = true
		case "alone": // handled by the catalog
		default:
			t.Fatalf("unknown word %q", word)
		}
	}
	return selected
}

// streamText describes a continuous query with its bound plan, or with the plan of an epoch.
func streamText(t *testing.T, q *Query, epoch *incremental.Epoch) string {
	t.Helper()
	plan, s := q.Plan, *q.Stream
	if epoch != nil {
		var err error
		if plan, _, err = s.Plan.Epoch(*epoch); err != nil {
			t.Fatal(err)
		}
	}
	info := *s.Description
	s.Plan, s.Description, info.Targets = nil, nil, nil
	return planText(plan) + "\nstream " + fields(reflect.ValueOf(s)) + " " + fields(reflect.ValueOf(info))
}

// meaningOf describes the bound statements of a script, excluding LETs. If the script has errors,
// it describes those instead.
func meaningOf(t *testing.T, setting, src string) string {
	t.Helper()
	script, err := parser.Parse("test", src)
	grown, steps := false, 0
	catalog := typedCatalog{grown: &grown, steps: &steps, alone: strings.Contains(setting, "alone")}
	a := New(t.Context(), catalog, &Env{}, map[string]string{"few": "3", "list": "{1,2}"}, src)
	epoch := setUp(t, a, setting)
	var list []string
	for _, st := range script.Statements {
		switch m, deferred := a.Check(st); m := m.(type) {
		case nil:
			if deferred {
				list = append(list, "deferred")
			}
		case *Let:
		case *Query:
			if m.Stream != nil {
				list = append(list, streamText(t, m, epoch))
			} else {
				list = append(list, planText(m.Plan))
			}
		case *Summarize:
			list = append(list, "SUMMARIZE", planText(m.Plan))
		case *Explain:
			list = append(list, "EXPLAIN "+fields(reflect.ValueOf(*m)), planText(m.Plan))
		default:
			list = append(list, fmt.Sprintf("%T ", m)+fields(reflect.ValueOf(m).Elem()))
		}
	}
	if grammar := (*parser.Diagnostics)(nil); errors.As(err, &grammar) {
		for _, st := range script.Statements {
			a.AddQuotingHints(st, grammar.List)
		}
		a.diags.List = append(grammar.List, a.diags.List...)
	}
	if a.Err() != nil {
		list = errorsOf(a)
	}
	if grown {
		return "replanned"
	}
	return strings.Join(list, "\n")
}

// abbreviations shorten plans. They elide the conversion of numbers to timestamps, as well as the
// full column lists of scans, which the optimizer prunes later.
var abbreviations = []struct {
	long  *regexp.Regexp
	short string
}{
	{regexp.MustCompile(`(scan '[^']*') \(csv\) \[[^\]]*\]`), "$1"},
	{regexp.MustCompile(`\w+(, \w+)*, _file, _line, _offset`), "*"},
	{regexp.MustCompile(`make_timestamp\(CASE WHEN (.*?) >= .*? ELSE NULL END\)`), "time of number($1)"},
}

// roundedDown matches the expression that rounds a timestamp down to the start of its window.
var roundedDown = regexp.MustCompile(`epoch_us\(([^ ]+)\) - \(epoch_us\(([^ ]+)\) % (\d+) \+ (\d+)\) % (\d+)`)

// planText formats a plan with its result types and the streaming details that logical.String
// omits.
func planText(plan *logical.Sink) string {
	columns := make([]string, len(plan.Cols))
	for i, c := range plan.Cols {
		columns[i] = plan.Names[i] + " " + c.Type.String()
	}
	_, rest, _ := strings.Cut(strings.TrimSpace(logical.String(plan)), "\n")
	for _, a := range abbreviations {
		rest = a.long.ReplaceAllString(rest, a.short)
	}
	rest = roundedDown.ReplaceAllStringFunc(rest, func(text string) string {
		if m := roundedDown.FindStringSubmatch(text); m[1] == m[2] && m[3] == m[4] && m[4] == m[5] {
			return "floor(" + m[1] + ", " + m[3] + ")"
		}
		return text
	})
	head := "result"
	if plan.Target != nil {
		o := plan.Target.Options
		o.ReplacedVersion = nil // a pointer would print as an address
		head = fmt.Sprintf("into '%s' (%s)", plan.Target.Path, fields(reflect.ValueOf(o)))
	}
	out := fmt.Sprintf("%s [%s]\n%s", head, strings.Join(columns, ", "), rest)
	details := func(n logical.Node) {
		switch n := n.(type) {
		case *logical.Scan:
			o := n.Options
			if o.Format = ""; !reflect.ValueOf(o).IsZero() {
				out += fmt.Sprintf("\n%s: %s", n.Path, fields(reflect.ValueOf(o)))
			}
		case *logical.Clock:
			if n.Notes.Path == "" { // the plan of an epoch sets the path
				break
			}
			out += fmt.Sprintf("\n%s: windowed %t, until %s", n.Notes.Path, n.Windowed, clockOf(n.Most))
			if n.File != nil {
				out += ", by " + n.File.Name
			}
			if n.Into != nil {
				out += fmt.Sprintf(", late %v", n.Schema())
			}
		case *logical.Assert:
			out += "\nelse " + n.Message
		}
	}
	logical.Walk(plan, details)
	for _, sh := range plan.Shared {
		logical.Walk(sh.Input, details)
	}
	return out
}

func clockOf(us int64) string {
	if us == 0 {
		return "it changes"
	}
	if us < 0 || us > 1<<60 {
		return map[bool]string{true: "the begin", false: "the end"}[us < 0]
	}
	return time.UnixMicro(us).UTC().Format("15:04")
}

// fields formats the nonzero fields of a struct, skipping plans.
func fields(v reflect.Value) string {
	var list []string
	for i := range v.NumField() {
		f := v.Field(i)
		if !v.Type().Field(i).IsExported() {
			continue
		}
		if f.Kind() == reflect.Pointer && !f.IsNil() {
			f = f.Elem()
		}
		if s, ok := f.Interface().(Stream); ok { // a Stream's plan and description would print as addresses
			f = reflect.ValueOf(s.Paths)
		}
		if _, isPlan := f.Interface().(logical.Sink); isPlan || f.IsZero() ||
			f.Kind() == reflect.Slice && f.Len() == 0 {
			continue
		}
		text := fmt.Sprint(f.Interface())
		switch {
		case f.Kind() == reflect.String:
			text = fmt.Sprintf("%q", f.String())
		case f.Type() == reflect.TypeFor[logical.EventTime]():
			text = "{" + fields(f) + "}"
		case f.Kind() == reflect.Slice && f.Type().Elem().Kind() == reflect.Struct:
			text = ""
			for j := range f.Len() {
				text += "{" + fields(f.Index(j)) + "}"
			}
		}
		list = append(list, v.Type().Field(i).Name+"="+text)
	}
	return strings.Join(list, " ")
}
