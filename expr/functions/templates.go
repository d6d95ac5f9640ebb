package functions

import (
	"strings"
	"unicode/utf8"
)

// templateFunctions returns the functions that use PostgreSQL's formatting templates.
func templateFunctions() []*Entry {
	return []*Entry{
		newEntry("to_char", "formats a date, timestamp, interval or number with a PostgreSQL template",
			`to_char(DATE '2026-01-31', 'FMDay, DDth Mon YYYY')`, "Saturday, 31st Jan 2026").
			addFailingOverload("TIMESTAMP, STRING -> STRING", formatWithTemplate(timestampFields)).
			addFailingOverload("INTERVAL, STRING -> STRING", formatWithTemplate(intervalFields)).
			addFailingOverload("TIME, STRING -> STRING", formatWithTemplate(timeFields)).
			addFailingOverload("DECIMAL, STRING -> STRING", formatNumbers(exactIn)).
			setArgumentCheck(checkNumberTemplate).
			addFailingOverload("FLOAT, STRING -> STRING", formatNumbers(binaryIn)).
			setArgumentCheck(checkNumberTemplate),
		newEntry("to_date", "parses a date with a to_char template", "to_date('31 Jan 2026', 'DD Mon YYYY')",
			"2026-01-31").
			addFailingOverload("STRING, STRING -> DATE", parseWithTemplate).setArgumentCheck(checkDateTemplate),
		newEntry("to_number", "parses a number with a to_char template", "to_number('1,234.5', '9,999.9')", "1234.5").
			addFailingOverload("STRING, STRING -> DECIMAL", parseNumbers).setResultType(parsedNumberType).
			setArgumentCheck(checkNumberTemplate),
	}
}

// A templatePart is a pattern of a template, such as YYYY, or literal text.
type templatePart struct {
	pattern string // in uppercase; empty for literal text
	written string // the pattern as it was written, or the literal text
	quoted  bool
}

// splitTemplate splits a template into the given patterns and literal text. A pattern must be
// listed before any pattern that is a prefix of it. It can be written in uppercase, lowercase or,
// if it is a name, capitalized.
func splitTemplate(template string, patterns []string) (parts []templatePart) {
	for template != "" {
		if template[0] == '"' {
			var literal []byte
			for template = template[1:]; template != "" && template[0] != '"'; template = template[1:] {
				if template[0] == '\\' && len(template) > 1 {
					template = template[1:]
				}
				literal = append(literal, template[0])
			}
			parts = append(parts, templatePart{written: string(literal), quoted: true})
			template = strings.TrimPrefix(template, `"`)
			continue
		}
		if strings.HasPrefix(template, `\"`) {
			parts, template = append(parts, templatePart{written: `"`}), template[2:]
			continue
		}
		_, size := utf8.DecodeRuneInString(template)
		part := templatePart{written: template[:size]}
		for _, p := range patterns {
			if p == "TH" && (len(parts) == 0 || parts[len(parts)-1].pattern == "") { // TH is only a suffix
				continue
			}
			if w := template[:min(len(p), len(template))]; strings.EqualFold(w, p) && isPatternSpelling(w, p) {
				part = templatePart{pattern: p, written: w}
				break
			}
		}
		parts, template = append(parts, part), template[len(part.written):]
	}
	return parts
}

func isPatternSpelling(written, pattern string) bool {
	return written == pattern || written == strings.ToLower(pattern) ||
		isNamePattern(pattern) && written == pattern[:1]+strings.ToLower(pattern[1:])
}

// inCaseOf returns a capitalized word in the letter case in which the part is written.
func (p templatePart) inCaseOf(word string) string {
	switch p.written {
	case p.pattern:
		return strings.ToUpper(word)
	case strings.ToLower(p.pattern):
		return strings.ToLower(word)
	}
	return word
}

// templateReader returns a function that parses the template of each row, which is the second
// argument. It parses a template again only if it differs from that of the previous row.
func templateReader[T any](c *kernelCall, parse func(template string) (T, error)) func(i int) (T, error) {
	const bytesPerCharacter = 200 // for the parsed template and the output
	templates, known, last, requested := textIn(c.args[1]), false, "", 0
	var parsed T
	var err error
	return func(i int) (T, error) {
		if template := templates(i); !known || template != last {
			if need := bytesPerCharacter * len(template); need > requested {
				if err := c.requestMemory(need - requested); err != nil {
					return parsed, err
				}
				requested = need
			}
			parsed, err = parse(template)
			known, last = true, template
		}
		return parsed, err
	}
}

// maxCheckedTemplate is the length of the longest template that is validated at planning time, when
// there is no memory budget for parsing it.
const maxCheckedTemplate = 1 << 10

// ordinalSuffix returns the English suffix of an ordinal number, such as nd for 22.
func ordinalSuffix(digits string) string {
	n := len(digits)
	if n == 0 || digits[n-1]-'1' > 2 || n > 1 && digits[n-2] == '1' {
		return "th"
	}
	return [...]string{"st", "nd", "rd"}[digits[n-1]-'1']
}

// romanNumeral returns n, which must be from 1 to 3999, in Roman numerals.
func romanNumeral(n int) (s string) {
	values := [...]int{1000, 900, 500, 400, 100, 90, 50, 40, 10, 9, 5, 4, 1}
	for i, numeral := range strings.Fields("M CM D CD C XC L XL X IX V IV I") {
		s, n = s+strings.Repeat(numeral, n/values[i]), n%values[i]
	}
	return s
}
