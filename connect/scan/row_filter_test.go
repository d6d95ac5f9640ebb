package scan

import (
	"fmt"
	"testing"

	"github.com/rainsql/rainsql/connect"
)

// TestRequiredTexts: a character that may stand for other bytes of the file is not looked for.
func TestRequiredTexts(t *testing.T) {
	for value, want := range map[string]string{"a\uFFFDbc": "[bc]", `ab"c`: "[ab]", "\uFFFD": "[]"} {
		texts := requiredTexts(connect.Scan{Where: []connect.Condition{{Op: connect.Equal, Value: value}}})
		if got := fmt.Sprintf("%s", texts); got != want {
			t.Errorf("%q: %s, want %s", value, got, want)
		}
	}
}

// TestRequiredTextsOfList: a row must have one of the values of a list. A value without a part to look for lets any row pass.
func TestRequiredTextsOfList(t *testing.T) {
	for want, values := range map[string][]string{"[ab cd]": {"ab", `cd"e`}, "[]": {"ab", `"`}} {
		texts := requiredTexts(connect.Scan{OneOf: []connect.OneOf{{Values: values}}})
		if got := fmt.Sprintf("%s", texts); got != want {
			t.Errorf("%q: %s, want %s", values, got, want)
		}
	}
}
