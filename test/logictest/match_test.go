package logictest

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/exec/task/tasktest"
)

// A rowPattern is a random pattern over the variables A, B and C.
type rowPattern struct {
	text     string // valid as a PATTERN and, with spaces removed, as a regular expression
	nullable bool
	// match is a naive matcher. It extends the string of labels in every possible way, in order of
	// preference, until the continuation returns true.
	match func(labels string, accepts, then func(string) bool) bool
}

func randomPattern(r *rand.Rand, depth int) rowPattern {
	if depth == 0 || r.IntN(5) == 0 {
		v := string(rune('A' + r.IntN(3)))
		return rowPattern{text: v, match: func(l string, accepts, then func(string) bool) bool {
			return accepts(l+v) && then(l+v)
		}}
	}
	x, y := randomPattern(r, depth-1), randomPattern(r, depth-1)
	switch kind := r.IntN(5); {
	case kind == 0:
		return rowPattern{"(" + x.text + " | " + y.text + ")", x.nullable || y.nullable,
			func(l string, accepts, then func(string) bool) bool {
				return x.match(l, accepts, then) || y.match(l, accepts, then)
			}}
	case kind < 3 || x.nullable: // engines disagree about repeating a pattern that can match no rows
		return rowPattern{x.text + " " + y.text, x.nullable && y.nullable,
			func(l string, accepts, then func(string) bool) bool {
				return x.match(l, accepts, func(l string) bool { return y.match(l, accepts, then) })
			}}
	}
	q := []struct {
		text        string
		least, most int
	}{{"*", 0, -1}, {"+", 1, -1}, {"?", 0, 1}, {"{2}", 2, 2}, {"{1,3}", 1, 3}, {"{2,}", 2, -1}}[r.IntN(6)]
	reluctant := r.IntN(3) == 0
	if reluctant {
		q.text += "?"
	}
	return rowPattern{"(" + x.text + ")" + q.text, q.least == 0, func(l string, accepts, then func(string) bool) bool {
		var repeat func(l string, n int) bool
		repeat = func(l string, n int) bool {
			return reluctant && n >= q.least && then(l) ||
				n != q.most && x.match(l, accepts, func(l string) bool { return repeat(l, n+1) }) ||
				!reluctant && n >= q.least && then(l)
		}
		return repeat(l, 0)
	}}
}

// patternRows returns a source with the given values of x, in reverse order.
func patternRows(partitions [][]int) string {
	var rows []string
	for k, values := range partitions {
		for i, x := range slices.Backward(values) {
			rows = append(rows, fmt.Sprintf("(%d, %d, %d, TIMESTAMP '2026-01-01 00:00:%02d')", k, i, x, i))
		}
	}
	return "(VALUES " + strings.Join(rows, ", ") + ") t(k, i, x, ts)"
}

func randomPartitions(r *rand.Rand, rows, values int) [][]int {
	partitions := make([][]int, 3)
	for k := range partitions {
		for range 1 + r.IntN(rows) {
			partitions[k] = append(partitions[k], r.IntN(values))
		}
	}
	return partitions
}

// checkMatches compares a query's matches with those of a reference implementation. The find
// callback returns the labels of the match that starts at a given row.
func checkMatches(
	t *testing.T, r *rand.Rand, partitions [][]int, clauses string, find func(values []int, start int) (string, bool),
) {
	t.Helper()
	skip := []string{"PAST LAST ROW", "TO NEXT ROW"}[r.IntN(2)]
	want := "k,n,start,labels\n"
	for k, values := range partitions {
		for start, n := 0, 0; start < len(values); start++ {
			labels, ok := find(values, start)
			if !ok {
				continue
			}
			if n++; labels == "" {
				want += fmt.Sprintf("%d,%d,,\n", k, n)
				continue
			}
			if want += fmt.Sprintf("%d,%d,%d,%s\n", k, n, start, labels); skip == "PAST LAST ROW" {
				start += len(labels) - 1
			}
		}
	}
	text := "SELECT * FROM " + patternRows(partitions) + ` MATCH_RECOGNIZE (PARTITION BY k ORDER BY ts
		MEASURES match_number() AS n, FIRST(i) AS start, string_agg(classifier(), '') AS labels
		AFTER MATCH SKIP ` + skip + " " + clauses + ") ORDER BY k, n"
	cfg := engine.Config{Parallelism: 1 + r.IntN(3)}
	if r.IntN(20) == 0 {
		cfg.Run = tasktest.OnDisk
	}
	if got, err := execute(t, cfg, text); err != nil || got != want {
		t.Fatalf("%s\ngot %v\n%s\nwant\n%s", text, err, got, want)
	}
}

// declareAll makes every variable appear in a pattern, without changing its matches.
const declareAll = " (A B C){0}"

// TestMatchAgreesWithRegexp compares MATCH_RECOGNIZE with package regexp. Each value satisfies a
// fixed set of variables, so each variable corresponds to a character class.
func TestMatchAgreesWithRegexp(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	classes := strings.NewReplacer("A", "[1357]", "B", "[2367]", "C", "[4567]", " ", "")
	for range 400 {
		p := randomPattern(r, 4)
		re := regexp.MustCompile("^(?:" + classes.Replace(p.text) + ")")
		partitions := randomPartitions(r, 14, 8)
		clauses := "PATTERN (" + p.text + declareAll + ") DEFINE A AS x % 2 = 1, B AS x // 2 % 2 = 1, C AS x >= 4"
		checkMatches(t, r, partitions, clauses, func(values []int, start int) (labels string, ok bool) {
			values = values[start:]
			ok = p.match("", func(l string) bool {
				return len(l) <= len(values) && values[len(l)-1]>>(l[len(l)-1]-'A')&1 == 1
			}, func(l string) bool { labels = l; return true })
			digits := strings.ReplaceAll(strings.Trim(fmt.Sprint(values), "[]"), " ", "")
			if at := re.FindStringIndex(digits); ok != (at != nil) || ok && at[1] != len(labels) {
				t.Fatalf("%s on %s: the naive matcher found %q, and regexp found %v", p.text, digits, labels, at)
			}
			return labels, ok
		})
	}
}

