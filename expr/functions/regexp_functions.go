package functions

import (
	"errors"
	"fmt"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

func regexpFunctions() []*Entry {
	return []*Entry{
		newEntry("regexp_matches", "true if the regular expression (RE2 syntax) matches anywhere in the string; "+
			"also written x ~ y", "regexp_matches('rainsql', '^r.*l$')", "true").alias("~").
			laterAlias("regexp_like").
			addFailingOverload("STRING, STRING -> BOOL", matchKernel(false)).setArgumentCheck(checkPattern(-1)).
			addFailingOverload("STRING, STRING, STRING -> BOOL", matchKernel(false)).setArgumentCheck(checkPattern(2)),
		newEntry("regexp_full_match", "true if the regular expression matches the entire string",
			"regexp_full_match('rain', 'r..')", "false").
			addFailingOverload("STRING, STRING -> BOOL", matchKernel(true)).setArgumentCheck(checkPattern(-1)).
			addFailingOverload("STRING, STRING, STRING -> BOOL", matchKernel(true)).setArgumentCheck(checkPattern(2)),
		newEntry("regexp_extract", "extracts the first match of a regular expression, or the given capture group; "+
			"empty string if there is no match", `regexp_extract('a=12', '=(\d+)', 1)`, "12").
			addFailingOverload("STRING, STRING -> STRING", extractKernel).setArgumentCheck(checkPattern(-1)).
			addFailingOverload("STRING, STRING, INT -> STRING", extractKernel).setArgumentCheck(checkPattern(-1)).
			addFailingOverload("STRING, STRING, INT, STRING -> STRING", extractKernel).
			setArgumentCheck(checkPattern(3)).setNoLonger(),
		newEntry("regexp_extract_all",
			"list of all matches of a regular expression, or of the given capture group in each match",
			`regexp_extract_all('a1b22', '\d+')`, `["1","22"]`).
			addFailingOverload("STRING, STRING -> LIST<STRING>", extractAllKernel).setArgumentCheck(checkPattern(-1)).
			addFailingOverload("STRING, STRING, INT -> LIST<STRING>", extractAllKernel).
			setArgumentCheck(checkPattern(-1)).
			addFailingOverload("STRING, STRING, INT, STRING -> LIST<STRING>", extractAllKernel).
			setArgumentCheck(checkPattern(3)),
		newEntry("regexp_split_to_array", "splits a string into a list at the matches of a regular expression",
			`regexp_split_to_array('a, b;c', '[,;] *')`, `["a","b","c"]`).alias("string_split_regex",
			"str_split_regex").
			addFailingOverload("STRING, STRING -> LIST<STRING>", splitAtMatchesKernel).
			setArgumentCheck(checkPattern(-1)).
			addFailingOverload("STRING, STRING, STRING -> LIST<STRING>", splitAtMatchesKernel).
			setArgumentCheck(checkPattern(2)).setReplaceable(),
		newEntry("regexp_groups", "struct of the named capture groups in the first match of a regular expression; "+
			"the fields are strings, or NULL if there is no match; see also PARSE",
			`regexp_groups('a=12', '(?P<k>\w)=(?P<v>\d+)')`, `{"k":"a","v":"12"}`).
			addFailingOverload("STRING, STRING -> any", groupsKernel).setResultType(groupsType).
			setArgumentCheck(checkPattern(-1)),
		newEntry("regexp_replace",
			`replaces the first match of a regular expression, or all matches with the 'g' option; \1 in the replacement refers to the first capture group`,
			`regexp_replace('a1b2', '\d', '#', 'g')`, "a#b#").
			addFailingOverload("STRING, STRING, STRING -> STRING", replaceKernel).
			setArgumentCheck(checkReplacement(-1)).
			addFailingOverload("STRING, STRING, STRING, STRING -> STRING", replaceKernel).
			setArgumentCheck(checkReplacement(3)),
	}
}

// checkPattern returns a function that validates a constant pattern at planning time. The options
// parameter is the index of the options argument, or -1 if there is none.
func checkPattern(options int) func(args []Arg) (int, error) {
	return func(args []Arg) (int, error) {
		with := ""
		if options >= 0 {
			var ok bool
			if with, ok = constantText(args[options]); !ok {
				return 0, nil
			}
			if _, _, err := parsePattern("", with); err != nil {
				return options, err
			}
		}
		if pattern, ok := constantText(args[1]); ok {
			if _, _, err := parsePattern(pattern, with); err != nil {
				return 1, err
			}
		}
		return 0, nil
	}
}

// checkReplacement is like checkPattern but also validates the group references in a constant
// replacement.
func checkReplacement(options int) func(args []Arg) (int, error) {
	return func(args []Arg) (int, error) {
		if at, err := checkPattern(options)(args); err != nil {
			return at, err
		}
		with, ok1 := constantText(args[2])
		pattern, ok2 := constantText(args[1])
		flags := ""
		if options >= 0 {
			if flags, ok2 = constantText(args[options]); !ok2 {
				return 0, nil
			}
		}
		if !ok1 || !ok2 {
			return 0, nil
		}
		_, tree, err := parsePattern(pattern, flags)
		if err == nil {
			err = checkGroups(tree.MaxCap(), with)
		}
		return 2, err
	}
}

// regexp compiles a row's pattern and caches it for the next row.
func (c *kernelCall) regexp(expr, options string, whole bool) (*pattern, error) {
	m := c.memo
	if m.re == nil || m.pattern != expr || m.options != options {
		expr, options = strings.Clone(expr), strings.Clone(options)
		used := expr
		if whole {
			used = `\A(?:` + expr + `)\z`
		}
		re, err := c.compilePattern(used, options)
		if err != nil {
			return nil, err
		}
		m.re, m.pattern, m.options = re, expr, options
	}
	return m.re, nil
}

func (c *kernelCall) optionalText(i int) func(row int) string {
	if i < len(c.args) {
		return textIn(c.args[i])
	}
	return func(int) string { return "" }
}

func matchKernel(whole bool) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		s, pattern, options := bytesIn(c.args[0]), textIn(c.args[1]), c.optionalText(2)
		return mapRows(c, boolOut(c), func(i int) (bool, error) {
			re, err := c.regexp(pattern(i), options(i), whole)
			if err != nil {
				return false, err
			}
			return re.match(c.env, s(i))
		})
	}
}

