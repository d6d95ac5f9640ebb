package scan

import (
	"fmt"
	"testing"

	"github.com/rainsql/rainsql/connect"
)

// TestRequiredTexts checks that characters that may be encoded differently in the file are excluded
// from the search.
func TestRequiredTexts(t *testing.T) {
	for value, want := range map[string]string{"a\uFFFDbc": "[bc]", `ab"c`: "[ab]", "\uFFFD": "[]"} {
		texts := requiredTexts(connect.Scan{Where: []connect.Condition{{Op: connect.Equal, Value: value}}})
		if got := fmt.Sprintf("%s", texts); got != want {
			t.Errorf("%q: %s, want %s", value, got, want)
		}
	}
}

// TestRequiredTextsOfList checks the substrings for a list of values. A value with no searchable
// part disables filtering.
func TestRequiredTextsOfList(t *testing.T) {
	for want, values := range map[string][]string{"[ab cd]": {"ab", `cd"e`}, "[]": {"ab", `"`}} {
		texts := requiredTexts(connect.Scan{OneOf: []connect.OneOf{{Values: values}}})
		if got := fmt.Sprintf("%s", texts); got != want {
			t.Errorf("%q: %s, want %s", values, got, want)
		}
	}
}