// A matchSoFar is the partial match that a condition is evaluated on. The last label belongs to the
// row being tested.
type matchSoFar struct {
	values []int // the values of the partition's rows
	start  int
	labels string
}

func (m matchSoFar) row() int { return m.start + len(m.labels) - 1 }
func (m matchSoFar) x() int   { return m.values[m.row()] }

// of returns the values of the rows that are mapped to any of the variables.
func (m matchSoFar) of(variables string) (values []int) {
	for i, label := range m.labels {
		if strings.ContainsRune(variables, label) {
			values = append(values, m.values[m.start+i])
		}
	}
	return values
}

func sumOf(values []int) (sum int) {
	for _, v := range values {
		sum += v
	}
	return sum
}

var matchConditions = []struct {
	text  string
	holds func(m matchSoFar) bool
}{
	{"true", func(matchSoFar) bool { return true }},
	{"x > 1", func(m matchSoFar) bool { return m.x() > 1 }},
	{"x >= PREV(x)", func(m matchSoFar) bool { return m.row() > 0 && m.x() >= m.values[m.row()-1] }},
	{"x <> NEXT(x, 2)", func(m matchSoFar) bool { return m.row()+2 < len(m.values) && m.x() != m.values[m.row()+2] }},
	{"x <= A.x + 1", func(m matchSoFar) bool { a := m.of("A"); return len(a) > 0 && m.x() <= a[len(a)-1]+1 }},
	{"x > 0 AND FIRST(B.x) < 3", func(m matchSoFar) bool {
		b := m.of("B")
		return m.x() > 0 && len(b) > 0 && b[0] < 3
	}},
	{"x <> FIRST(x, 1)", func(m matchSoFar) bool { return len(m.labels) > 1 && m.x() != m.values[m.start+1] }},
	{"LAST(U.x, 1) IS NULL OR x > LAST(U.x, 1)", func(m matchSoFar) bool {
		u := m.of("AC")
		return len(u) < 2 || m.x() > u[len(u)-2]
	}},
	{"count(B.*) < 2", func(m matchSoFar) bool { return len(m.of("B")) < 2 }},
	{"sum(U.x) % 3 = 1", func(m matchSoFar) bool { return sumOf(m.of("AC"))%3 == 1 }},
	{"avg(x) < 2.5", func(m matchSoFar) bool { return 2*sumOf(m.of("ABC")) < 5*len(m.labels) }},
	{"x >= max(C.x)", func(m matchSoFar) bool { c := m.of("C"); return len(c) > 0 && m.x() >= slices.Max(c) }},
	{"PREV(classifier(), 2) IS DISTINCT FROM 'A'", func(m matchSoFar) bool {
		return len(m.labels) < 3 || m.labels[len(m.labels)-3] != 'A'
	}},
}

// TestMatchAgreesWithNaiveMatcher checks that memoization does not lose matches when conditions
// depend on the match so far, or on WITHIN.
func TestMatchAgreesWithNaiveMatcher(t *testing.T) {
	r := rand.New(rand.NewPCG(5, 6))
	for range 1500 {
		p, longest := randomPattern(r, 3+r.IntN(2)), 100
		clauses := "PATTERN (" + p.text + declareAll + ")"
		if r.IntN(3) == 0 {
			longest = 2 + r.IntN(4)
			clauses += fmt.Sprintf(" WITHIN %ds", longest-1)
		}
		kinds := []int{4, len(matchConditions), len(matchConditions)}[r.IntN(3)]
		chosen := [3]int{r.IntN(kinds), r.IntN(kinds), r.IntN(kinds)}
		clauses += fmt.Sprintf(" SUBSET U = (A, C) DEFINE A AS %s, B AS %s, C AS %s",
			matchConditions[chosen[0]].text, matchConditions[chosen[1]].text, matchConditions[chosen[2]].text)
		checkMatches(t, r, randomPartitions(r, 11, 5), clauses, func(values []int, start int) (labels string, ok bool) {
			ok = p.match("", func(l string) bool {
				return len(l) <= min(longest, len(values)-start) &&
					matchConditions[chosen[l[len(l)-1]-'A']].holds(matchSoFar{values, start, l})
			}, func(l string) bool { labels = l; return true })
			return labels, ok
		})
	}
}

// TestMatchSpansBatches uses matches that are longer than a batch and partitions that cross chunks.
func TestMatchSpansBatches(t *testing.T) {
	const text = `SELECT count(*) AS n, count_if(total = (place + 1) * place // 2 * 2 + place * (k - 2)) AS running,
			min(size) AS least, max(size) AS most
		FROM (SELECT i, i % 2 AS k FROM range(40000) t(i)) MATCH_RECOGNIZE (PARTITION BY k ORDER BY i
			MEASURES sum(i) AS total, count(*) AS place, FINAL count(*) AS size ALL ROWS PER MATCH
			PATTERN (a b+) DEFINE b AS i = PREV(i) + 2 AND i > a.i)`
	for _, cfg := range []engine.Config{{Parallelism: 1}, {Parallelism: 2, Run: tasktest.OnDisk}} {
		if got, err := execute(t, cfg, text); err != nil || got != "n,running,least,most\n40000,40000,20000,20000\n" {
			t.Errorf("got %q, %v", got, err)
		}
	}
}
