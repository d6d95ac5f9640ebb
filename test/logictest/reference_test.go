package logictest

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/exec/task/tasktest"
)

// A refRow is a row of a test table. Each value is an int64, float64, refDecimal, string, bool or
// nil. Dates and timestamps are stored as strings.
type refRow []any

// refDecimal is a DECIMAL(9,2).
type refDecimal float64

// refColumns covers several kinds of keys, because operators have separate code paths for small
// dictionaries, dense integers, sparse integers and other keys.
var refColumns = []string{
	"id INT", "k INT", "w INT", "g STRING", "u STRING", "f FLOAT", "d DATE", "b BOOL", "x DECIMAL(9,2)",
	"t TIMESTAMP", "s INT8",
}

const (
	colID = iota
	colClose
	colScattered
	colFewTexts
	colManyTexts
	colFloat
	colDate
	colBool
	colDecimal
	colTime
	colShort
)

func refName(col int) string { return refColumns[col][:1+strings.IndexByte(refColumns[col][1:], ' ')] }

// refTable generates random rows. The values argument is the number of distinct values in the dense
// integer column.
func refTable(r *rand.Rand, rows, values int) []refRow {
	texts := []string{"", "a", "ab", "exactly 12 b", "longer than twelve bytes", "longer than twelve bytes, too"}
	out := make([]refRow, rows)
	for i := range out {
		n := int64(r.IntN(values))
		out[i] = refRow{
			int64(i), n - 5, (n - 7) * 1_000_003_000_017, texts[r.IntN(len(texts))], fmt.Sprintf("text number %d", n),
			float64(n-20) / 4,
			fmt.Sprintf("19%02d-%02d-%02d", 69+n%3, 1+n%12, 1+n%28), r.IntN(2) == 0, refDecimal(n*3-50) / 4,
			fmt.Sprintf("19%02d-12-31T23:59:%02dZ", 69+n%3, n%60), n%256 - 128,
		}
		for c := 1; c < len(out[i]); c++ {
			if r.IntN(9) == 0 {
				out[i][c] = nil
			}
		}
	}
	return out
}

// refCell formats a value as rainsql does in CSV.
func refCell(v any) string {
	switch v := v.(type) {
	case nil:
		return ""
	case string:
		if v == "" || strings.Contains(v, ",") {
			return `"` + v + `"`
		}
		return v
	case float64:
		s := strconv.FormatFloat(v, 'f', -1, 64)
		if !strings.Contains(s, ".") {
			s += ".0"
		}
		return s
	case refDecimal:
		return fmt.Sprintf("%.2f", float64(v))
	}
	return fmt.Sprint(v)
}

// refKeys assigns a number to each row's key. Equal keys get the same number, and NULL equals NULL.
// The second result reports for each row whether its key is free of NULLs.
func refKeys(cols []int, tables ...[]refRow) (keys [][]int, whole [][]bool) {
	numbers := map[string]int{}
	for _, rows := range tables {
		list, full := make([]int, len(rows)), make([]bool, len(rows))
		for i, row := range rows {
			key := ""
			full[i] = true
			for _, c := range cols {
				key += fmt.Sprintf("%v\x00", row[c])
				full[i] = full[i] && row[c] != nil
			}
			n, ok := numbers[key]
			if !ok {
				n = len(numbers)
				numbers[key] = n
			}
			list[i] = n
		}
		keys, whole = append(keys, list), append(whole, full)
	}
	return keys, whole
}

// A reference computes the expected results for one set of key columns.
type reference struct {
	cols  []int
	names []string
	left  []refRow
	right []refRow
	keys  [][]int // key numbers of the left and right rows
	whole [][]bool
}

func newReference(cols []int, left, right []refRow) *reference {
	r := &reference{cols: cols, left: left, right: right}
	for _, c := range cols {
		r.names = append(r.names, refName(c))
	}
	r.keys, r.whole = refKeys(cols, left, right)
	return r
}

