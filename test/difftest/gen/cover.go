package gen

import (
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
)

// Cover tracks the coverage of the generated queries. It counts verbs by type, with and without
// NULLs, and functions by argument types.
type Cover struct {
	verbs map[string]map[types.Kind]*[2]int
	funcs map[string]map[string]int // counts by function name, then by argument kinds
}

// NewCover returns an empty Cover.
func NewCover() *Cover {
	return &Cover{verbs: map[string]map[types.Kind]*[2]int{}, funcs: map[string]map[string]int{}}
}

// Add records the verbs and functions that a query uses.
func (c *Cover) Add(q *Query) {
	for _, r := range q.Rels() {
		shapes := r.Shapes()
		if f, ok := r.Src.(*fromOne); ok {
			c.step(f.transform, Shape{})
		}
		for i, st := range r.Steps {
			c.step(st, shapes[i])
		}
	}
}

func (c *Cover) verb(name string, t types.Type, null bool) {
	m := c.verbs[name]
	if m == nil {
		m = map[types.Kind]*[2]int{}
		c.verbs[name] = m
	}
	if m[t.Kind] == nil {
		m[t.Kind] = &[2]int{}
	}
	if null {
		m[t.Kind][1]++
	} else {
		m[t.Kind][0]++
	}
}

func (c *Cover) step(st Step, in Shape) {
	uses := st.Uses()
	byColumn := false // count the referenced columns instead of the results
	switch st.(type) {
	case *Filter, *Over, *Join:
		byColumn = true
	}
	for _, u := range uses {
		if !byColumn {
			c.verb(st.Verb(), (*u).T, (*u).Null)
		}
		(*u).walk(func(e *Expr) {
			if e.Op == opColumn {
				if byColumn {
					c.verb(st.Verb(), e.T, e.Null)
				}
				return
			}
			c.call(e)
		})
	}
	cols := in.Cols
	switch x := st.(type) {
	case *Drop:
		cols = slices.DeleteFunc(slices.Clone(cols), func(c *Col) bool { return !slices.Contains(x.IDs, c.ID) })
	case *Rename:
		cols = slices.DeleteFunc(slices.Clone(cols), func(c *Col) bool { return !slices.Contains(x.IDs, c.ID) })
	case *Exec:
		cols, _ = x.kept(in)
	}
	if len(uses) == 0 {
		for _, col := range cols {
			c.verb(st.Verb(), col.T, col.Null)
		}
	}
}

func (c *Cover) call(e *Expr) {
	kinds := make([]string, len(e.Kids))
	for i, k := range e.Kids {
		kinds[i] = kindName(k.T.Kind)
	}
	m := c.funcs[e.Op]
	if m == nil {
		m = map[string]int{}
		c.funcs[e.Op] = m
	}
	m[strings.Join(kinds, ", ")]++
}

func kindName(k types.Kind) string {
	name, _, _ := strings.Cut(types.Type{Kind: k, Elem: &types.NULL}.String(), "(")
	name, _, _ = strings.Cut(name, "<")
	return name
}

var kinds = []types.Kind{
	types.Bool, types.Int8, types.Int16, types.Int32, types.Int64, types.Float32, types.Float64, types.Decimal,
	types.String, types.Bytes, types.Date, types.Timestamp, types.Interval, types.List, types.Struct,
}

// Print writes the coverage tables and returns the gaps.
func (c *Cover) Print(w io.Writer, verbs []string) (holes []string) {
	reasons := map[string]bool{}
	fmt.Fprintf(w, "verb × type (queries without NULLs / with)\n%-20s", "")
	for _, k := range kinds {
		fmt.Fprintf(w, " %12s", kindName(k))
	}
	fmt.Fprintln(w)
	for _, v := range verbs {
		fmt.Fprintf(w, "%-20s", v)
		for _, k := range kinds {
			if why := senseless(v, k); why != "" {
				fmt.Fprintf(w, " %12s", "-")
				reasons[why] = true
				continue
			}
			n := c.verbs[v][k]
			if n == nil {
				n = &[2]int{}
			}
			fmt.Fprintf(w, " %12s", fmt.Sprintf("%d/%d", n[0], n[1]))
			for i, null := range []string{"without NULL", "with NULL"} {
				if n[i] == 0 {
					holes = append(holes, v+" of "+kindName(k)+" "+null)
				}
			}
		}
		fmt.Fprintln(w)
	}
	for _, why := range slices.Sorted(maps.Keys(reasons)) {
		fmt.Fprintln(w, "- "+why)
	}
	fmt.Fprintln(w, "\nfunctions (calls by argument types)")
	for _, f := range expr.Functions() {
		total := 0
		for _, n := range c.funcs[f.Name] {
			total += n
		}
		fmt.Fprintf(w, "%s %d  ", f.Name, total)
		for _, sig := range f.Signatures {
			holes = append(holes, c.signature(f.Name, sig)...)
		}
	}
	fmt.Fprintln(w)
	for _, f := range []string{"and", "or", "in", "between", "case", "cast", "try_cast", "is_true"} {
		if c.funcs[f] == nil {
			holes = append(holes, f)
		}
	}
	return holes
}