// group returns a reader for the capture group argument. The default is 0, the whole match.
func (c *kernelCall) group() func(row int) int64 {
	if len(c.args) > 2 {
		return intIn(c.args[2])
	}
	return func(int) int64 { return 0 }
}

// checkGroup returns an error unless g is between 0 and the last group number.
func checkGroup(last int, g int64) error {
	if g < 0 || g > int64(last) {
		return fmt.Errorf("the regular expression has no group %d: valid groups are 0 (the whole match) to %d", g, last)
	}
	return nil
}

func extractKernel(c *kernelCall) (arrow.Array, error) {
	s, pattern, group, options := bytesIn(c.args[0]), textIn(c.args[1]), c.group(), c.optionalText(3)
	return mapRows(c, bytesOut(c), func(i int) ([]byte, error) {
		re, err := c.regexp(pattern(i), options(i), false)
		if err != nil {
			return nil, err
		}
		g := group(i)
		if err := checkGroup(re.re.NumSubexp(), g); err != nil {
			return nil, err
		}
		text := s(i)
		at, err := re.find(c.env, text, 0)
		if err != nil || at == nil || at[2*g] < 0 {
			return nil, err
		}
		return text[at[2*g]:at[2*g+1]], nil
	})
}

// splitAtMatchesKernel ignores an empty match at either end of the string, as PostgreSQL does.
func splitAtMatchesKernel(c *kernelCall) (arrow.Array, error) {
	s, pattern, options := bytesIn(c.args[0]), textIn(c.args[1]), c.optionalText(2)
	return textLists(c, func(b *vec.ViewBuilder, i int) error {
		re, err := c.regexp(pattern(i), options(i), false)
		if err != nil {
			return err
		}
		text, from := s(i), 0
		err = re.each(c.env, text, func(at []int) error {
			if at[1] > from && at[0] < len(text) {
				b.Append(text[from:at[0]])
				from = at[1]
			}
			return c.memoryError()
		})
		b.Append(text[from:])
		return err
	})
}

func extractAllKernel(c *kernelCall) (arrow.Array, error) {
	s, pattern, group, options := bytesIn(c.args[0]), textIn(c.args[1]), c.group(), c.optionalText(3)
	return textLists(c, func(b *vec.ViewBuilder, i int) error {
		re, err := c.regexp(pattern(i), options(i), false)
		if err != nil {
			return err
		}
		g, text := 2*group(i), s(i)
		if err := checkGroup(re.re.NumSubexp(), group(i)); err != nil {
			return err
		}
		return re.each(c.env, text, func(at []int) error {
			if at[g] < 0 {
				b.Append(nil)
			} else {
				b.Append(text[at[g]:at[g+1]])
			}
			return c.memoryError()
		})
	})
}

func replaceKernel(c *kernelCall) (arrow.Array, error) {
	s, source, with, options := bytesIn(c.args[0]), textIn(c.args[1]), textIn(c.args[2]), c.optionalText(3)
	var buf []byte
	var checked *pattern // the most recent pattern for which the replacement was validated
	return mapRows(c, bytesOut(c), func(i int) ([]byte, error) {
		o := options(i)
		re, err := c.regexp(source(i), o, false)
		if err != nil {
			return nil, err
		}
		replacement := with(i)
		if re != checked || !c.args[2].IsConstant {
			if err := checkGroups(re.re.NumSubexp(), replacement); err != nil {
				return nil, err
			}
			checked = re
		}
		text, last := s(i), 0
		buf = buf[:0]
		put := func(at []int) (err error) {
			if buf, err = appendWithMemory(c, buf, text[last:at[0]]); err != nil {
				return err
			}
			last = at[1]
			buf, err = appendReplacement(c, buf, replacement, text, at)
			return err
		}
		if strings.Contains(o, "g") {
			err = re.each(c.env, text, put)
		} else {
			var at []int
			if at, err = re.find(c.env, text, 0); at != nil && err == nil {
				err = put(at)
			}
		}
		if err == nil {
			buf, err = appendWithMemory(c, buf, text[last:])
		}
		return buf, err
	})
}

