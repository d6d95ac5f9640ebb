package completion_test

import (
	"context"
	"testing"
)

// For any input, completion returns a valid range and does not panic.
func FuzzComplete(f *testing.F) {
	for _, c := range completions {
		f.Add(c.text, len(c.text)/2)
		f.Add(c.text, len(c.text))
	}
	e := completionEngine(f) // this engine fails the test on a recovered panic
	f.Fuzz(func(t *testing.T, text string, cursor int) {
		s := e.NewSession(nil)
		c := s.Complete(context.Background(), text, cursor)
		if c.From < 0 || c.From > c.To || c.To > len(text) {
			t.Fatalf("range %d–%d of %d bytes", c.From, c.To, len(text))
		}
		for _, i := range c.Items {
			if i.Text == "" || i.Kind == "" {
				t.Fatalf("an empty item: %+v", i)
			}
		}
	})
}
