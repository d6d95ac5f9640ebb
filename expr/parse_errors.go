package expr

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
)

// parseError is the error of text that is no value of t, with advice.
func parseError(s []byte, t types.Type) error {
	const most = 60
	shown := s
	if len(shown) > most {
		for shown = s[:most]; len(shown) > 0 && !utf8.RuneStart(s[len(shown)]); {
			shown = shown[:len(shown)-1]
		}
		shown = append(append([]byte{}, shown...), "…"...)
	}
	if trimmed := bytes.TrimSpace(s); t.IsNumeric() && text.IsNullWord(trimmed) {
		return errkind.InvalidText.Errorf("cannot read '%s' as %s; TRY_CAST makes it NULL, as does (null = '%s') behind the name of a csv", shown, t, trimmed)
	}
	return errkind.InvalidText.Errorf("cannot read '%s' as %s; %sTRY_CAST makes it NULL", shown, t, parseHint(bytes.TrimSpace(s), t))
}

func parseHint(s []byte, t types.Type) string {
	if name, offset := text.AmbiguousZone(s); name != "" && t.IsTemporal() {
		return fmt.Sprintf("%s is the name of several zones: write the offset, as in replace(x, '%s', '%s'), ", name, name, offset)
	}
	switch {
	case t.Kind == types.Date:
		return cmp.Or(spelledHint(s, "::DATE"), "write YYYY-MM-DD, strptime reads other forms, ")
	case t.HasClock():
		return cmp.Or(spelledHint(s, ""), "write YYYY-MM-DD hh:mm:ss, strptime reads other forms, ")
	case t.Kind == types.Interval:
		return "write 10 minutes or 1 month, "
	case !t.IsNumeric() || len(s) > 60:
		return ""
	case forms().thousands.Match(s):
		return fmt.Sprintf("with thousands separators write replace(x, ',', '')::%s, ", t)
	case forms().european.Match(s):
		return fmt.Sprintf("with dots for thousands and a decimal comma write replace(replace(x, '.', ''), ',', '.')::%s, ", t)
	case forms().comma.Match(s):
		return fmt.Sprintf("with a decimal comma write replace(x, ',', '.')::%s, ", t)
	}
	return ""
}

// spelledHint tells how strptime reads a date in one of the forms that people write, or "".
func spelledHint(s []byte, cast string) string {
	var fit []string
	for _, date := range []string{"%d.%m.%Y", "%d/%m/%Y", "%m/%d/%Y", "%d-%m-%Y", "%m-%d-%Y", "%Y/%m/%d", "%Y%m%d", "%Y%m%d%H%M", "%Y%m%d%H%M%S", "%d %B %Y", "%B %d, %Y", "%d-%b-%Y", "%d.%m.%y", "%d/%m/%y", "%m/%d/%y"} {
		for _, clock := range []string{"", " %H:%M:%S", " %H:%M", " %I:%M:%S %p", " %I:%M %p"} {
			f, err := parseFormat(date + clock)
			if err != nil {
				continue
			}
			at, ok := parseTime(string(s), f.parts, nil, text.ZoneOf(""))
			if ok && len(fit) < 2 && timeOf(at).Year() >= 1000 { // %Y also reads 26, as that year
				fit = append(fit, fmt.Sprintf("strptime(x, '%s')%s", date+clock, cast))
			}
		}
	}
	if len(fit) == 0 {
		return ""
	}
	return "write " + strings.Join(fit, " or ") + ", "
}

// numberForms are numbers as people write them and RQL does not.
type numberForms struct{ thousands, european, comma *regexp.Regexp }

var forms = sync.OnceValue(func() *numberForms {
	return &numberForms{
		thousands: regexp.MustCompile(`^[-+]?\d{1,3}(,\d{3})+(\.\d*)?$`),
		european:  regexp.MustCompile(`^[-+]?\d{1,3}(\.\d{3})+,\d*$`),
		comma:     regexp.MustCompile(`^[-+]?\d*,\d+$`),
	}
})

// nameOfOnlyColumn returns "" if e reads several columns, or none.
func nameOfOnlyColumn(e Expr) (name string) {
	id, several := -1, false
	Walk(e, func(e Expr) bool {
		if c, ok := e.(*Column); ok {
			several = several || id >= 0 && c.ID != id
			id, name = c.ID, c.Name
		}
		return true
	})
	if several {
		return ""
	}
	return name
}

func addColumnToError(name string, err error) error {
	var r *RowError
	if name == "" || !errors.As(err, &r) {
		return err
	}
	return &RowError{Row: r.Row, Err: fmt.Errorf("column %q: %w", name, r.Err)}
}
