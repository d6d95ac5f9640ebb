package pgwire_test

import (
	"io"
	"testing"
)

// BenchmarkCopy sends a million rows in each format.
func BenchmarkCopy(b *testing.B) {
	at := serve(b)
	for _, format := range []string{"text", "binary"} {
		b.Run(format, func(b *testing.B) {
			c := connect(b, at, "")
			for b.Loop() {
				_, err := c.CopyTo(b.Context(), io.Discard, `COPY (SELECT value AS id, value * 1.25 AS price, 'note ' || value AS note, TIMESTAMPTZ '2026-01-01 00:00:00Z' + value * INTERVAL '1 minute' AS at,
					value % 2 = 0 AS even, value / 7 AS x FROM range(1000000)) TO STDOUT (FORMAT `+format+")")
				if err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
