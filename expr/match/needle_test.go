package match

import (
	"regexp/syntax"
	"testing"
)

func TestNeedleOf(t *testing.T) {
	for _, tc := range []struct {
		expr, want string
		all        bool
		before     int
	}{
		{"timeout", "timeout", true, 0}, {"(timeout)", "timeout", true, 0}, {"connection.*out", "connection", false, 0},
		{"a|b", "", false, 0},
		{"(?i)abc", "", false, 0}, {"x(abc)+y", "abc", false, 1}, {"x(abc)*yz", "yz", false, -1}, {"x?", "", false, 0},
		{"^ab$", "ab", false, 0},
		{"ab{3}", "a", false, 0}, {"a(?i)bc(?-i)def", "def", false, 9}, {"(&|^)id=([^&]*)", "id=", false, 1},
		{"(x|yz|ä?)?.[a-c]{2,3}needle", "needle", false, 9},
		{"[é][ab]needle", "needle", false, 3}, {"[é-ü]needle", "needle", false, 4}, {`a\x{FFFD}b`, "", false, 0},
		{"(a|b+)needle", "needle", false, -1}, {"a{2,}needle", "needle", false, -1},
	} {
		re, err := syntax.Parse(tc.expr, syntax.Perl)
		if err != nil {
			t.Fatal(err)
		}
		if got := NeedleOf(re.Simplify()); got != (Needle{tc.want, tc.all, tc.before}) {
			t.Errorf("%s: %+v", tc.expr, got)
		}
	}
}

func TestNeedleOfLike(t *testing.T) {
	for pattern, want := range map[string]string{
		"%timeout%": "timeout", "ab_cd%ef": "ab", "a_bc%d": "bc", "%": "", "": "", `50\%%off`: "",
		"as it stands": "as it stands",
	} {
		if got := NeedleOfLike(pattern); got != want {
			t.Errorf("%s: %q", pattern, got)
		}
	}
}
