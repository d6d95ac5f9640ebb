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
