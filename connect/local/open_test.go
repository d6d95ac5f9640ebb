package local

import (
	"testing"
)

// TestIdentifyHead checks that IdentifyHead fails for a length beyond the file's original or
// current size.
func TestIdentifyHead(t *testing.T) {
	t.Chdir(t.TempDir())
	leave(t, "a", "1234")
	f, err := Open("a", "a")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	for _, c := range []struct {
		now  string
		n    int64
		want bool
	}{{"1234", 4, true}, {"123456", 5, false}, {"12", 4, false}} {
		leave(t, "a", c.now)
		if _, ok := f.IdentifyHead(c.n); ok != c.want {
			t.Errorf("%d bytes of %q: %t", c.n, c.now, ok)
		}
	}
}