// checkGroups validates a replacement string, in which \0 to \9 refer to groups and \\ is a
// backslash.
func checkGroups(last int, replacement string) error {
	for i := strings.IndexByte(replacement, '\\'); i >= 0 && i < len(replacement); i++ {
		if replacement[i] != '\\' {
			continue
		}
		if i++; i == len(replacement) {
			return errors.New(`the replacement ends with a backslash: use \\ for a backslash and \0 to \9 for groups`)
		}
		switch d := replacement[i]; {
		case d >= '0' && d <= '9':
			if err := checkGroup(last, int64(d-'0')); err != nil {
				return err
			}
		case d != '\\':
			return fmt.Errorf(`invalid escape \%c in the replacement: use \\ for a backslash and \0 to \9 for groups`, d)
		}
	}
	return nil
}

// appendReplacement expands a replacement that checkGroups has validated and appends it to dst.
func appendReplacement(c *kernelCall, dst []byte, replacement string, text []byte, at []int) (_ []byte, err error) {
	for replacement != "" && err == nil {
		plain, rest, found := strings.Cut(replacement, `\`)
		if dst, err = appendWithMemory(c, dst, plain); err != nil || !found {
			break
		}
		if replacement = rest[1:]; rest[0] == '\\' {
			dst, err = appendWithMemory(c, dst, `\`)
		} else if d := 2 * int(rest[0]-'0'); at[d] >= 0 {
			dst, err = appendWithMemory(c, dst, text[at[d]:at[d+1]])
		}
	}
	return dst, err
}

// groupsType returns the result type of regexp_groups: a STRUCT with a STRING field for each named
// group.
func groupsType(args []Arg) (types.Type, error) {
	pattern, ok := constantText(args[1])
	if !ok {
		return types.Type{},
			errors.New("the regular expression must be a constant, because its named groups determine the fields")
	}
	_, tree, err := parsePattern(pattern, "")
	if err != nil {
		return types.Type{}, err
	}
	var fields []types.Field
	for _, name := range tree.CapNames() {
		if name == "" {
			continue
		}
		if fieldOf(types.StructOf(fields...), name) >= 0 {
			return types.Type{}, fmt.Errorf("duplicate group name %q", name)
		}
		fields = append(fields, types.Field{Name: name, Type: types.STRING})
	}
	if len(fields) == 0 {
		return types.Type{}, errors.New("the regular expression has no named groups: add one, such as (?P<ip>[0-9.]+)")
	}
	return types.StructOf(fields...), nil
}

func groupsKernel(c *kernelCall) (arrow.Array, error) {
	s, pattern, null := bytesIn(c.args[0]), textIn(c.args[1]), c.anyNull()
	cols := make([]*vec.ViewBuilder, len(c.t.Fields))
	for i := range cols {
		cols[i] = vec.NewViewBuilder(c.mem, arrow.BinaryTypes.StringView, c.n)
		defer cols[i].Release()
	}
	var names []string
	for i := range c.n {
		if c.env.IsStopped() {
			return nil, ErrStopped
		}
		var text []byte
		var at []int
		if null == nil || !null(i) {
			re, err := c.regexp(pattern(i), "", false)
			if err == nil {
				text, names = s(i), re.re.SubexpNames()
				at, err = re.find(c.env, text, 0)
			}
			if err == nil {
				err = c.memoryError()
			}
			if err != nil {
				return nil, &RowError{Row: i, Err: err}
			}
		}
		if at == nil {
			for _, b := range cols {
				b.AppendNull()
			}
			continue
		}
		k := 0
		for g, name := range names {
			if name == "" {
				continue
			}
			if at[2*g] < 0 {
				cols[k].AppendNull()
			} else {
				cols[k].Append(text[at[2*g]:at[2*g+1]])
			}
			k++
		}
	}
	fields, arrays := make([]arrow.Field, len(cols)), make([]arrow.Array, len(cols))
	for i, b := range cols {
		arrays[i] = b.Finish()
		defer arrays[i].Release()
		fields[i] = arrow.Field{Name: c.t.Fields[i].Name, Type: arrays[i].DataType(), Nullable: true}
	}
	return vec.NewStruct(arrow.StructOf(fields...), c.n, arrays, nil), nil
}