// keyCells returns the key of a row.
func (r *reference) keyCells(row refRow) (cells refRow) {
	for _, c := range r.cols {
		cells = append(cells, row[c])
	}
	return cells
}

// groups returns the rows of the left table, grouped by key.
func (r *reference) groups() map[int][]refRow {
	groups := map[int][]refRow{}
	for i, row := range r.left {
		groups[r.keys[0][i]] = append(groups[r.keys[0][i]], row)
	}
	return groups
}

// each expands a template once for each key column, replacing % with the column name, and joins the
// results with sep.
func (r *reference) each(template, sep string) string {
	var list []string
	for _, name := range r.names {
		list = append(list, strings.ReplaceAll(template, "%", name))
	}
	return strings.Join(list, sep)
}

// A refQuery is a query over the tables @left and @right with its expected rows. Row order is
// ignored unless the query sorts.
type refQuery struct {
	text string
	rows func() []refRow
}

func (r *reference) queries() []refQuery {
	names := r.each("%", ", ")
	list := []refQuery{
		{"FROM @left AGGREGATE count(*) AS n, count(f) AS nf, sum(id) AS ids, min(u) AS lo, max(u) AS hi, min(d) AS first, max(x) AS x, sum(f) AS f, bool_and(b) AS b, first(g) AS g, count(DISTINCT s) AS s BY " + names, r.aggregate},
		{"FROM @left TRANSFORM DISTINCT " + names, func() (out []refRow) {
			for _, rows := range r.groups() {
				out = append(out, r.keyCells(rows[0]))
			}
			return out
		}},
		{"FROM @left DISTINCT ON (" + names + ") TRANSFORM id", func() (out []refRow) {
			for _, rows := range r.groups() {
				out = append(out, refRow{rows[0][colID]})
			}
			return out
		}},
		{"FROM @left LIMIT 2 OFFSET 1 BY " + names + " TRANSFORM id", func() (out []refRow) {
			for _, rows := range r.groups() {
				for _, row := range rows[min(1, len(rows)):min(3, len(rows))] {
					out = append(out, refRow{row[colID]})
				}
			}
			return out
		}},
		{"FROM @left EXTEND row_number() OVER (PARTITION BY " + names +
			` ORDER BY id DESC) AS r, sum(id) OVER (PARTITION BY ` + names +
			` ORDER BY id ROWS 2 PRECEDING) AS sum, lag(u, 2) OVER (PARTITION BY ` + names +
			` ORDER BY id) AS before TRANSFORM id, r, sum, before`, r.over},
	}
	for i, limit := range []refLimit{{"", 0, 1 << 20}, {" LIMIT 10", 0, 10}, {" LIMIT 5000 OFFSET 3000", 3000, 5000}} {
		var keys []string
		for k, name := range r.names {
			keys = append(keys, name+refOrders[(i+k+r.cols[0])%len(refOrders)])
		}
		list = append(list, refQuery{
			"FROM @left SORT " + strings.Join(keys, ", ") + ", id DESC" + limit.text + " TRANSFORM id",
			func() []refRow { return r.sort(i, limit) },
		})
	}
	for _, kind := range []string{"INNER", "LEFT", "RIGHT", "FULL", "SEMI", "ANTI"} {
		sums := "count(*) AS n, count(l.id) AS nl, count(r.id) AS nr, sum(l.id * (r.id + 7)) AS pairs, sum(l.id) AS l, sum(r.id) AS r"
		if kind == "SEMI" || kind == "ANTI" {
			sums = "count(*) AS n, sum(id) AS ids"
		}
		for i, f := range refFilters {
			if (kind == "SEMI" || kind == "ANTI") && strings.Contains(f.behind, "r.") ||
				i != len(r.cols)%3 && i != 3+(len(kind)+r.cols[0])%4 {
				continue // use two of the filters for each key
			}
			on := r.each("l.% = r.%", " AND ") + f.on
			list = append(list, refQuery{
				"FROM @left AS l " + kind + " JOIN @right AS r ON " + on + f.behind + " AGGREGATE " + sums,
				func() []refRow { return r.join(kind, f) },
			})
		}
	}
	for _, verb := range []string{"UNION", "INTERSECT", "INTERSECT ALL", "EXCEPT", "EXCEPT ALL"} {
		list = append(list, refQuery{
			fmt.Sprintf("FROM @left TRANSFORM %s %s (FROM @right TRANSFORM %s)", names, verb, names),
			func() []refRow { return r.set(verb) },
		})
	}
	return list
}

