package layout

import "testing"

// TestWords checks borderline cases for years, names, numbers and comments.
func TestWords(t *testing.T) {
	for text, want := range map[string]string{
		"1800": "year number", "2100": "year number", "1799": "number", "2101": "number", "02024": "number",
		"+2024": "", "24": "number", "-5": "number", "-": "", "5.5": "", "": "",
		"a": "name", "z1": "name", "Z": "name", "_": "name", "ä": "name", "{": "", "@": "", "[": "", "`": "",
		"#1": "", "1a": "",
	} {
		got := ""
		for _, is := range []struct {
			what string
			test func([]byte) bool
		}{{"year", isYear}, {"number", number}, {"name", isName}} {
			if is.test([]byte(text)) {
				if got != "" {
					got += " "
				}
				got += is.what
			}
		}
		if got != want {
			t.Errorf("%q is a %s, not a %s", text, got, want)
		}
	}
}
