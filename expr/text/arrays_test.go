package text

import (
	"fmt"
	"strings"
	"testing"
)

// TestParseArray checks array literals in the syntax of the PostgreSQL documentation. In the
// expected values, "" means invalid input and - means NULL.
func TestParseArray(t *testing.T) {
	for s, want := range map[string]string{
		"{}": "[]", " { } ": "[]", "{1}": "[1]", "{1,NULL,null}": "[1 - -]",
		`{"NULL"," a ", b c , "d,e"}`: "[NULL  a  b c d,e]", `{"a\"b\\",\{}`: `[a"b\ {]`, `{"",x}`: "[ x]",
		`{\a}`: "[a]", `{"{}"}`: "[{}]", "{\t1 ,\n2 }": "[1 2]",
		"": "", "{": "", "}": "", "1,2": "", "{1": "", "1}": "", "{,}": "", "{1,}": "", "{,1}": "", "{{1}}": "",
		"{a{}": "", "{a}b}": "", `{"a}`: "", `{a\}`: "", `{a,\}`: "", "{ ,1}": "",
	} {
		list, ok := ParseArray(s)
		got := make([]string, len(list))
		for i, v := range list {
			if got[i] = "-"; v != nil {
				got[i] = *v
			}
		}
		if ok != (want != "") || ok && fmt.Sprint(got) != want {
			t.Errorf("%s: %q, %v, not %s", s, got, ok, want)
		}
	}
}

// TestDepthOfJSON checks that nesting is accepted up to exactly MaxJSONDepth.
func TestDepthOfJSON(t *testing.T) {
	for _, pair := range []string{"[]", "{}"} {
		open, end := pair[:1], pair[1:]
		if pair == "{}" {
			open = `{"a":`
		}
		for depth, valid := range map[int]bool{MaxJSONDepth: true, MaxJSONDepth + 1: false} {
			s := strings.Repeat(open, depth) + "7" + strings.Repeat(end, depth)
			if v, wrong := TrimJSON([]byte(s)); (v != nil) != valid || !valid && wrong != depth*len(open) {
				t.Errorf("%d deep in %s: %v, wrong at %d", depth, pair, v != nil, wrong)
			}
		}
	}
	if v, wrong := TrimJSON([]byte(`"\u0041`)); v != nil || wrong != 7 {
		t.Errorf("a string without an end is %q, wrong at %d", v, wrong)
	}
}