type refLimit struct {
	text         string
	offset, most int
}

var refOrders = []string{"", " DESC", " NULLS FIRST", " DESC NULLS FIRST"}

// sort orders the left rows by the keys, each with one of refOrders, and then by descending id.
func (r *reference) sort(first int, limit refLimit) []refRow {
	rows := slices.SortedFunc(slices.Values(r.left), func(a, b refRow) int {
		for k, c := range r.cols {
			order := refOrders[(first+k+r.cols[0])%len(refOrders)]
			x, y := a[c], b[c]
			switch {
			case x == nil && y == nil:
				continue
			case x == nil || y == nil:
				if (x == nil) == strings.Contains(order, "FIRST") {
					return -1
				}
				return 1
			}
			if n := refCompare(x, y); n != 0 && strings.Contains(order, "DESC") {
				return -n
			} else if n != 0 {
				return n
			}
		}
		return int(b[colID].(int64) - a[colID].(int64))
	})
	var out []refRow
	for _, row := range rows[min(limit.offset, len(rows)):min(limit.offset+limit.most, len(rows))] {
		out = append(out, refRow{row[colID]})
	}
	return out
}

// refCompare compares two non-NULL values of the same column.
func refCompare(a, b any) int {
	switch a := a.(type) {
	case int64:
		return cmp.Compare(a, b.(int64))
	case float64:
		return cmp.Compare(a, b.(float64))
	case refDecimal:
		return cmp.Compare(a, b.(refDecimal))
	case bool:
		return strings.Compare(fmt.Sprint(a), fmt.Sprint(b))
	}
	return strings.Compare(a.(string), b.(string))
}

func (r *reference) aggregate() (out []refRow) {
	for _, rows := range r.groups() {
		n, nf, ids := int64(len(rows)), int64(0), int64(0)
		var lo, hi, first, x, f, b any
		shorts := map[any]bool{}
		for _, row := range rows {
			ids += row[colID].(int64)
			if v := row[colManyTexts]; v != nil {
				if lo == nil || v.(string) < lo.(string) {
					lo = v
				}
				if hi == nil || v.(string) > hi.(string) {
					hi = v
				}
			}
			if v := row[colDate]; v != nil && (first == nil || v.(string) < first.(string)) {
				first = v
			}
			if v := row[colDecimal]; v != nil && (x == nil || v.(refDecimal) > x.(refDecimal)) {
				x = v
			}
			if v := row[colFloat]; v != nil {
				nf++
				if f == nil {
					f = 0.0
				}
				f = f.(float64) + v.(float64)
			}
			if v := row[colBool]; v != nil {
				b = v.(bool) && (b == nil || b.(bool))
			}
			if v := row[colShort]; v != nil {
				shorts[v] = true
			}
		}
		out = append(out,
			append(r.keyCells(rows[0]), n, nf, ids, lo, hi, first, x, f, b, rows[0][colFewTexts], int64(len(shorts))))
	}
	return out
}

func (r *reference) over() (out []refRow) {
	for _, rows := range r.groups() {
		for i, row := range rows {
			sum, before := int64(0), any(nil)
			for _, in := range rows[max(0, i-2) : i+1] {
				sum += in[colID].(int64)
			}
			if i >= 2 {
				before = rows[i-2][colManyTexts]
			}
			out = append(out, refRow{row[colID], int64(len(rows) - i), sum, before})
		}
	}
	return out
}

