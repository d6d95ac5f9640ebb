package scan_test

import (
	"strings"
	"testing"

	"github.com/rainsql/rainsql/connect/scan"
)

// TestHeadsThatAreNoText checks the handling of NUL bytes at the start of a file and inside quotes.
func TestHeadsThatAreNoText(t *testing.T) {
	for head, want := range map[string]string{
		"\x00a,b\n":     "f:1: contains NUL bytes",
		"a\n\"\x00\"\n": "",
		"a\n\"" + strings.Repeat("\x00", 100) + "\"\n": "f:2: contains NUL bytes",
	} {
		if _, err := scan.CheckHead([]byte(head), "f"); (err == nil) != (want == "") ||
			err != nil && !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%.20q: %v, want %q", head, err, want)
		}
	}
}
