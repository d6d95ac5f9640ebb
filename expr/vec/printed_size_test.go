package vec

import (
	"encoding/json"
	"strings"
	"testing"
)

// TestTextSize checks that textSize matches the length of the JSON encoding in exact mode and is an
// upper bound otherwise.
func TestTextSize(t *testing.T) {
	for _, s := range []string{"", "plain", `"quoted"`, `\\`, "\x01\x02", "é€", strings.Repeat("\x1f ", 50)} {
		b, err := json.Marshal(s)
		if err != nil {
			t.Fatal(err)
		}
		if got := textSize(s, 0); got != len(b) {
			t.Errorf("%s takes %d bytes, and %d are asked for", b, len(b), got)
		}
		if got := textSize(s, len(s)+1); got < len(b) {
			t.Errorf("%s takes %d bytes, and %d at most are asked for", b, len(b), got)
		}
	}
	if got := textSize("a\nb", 0); got < len(`"a\nb"`) {
		t.Errorf("%d bytes are asked for", got)
	}
}