// senseless returns the reason why a verb does not apply to a type, or "" if it does apply.
func senseless(verb string, k types.Kind) string {
	if verb == "UNNEST" && k != types.List {
		return "UNNEST takes lists only"
	}
	return ""
}

// generic lists the types that are substituted for T and any when computing function coverage.
var generic = []types.Kind{
	types.Bool, types.Int64, types.Float64, types.Decimal, types.String, types.Bytes, types.Date, types.Timestamp,
	types.Interval,
}

// never lists the signatures that always fail in both rainsql and DuckDB.
var never = []string{
	"dayofweek(INTERVAL -> INT)", "dayofyear(INTERVAL -> INT)", "era(INTERVAL -> INT)", "isodow(INTERVAL -> INT)",
	"isoyear(INTERVAL -> INT)", "week(INTERVAL -> INT)", "yearweek(INTERVAL -> INT)",
}

// notGenerated matches the signatures that the generator does not produce. They are tested only
// with fixed examples, in logictest and in the function table. Any other signature that a long run
// does not reach is an error.
var notGenerated = regexp.MustCompile(strings.Join([]string{
	`JSON`, `lambda`, `DATETIME`, // the generator has no values of these types
	`^(sum|avg|median|quantile_cont)\(INTERVAL`, `^(ceil|floor|trunc)\(\w+, INT`, `^struct_extract\(LIST`,
	`^(&|format_bytes|message_kind|pg_sleep|proc_time|regexp_groups|typeof|url_decode|url_encode)\(`,
	`^(regr_|url_extract_|ip_)`, `_base64\(`,
	`^(checked_divide|factorial|regexp_split_to_array|round_even|standard_substring)\(`,
	`\b(TIME|UUID)\b`, `^(jsonb_|json_(set|insert|replace|remove|merge_patch|strip_nulls|pretty|typeof))`,
	`^json_value\(STRING, INT`, `^(jaro_|justify_|bit_(and|or|xor|length|shift_))`, `^(arg_)?(min|max)_n\(`,
	`^(overlay|initcap|strip_accents|levenshtein|sha1|to_base|bin|convert_from|convert_to|printf|format)\(`,
	`^(similar_to_regexp|regexp_(match|substr|count|escape)|to_char|to_date|to_number)\(`,
	`^(div|lcm|binom|cot|asinh|acosh|atanh|gamma|lgamma|even|signbit|width_bucket)\(`,
	`^(clock_timestamp|make_timestamptz|make_timestamp_ms|make_interval|date_bin)\(`,
	`^(count_star|fsum|favg|weighted_avg|avg_timestamp|skewness|kurtosis|kurtosis_pop|mad)\(`,
	`^(date_trunc|time_bucket|regexp_extract|regexp_extract_all)\(\w+, \w+, (INT, )?STRING `,
	`^(encode|decode|to_timestamp)\(\w+, `, `^make_date\(INT `, `^repeat\((BYTES|LIST)`, `^string_agg\(BYTES`,
}, "|"))

// signature returns the coverage gaps of one function signature.
func (c *Cover) signature(name, sig string) (holes []string) {
	if slices.Contains(never, name+"("+sig+")") || notGenerated.MatchString(name+"("+sig+")") {
		return nil
	}
	left, _, _ := strings.Cut(sig, "->")
	left = strings.TrimSpace(left)
	left, variadic := strings.CutSuffix(left, "…")
	var params []string
	if left != "" {
		params = strings.Split(left, ", ")
	}
	over := []types.Kind{types.Null}
	if slices.ContainsFunc(params, func(p string) bool { return p == "T" || p == "any" || p == "LIST<T>" }) {
		over = generic
	}
	if name == "list_aggregate" || name == "list_zip" { // the type of "any" depends on the other arguments
		over = []types.Kind{types.Null}
	}
	for _, t := range over {
		found := false
		for key := range c.funcs[name] {
			var have []string
			if key != "" {
				have = strings.Split(key, ", ")
			}
			found = found || fits(have, params, variadic, kindName(t))
		}
		if !found {
			hole := name + "(" + sig + ")"
			if t != types.Null {
				hole += " of " + kindName(t)
			}
			holes = append(holes, hole)
		}
	}
	return holes
}

// fits reports whether the argument types match a signature, after substituting the type t for
// every T and for at least one "any".
func fits(have, params []string, variadic bool, t string) bool {
	if len(have) < len(params) || !variadic && len(have) > len(params)+1 {
		return false
	}
	any, anyFound := slices.Contains(params, "any") && t != kindName(types.Null), false
	for i, p := range params {
		switch p {
		case "any":
			anyFound = anyFound || have[i] == t || variadic && slices.Contains(have[i:], t)
		case "T":
			if have[i] != t {
				return false
			}
		case "LIST<T>":
			if have[i] != "LIST" {
				return false
			}
		case "LIST<STRING>", "LIST<INT>", "LIST<FLOAT>", "LIST<BOOL>":
			if have[i] != "LIST" {
				return false
			}
		default:
			if have[i] != p {
				return false
			}
		}
	}
	return !any || anyFound
}