// A refFilter is an extra join condition or a filter after the join. Its "keeps" function receives
// the IDs of both rows, with nil for a missing row.
type refFilter struct {
	on, behind string
	keeps      func(l, r any) bool
}

var refFilters = []refFilter{
	{"", "", func(any, any) bool { return true }},
	{" AND l.id % 16 > r.id % 16", "", func(l, r any) bool { return l.(int64)%16 > r.(int64)%16 }},
	{" AND r.id % 3 = 1", "", func(_, r any) bool { return r.(int64)%3 == 1 }},
	{"", " FILTER l.id % 3 = 1", func(l, _ any) bool { return l != nil && l.(int64)%3 == 1 }},
	{"", " FILTER r.id % 3 = 1", func(_, r any) bool { return r != nil && r.(int64)%3 == 1 }},
	{"", " FILTER r.id IS NULL OR l.id IS NULL", func(l, r any) bool { return r == nil || l == nil }},
	{"", " FILTER l.id > 100 * r.id", func(l, r any) bool { return l != nil && r != nil && l.(int64) > 100*r.(int64) }},
}

// join computes the expected result with a nested-loop join.
func (r *reference) join(kind string, f refFilter) []refRow {
	var n, nl, nr, both, pairs, sumL, sumR int64
	add := func(l, r any) {
		if f.behind != "" && !f.keeps(l, r) {
			return
		}
		n++
		if l != nil {
			nl, sumL = nl+1, sumL+l.(int64)
		}
		if r != nil {
			nr, sumR = nr+1, sumR+r.(int64)
		}
		if l != nil && r != nil {
			both, pairs = both+1, pairs+l.(int64)*(r.(int64)+7)
		}
	}
	found := make([]bool, len(r.right))
	for i, left := range r.left {
		any := false
		for j, right := range r.right {
			if r.keys[0][i] != r.keys[1][j] || !r.whole[0][i] || f.on != "" && !f.keeps(left[colID], right[colID]) {
				continue
			}
			any, found[j] = true, true
			if kind != "SEMI" && kind != "ANTI" {
				add(left[colID], right[colID])
			}
		}
		if kind == "SEMI" && any || kind == "ANTI" && !any || !any && (kind == "LEFT" || kind == "FULL") {
			add(left[colID], nil)
		}
	}
	for j, right := range r.right {
		if !found[j] && (kind == "RIGHT" || kind == "FULL") {
			add(nil, right[colID])
		}
	}
	sum := func(n, of int64) any {
		if of == 0 {
			return nil
		}
		return n
	}
	if kind == "SEMI" || kind == "ANTI" {
		return []refRow{{n, sum(sumL, nl)}}
	}
	return []refRow{{n, nl, nr, sum(pairs, both), sum(sumL, nl), sum(sumR, nr)}}
}

func (r *reference) set(verb string) (out []refRow) {
	counts, cells := map[int][2]int{}, map[int]refRow{}
	for side, rows := range [][]refRow{r.left, r.right} {
		for i, row := range rows {
			key := r.keys[side][i]
			n := counts[key]
			n[side]++
			counts[key], cells[key] = n, r.keyCells(row)
		}
	}
	for key, n := range counts {
		times := 0
		switch verb {
		case "UNION":
			times = 1
		case "INTERSECT":
			times = min(n[0], n[1], 1)
		case "INTERSECT ALL":
			times = min(n[0], n[1])
		case "EXCEPT":
			if n[1] == 0 {
				times = 1
			}
		case "EXCEPT ALL":
			times = max(0, n[0]-n[1])
		}
		for range times {
			out = append(out, cells[key])
		}
	}
	return out
}

