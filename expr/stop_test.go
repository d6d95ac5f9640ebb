package expr

import (
	"testing"
	"time"

	"github.com/apache/arrow-go/v18/arrow/memory"
)

// TestStopWithinRow checks that a function that could run for hours on one row stops soon after its
// query is canceled.
func TestStopWithinRow(t *testing.T) {
	for _, src := range []string{
		"regexp_matches(repeat('a', 10000000), '((a{0,100}){0,10}){0,1}b')",
		"regexp_matches(repeat('a', 1000000), '(a{0,1000}c?){0,1}(a{0,1000}c?){0,1}(a{0,1000}c?){0,1}b')",
		"regexp_full_match(repeat('a', 10000000), '((a{0,100}){0,10}){0,1}b')",
		"regexp_extract(repeat('a', 10000000), '((a{0,100}){0,10}){0,1}b')",
		"length(regexp_extract_all(repeat('a', 3000000), 'a.*b|a'))",
		"length(regexp_replace(repeat('a', 3000000), 'a.*b|a', 'c', 'g'))",
		"repeat('a', 10000000) like '%' || repeat('a', 100000) || '_b%'",
		"repeat('a', 10000000) ilike '%' || repeat('a', 100000) || 'b%'",
		"json_contains('[' || repeat('1.5,', 1000000) || '1]', '[' || repeat('2.5,', 1000000) || '1]')",
		"length(list_sort(list_reverse(range(16000000))))",
		"length(range(TIMESTAMP '1000-01-01', TIMESTAMP '3000-01-01', INTERVAL '2 hours 1 minute'))",
		"length(translate(repeat('a', 10000000), repeat('b', 1000000) || 'a', 'c'))",
		"length(trim(repeat('a', 10000000), repeat('b', 1000000) || 'a'))",
	} {
		t.Run(src, func(t *testing.T) {
			stop := make(chan struct{})
			ev, err := NewEvaluator(parse(t, src), memory.DefaultAllocator, &Env{Stop: stop})
			if err != nil {
				t.Fatal(err)
			}
			defer ev.Close()
			time.AfterFunc(50*time.Millisecond, func() { close(stop) })
			begin := time.Now()
			a, err := ev.Eval(Input{Rows: 1}, nil)
			if err == nil { // evaluation finished before it was canceled
				a.Release()
			}
			if took := time.Since(begin); took > 10*time.Second {
				t.Errorf("it ended after %v", took)
			}
		})
	}
}
