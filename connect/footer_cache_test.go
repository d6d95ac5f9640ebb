package connect_test

import (
	"io"
	"testing"

	"github.com/rainsql/rainsql/connect"
)

func TestFooterIsDecodedOnce(t *testing.T) {
	cache, calls := connect.NewSampleCache(), 0
	decode := func(footer []byte) (any, error) {
		if calls++; string(footer) == "damaged" {
			return nil, io.ErrUnexpectedEOF
		}
		return string(footer), nil
	}
	// The words "plumless" and "buckeroo" have the same CRC-32.
	for i, step := range []struct {
		footer string
		size   int64
		calls  int
	}{
		{"plumless", 100, 1}, {"plumless", 100, 1}, {"plumless", 101, 2}, {"buckeroo", 100, 3}, {"buckeroo", 100, 3},
		{"damaged", 100, 4}, {"damaged", 100, 5},
	} {
		got, err := cache.DecodedFooter([]byte(step.footer), step.size, decode)
		if calls != step.calls || (err != nil) != (step.footer == "damaged") || err == nil && got != step.footer {
			t.Errorf("step %d: got %v, %v after %d calls", i, got, err, calls)
		}
	}
}
