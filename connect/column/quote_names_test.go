package column

import (
	"strings"
	"testing"
)

// TestQuoteName checks that a name is unquoted only if it consists of letters, underscores and
// digits and does not start with a digit.
func TestQuoteName(t *testing.T) {
	const letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_"
	for c := range rune(0x100) {
		for name, allowed := range map[string]string{
			string(c) + "q": letters, "x" + string(c): letters + "0123456789",
		} {
			want := name
			if !strings.ContainsRune(allowed, c) {
				want = `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
			}
			if got := QuoteName(name); got != want {
				t.Errorf("%q is written %q, not %q", name, got, want)
			}
		}
	}
}
