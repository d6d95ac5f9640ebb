package layout

import (
	"bytes"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// oddText generates a small table with title lines, comments and ambiguous values.
func oddText(r *rand.Rand) string {
	pick := func(list ...string) string { return list[r.IntN(len(list))] }
	d, width := pick(",", ";", "\t", "|"), 1+r.IntN(4)
	var text strings.Builder
	for range max(0, r.IntN(5)-2) {
		text.WriteString(pick("Report", "for 2025", "# made by x", "#1", "", "a title"+d+"of two",
			"Report"+strings.Repeat(d, width-1), strings.Repeat(d, width-1)) + "\n")
	}
	kinds := make([]int, width)
	for i := range kinds {
		kinds[i] = r.IntN(5)
	}
	if r.IntN(4) > 0 {
		names := []string{pick("name", "id", "", "2024", "#a", "5 €"), "city", "kg", pick("b c", "")}
		text.WriteString(strings.Join(names[:width], d) + "\n")
	}
	for i := range 4 + r.IntN(5) {
		if r.IntN(8) == 0 {
			text.WriteString(pick("# a remark", "#5", "#tag"+d+"x", "# see "+d+" below") + "\n")
		}
		row := make([]string, width)
		for c, kind := range kinds {
			empty := pick("", "z")
			if width == 1 {
				empty = "z"
			}
			row[c] = []string{
				strconv.Itoa(i), pick("Anna", "Ulm", "name", "x"), pick("1.5", "2,5", "7"),
				pick("31.12.2026", "5 €", "2025"), pick("a, b", "one; two", empty),
			}[kind]
		}
		text.WriteString(strings.Join(row, d) + "\n")
	}
	return text.String()
}

// TestNoticesHold applies the options that notices suggest. An option that confirms the detected
// layout must produce the same table. Any other option must have the effect that its notice
// describes.
func TestNoticesHold(t *testing.T) {
	number := func(notice, pattern string) (int, bool) {
		m := regexp.MustCompile(pattern).FindStringSubmatch(notice)
		if m == nil {
			return 0, false
		}
		n, err := strconv.Atoi(m[1])
		return n, err == nil
	}
	yes, no, mark := true, false, byte('#')
	r := rand.New(rand.NewPCG(31, 32))
	followed := 0
	for range 5000 {
		text := oddText(r)
		found, ok := Detect([]byte(text), true, GivenLayout{Usual: ',', Skip: -1})
		if !ok || found.Width == 0 || found.Fault != nil {
			continue
		}
		for _, notice := range found.Notices {
			check := func(what string, g GivenLayout, holds func(l Layout) bool) {
				t.Helper()
				followed++
				g.Usual = ','
				if l, ok := Detect([]byte(text), true, g); !ok || !holds(l) || slices.Contains(l.Notices, notice) {
					t.Errorf("%q: %s\n%s: %s\nwas %s", text, notice, what, describe(l), describe(found))
				}
			}
			same := func(l Layout) bool {
				unsure := len(found.Notices) > 1 // the presence of a header is uncertain
				return l.Delimiter == found.Delimiter && l.Width == found.Width &&
					(unsure || l.Below == found.Below && l.Header == found.Header && slices.EqualFunc(l.Names,
						found.Names, func(a, b string) bool { return strings.TrimSpace(a) == strings.TrimSpace(b) }))
			}
			if skip, ok := number(notice, `skip = (\d+) to confirm`); ok &&
				strings.Contains(notice, "above the table") {
				check("skip", GivenLayout{Skip: skip}, same)
			}
			if strings.Contains(notice, "skip = 0 to keep them") {
				check("skip = 0", GivenLayout{Skip: 0}, func(l Layout) bool { return l.Skip == 0 })
			}
			if skip, ok := number(notice, `skip = (\d+) to skip`); ok {
				check("skip", GivenLayout{Skip: skip}, func(l Layout) bool {
					return l.Skip >= skip && l.Below > bytes.IndexByte([]byte(text), '\n')
				})
			}
			if strings.Contains(notice, "header = false to read it as a row") {
				check("header = false", GivenLayout{Skip: -1, Header: &no}, func(l Layout) bool {
					return !l.Header && l.Below < found.Below
				})
			}
			if strings.Contains(notice, "header = true to read it") {
				check("header = true", GivenLayout{Skip: -1, Header: &yes}, func(l Layout) bool {
					return l.Header && l.Below > found.Below && l.Width == found.Width
				})
			}
			if strings.Contains(notice, "comment = '#' to confirm") {
				check("comment", GivenLayout{Skip: -1, Comment: &mark}, func(l Layout) bool {
					return l.Width == found.Width && l.Comment == mark
				})
			}
			if at := strings.Index(notice, "delimiter = '"); at >= 0 {
				check("delimiter", GivenLayout{Skip: -1, Delimiter: notice[at+len("delimiter = '")]},
					func(l Layout) bool { return l.Width > 1 })
			}
		}
	}
	if followed < 2000 {
		t.Errorf("only %d notices were followed", followed)
	}
}
