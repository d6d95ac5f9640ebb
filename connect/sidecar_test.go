package connect_test

import (
	"testing"

	"github.com/rainsql/rainsql/connect"
)

// TestIsSidecar checks that marker files are skipped and that data files are not, even if their
// names start with an underscore.
func TestIsSidecar(t *testing.T) {
	for _, c := range []struct {
		pattern, name string
		want          bool
	}{
		{"./out/*", "./out/_SUCCESS", true},
		{"./out/*", "./out/_committed_123", true},
		{"./out/**", "./out/_delta_log/0.json", true},
		{"./out/_delta_log/*", "./out/_delta_log/0.json", false},
		{"./out/_*", "./out/_SUCCESS", false},
		{"./out/*", "./out/part_0.csv", false},
		{"./out/*", "./out/_admin.csv", false},
		{"./out/*", "./out/__HIVE_DEFAULT_PARTITION__.csv", false},
		{"./out/**", "./out/_year=2026/a.csv", false},
		{"./_out/*", "./_out/a.csv", false},
	} {
		if got := connect.IsSidecar(c.pattern, c.name); got != c.want {
			t.Errorf("%s, %s: %t", c.pattern, c.name, got)
		}
	}
}