// refFile writes rows as JSON Lines and returns the quoted path followed by its columns option.
func refFile(t *testing.T, path string, rows []refRow) string {
	t.Helper()
	var b strings.Builder
	for _, row := range rows {
		sep := "{"
		for i, v := range row {
			cell := refCell(v)
			switch v := v.(type) {
			case nil:
				cell = "null"
			case string:
				cell = strconv.Quote(v)
			}
			fmt.Fprintf(&b, "%s%q:%s", sep, refName(i), cell)
			sep = ","
		}
		b.WriteString("}\n")
	}
	if err := os.WriteFile(path, []byte(b.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("'%s' (columns = (%s))", path, strings.Join(refColumns, ", "))
}

// TestEveryOperatorWithEveryKey compares every verb that uses keys with a naive implementation, for
// every kind of key and for tables near the batch size.
func TestEveryOperatorWithEveryKey(t *testing.T) {
	t.Chdir(t.TempDir())
	r := rand.New(rand.NewPCG(1, 2))
	keys := [][]int{
		{colClose}, {colScattered}, {colFewTexts}, {colManyTexts}, {colFloat}, {colDate}, {colBool}, {colDecimal},
		{colTime}, {colShort},
		{colFewTexts, colBool}, {colFewTexts, colManyTexts}, {colClose, colFewTexts},
		{colScattered, colManyTexts, colFloat}, {colDate, colShort}, {colBool, colFloat, colDecimal, colTime},
	}
	type pair struct {
		left, right []refRow
		files       [][2]string // left and right sources in each format
	}
	var pairs []pair
	for i, rows := range []int{0, 1, 8191, 8192, 8193, 20} {
		p := pair{left: refTable(r, rows, 300), right: refTable(r, 60, 100)}
		l, s := refFile(t, fmt.Sprintf("./left%d.jsonl", i), p.left),
			refFile(t, fmt.Sprintf("./right%d.jsonl", i), p.right)
		if rows < 100 { // use JSON only for small tables, because each query has to scan the JSON keys
			p.files = [][2]string{{l, s}}
		}
		for _, format := range []string{"parquet", "arrow"} {
			var files [2]string
			for side, from := range []string{l, s} {
				files[side] = fmt.Sprintf("'./%d-%d.%s'", i, side, format)
				if _, err := execute(t, engine.Config{}, "FROM "+from+" INTO "+files[side]); err != nil {
					t.Fatal(err)
				}
			}
			p.files = append(p.files, files)
		}
		pairs = append(pairs, p)
	}
	ways := []engine.Config{
		{Parallelism: 1}, {Parallelism: 3, SplitBytes: 100_000}, {Parallelism: 2, Run: tasktest.OnDisk},
		{Parallelism: 2, SplitBytes: 50_000, Run: tasktest.InParts(2)},
	}
	n := 0
	for _, cols := range keys {
		for i := range newReference(cols, nil, nil).queries() {
			n++
			p, cfg := pairs[(n+n/len(pairs))%len(pairs)], ways[n%len(ways)]
			q := newReference(cols, p.left, p.right).queries()[i]
			if strings.Contains(q.text, " OVER ") && len(p.left) > 100 {
				cfg.Run = nil // spilling every partition would be too slow
			}
			files := p.files[n%len(p.files)]
			text := strings.NewReplacer("@left", files[0], "@right", files[1]).Replace(q.text)
			out, err := execute(t, cfg, text)
			if err != nil {
				t.Fatalf("%s: %v", text, err)
			}
			got, want := strings.Split(strings.TrimSuffix(out, "\n"), "\n")[1:], []string{}
			for _, row := range q.rows() {
				var cells []string
				for _, v := range row {
					cells = append(cells, refCell(v))
				}
				want = append(want, strings.Join(cells, ","))
			}
			if !strings.Contains(q.text, " SORT ") {
				slices.Sort(got)
				slices.Sort(want)
			}
			for i := range max(len(got), len(want)) {
				if i >= len(got) || i >= len(want) || got[i] != want[i] {
					t.Errorf("%s\n%+v: %d rows, want %d; the first that differ are\n%q\nwant\n%q",
						text, cfg, len(got), len(want), got[i:min(i+3, len(got))], want[i:min(i+3, len(want))])
					break
				}
			}
		}
	}
}
